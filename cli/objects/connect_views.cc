#include "cli/objects/connect_views.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "cli/objects/object_command.h"
#include "cli/output/views.h"
#include "operator/api/kafka_connector.h"
#include "operator/api/kafka_topic.h"
#include "operator/connect/names.h"

namespace millrace::cli {

namespace {

Status add_connect_resources(kube::Client& kube, const kube::Object& cluster, const std::string& name_space,
                             ConnectResources& found) {
  TRY_ASSIGN(const std::vector<kube::Object> connects, kube.list("KafkaConnect", name_space, {}));
  TRY_ASSIGN(const std::vector<kube::Object> connectors, kube.list("KafkaConnector", name_space, {}));
  std::set<kube::ObjectKey> own, others;
  for (const kube::Object& connect : connects) {
    const bool is_own = api::cluster_of(connect) == cluster.key();
    (is_own ? own : others).insert(connect.key());
    if (is_own) found.connects.push_back(connect);
  }
  for (const kube::Object& connector : connectors) {
    const kube::ObjectKey connect = api::connect_of(connector);
    if (own.contains(connect) || (!others.contains(connect) && connect.name_space == cluster.name_space())) {
      found.connectors.push_back(connector);
    }
  }
  return ok();
}

std::string worker_container_trouble(const kube::Object& container) {
  const std::string subject = "container " + container.text_at({"name"});
  const std::string waiting = container.text_at({"state", "waiting", "reason"});
  if (!waiting.empty() && waiting != "CrashLoopBackOff") return subject + " has not started (" + waiting + ")";
  const char* const state = container.has({"state", "terminated"}) ? "state" : "lastState";
  if (container.text_at({state, "terminated", "reason"}) == "OOMKilled") {
    return subject + " has run out of memory; raise the limit in spec.resources";
  }
  const int64_t code = container.number_at({state, "terminated", "exitCode"});
  return code == 0 ? "" : subject + " last ended with the exit code " + std::to_string(code);
}

std::string title_in_why(const ObjectCommand& line, const kube::Object& object) {
  return object.name_space() == line.name_space ? object.kind() + " " + object.name() : object.key().to_string();
}

std::optional<Blocked> block_of_resource(const ObjectCommand& line, const kube::Object& object) {
  const ConditionView ready = ready_of(object).value_or(ConditionView{
      .reason = "NotReconciled", .message = "the operator has not processed the latest specification yet"});
  if (ready.status == "True") return std::nullopt;
  return Blocked{title_in_why(line, object), ready.reason, ready.since, ready.message};
}

// The messages of the other reasons name their remedies.
std::string next_step_for(const ObjectCommand& line, const kube::Object& connector, const std::string& reason) {
  if (reason == "InvalidConfig") {
    return suggested_command(line, "connector validate", connector.key()) + " lists all errors";
  }
  if (reason == "UnknownClass") {
    return suggested_command(line, "connector plugins", api::connect_of(connector)) + " lists the classes";
  }
  if (reason != "ConnectorFailed" && reason != "TasksFailed") return "";
  return "Remove the cause; " + suggested_command(line, "connector restart", connector.key()) + " then retries at once";
}

}  // namespace

Result<ConnectResources> connect_resources_of(kube::Client& kube, const kube::Object& cluster) {
  ConnectResources found;
  const Status everywhere = add_connect_resources(kube, cluster, "", found);
  if (everywhere || everywhere.error().code == Errc::not_found) return found;
  if (everywhere.error().code != Errc::permission_denied) return everywhere.error();
  auto name_spaces = cluster.json().at("spec").value("topicNamespaces", std::set<std::string>());
  name_spaces.insert(cluster.name_space());
  for (const std::string& name_space : name_spaces) {
    const Status added = name_space == "*" ? everywhere : add_connect_resources(kube, cluster, name_space, found);
    if (added || added.error().code == Errc::not_found) continue;
    if (added.error().code != Errc::permission_denied) return added.error();
    found.denied.push_back(name_space);
  }
  return found;
}

Result<std::vector<kube::Object>> worker_pods(kube::Client& kube, const kube::Object& connect) {
  return kube.list("Pod", connect.name_space(), {{std::string(kafka_connect::kConnectLabel), connect.name()}});
}

std::string worker_trouble(const kube::Object& pod) {
  if (pod.is_deleting()) return "the pod is shutting down";
  const kube::Json* const ready = pod.condition("Ready");
  if (ready != nullptr && ready->value("status", "") == "True") return "";
  const kube::Json* const scheduled = pod.condition("PodScheduled");
  if (scheduled != nullptr && scheduled->value("status", "") == "False") {
    return "no node can run the pod: " + scheduled->value("message", "");
  }
  for (const char* const list : {"initContainerStatuses", "containerStatuses"}) {
    if (!pod.has({"status", list})) continue;
    for (const kube::Json& container : pod.json()["status"][list]) {
      std::string trouble = worker_container_trouble(kube::Object(container));
      if (!trouble.empty() && !container.value("ready", false)) return trouble;
    }
  }
  return "the worker is starting, or fails its health check";
}

std::string suggested_command(const ObjectCommand& line, const std::string& verb, const kube::ObjectKey& object) {
  const bool needs_name_space = line.is_name_space_given || object.name_space != line.name_space;
  return "`" + line.program + " " + verb + " " + object.name + line.where() +
         (needs_name_space ? " -n " + object.name_space : "") + "`";
}

void add_worker_blocks(const ObjectCommand& line, kube::Client& kube, const kube::Object& connect,
                       std::vector<Blocked>& all) {
  if (const std::optional<Blocked> block = block_of_resource(line, connect)) all.push_back(*block);
  // For a user who may not list pods, the KafkaConnect's condition has to suffice.
  for (const kube::Object& pod : worker_pods(kube, connect).value_or({})) {
    const std::string trouble = worker_trouble(pod);
    if (trouble.empty()) continue;
    const kube::Json* const ready = pod.condition("Ready");
    const std::string next = line.is_on_kubernetes ? "; see its log, and `kubectl describe pod " + pod.name() +
                                                         line.where() + " -n " + pod.name_space() + "`"
                                                   : "; see its log in " + io::join_path(line.data_dir, "logs");
    all.push_back({title_in_why(line, pod), "WorkerNotReady",
                   ready == nullptr ? "" : kube::Object(*ready).text_at({"lastTransitionTime"}), trouble + next});
  }
}

void add_connector_block(const ObjectCommand& line, const kube::Object& connector, std::vector<Blocked>& all) {
  std::optional<Blocked> block = block_of_resource(line, connector);
  if (!block) return;
  const std::string next = next_step_for(line, connector, block->rule);
  if (!next.empty() && block->why.find("millrace connector") == std::string::npos) {
    block->why.append(block->why.ends_with('.') ? " " : ". ").append(next);
  }
  all.push_back(*std::move(block));
}

}  // namespace millrace::cli
