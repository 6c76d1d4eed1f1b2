#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/keys.h"
#include "operator/desired/made.h"
#include "operator/desired/names.h"
#include "operator/desired/routes.h"
#include "operator/desired/schema_registry.h"
#include "operator/desired/security.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/rollout/cluster_rollout.h"

namespace millrace::controller {

namespace {

using kube::Json;

constexpr std::array<std::string_view, 7> kOwnedKinds{
    "ConfigMap", "Service", "PodDisruptionBudget", "StatefulSet", "ServiceAccount", "NetworkPolicy", "PodMonitor"};
constexpr std::string_view kLocalPorts = "millrace.dev/local-ports";
constexpr std::string_view kLocalPid = "millrace.dev/local-pid";

int64_t number_of(const std::string& text) { return leading_number<int64_t>(text).value_or(0); }

std::string last_line(std::string_view text) {
  text = trim_end(text, " \n\r\t");
  return std::string(text.substr(text.rfind('\n') + 1));  // without a newline: all of it, as npos + 1 is 0
}

// Empty if the container is not in the state `waiting`.
std::string why_waiting(const Json& state) {
  const std::string reason = kube::text_at(state, {"waiting", "reason"});
  const std::string message = kube::text_at(state, {"waiting", "message"});
  return message.empty() ? reason : reason.empty() ? message : reason + ": " + message;
}

constexpr int kBySignal = 128;  // added to the signal's number in an exit code

std::string exit_words(int code) {
  constexpr std::array<std::pair<int, std::string_view>, 7> kLinuxSignals{
      {{4, "SIGILL"}, {6, "SIGABRT"}, {7, "SIGBUS"}, {8, "SIGFPE"}, {9, "SIGKILL"}, {11, "SIGSEGV"}, {15, "SIGTERM"}}};
  std::string words = "exit code " + std::to_string(code);
  for (const auto& [number, name] : kLinuxSignals) {
    if (code == kBySignal + number) words.append(", ").append(name);
  }
  return words;
}

// Empty if the container has none.
std::string memory_limit_of(const kube::Object& pod, const std::string& container) {
  for (const Json& one : pod.at({"spec", "containers"})) {
    if (one.value("name", "") == container) return kube::text_at(one, {"resources", "limits", "memory"});
  }
  return "";
}

// `which` is "state" or "lastState" of the container's status.
std::string why_ended(const kube::Object& pod, const Json& container, const char* which) {
  const Json& end = kube::value_at(container, {which, "terminated"});
  if (end.is_null()) return "";
  std::string how = end.value("reason", "");
  if (how == "OOMKilled") {  // The log says nothing about that.
    const std::string limit = memory_limit_of(pod, container.value("name", ""));
    return limit.empty() ? how : how + " with a memory limit of " + limit;
  }
  const int signal = end.value("signal", 0), code = end.value("exitCode", 0);
  if (how.empty() || how == "Error") how = signal != 0 ? "signal " + std::to_string(signal) : exit_words(code);
  const std::string last_words = last_line(end.value("message", ""));
  if (last_words.empty()) return how;
  // A process that exits says why. After a signal, its last line may be about anything.
  return how + (signal != 0 || code > kBySignal ? "; last log line: " : ": ") + last_words;
}

bool lacks_node(const kube::Object& pod) { return pod.condition_text("PodScheduled", "status") == "False"; }

std::string super_users_of(const kube::Object& pod) {
  constexpr std::string_view kProperty = "super.users=";
  std::string users;
  for (const Json& container : pod.at({"spec", "containers"})) {
    for (const Json& argument : kube::value_at(container, {"args"})) {
      const std::string text = argument.is_string() ? argument.get<std::string>() : "";
      if (text.starts_with(kProperty)) users = text.substr(kProperty.size());
    }
  }
  return users;
}

std::string trouble_of(const kube::Object& pod) {
  const Json& containers = pod.at({"status", "containerStatuses"});
  if (containers.empty()) {
    return lacks_node(pod) ? "no node can run the pod: " + pod.condition_text("PodScheduled", "message")
                           : pod.text_at({"status", "message"});
  }
  // Kubernetes sorts the containers by name, so a sidecar may come first.
  const auto unready = std::ranges::find_if(containers, [](const Json& one) { return !one.value("ready", false); });
  const Json& container = unready == containers.end() ? containers[0] : *unready;
  const Json now = container.value("state", Json::object());
  // CrashLoopBackOff only says that the container waits for its next start. Its last end gives the reason.
  std::string waiting = why_waiting(now);
  if (!waiting.empty() && !waiting.starts_with("CrashLoopBackOff")) return waiting;
  const std::string end = why_ended(pod, container, now.contains("terminated") ? "state" : "lastState");
  return end.empty() ? waiting : "the process ended: " + end;
}

// The broker's container, which need not be the first: Kubernetes sorts them by name. Empty if there is none yet.
kube::Object broker_container(const kube::Object& pod) {
  const Json& all = pod.at({"status", "containerStatuses"});
  for (const Json& one : all) {
    if (one.value("name", "") == desired::kContainer) return kube::Object(one);
  }
  return all.empty() ? kube::Object() : kube::Object(all[0]);
}

std::optional<plan::Crash> crash_of(const kube::Object& pod, const kube::Object& container) {
  constexpr int64_t kHangUp = 1, kInterrupt = 2, kKill = 9, kTerminate = 15;
  // The kubelet itself ends the processes of a pod that is deleted or evicted, or whose node shuts down.
  const bool is_stopped = pod.is_deleting() || pod.text_at({"status", "phase"}) == "Failed" ||
                          pod.text_at({"status", "phase"}) == "Succeeded";
  const char* const state = !is_stopped && container.has({"state", "terminated"}) ? "state" : "lastState";
  const std::optional<Timestamp> at = kube::time_of(container.text_at({state, "terminated", "finishedAt"}));
  const std::string reason = container.text_at({state, "terminated", "reason"});
  if (!at || reason.ends_with("Unknown")) return std::nullopt;  // Unknown: the node has restarted
  const int64_t code = container.number_at({state, "terminated", "exitCode"});
  int64_t signal = container.number_at({state, "terminated", "signal"});
  if (signal == 0 && code > kBySignal) signal = code - kBySignal;
  const bool is_signalled =
      signal == 0 ? code == 0 : signal == kHangUp || signal == kInterrupt || signal == kKill || signal == kTerminate;
  constexpr size_t kCauseBytesMax = 300;
  std::string cause = why_ended(pod, container.json(), state);
  if (cause.size() > kCauseBytesMax) {
    cause.resize(kCauseBytesMax);
    while (!cause.empty() && static_cast<unsigned char>(cause.back()) >= 0x80) cause.pop_back();  // no half character
  }
  const std::optional<Timestamp> start = kube::time_of(container.text_at({state, "terminated", "startedAt"}));
  return plan::Crash{*at, std::move(cause), is_signalled && reason != "OOMKilled", start ? *at - *start : -1};
}

// The pod of a node that has gone silent is not ready either, but its containers keep their last state.
bool has_unready_sidecar(const kube::Object& pod) {
  for (const char* const list : {"containerStatuses", "initContainerStatuses"}) {
    const Json& all = pod.at({"status", list});
    if (std::any_of(all.begin(), all.end(), [](const Json& one) { return !one.value("ready", true); })) return true;
  }
  return false;
}

plan::Obstacle obstacle_of(const kube::Object& pod, const kube::Object& container) {
  if (pod.is_ready() || pod.is_deleting()) return plan::Obstacle::none;
  if (container.json().value("ready", false))
    return has_unready_sidecar(pod) ? plan::Obstacle::not_ready : plan::Obstacle::none;
  if (lacks_node(pod)) return plan::Obstacle::no_node;
  if (container.has({"state", "running"})) return plan::Obstacle::not_ready;
  const std::string reason = container.text_at({"state", "waiting", "reason"});
  if (reason.find("Image") != std::string::npos || reason.ends_with("Error")) return plan::Obstacle::refused;
  return reason == "ContainerCreating" || reason == "PodInitializing" ? plan::Obstacle::not_begun
                                                                      : plan::Obstacle::none;
}

void add_health(const kube::Object& pod, plan::PodFacts& facts) {
  const kube::Object container = broker_container(pod);
  facts.restarts = container.number_at({"restartCount"});
  facts.has_ended = facts.restarts > 0 && !container.has({"state", "running"});
  facts.crash = crash_of(pod, container);
  facts.obstacle = obstacle_of(pod, container);
  const std::string changed = pod.condition_text("Ready", "lastTransitionTime");
  if (!facts.is_ready) facts.unready_ms = kube::time_of(changed.empty() ? facts.created : changed).value_or(-1);
  for (const std::string& time : {facts.created, changed, container.text_at({"state", "running", "startedAt"})}) {
    facts.since_ms = std::max<int64_t>(facts.since_ms, kube::time_of(time).value_or(-1));
  }
}

// Adds the rack and the addresses of each pod's node. If a node cannot be read, they stay empty, and the plan reports
// that.
void add_nodes(kube::Client& kube, const api::KafkaCluster& cluster, std::vector<plan::PodFacts>& pods) {
  for (plan::PodFacts& pod : pods) {
    if (pod.node.empty()) continue;
    const Result<kube::Object> node = kube.get({"Node", "", pod.node});
    if (!node) continue;
    if (cluster.rack) pod.rack = node->label(cluster.rack->topology_key);
    for (const Json& one : node->at({"status", "addresses"})) {
      pod.node_addresses.emplace(one.value("type", ""), one.value("address", ""));
    }
  }
}

// KEDA also works through a HorizontalPodAutoscaler. Without the permission to list them, the operator sees none.
Result<std::string> other_autoscaler_of(kube::Client& kube, const api::KafkaCluster& cluster) {
  const Result<std::vector<kube::Object>> all = kube.list("HorizontalPodAutoscaler", cluster.name_space, {});
  if (!all && (all.error().code == Errc::permission_denied || all.error().code == Errc::not_found))
    return std::string();
  TRY(all);
  for (const kube::Object& one : *all) {
    if (one.text_at({"spec", "scaleTargetRef", "kind"}) == "KafkaCluster" &&
        one.text_at({"spec", "scaleTargetRef", "name"}) == cluster.name) {
      return one.name();
    }
  }
  return std::string();
}

// False for a pending claim that names its volume or its data source: it has data.
bool is_empty_request(const kube::Object& claim) {
  return claim.text_at({"status", "phase"}) == "Pending" && claim.text_at({"spec", "volumeName"}).empty() &&
         !claim.has({"spec", "dataSource"}) && !claim.has({"spec", "dataSourceRef"});
}

// True if the object belongs to an earlier KafkaCluster of this name. The garbage collector will delete it soon.
bool is_about_to_go(const kube::Object& object, const api::KafkaCluster& cluster) {
  if (object.is_deleting() || cluster.uid.empty()) return false;
  const Json& owners = object.at({"metadata", "ownerReferences"});
  return std::any_of(owners.begin(), owners.end(), [&](const Json& owner) {
    return owner.value("kind", "") == "KafkaCluster" && owner.value("uid", "") != cluster.uid;
  });
}

plan::ClaimFacts facts_of_claim(const kube::Object& claim, const api::KafkaCluster& cluster) {
  plan::ClaimFacts facts{.name = claim.name(),
                         .uid = claim.uid(),
                         .version = claim.resource_version(),
                         .ordinal = desired::ordinal_of_claim(cluster.name, claim.name()).value_or(0),
                         .size = claim.text_at({"spec", "resources", "requests", "storage"}),
                         .capacity = claim.text_at({"status", "capacity", "storage"}),
                         .restarted_for = claim.annotation(desired::kRestartedFor),
                         .grown_ms = kube::time_of(claim.annotation(desired::kGrownAt)).value_or(-1),
                         .storage_class = claim.text_at({"spec", "storageClassName"}),
                         .cluster_id = claim.annotation(desired::kClusterIdAnnotation),
                         .is_pending = is_empty_request(claim),
                         .has_log = !claim.annotation(desired::kHasLog).empty(),
                         .is_empty_handed = !claim.annotation(desired::kEmptyHanded).empty(),
                         .is_to_be_replaced = claim.annotation(desired::kReplace) == "true",
                         .replace_attempts = claim.annotation(desired::kReplaceAttempts)};
  look_at_growth(claim, facts);
  facts.is_owned = claim.is_owned_by(cluster.uid);
  return facts;
}

// Refuses to work while such an object exists. New objects that belong to it would be deleted with it, and its contents
// describe the earlier cluster.
Status check_owner(const kube::Object& object, const api::KafkaCluster& cluster) {
  if (!is_about_to_go(object, cluster)) return ok();
  return Error{Errc::conflict, object.key().to_string() + " of an earlier KafkaCluster with this name still exists"};
}

// Claims are recognized by the names that the StatefulSet uses, not by their labels: a restored copy of a claim may
// have the same labels, and a claim created by hand may have none.
Result<std::vector<kube::Object>> list_claims(kube::Client& kube, const api::KafkaCluster& cluster) {
  TRY_ASSIGN(std::vector<kube::Object> all, kube.list("PersistentVolumeClaim", cluster.name_space, {}));
  std::erase_if(all, [&](const kube::Object& claim) { return !desired::ordinal_of_claim(cluster.name, claim.name()); });
  return all;
}

Status look_at_claims(const std::vector<kube::Object>& claims, const api::KafkaCluster& cluster,
                      plan::ClusterObserved& observed) {
  for (const kube::Object& claim : claims) {
    if (claim.is_deleting()) {
      observed.going_claims.insert(*desired::ordinal_of_claim(cluster.name, claim.name()));
      continue;
    }
    TRY(check_owner(claim, cluster));
    observed.claims.push_back(facts_of_claim(claim, cluster));
  }
  std::ranges::sort(observed.claims, {}, &plan::ClaimFacts::ordinal);
  return ok();
}

}  // namespace

plan::PodFacts facts_of_pod(const kube::Object& pod) {
  plan::PodFacts facts{.name = pod.name(),
                       .uid = pod.uid(),
                       .created = pod.text_at({"metadata", "creationTimestamp"}),
                       .template_hash = pod.annotation(desired::kTemplateHash),
                       .restart = pod.annotation(desired::kRestart),
                       .default_replicas = pod.annotation(desired::kDefaultReplicas),
                       .log_from = pod.annotation(desired::kLogFrom),
                       .broker_tls = pod.annotation(desired::kBrokerTls),
                       .has_operator_listener = desired::has_operator_listener(pod),
                       .keys_hash = pod.annotation(desired::kKeysHash),
                       .is_ready = pod.is_ready(),
                       .is_deleting = pod.is_deleting(),
                       .is_held = pod.has_finalizer(desired::kHeld),
                       .ends_ms = kube::time_of(pod.text_at({"metadata", "deletionTimestamp"})).value_or(-1),
                       .node = pod.text_at({"spec", "nodeName"}),
                       .host_ip = pod.text_at({"status", "hostIP"}),
                       .local_pid = number_of(pod.annotation(kLocalPid))};
  const std::string index = pod.label(desired::kPodIndexLabel);
  facts.ordinal = static_cast<int32_t>(number_of(index.empty() ? pod.name().substr(pod.name().rfind('-') + 1) : index));
  facts.has_schema_registry = desired::has_schema_registry(pod);
  facts.super_users = super_users_of(pod);
  facts.reads_shared_config = pod.annotation(desired::kConfigPrefix).empty();
  facts.trouble = trouble_of(pod);
  add_health(pod, facts);
  const Json ports = Json::parse(pod.annotation(kLocalPorts), nullptr, false);
  if (ports.is_object()) {
    for (const auto& [name, port] : ports.items()) {
      if (port.is_number_integer()) facts.local_ports[name] = port.get<int32_t>();
    }
  }
  return facts;
}

const kube::Object* claim_of(const std::vector<kube::Object>& claims, const plan::PodFacts& pod) {
  const auto found = std::ranges::find(claims, std::string(desired::kDataVolume) + "-" + pod.name, &kube::Object::name);
  return found == claims.end() ? nullptr : &*found;
}

Result<std::vector<plan::PodFacts>> observe_pods(kube::Client& kube, const std::string& name_space,
                                                 const std::string& cluster) {
  TRY_ASSIGN(const std::vector<kube::Object> pods, kube.list("Pod", name_space, desired::selector(cluster)));
  std::vector<plan::PodFacts> result;
  for (const kube::Object& pod : pods) result.push_back(facts_of_pod(pod));
  std::ranges::sort(result, {}, &plan::PodFacts::ordinal);
  return result;
}

std::string bootstrap_of(const api::KafkaCluster& cluster, const std::vector<plan::PodFacts>& pods) {
  std::vector<plan::PodFacts> ready = pods;
  std::erase_if(ready, [](const plan::PodFacts& pod) { return !pod.is_ready; });
  // Pods without the listener come first in a cluster that is no longer secure, because its network policy has changed.
  const auto has_listener = [](const plan::PodFacts& pod) { return pod.has_operator_listener; };
  if (!desired::is_secure(cluster) && !std::ranges::all_of(ready, has_listener)) std::erase_if(ready, has_listener);
  std::string secure;
  for (const plan::PodFacts& pod : ready) {
    if (!has_listener(pod)) continue;
    secure.append(secure.empty() ? KafkaClients::kWithTls : ",").append(desired::pod_host(cluster, pod.ordinal));
    secure.append(":").append(std::to_string(desired::kOperatorPort));
  }
  if (!secure.empty()) return secure;
  return ready.empty() ? std::string() : plan::bootstrap_of(cluster, cluster.listeners.front(), ready);
}

Result<LentKafka> client_of(KafkaClients& clients, const api::KafkaCluster& cluster,
                            const std::vector<plan::PodFacts>& pods) {
  const std::string bootstrap = bootstrap_of(cluster, pods);
  if (bootstrap.empty()) return Error{Errc::connection_refused, "no broker is ready yet"};
  return clients.of({"KafkaCluster", cluster.name_space, cluster.name}, bootstrap);
}

Status find_missing_dependencies(kube::Client& kube, const std::string& name_space,
                                 const std::set<plan::PodDependency>& all, plan::ClusterObserved& observed) {
  for (const plan::PodDependency& one : all) {
    const Result<kube::Object> object = kube.get({one.kind, name_space, one.name});
    if (!object && object.error().code == Errc::permission_denied) continue;
    if (!object && object.error().code != Errc::not_found) return object.error();
    if (!object || !(one.key.empty() || object->has({"data", one.key}) || object->has({"binaryData", one.key}))) {
      observed.missing_dependencies.insert(one);
    }
  }
  return ok();
}

Result<plan::ClusterObserved> observe_objects(kube::Client& kube, const api::KafkaCluster& cluster) {
  plan::ClusterObserved result;
  const auto add_all = [&](std::string_view kind, Errc also_missing) -> Status {
    Result<std::vector<kube::Object>> objects = kube.list(kind, cluster.name_space, desired::selector(cluster.name));
    // not_found: its extension is not installed.
    if (!objects && (objects.error().code == Errc::not_found || objects.error().code == also_missing)) {
      result.missing_kinds.emplace(kind);
      return ok();
    }
    TRY(objects);
    for (const kube::Object& object : *objects) TRY(check_owner(object, cluster));
    std::move(objects->begin(), objects->end(), std::back_inserter(result.owned));
    return ok();
  };
  for (const std::string_view kind : kOwnedKinds)
    TRY(add_all(kind, kind == "PodMonitor" ? Errc::permission_denied : Errc::not_found));
  std::string routes;
  for (const kube::Object& object : result.owned) routes += object.annotation(desired::kRoutes);
  for (const std::string& kind : desired::route_kinds(cluster)) routes += kind;
  for (const std::string_view kind : desired::kRouteKinds) {
    if (routes.find(kind) != std::string::npos) TRY(add_all(kind, Errc::permission_denied));
  }
  TRY_ASSIGN(result.pods, observe_pods(kube, cluster.name_space, cluster.name));
  TRY(find_missing_dependencies(kube, cluster.name_space, plan::rollback_dependencies(cluster, result), result));
  TRY_ASSIGN(const std::vector<kube::Object> claims, list_claims(kube, cluster));
  TRY(look_at_claims(claims, cluster, result));
  explain_growth(kube, cluster.name_space, result.claims);
  explain_by_events(kube, claims, cluster, result);
  TRY(find_lost_nodes(kube, claims, cluster, result));
  if (cluster.autoscaling && cluster.autoscaling->mode == "Auto") {
    TRY_ASSIGN(result.other_autoscaler, other_autoscaler_of(kube, cluster));
  }
  const auto needs_node = [](const api::ListenerSpec& one) { return !one.advertised.node_address.empty(); };
  if (cluster.rack || std::ranges::any_of(cluster.listeners, needs_node)) add_nodes(kube, cluster, result.pods);
  return result;
}

}  // namespace millrace::controller
