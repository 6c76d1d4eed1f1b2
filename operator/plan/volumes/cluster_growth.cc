#include "operator/plan/volumes/cluster_growth.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <limits>

#include "broker/base/strong_id.h"
#include "operator/api/quantity.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/volumes/cluster_storage.h"

namespace millrace::plan {

namespace {

using std::chrono::milliseconds;

constexpr double kGrowth = 1.25;                        // factor of one step
constexpr double kUnit = 1024.0 * 1024 * 1024;          // sizes are multiples of 1 GiB, as most providers need
constexpr milliseconds kPause = std::chrono::hours(6);  // between two steps. Providers allow few changes of a volume
constexpr double kNearlyFullPercent = 95;
constexpr milliseconds kPauseIfNearlyFull = std::chrono::minutes(10);  // other providers allow it
constexpr milliseconds kGrowingMax = std::chrono::hours(1);            // until others do not wait for a volume
constexpr std::string_view kNoSpace = "space left on device";          // in the last words of such a broker

double bytes(const std::string& size) { return api::bytes_of(size).value_or(0); }

// How full the disk of a broker is. 0 if it is unknown.
double percent_of(int32_t id, const ClusterObserved& observed) {
  // A broker that finds no space at all does not start, so it reports nothing.
  const PodFacts* const pod = observed.find_pod(id);
  if (pod != nullptr && pod->has_ended && pod->trouble.find(kNoSpace) != std::string::npos) return 100;
  const metadata::BrokerReport* const broker = observed.kafka.find(id);
  const uint64_t all =
      broker == nullptr || broker->fenced ? 0 : broker->load.disk_used_bytes + broker->load.disk_free_bytes;
  return all == 0 ? 0 : 100 * static_cast<double>(broker->load.disk_used_bytes) / static_cast<double>(all);
}

struct Disks {
  BrokerId first_full = kNoBroker;  // the first broker whose disk is fuller than it should be
  double fullest_percent = 0;
};
Disks disks_of(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  Disks disks;
  for (int32_t id = 0; id < cluster.replicas; ++id) {
    const double percent = percent_of(id, observed);
    disks.fullest_percent = std::max(disks.fullest_percent, percent);
    if (disks.first_full == kNoBroker && percent > cluster.storage.auto_grow->at_percent)
      disks.first_full = BrokerId{id};
  }
  return disks;
}

// Whether a volume still has to reach `size`. Another step would then come too early. A volume that cannot grow now,
// because no node runs its broker or its driver refuses, must not keep the others from growing.
bool is_any_growing(const std::string& size, const ClusterObserved& observed) {
  return std::any_of(observed.claims.begin(), observed.claims.end(), [&](const ClaimFacts& claim) {
    const PodFacts* const pod = observed.find_pod(claim.ordinal);
    const bool is_in_use = pod != nullptr && !pod->node.empty() && !pod->is_deleting;
    const bool is_late = claim.grown_ms >= 0 && observed.now_ms - claim.grown_ms > kGrowingMax.count();
    if (claim.is_pending || !is_in_use || is_late || claim.waits == Waits::for_repair) return false;
    return bytes(claim.size) < bytes(size) || is_growing(claim);
  });
}

// Whether the last step is too recent for another one.
bool is_pausing(const Disks& disks, const ClusterObserved& observed) {
  const milliseconds pause = disks.fullest_percent > kNearlyFullPercent ? kPauseIfNearlyFull : kPause;
  return std::ranges::any_of(observed.claims, [&](const ClaimFacts& claim) {
    const int64_t age_ms = observed.now_ms - claim.grown_ms;
    return claim.grown_ms >= 0 && age_ms >= 0 && age_ms < pause.count();  // the clock may have been set
  });
}

// Providers may give larger volumes than the claims ask for. A step within that size would have no effect.
std::string one_step_from(const std::string& size, const std::string& max_size, const ClusterObserved& observed) {
  double given = std::numeric_limits<double>::max();
  for (const ClaimFacts& claim : observed.claims) given = std::min(given, bytes(claim.capacity));
  const double present = observed.claims.empty() ? bytes(size) : std::max(bytes(size), given);
  const double units = std::ceil(present * kGrowth / kUnit);
  return units * kUnit >= bytes(max_size) ? max_size : std::to_string(std::llround(units)) + "Gi";
}

}  // namespace

bool is_growing(const ClaimFacts& claim) {
  return !claim.capacity.empty() && bytes(claim.capacity) < bytes(claim.size);
}

void warn_and_tell(const api::KafkaCluster& cluster, const std::string& reason, const std::string& message,
                   Plan& plan) {
  warn(reason, message, plan);
  const bool is_told = cluster.object.condition_text(kWarning, "message").find(message) != std::string::npos;
  if (!is_told) plan.notes.push_back({true, reason, message});
}

std::string volume_size(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  std::string largest = cluster.storage.size;
  if (!cluster.storage.auto_grow) return largest;
  // One volume may be larger than maxSize, because a user let it grow, or lowered maxSize after a failure. The others
  // do not follow it.
  const auto consider = [&](const std::string& size) {
    if (bytes(size) > bytes(largest) && bytes(size) <= bytes(cluster.storage.auto_grow->max_size)) largest = size;
  };
  if (const kube::Object* const set = find_stateful_set(cluster, observed)) consider(size_in(*set));
  const std::string id = cluster_id_of(cluster, observed);
  for (const ClaimFacts& claim : observed.claims) {
    if (claim.cluster_id == id) consider(claim.size);
  }
  return largest;
}

std::string next_volume_size(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  std::string size = volume_size(cluster, observed);
  if (!cluster.storage.auto_grow) return size;
  const api::AutoGrow& wanted = *cluster.storage.auto_grow;
  if (bytes(wanted.max_size) < bytes(cluster.storage.size)) {
    warn("AutoGrowIgnored",
         "spec.storage.autoGrow.maxSize is " + wanted.max_size + ", less than spec.storage.size, which is " +
             cluster.storage.size + ". The volumes do not grow by themselves until you raise maxSize",
         plan);
    return size;
  }
  const Disks disks = disks_of(cluster, observed);
  if (disks.first_full == kNoBroker) return size;
  const std::string why =
      "the disk of " + name_of(disks.first_full) + " is more than " + std::to_string(wanted.at_percent) + " % full";
  if (bytes(size) >= bytes(wanted.max_size)) {
    warn_and_tell(cluster, "MaxSizeReached",
                  why + ", but the volumes have reached spec.storage.autoGrow.maxSize, which is " + wanted.max_size +
                      ". Raise maxSize, add brokers, or shorten the retention of topics",
                  plan);
    return size;
  }
  if (is_any_growing(size, observed) || is_pausing(disks, observed)) return size;
  std::string next = one_step_from(size, wanted.max_size, observed);
  plan.notes.push_back({false, "VolumesGrow", why + ", so all volumes grow from " + size + " to " + next});
  return next;
}

const ClaimFacts* claim_to_restart_for(const PodFacts& pod, const ClusterObserved& observed) {
  // The kubelet lets a mounted file system grow within two minutes, if the driver can do that.
  constexpr milliseconds kMountedMax = std::chrono::minutes(5);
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
