#include "operator/connect/run/group_runner.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/connect/connectors/health.h"
#include "operator/connect/kafka/permissions.h"
#include "operator/connect/run/record.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/logger.h"
#include "operator/kube/guarded.h"

namespace millrace::kafka_connect {
namespace {

constexpr std::chrono::seconds kPollAgain{1};
constexpr size_t kListedNamesMax = 100;

Result<Secrets> read_listed_secrets(kube::Client& kube, const api::KafkaConnect& connect) {
  Secrets secrets;
  for (const api::LocalRef& listed : connect.secrets) {
    TRY_ASSIGN(const std::optional<kube::Object> secret,
               controller::find_secret(kube, connect.name_space, listed.name));
    if (!secret) continue;
    desired::SecretData& data = secrets[listed.name] = desired::data_of(*secret);
    if (!secret->has({"data"})) continue;
    for (const auto& [key, value] : secret->json()["data"].items()) data.try_emplace(key);  // the empty ones
  }
  return secrets;
}

bool have_several_autoscalers(const std::vector<kube::Object>& autoscalers, const kube::ObjectKey& connect,
                              const std::vector<Declared>& declared) {
  std::set<kube::ObjectKey> targets{connect};
  for (const Declared& one : declared) targets.insert(one.resource.object.key());
  return 1 < std::ranges::count_if(autoscalers, [&](const kube::Object& one) {
           return targets.contains({one.text_at({"spec", "scaleTargetRef", "kind"}), connect.name_space,
                                    one.text_at({"spec", "scaleTargetRef", "name"})});
         });
}

void list_connectors(const Poll& poll, const std::vector<Declared>& declared, api::KafkaConnectStatus& status) {
  constexpr size_t kListedNameBytesMax = 1000;
  status.version = poll.version;
  status.plugins = poll.plugins;
  status.plugins.resize(std::min(status.plugins.size(), kListedNamesMax));
  status.connectors = static_cast<int32_t>(poll.connectors->size());
  std::set<std::string> named;
  for (const Declared& one : declared) named.insert(one.resource.connector);
  status.unmanaged_connectors.clear();
  for (const auto& [name, connector] : *poll.connectors) {
    if (named.contains(name) || name.size() > kListedNameBytesMax) continue;
    if (status.unmanaged_connectors.size() < kListedNamesMax) status.unmanaged_connectors.push_back(name);
  }
}

}  // namespace

GroupRunner::GroupRunner(const Context& context, Inventory& inventory, const kube::Object& connect)
    : context_(context),
      inventory_(inventory),
      key_(connect.key()),
      uid_(connect.uid()),
      workers_(context.kube, context.clock, context.settings),
      read_kafka_(kafka_reader(context.kube, context.wire)),
      sender_(context.clock, alarm_),
      thread_([this] { run(); }) {}

GroupRunner::~GroupRunner() {
  stop();
  thread_.join();
}

void GroupRunner::stop() {
  stop_.set();
  alarm_.ring();
}

void GroupRunner::run() {
  while (!stop_.is_set()) {
    // The watch may not have reported the last status yet, on which the workers depend.
    const Result<kube::Object> connect = context_.kube.get(key_);
    context_.metrics.connect_passes.add();
    Duration next = kPollInterval;
    if (!connect) next = after_failure({}, connect.error());
    if (connect && connect->uid() == uid_ && !connect->is_deleting()) {
      const auto done = kube::guarded([&] { return Result<Duration>(pass(*connect)); });
      next = done ? *done : after_failure(*connect, done.error());
    }
    if (!stop_.wait(kPauseMin)) alarm_.wait(next - kPauseMin);
  }
  has_stopped_ = true;
}

Duration GroupRunner::after_failure(const kube::Object& connect, const Error& error) {
  if (error.code == Errc::conflict || error.code == Errc::not_found || stop_.is_set()) return kPollAgain;
  context_.metrics.connect_failures.add();
  controller::kLog.warn("reconciliation failed", {{"object", key_.to_string()}, {"error", error.to_string()}});
  if (!connect.uid().empty() && !admin::is_unreachable(error.code)) {
    // The next pass repeats a write that fails.
    static_cast<void>(
        record_refusal(context_.kube, connect, waiting("StepFailed", error.to_string()), context_.clock.wall_ms()));
  }
  return kPollInterval / 2;
}

Duration GroupRunner::pass(const kube::Object& connect) {
  std::vector<Declared> declared = declared_in(inventory_.connectors_of(key_));
  std::set<std::string> uids;
  for (const Declared& one : declared) uids.insert(one.resource.uid);
  sender_.collect(uids);
  // Kubernetes deletes the pods of a namespace first. The finalizers must be gone before the operator's Role follows.
  if (const auto name_space = context_.kube.get({"Namespace", "", key_.name_space});
      name_space && name_space->is_deleting()) {
    const Situation going{.outage = waiting("WaitingForWorkers", "the namespace is being deleted"),
                          .now_ms = context_.clock.wall_ms()};
    return reconcile_connectors({context_, inventory_, going, redactor_, stop_}, std::move(declared));
  }

  const Result<api::KafkaConnect> read = api::KafkaConnect::from(connect);
  if (read) valid_ = *read;
  if (valid_) valid_->object = connect;
  Situation situation{
      .is_local = context_.settings.defaults.is_local, .now = context_.clock.now(), .now_ms = context_.clock.wall_ms()};
  Poll poll;
  Duration next = kPollInterval;
  const Status observed = valid_ ? observe(declared, situation, poll) : Status(read.error());
  // A worker that has just been stopped should not change the status of every connector.
  const bool has_failed = poll.has_asked && !poll.connectors;
  if ((!std::exchange(has_poll_failed_, has_failed) && has_failed) || stop_.is_set()) return kPollAgain;
  if (!read) {
    context_.metrics.connect_invalid.add();
    static_cast<void>(
        record_refusal(context_.kube, connect, stalled("InvalidSpec", read.error().context), situation.now_ms));
  } else {
    const Result<Duration> done = observed ? reconcile_workers(declared, situation, poll) : observed.error();
    next = std::min(next, done ? *done : after_failure(connect, done.error()));
  }
  if (!observed) {
    if (admin::is_unreachable(observed.error().code)) return next;
    situation.group = {};
    poll.connectors = Error{observed.error().code, "see its status"};
  }
  if (poll.connectors) {
    situation.connectors = *std::move(poll.connectors);
    situation.plugins = std::move(poll.plugins);
  } else {
    situation.is_too_large = poll.connectors.error().code == Errc::message_too_large;
    situation.outage = waiting("WaitingForWorkers",
                               "KafkaConnect " + key_.name + " is unavailable: " + poll.connectors.error().context);
  }
  if (const auto autoscalers = context_.kube.list("HorizontalPodAutoscaler", key_.name_space, {})) {
    has_several_autoscalers_ = have_several_autoscalers(*autoscalers, key_, declared);
  }
  situation.has_several_autoscalers = has_several_autoscalers_;
  const bool updates_lags = situation.now >= lags_due_;
  if (updates_lags) lags_due_ = situation.now + kLagInterval;
  if (situation.now < hurries_until_) next = std::min<Duration>(next, kPollAgain);
  const ConnectorsPass connectors{context_, inventory_, situation, redactor_, stop_, &sender_, poll.rest, updates_lags};
  return std::min(next, reconcile_connectors(connectors, std::move(declared)));
}

Status GroupRunner::observe(const std::vector<Declared>& declared, Situation& situation, Poll& poll) {
  std::vector<kube::Object> others = inventory_.list("KafkaConnect", "");
  std::erase_if(others,
                [&](const kube::Object& one) { return one.key() == key_ || api::cluster_of(one) != valid_->cluster; });
  TRY_ASSIGN(situation.group, workers_.observe(*valid_, others));
  poll = poller_.poll(situation.group);
  if (poll.has_new_worker) {
    sender_.forget_failures();
    hurries_until_ = situation.now + kPollInterval / 2;  // It is about to start its tasks.
  }
  if (poll.connectors) {
    uses_.clear();
    for (const auto& [name, live] : *poll.connectors) {
      uses_.push_back({name, live.type == "sink", live.config, false, topics_denied_to(live)});
    }
    std::set<std::string> consumer_groups;
    for (const ConnectorUse& use : uses_) {
      if (use.is_sink && why_connector_is_refused(use, situation.group).empty())
        consumer_groups.insert(consumer_group_of(use));
    }
    inventory_.note_sinks(key_, std::move(consumer_groups));
  }
  // After the responses, which therefore have no newer values.
  TRY_ASSIGN(situation.secrets, read_listed_secrets(context_.kube, *valid_));
  learn_secrets(declared, situation);
  if (poll.has_asked && !poll.connectors)
    poll.connectors = Error{poll.connectors.error().code, redactor_.line(poll.connectors.error().context)};
  situation.kafka = read_kafka_(situation.group, uses_);
  if (poll.connectors) discard_outdated_states(situation.group, situation.kafka, *poll.connectors);
  return ok();
}

void GroupRunner::learn_secrets(const std::vector<Declared>& declared, Situation& situation) {
  if (redactor_.is_full() || known_secrets_.size() > Redactor::kValuesMax) {
    redactor_ = {};
    known_secrets_.clear();
  }
  const Group& group = situation.group;
  for (const auto& [name, data] : situation.secrets) {
    const std::string hash = workers_.hash_of(data);
    if (known_secrets_.insert(hash).second) {
      for (const auto& [key, value] : data) redactor_.add_secret(value);
    }
    for (const Worker& worker : group.workers) {
      const bool has_it = worker.secret_hashes.contains(name) && worker.secret_hashes.at(name) == hash;
      if (worker.is_ready && !has_it) situation.awaited_secrets.insert(name);
    }
  }
  for (const std::string& value : group.credentials) redactor_.add_secret(value);
  redactor_.add_config(valid_->config);
  redactor_.add_config(group.connect.config);
  for (const Declared& one : declared) redactor_.add_config(one.resource.config);
  for (const ConnectorUse& use : uses_) redactor_.add_config(use.config);
  // A Secret may have changed while no operator ran.
  bool knows_all = true;
  for (const Worker& worker : group.workers) {
    for (const auto& [name, hash] : worker.secret_hashes) knows_all = knows_all && known_secrets_.contains(hash);
  }
  redactor_.withhold(!knows_all);
}

Result<Duration> GroupRunner::reconcile_workers(const std::vector<Declared>& declared, Situation& situation,
                                                const Poll& poll) {
  const Evidence evidence{situation.secrets, poll.connectors, poll.version, situation.kafka, redactor_};
  TRY_ASSIGN(WorkersReport report, workers_.reconcile(situation.group, evidence));
  situation.is_rolling = report.is_rolling;
  const kube::Object& connect = situation.group.connect.object;
  api::KafkaConnectStatus before = api::connect_status_of(connect);
  report.status.version = before.version;
  report.status.plugins = std::move(before.plugins);
  report.status.connectors = before.connectors;
  report.status.unmanaged_connectors = std::move(before.unmanaged_connectors);
  if (poll.connectors) list_connectors(poll, declared, report.status);
  const Duration next = report.plan.check_again;
  TRY(record_status(context_.kube, connect, api::to_json(report.status), std::move(report.plan), situation.now_ms));
  return next;
}

}  // namespace millrace::kafka_connect
