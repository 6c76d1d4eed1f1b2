#include "operator/plan/volumes/cluster_offline_growth.h"

#include <chrono>

#include "operator/plan/volumes/cluster_growth.h"

namespace millrace::plan {

namespace {

using std::chrono::milliseconds;

// The kubelet lets a mounted file system grow within two minutes, if the driver can do that.
constexpr milliseconds kMountedMax = std::chrono::minutes(5);

}  // namespace

const ClaimFacts* claim_to_restart_for(const PodFacts& pod, const ClusterObserved& observed) {
  const ClaimFacts* const claim = observed.find_claim(pod.ordinal);
  if (claim == nullptr || claim->restarted_for == claim->size) return nullptr;
  const bool is_late = observed.now_ms - claim->waits_since_ms > kMountedMax.count();
  return claim->waits == Waits::for_detach || (claim->waits == Waits::for_start && is_late) ? claim : nullptr;
}

void warn_of_growth(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  for (const ClaimFacts& claim : observed.claims) {
    const PodFacts* const pod = observed.find_pod(claim.ordinal);
    if (claim.waits == Waits::no || pod == nullptr || pod->is_deleting) continue;
    // A pod that is starting may still be waiting for its volume.
    const bool has_started = pod->is_ready || !pod->trouble.empty();
    const bool has_restarted = claim.restarted_for == claim.size && has_started;
    if (claim.waits != Waits::for_repair && !has_restarted) continue;
    warn_and_tell(cluster, "VolumeCannotGrow",
                  "the volume of claim " + claim.name + " cannot grow from " + claim.capacity + " to " + claim.size +
                      (has_restarted ? ", also after a restart of its broker" : "") +
                      (claim.trouble.empty() ? "" : ": " + claim.trouble),
                  plan);
  }
}

}  // namespace millrace::plan
