// The verbs restart, pause, resume and stop. They change only the resource, and the operator does the rest.

#include <algorithm>
#include <ostream>

#include "broker/base/strings.h"
#include "broker/http/stop_signal.h"
#include "cli/connectors/connector_call.h"
#include "cli/objects/connect_views.h"
#include "cli/output/outcomes.h"
#include "cli/output/views.h"
#include "operator/api/kafka_connector.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"

namespace millrace::cli {

namespace {

std::string deploying_tool_of(const kube::Object& object) {
  if (!object.annotation("argocd.argoproj.io/tracking-id").empty() ||
      !object.label("argocd.argoproj.io/instance").empty()) {
    return "Argo CD";
  }
  if (!object.label("kustomize.toolkit.fluxcd.io/name").empty() ||
      !object.label("helm.toolkit.fluxcd.io/name").empty()) {
    return "Flux";
  }
  return object.label("app.kubernetes.io/managed-by");
}

class ConnectorChange {
 public:
  explicit ConnectorChange(const ConnectorCall& call) : call_(call), is_restart_(call.options.state.empty()) {}

  Result<int> run() {
    TRY(write());
    if (const std::string tool = deploying_tool_of(written_); has_changed_ && !is_restart_ && !tool.empty()) {
      call_.warn(tool + " manages " + title() + " and may undo this; set spec.state in its manifest too");
    }
    if (!call_.is_running) call_.warn("the cluster is stopped, so this takes effect at the next `millrace local up`");
    if (call_.options.skips_wait || !call_.is_running) {
      return report("requested", "will be " + (is_restart_ ? "restarted" : state()));
    }
    TRY(await());
    if (is_restart_) return report("restarted", "restarted");
    return has_changed_ ? report(state(), "is " + state()) : report("unchanged", "is already " + state());
  }

 private:
  std::string title() const { return written_.key().to_string(); }
  std::string state() const { return written_.text_at({"spec", "state"}); }

  Status check() const {
    if (written_.is_deleting()) return Error{Errc::conflict, title() + " is being deleted"};
    if (is_restart_ && state() == "stopped") {
      return Error{Errc::conflict, title() + " is stopped; start it with " +
                                       suggested_command(call_.line, "connector resume", written_.key())};
    }
    for (const kube::Object& one : {written_, call_.kube.get(api::connect_of(written_)).value_or(kube::Object())}) {
      if (one.annotation(desired::kPaused) != "true") continue;
      return Error{Errc::conflict, "nothing was changed, because " + one.key().to_string() +
                                       " has the annotation millrace.dev/paused; remove it first"};
    }
    return ok();
  }

  Status write() {
    constexpr int kAttemptsMax = 10;  // The operator may write the status in between.
    for (int attempt = 1;; ++attempt) {
      TRY_ASSIGN(written_, call_.named_connector());
      TRY(check());
      has_changed_ = is_restart_ || state() != call_.options.state;
      if (!has_changed_) return ok();
      kube::Json edited = written_.json();
      if (is_restart_) {
        edited["metadata"]["annotations"][std::string(desired::kRestart)] =
            kube::milli_time_text(call_.world.clock.wall_ms());
      } else {
        edited["spec"]["state"] = call_.options.state;
      }
      const Result<kube::Object> stored = call_.kube.update(kube::Object(std::move(edited)));
      if (!stored && stored.error().code == Errc::conflict && attempt < kAttemptsMax) continue;
      if (!stored) return Error{Errc::io, stored.error().to_string()};
      written_ = *stored;
      return ok();
    }
  }

  // A connector can reach the state without being ready, for example with its previous configuration.
  bool has_state(const api::KafkaConnectorStatus& status) const {
    const std::string wanted = to_upper(state());
    return status.state == wanted &&
           std::ranges::all_of(status.tasks, [&](const api::TaskStatus& task) { return task.state == wanted; });
  }

  // Whether the change is complete. An error means that waiting would not help.
  Result<bool> is_complete(const kube::Object& now) const {
    if (now.uid() != written_.uid() || now.is_deleting()) return Error{Errc::conflict, title() + " has been deleted"};
    const std::string request = now.annotation(desired::kRestart);
    if (now.text_at({"spec", "state"}) != state() ||
        (is_restart_ && request != written_.annotation(desired::kRestart))) {
      return Error{Errc::conflict, "something else, such as a GitOps tool, has overwritten the change of " + title()};
    }
    const std::optional<ConditionView> ready = ready_of(now);
    if (!ready || ready->reason == "Updating") return false;
    const api::KafkaConnectorStatus status = api::connector_status_of(now);
    const bool is_current = !is_restart_ || status.restarted_for == request;
    if (is_current && ready->status == "True") return true;
    const std::string problem = title() + " is not ready (" + ready->reason + "): " + ready->message;
    if (is_current && has_state(status) && (state() != "running" || !status.tasks.empty())) {
      call_.warn(problem);
      return true;
    }
    const kube::Json* const stalled = now.condition("Stalled");
    // The operator pauses, stops and restarts an existing connector even if it refuses the spec.
    const bool needs_spec = !status.state || call_.options.state == "running";
    const bool is_stuck = needs_spec && stalled != nullptr && stalled->value("status", "") == "True";
    const bool has_failed = is_current && status.error && state() != "stopped";
    if (is_stuck || has_failed || ready->reason == "ConnectNotFound") return Error{Errc::conflict, problem};
    return false;
  }

  Status await() const {
    const TimePoint deadline = call_.world.clock.now() + call_.options.timeout;
    for (const http::StopSignal timer;; timer.wait(std::chrono::milliseconds(250))) {
      TRY_ASSIGN(const kube::Object now, call_.named_connector());
      TRY_ASSIGN(const bool is_done, is_complete(now));
      if (is_done) return ok();
      if (call_.world.clock.now() < deadline) continue;
      const std::optional<ConditionView> ready = ready_of(now);
      return Error{Errc::timed_out,
                   "the change of " + title() + " is stored, but has not taken effect in time: " +
                       (ready && ready->status != "True" ? ready->message : "the operator has not processed it yet")};
    }
  }

  int report(const std::string& result, const std::string& words) const {
    if (call_.is_json()) {
      print_json(call_.world.out,
                 {{"namespace", written_.name_space()}, {"name", written_.name()}, {"result", result}});
    } else {
      call_.world.out << "kafkaconnector/" << written_.name() << " " << words << "\n";
    }
    return kDone;
  }

  const ConnectorCall& call_;
  const bool is_restart_;
  kube::Object written_;
  bool has_changed_ = false;
};

}  // namespace

Result<int> change_connector(const ConnectorCall& call) { return ConnectorChange(call).run(); }

}  // namespace millrace::cli
