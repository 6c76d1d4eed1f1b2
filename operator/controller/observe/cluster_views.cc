#include "operator/controller/observe/cluster_views.h"

#include <utility>

#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"
#include "operator/plan/bucket/cluster_restore.h"

namespace millrace::controller {

namespace {

Result<ClusterView> view_of(kube::Client& kube, const kube::ObjectKey& key, const Result<kube::Object>& object) {
  ClusterView view{.key = key, .trouble = key.to_string() + " does not exist"};
  if (!object && object.error().code == Errc::permission_denied) {
    view.trouble = key.to_string() + " is in a namespace that the operator may not read";
    return view;
  }
  if (object ? object->is_deleting() : object.error().code == Errc::not_found) return view;
  TRY(object);
  view.exists = true;
  Result<api::KafkaCluster> cluster = api::KafkaCluster::from(*object);
  if (!cluster) {
    view.trouble = "its spec is invalid: " + cluster.error().context;
    return view;
  }
  view.spec = *std::move(cluster);
  TRY_ASSIGN(view.pods, observe_pods(kube, key.name_space, key.name));
  view.bootstrap = bootstrap_of(*view.spec, view.pods);
  view.trouble = view.bootstrap.empty()             ? "no broker is ready yet"
                 : plan::awaits_restore(*view.spec) ? "it is being restored from a backup"
                                                    : "";
  return view;
}

}  // namespace

bool ClusterView::is_paused() const { return spec && spec->object.annotation(desired::kPaused) == "true"; }

Result<std::shared_ptr<const ClusterView>> ClusterViews::of(const kube::ObjectKey& cluster, bool is_confirmed) {
  const TimePoint now = clock_.now();
  uint64_t changes = 0;
  std::shared_ptr<const ClusterView> view;
  {
    const MutexLock lock(mutex_);
    std::erase_if(known_, [now](const auto& each) { return now - each.second.read_at >= kKept; });
    if (const auto found = known_.find(cluster); found != known_.end()) view = found->second.view;
    changes = changes_;
  }
  if (view && !is_confirmed) return view;
  const Result<kube::Object> object = kube_.get(cluster);
  if (view && view->spec && object && object->resource_version() == view->spec->object.resource_version()) return view;
  TRY_ASSIGN(ClusterView fresh, view_of(kube_, cluster, object));
  view = std::make_shared<const ClusterView>(std::move(fresh));
  const MutexLock lock(mutex_);
  // Permissions may return at any time, and no watch reports that.
  if (changes == changes_ && (object || object.error().code == Errc::not_found))
    known_.insert_or_assign(cluster, Known{view, now});
  return view;
}

void ClusterViews::forget(const kube::ObjectKey& cluster) {
  const MutexLock lock(mutex_);
  ++changes_;
  known_.erase(cluster);
}

}  // namespace millrace::controller
