#include "operator/connect/connectors/change.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/backoff.h"
#include "broker/base/strings.h"
#include "operator/kube/text_hash.h"

namespace millrace::kafka_connect {
namespace {

Change one_request(ChangeKind kind, std::string goal, RestRequest request) {
  return {kind, std::move(goal), [request = std::move(request)](const Rest& rest) -> Status {
            TRY(rest(request));
            return ok();
          }};
}

Status done_or_gone(const Result<std::string>& response) {
  return response || response.error().code == Errc::not_found ? ok() : Status(response.error());
}

// A connector whose first start hangs has no status, so polls omit it.
Status correct_unlisted(const Rest& rest, const api::Config& config, const std::string& state, const Error& conflict) {
  const std::string& name = config.at("name");
  const Result<std::string> body = rest({"GET", connector_path(name) + "/config"});
  if (!body) return conflict;
  TRY_ASSIGN(const kube::Json stored, parse_response(*body));
  if (!stored.contains("connector.class") || stored["connector.class"] != config.at("connector.class")) return conflict;
  if (state != "running") TRY(transition_of(name, state).make(rest));
  if (stored != kube::Json(config)) return update_of(config).make(rest);
  return Error{Errc::conflict, "it exists, but no worker has finished starting it"};
}

Status delete_connector(const Rest& rest, const std::string& path) {
  TRY(done_or_gone(rest({"DELETE", path})));
  const Result<std::string> status = rest({.method = "GET", .path = path + "/status", .timeout = kReadTime});
  return status ? Status(Error{Errc::conflict, "its tasks are still stopping"}) : done_or_gone(status);
}

}  // namespace

Change creation_of(const api::Config& config, const std::string& state) {
  const kube::Json body{{"name", config.at("name")}, {"config", config}, {"initial_state", to_upper(state)}};
  return {ChangeKind::config, kube::text_hash(body.dump()), [text = body.dump(), config, state](const Rest& rest) {
            const Result<std::string> created = rest({"POST", "/connectors", text});
            if (created) return ok();
            return created.error().code == Errc::conflict ? correct_unlisted(rest, config, state, created.error())
                                                          : Status(created.error());
          }};
}

Change update_of(const api::Config& config) {
  const std::string body = kube::Json(config).dump();
  return one_request(ChangeKind::config, kube::text_hash(body),
                     {"PUT", connector_path(config.at("name")) + "/config", body});
}

Change transition_of(const std::string& connector, const std::string& state) {
  const char* const verb = state == "running" ? "/resume" : state == "paused" ? "/pause" : "/stop";
  return one_request(ChangeKind::state, state, {"PUT", connector_path(connector) + verb});
}

Change restart_of(const std::string& connector, bool only_failed, std::string goal) {
  const std::string path = connector_path(connector) + "/restart?includeTasks=true&onlyFailed=";
  return one_request(ChangeKind::restart, std::move(goal), {"POST", path + (only_failed ? "true" : "false")});
}

std::optional<Change> next_deletion_step(const std::string& connector, bool with_offsets, const Attempts& attempts) {
  const std::string path = connector_path(connector);
  const auto request = [](const char* method, const std::string& target) {
    return [method, target](const Rest& rest) { return done_or_gone(rest({method, target})); };
  };
  const std::vector<Change> steps{{ChangeKind::deletion, "stopping the connector", request("PUT", path + "/stop")},
                                  {ChangeKind::deletion, "deleting the offsets", request("DELETE", path + "/offsets")},
                                  {ChangeKind::deletion, "deleting the connector",
                                   [path](const Rest& rest) { return delete_connector(rest, path); }}};
  size_t next = with_offsets ? 0 : steps.size() - 1;
  const auto last = attempts.find(ChangeKind::deletion);
  for (size_t i = next; i < steps.size() && last != attempts.end(); ++i) {
    if (last->second.goal == steps[i].goal) next = last->second.has_succeeded() ? i + 1 : i;
  }
  return next < steps.size() ? std::optional(steps[next]) : std::nullopt;
}

TimePoint Attempt::next_time() const {
  using std::chrono::seconds;
  if (!error) return since + seconds(15);
  // A rebalance ends soon, whereas each validation may log in to the external system.
  const Backoff backoff = error->code == Errc::conflict ? Backoff(std::chrono::milliseconds(250), seconds(10))
                                                        : Backoff(seconds(2), seconds(60));
  return since + backoff.after(failures - 1);
}

}  // namespace millrace::kafka_connect
