#include "tests/sim/faults/emptied_bucket.h"

#include "tests/sim/archive.h"
#include "tests/sim/cluster.h"

#include "broker/metadata/image/tier_damage.h"

namespace millrace::sim {
namespace {

// The first offset on the broker's disk, or INT64_MAX if it is no replica or has no record.
Offset first_on_disk(Cluster& cluster, SimNode& node, const Place& place) {
  const std::vector<BrokerId>& replicas = cluster.state(place)->replicas;
  const auto partition = node.find(place.first, place.second);
  if (partition == nullptr || std::find(replicas.begin(), replicas.end(), node.id()) == replicas.end())
    return Offset{INT64_MAX};
  const Result<replication::PartitionOffsets> offsets = partition->offsets_of_log();
  return offsets && offsets->local_start < offsets->log_end ? offsets->local_start : Offset{INT64_MAX};
}

Offset first_on_any_disk(Cluster& cluster, const Place& place) {
  Offset first{INT64_MAX};
  for (const auto& node : cluster.nodes()) first = std::min(first, first_on_disk(cluster, *node, place));
  return first;
}

BrokerId broker_with_least(Cluster& cluster, const Place& place) {
  const auto has_more = [&](const auto& a, const auto& b) {
    return first_on_disk(cluster, *a, place) < first_on_disk(cluster, *b, place);
  };
  return (*std::max_element(cluster.nodes().begin(), cluster.nodes().end(), has_more))->id();
}

// A leader commits its mark only after its current step, which can be a call that began in a network partition.
bool is_loss_recorded(Cluster& cluster) {
  for (const SimTopic& topic : cluster.topics()) {
    for (int32_t p = 0; p < topic.partitions && topic.keeps_all(); ++p) {
      const metadata::RemoteLog log = cluster.archive().remote_log({topic.name, p});
      if (!log.empty() && metadata::damaged_to(log) < log.end()) return false;
    }
  }
  return true;
}

}  // namespace

void see_moves_with_emptied_bucket(Cluster& cluster) {
  constexpr Duration kNoticingMax = std::chrono::seconds(30), kMoving = std::chrono::seconds(3);
  constexpr Duration kResumingMax = std::chrono::seconds(60);
  Trace& trace = cluster.world().trace;
  std::map<Place, Offset> kept;
  metadata::AlterReassignments command;
  for (const SimTopic& topic : cluster.topics()) {
    for (int32_t p = 0; p < topic.partitions && topic.keeps_all(); ++p) {
      const Place place{topic.name, p};
      const Offset first = first_on_any_disk(cluster, place);
      if (first >= cluster.archive().remote_log(place).end()) continue;
      const std::vector<BrokerId> target{broker_with_least(cluster, place)};
      if (target == cluster.state(place)->replicas) continue;
      kept[place] = first;
      command.partitions.push_back({.partition = {topic.name, PartitionIndex{p}}, .replicas = target});
    }
  }
  const std::map<std::string, Bytes> objects = cluster.archive().lose_all();
  trace.count("tiers: moves after the bucket was emptied", kept.size());
  if (SimNode* const controller = cluster.controller())
    controller->run()->quorum()->host().controller()->alter_reassignments(std::move(command), [](const auto&) {});
  if (!cluster.run_until([&] { return is_loss_recorded(cluster); }, kNoticingMax))
    return trace.violation("leaders record that the bucket is damaged", "");
  // Until now, local retention may have evicted more, but no move may have removed a replica.
  for (auto& [place, first] : kept) {
    if (cluster.state(place)->reassigning()) first = first_on_any_disk(cluster, place);
  }
  cluster.run_until([] { return false; }, kMoving);
  for (const auto& [place, first] : kept) {
    // A leader may have uploaded the records again, which lets the move complete.
    if (first_on_any_disk(cluster, place) > first && !cluster.archive().has_all_objects(place, first))
      return trace.violation("the last copy stays", to_string(place));
  }

  cluster.world().bucket->objects.insert(objects.begin(), objects.end());
  const auto have_ended = [&] {
    return std::none_of(kept.begin(), kept.end(),
                        [&](const auto& each) { return cluster.state(each.first)->reassigning(); });
  };
  if (!cluster.run_until(have_ended, kResumingMax)) trace.violation("moves end once the bucket is whole", "");
}

}  // namespace millrace::sim
