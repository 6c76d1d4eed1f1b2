#include "operator/controller/observe/cluster_views.h"

#include <algorithm>
#include <utility>

#include "operator/api/kafka_cluster.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"
#include "operator/plan/bucket/cluster_restore.h"

namespace millrace::controller {

bool ClusterView::admits(const kube::ObjectKey& cluster, const std::string& name_space) const {
  return name_space == cluster.name_space ||
         std::any_of(topic_namespaces.begin(), topic_namespaces.end(),
                     [&](const std::string& one) { return one == "*" || one == name_space; });
}

std::string ClusterView::why_refused(const kube::ObjectKey& cluster, const std::string& name_space,
                                     const std::string& topic) const {
  return name_space == cluster.name_space ? "" : api::why_name_is_refused(prefixes, name_space, topic);
}

Result<ClusterView> ClusterViews::of(const kube::ObjectKey& cluster) {
  const TimePoint now = clock_.now();
  uint64_t changes = 0;
  {
    const MutexLock lock(mutex_);
    std::erase_if(known_, [now](const auto& each) { return now - each.second.read_at >= kKept; });
    if (const auto found = known_.find(cluster); found != known_.end()) return found->second.view;
    changes = changes_;
  }
  TRY_ASSIGN(ClusterView view, read(cluster));
  const MutexLock lock(mutex_);
  if (changes == changes_) known_.insert_or_assign(cluster, Known{view, now});
  return view;
}

void ClusterViews::forget(const kube::ObjectKey& cluster) {
  const MutexLock lock(mutex_);
  ++changes_;
  known_.erase(cluster);
}

void ClusterViews::forget_all() {
  const MutexLock lock(mutex_);
  ++changes_;
  known_.clear();
}

Result<ClusterView> ClusterViews::read(const kube::ObjectKey& key) {
  const Result<kube::Object> object = kube_.get(key);
  if (!object && object.error().code == Errc::not_found) return ClusterView{};
  TRY(object);
  if (object->is_deleting()) return ClusterView{.state = plan::ClusterState::deleting};
  ClusterView view{.state = plan::ClusterState::unreachable};
  const Result<api::KafkaCluster> cluster = api::KafkaCluster::from(*object);
  if (!cluster) {
    view.trouble = cluster.error().to_string();
    view.is_invalid = true;
    return view;
  }
  view.brokers = cluster->replicas;
  view.prefixes = cluster->namespace_prefixes;
  view.mirror_namespaces = cluster->mirror_namespaces;
  view.has_schema_registry = cluster->schema_registry.has_value();
  view.is_paused = object->annotation(desired::kPaused) == "true";
  view.topic_namespaces = cluster->topic_namespaces.value_or(std::vector<std::string>());
  TRY_ASSIGN(const std::vector<plan::PodFacts> pods, observe_pods(kube_, key.name_space, key.name));
  view.ready_brokers = static_cast<int32_t>(std::count_if(
      pods.begin(), pods.end(), [](const plan::PodFacts& pod) { return pod.is_ready && !pod.is_deleting; }));
  view.bootstrap = bootstrap_of(*cluster, pods);
  if (view.bootstrap.empty()) {
    view.trouble = "no broker is ready yet";
  } else if (plan::awaits_restore(*cluster)) {
    view.trouble = "it is being restored from a backup";
  } else {
    view.state = plan::ClusterState::reachable;
  }
  return view;
}

}  // namespace millrace::controller
