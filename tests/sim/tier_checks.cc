#include "tests/sim/tier_checks.h"

#include "tests/sim/archive.h"
#include "tests/sim/cluster.h"
#include "tests/sim/mirror/site.h"

#include "broker/replication/tiered_log.h"

namespace millrace::sim {

void TierChecks::look() {
  for (const auto& [name, topic] : cluster_.image().topics()) {
    if (!topic->config.contains(metadata::kTierId)) continue;
    for (int32_t p = 0; p < std::ssize(topic->partitions); ++p) {
      const Place place{name, p};
      const metadata::RemoteLog remote = cluster_.archive().remote_log(place);
      if (!may_start_at(place, remote.start)) {
        cluster_.world().trace.violation(
            "only retention and DeleteRecords advance a log start",
            "the bucket has " + to_string(place) + " from offset " + std::to_string(remote.start.value()));
      }
      for (const auto& node : cluster_.nodes()) look_at_replica(*node, place, topic->id, remote);
    }
  }
  if (cluster_.world().clock.now() < next_verification_) return;
  next_verification_ = cluster_.world().clock.now() + std::chrono::milliseconds(500);
  cluster_.archive().verify();
  for (const auto& node : cluster_.nodes()) count_metrics(*node);
}

// Checks and RecordAges judge the starts of topics with a retention limit.
bool TierChecks::may_start_at(const Place& place, Offset start) const {
  if (start.value() <= cluster_.truth().deletable_below(place)) return true;
  // A mirror copies a topic again if it must be truncated in the bucket, and saved records keep their offsets.
  if (place.first.starts_with(kSwitchedTopic) || place.first.starts_with(kSchemasTopic)) return true;
  return std::any_of(cluster_.topics().begin(), cluster_.topics().end(),
                     [&](const SimTopic& topic) { return topic.name == place.first && topic.has_retention(); });
}

void TierChecks::look_at_replica(SimNode& node, const Place& place, const Uuid& topic,
                                 const metadata::RemoteLog& remote) {
  const auto partition = node.find(place.first, place.second);
  if (partition == nullptr || partition->topic_id() != topic || partition->is_offline()) return;
  const Result<replication::PartitionOffsets> at = partition->offsets_of_log();
  if (!at) return;
  Trace& trace = cluster_.world().trace;
  const auto violation = [&](const char* check) {
    trace.violation(check,
                    node.name() + ", " + to_string(place) + ": log start " + std::to_string(at->log_start.value()) +
                        ", local start " + std::to_string(at->local_start.value()) + ", remote end " +
                        std::to_string(remote.end().value()) + ", log end " + std::to_string(at->log_end.value()));
  };
  // With its new tier ID, a topic that is copied again has no uploads before the replicas have dropped their records.
  if (place.first == kSwitchedTopic && remote.empty()) return;
  if (at->local_start > std::max(at->log_start, remote.end())) violation("only committed uploads are evicted");
  if (!may_start_at(place, at->log_start)) violation("only retention and DeleteRecords advance a log start");
  const bool leads = cluster_.leads_now(node.id(), place);
  if (leads && partition->offsets() && remote.end() > at->log_start &&
      (at->log_end < remote.end() || partition->epoch_at(remote.end().previous()) != remote.last_epoch)) {
    violation("committed uploads survive");
  }
  Seen& seen = seen_[{node.id(), place}];
  if (seen.partition.lock() == partition && at->local_start > std::max(seen.local_start, at->log_start)) {
    const char* const jump = leads ? "tiers: leaders that continued from the bucket" : "tiers: followers that skipped";
    trace.count(at->local_start > seen.log_end ? jump : "tiers: evictions");
  }
  seen = {partition, at->local_start, at->log_end};
}

void TierChecks::count_metrics(SimNode& node) {
  if (!node.is_running()) return;
  const auto count = [&](std::string_view name, const Counter& counter) {
    const uint64_t now = counter.value();
    cluster_.world().trace.count(name, now - std::exchange(counted_[{node.id(), node.starts(), name}], now));
  };
  const tiering::TieringMetrics& metrics = node.run()->tiering_metrics();
  count("tiers: bytes read from the bucket", metrics.read_bytes);
  count("tiers: failed reads", metrics.read_failures);
  count("tiers: failed uploads", metrics.upload_failures);
  count("tiers: objects deleted", metrics.deleted_objects);
  count("tiers: manifests rebuilt", metrics.repairs);
}

std::string TierChecks::unfinished() {
  for (const auto& [name, topic] : cluster_.image().topics()) {
    if (!topic->config.contains(metadata::kTierId)) continue;
    for (int32_t p = 0; p < std::ssize(topic->partitions); ++p) {
      const Place place{name, p};
      const BrokerId leader = cluster_.state(place)->leader;
      const auto partition = leader == kNoBroker ? nullptr : cluster_.node(leader).find(name, p);
      const auto state = partition != nullptr ? partition->tier().state() : Errc::not_leader;
      if (!state || state->role != replication::TierState::Role::leads) return to_string(place) + " has no leader";
      if (state->sizes.due != 0) return to_string(place) + " has sealed segments that are not uploaded";
      if (!state->remote.empty() && state->remote.oldest.end <= state->log_start)
        return to_string(place) + " has objects below its log start";
    }
  }
  const std::string garbage = cluster_.archive().any_garbage();
  return garbage.empty() ? "" : "nothing needs the object " + garbage;
}

}  // namespace millrace::sim
