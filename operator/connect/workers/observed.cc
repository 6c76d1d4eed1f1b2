// Reads what the API server knows about a group, for Workers::observe().

#include <algorithm>
#include <set>
#include <utility>

#include "operator/api/kafka_mirror.h"
#include "operator/connect/workers/group_names.h"
#include "operator/connect/workers/objects.h"
#include "operator/connect/workers/worker_pod.h"
#include "operator/connect/workers/workers.h"
#include "operator/controller/observe/observe.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/mirrors/mirror_properties.h"

namespace millrace::kafka_connect {

namespace {

Result<kube::Object> get_for_workers(kube::Client& kube, const kube::ObjectKey& key, const kube::Labels& labels) {
  if (key.kind != "NetworkPolicy") return kube.get(key);
  // The operator may only list these.
  for (const kube::Labels& selector : {labels, kube::Labels()}) {
    TRY_ASSIGN(const std::vector<kube::Object> all, kube.list(key.kind, key.name_space, selector));
    for (const kube::Object& one : all) {
      if (one.name() == key.name) return one;
    }
  }
  return Error{Errc::not_found, key.to_string()};
}

Status read_worker_objects(kube::Client& kube, const api::KafkaConnect& connect, const Settings& settings,
                           WorkersObserved& seen) {
  std::vector<kube::ObjectKey> keys{{"StatefulSet", connect.name_space, workers_name(connect.name)},
                                    {"ConfigMap", connect.name_space, workers_name(connect.name)},
                                    {"Secret", connect.name_space, workers_secret_name(connect)}};
  for (const kube::Object& one : companions_of_workers(connect, settings.defaults)) keys.push_back(one.key());
  for (const kube::ObjectKey& key : keys) {
    const Result<kube::Object> object = get_for_workers(kube, key, worker_selector(connect));
    if (!object && object.error().code == Errc::not_found) continue;
    TRY(object);
    if (belongs_to_workers(*object, connect)) {
      seen.owned.push_back(*object);
    } else if (object->label(kConnectLabel) == connect.name) {
      seen.fault = waiting("ObjectTaken", key.to_string() + " of an earlier KafkaConnect with this name still exists");
    } else {
      seen.fault = stalled("ObjectTaken", key.to_string() +
                                              " exists and does not belong to this KafkaConnect. Delete it or its "
                                              "owner, or give the KafkaConnect another name");
    }
  }
  if (const std::optional<kube::Object> map = seen.find("ConfigMap")) {
    seen.record = WorkersRecord::from(map->text_at({"data", kWorkersRecordKey}));
  }
  const auto is_unusable = [&](const std::optional<WorkerRevision>& one) { return one && !one->applied_to(connect); };
  if (is_unusable(seen.record.good) || is_unusable(seen.record.wanted)) seen.record = {};
  return ok();
}

Status read_worker_pods(kube::Client& kube, bool is_local, Group& group, WorkersObserved& seen) {
  TRY_ASSIGN(seen.pods, kube.list("Pod", group.connect.name_space, worker_selector(group.connect)));
  std::erase_if(seen.pods, [&](const kube::Object& pod) {
    const std::string name = pod.name();
    return name.substr(0, name.find_last_not_of("0123456789")) != workers_name(group.connect.name);
  });
  std::ranges::sort(seen.pods, {}, [](const kube::Object& pod) { return std::pair(pod.name().size(), pod.name()); });
  for (const kube::Object& pod : seen.pods) group.workers.push_back(worker_in(pod, group.connect, is_local));
  return ok();
}

void take_cluster(const controller::Pass& pass, Group& group, WorkersObserved& seen) {
  const std::string which = group.connect.cluster.to_string();
  if (pass.refusal || !pass.cluster->spec) {
    seen.fault = pass.refusal.value_or(waiting("WaitingForCluster", which + " has an invalid spec"));
    return;
  }
  group.cluster = pass.cluster->spec;
  // Running workers would go on from offsets that the restored cluster has never seen.
  seen.must_stop = plan::awaits_restore(*group.cluster);
  if (seen.must_stop)
    seen.fault =
        waiting("ClusterRestoring", which + " is being restored from a backup, which may have the workers' topics");
}

void explain_pods(kube::Client& kube, const Group& group, bool is_local, WorkersObserved& seen) {
  const std::optional<kube::Object> set = seen.find("StatefulSet");
  std::string since = set ? set->text_at({"metadata", "creationTimestamp"}) : "";
  int32_t specified = 0;
  bool may_ask = !is_local;
  for (size_t i = 0; i < seen.pods.size(); ++i) {
    const WorkerPod pod = worker_pod_of(seen.pods[i], group.workers[i], "", Redactor());
    since = std::max(since, pod.created);
    specified += pod.ordinal < group.connect.replicas ? 1 : 0;
    if (pod.obstacle != plan::Obstacle::not_begun || !std::exchange(may_ask, false)) continue;
    seen.unmounted_pod = i;
    seen.mount_failure = controller::last_event(kube, "FailedMount", seen.pods[i].key(), pod.created);
  }
  if (set && specified < group.connect.replicas)
    seen.why_no_pod = controller::last_event(kube, "FailedCreate", set->key(), since);
  seen.is_starting =
      group.connect.replicas > 0 && seen.pods.empty() && (!set || set->number_at({"spec", "replicas"}) == 0);
}

void choose_group_names(const std::vector<kube::Object>& others, Group& group, WorkersObserved& seen) {
  const kube::Object& connect = group.connect.object;
  std::optional<plan::Condition> fault = fault_of_names(connect, *group.cluster);
  if (!fault) {
    fault = rival_for_names(connect, others, *group.cluster);
    seen.must_stop = seen.must_stop || fault.has_value();
  }
  group.names = fault ? GroupNames() : group_names_of(connect, *group.cluster);
  if (fault) seen.fault = fault;
}

// A topic of the group that the mirror selects and has not promoted; "" if there is none.
std::string topic_awaiting_promotion(const kube::Object& object, const Group& group) {
  const int64_t promoted = object.number_at({"status", "promotedTopics"});
  if (promoted > 0 || object.text_at({"status", "promotion", "phase"}) == "Completed")
    return "";  // The brokers know which.
  const Result<api::KafkaMirror> mirror = api::KafkaMirror::from(object);
  if (!mirror || mirror->cluster != group.connect.cluster) return "";
  const auto properties = plan::mirror_properties(*mirror, group.cluster->namespace_prefixes);
  for (const std::string& topic : group.names.topics()) {
    if (properties && plan::selects_topic(*properties, topic)) return topic;
  }
  return "";
}

// The condition Ready if a KafkaMirror copies a topic of the group, or may be about to.
std::optional<plan::Condition> standby_of_workers(const controller::Cache& cache, const Group& group) {
  for (const kube::Object& mirror : cache.list({group.connect.cluster, "KafkaMirror"})) {
    const bool counts =
        mirror.name_space() == group.connect.name_space || mirror.name_space() == group.cluster->name_space;
    const std::string topic = counts ? topic_awaiting_promotion(mirror, group) : "";
    if (topic.empty()) continue;
    const std::string cause = mirror.key().to_string().append(" selects topic ").append(topic);
    return waiting(
        "Standby",
        cause + ", so the workers start after its promotion. To start them now, exclude their topics from the mirror");
  }
  return std::nullopt;
}

// The condition Ready if a pod of another KafkaConnect still uses a name of the group.
Result<std::optional<plan::Condition>> lingering_rival(kube::Client& kube, const Group& group) {
  // "" comes first and covers all namespaces, but the operator may be limited to some.
  std::set<std::string> name_spaces{"", group.connect.name_space, group.cluster->name_space};
  if (const auto& more = group.cluster->topic_namespaces) name_spaces.insert(more->begin(), more->end());
  name_spaces.erase("*");
  for (const std::string& name_space : name_spaces) {
    const auto pods = kube.list("Pod", name_space, {{"app.kubernetes.io/name", "kafka-connect"}});
    if (!pods && pods.error().code == Errc::permission_denied) continue;
    TRY(pods);
    for (const kube::Object& pod : *pods) {
      const std::string held = name_held_by(pod, group);
      if (held.empty()) continue;
      return std::optional(waiting(
          "WaitingForWorkers", pod.key().to_string().append(" must stop first, because it still uses ").append(held)));
    }
    if (name_space.empty()) break;
  }
  return std::optional<plan::Condition>();
}

}  // namespace

std::optional<kube::Object> WorkersObserved::find(std::string_view kind) const {
  for (const kube::Object& one : owned) {
    if (one.kind() == kind) return one;
  }
  return std::nullopt;
}

Result<WorkersObserved> Workers::read_objects(const controller::Pass& pass, Group& group) const {
  kube::Client& kube = pass.services.kube;
  const bool is_local = settings_.defaults.is_local;
  WorkersObserved seen;
  seen.record = WorkersRecord::from(last_record_);
  TRY(read_worker_objects(kube, group.connect, settings_, seen));
  // Without a StatefulSet of its own, any pods are those of a predecessor.
  if (seen.find("StatefulSet") || seen.record.wanted) TRY(read_worker_pods(kube, is_local, group, seen));
  explain_pods(kube, group, is_local, seen);
  take_cluster(pass, group, seen);
  group.names = recorded_names(group.connect.object);
  if (group.cluster) {
    std::vector<kube::Object> others = pass.services.cache.list({group.connect.cluster, "KafkaConnect"});
    std::erase_if(others, [&](const kube::Object& one) { return one.key() == pass.object.key(); });
    choose_group_names(others, group, seen);
    TRY_ASSIGN(seen.login, read_worker_login(kube, group.connect, *group.cluster, is_local));
    seen.login.bootstrap = steady_bootstrap(seen.record.bootstrap, seen.login.bootstrap);
    if (!seen.fault) seen.fault = seen.login.fault;
    if (!seen.fault && seen.is_starting) {
      TRY_ASSIGN(seen.start_obstacle, lingering_rival(kube, group));
      if (!seen.start_obstacle) seen.start_obstacle = standby_of_workers(pass.services.cache, group);
    }
  }
  if (is_local && settings_.kafka_home.empty() && !seen.must_stop) {
    seen.fault = stalled("KafkaHomeNotSet",
                         "the workers need Java and the jars of Apache Kafka 4.2 or later. Unpack a release of Kafka "
                         "into a directory, and run `millrace local up --kafka-home DIR`");
    seen.must_stop = true;
  }
  return seen;
}

}  // namespace millrace::kafka_connect
