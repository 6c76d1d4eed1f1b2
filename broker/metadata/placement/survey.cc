#include "broker/metadata/placement/survey.h"

#include <algorithm>
#include <map>

#include "broker/metadata/image/tier_damage.h"
#include "broker/metadata/state/partition_rules.h"

namespace millrace::metadata {
namespace {

planner::BrokerState state_of(const BrokerImage& broker) {
  if (broker.decommissioned()) return planner::BrokerState::leaving;
  return broker.takes_replicas() ? planner::BrokerState::active : planner::BrokerState::unavailable;
}

double capacity_of(const Liveness::Contact* contact) {
  if (contact == nullptr || !contact->load.log_bytes) return 0;
  const BrokerLoad& load = contact->load;
  if (load.disk_used_bytes == 0 && load.disk_free_bytes == 0) return 0;
  return std::max(1.0, static_cast<double>(*load.log_bytes) + static_cast<double>(load.disk_free_bytes));
}

// Replication batches writes, so its requests count half.
double load_of_follower(const LoadTable::Traffic& traffic) {
  return traffic.written_bytes + traffic.writes * kRequestBytes / 2;
}

double load_of_reads(const LoadTable::Traffic& traffic) { return traffic.read_bytes + traffic.reads * kRequestBytes; }

// The leader receives each write and sends it to every follower.
double load_of_leader(const LoadTable::Traffic& traffic, size_t replicas) {
  return traffic.written_bytes + traffic.writes * kRequestBytes + load_of_reads(traffic) +
         static_cast<double>(replicas - 1) * load_of_follower(traffic);
}

void add_load(planner::Partition& partition, const LoadTable::Entry& entry, size_t replicas, bool with_peaks) {
  partition.bytes = entry.size_bytes;
  partition.follower_load = load_of_follower(entry.traffic);
  partition.leader_load = load_of_leader(entry.traffic, replicas);
  if (!with_peaks) return;
  partition.past_follower_load = load_of_follower(entry.peak);
  partition.past_leader_load = load_of_leader(entry.peak, replicas);
}

// For the last topic of the survey.
void add_replica_reads(Survey& survey, const LoadTable::ReplicaReads& all, bool with_peaks, TimePoint now) {
  planner::Cluster& cluster = survey.cluster;
  if (!all.empty()) cluster.replica_reads.resize(cluster.replicas.size());
  for (const auto& [replica, reads] : all) {
    const planner::Index at = cluster.topics.back().begin + static_cast<uint32_t>(replica.first.value());
    const double present = reads.is_fresh(now) ? load_of_reads(reads.traffic) : 0;
    const double peak = with_peaks ? load_of_reads(reads.peak_at(now)) : 0;
    size_t position = cluster.partitions[at].first_replica;
    for (const planner::Slot slot : cluster.replicas_of(at)) {
      if (survey.brokers[slot] == replica.second) cluster.replica_reads[position] = {present, std::max(present, peak)};
      ++position;
    }
  }
}

// `unknown` has the number of partitions that each broker leads without a fresh report. A few are tolerated, because
// some clusters create topics all the time.
std::string doubt_about(const ControllerState& state, const std::map<BrokerId, int32_t>& unknown, TimePoint now) {
  constexpr int32_t kOneUnknownIn = 10;
  for (const BrokerId id : active_brokers(state.image())) {
    const Liveness::Contact* const contact = state.liveness.find(id);
    if (contact == nullptr || !contact->load.log_bytes) {
      return name_of(id) + " reports no load; it has just started, or runs an older release";
    }
    if (state.loads.has_reported_nonsense(id, now)) return name_of(id) + " has reported an impossible load";
    const auto found = unknown.find(id);
    if (found != unknown.end() && found->second * kOneUnknownIn > state.index.counts(id).leaders) {
      return name_of(id) + " has not reported the current load of all its partitions";
    }
  }
  return "";
}

std::string why_racks_are_unusable(const ClusterImage& image) {
  std::optional<BrokerId> with, without_rack;
  for (const auto& [id, broker] : image.brokers) {
    if (broker.takes_replicas()) (broker.rack.empty() ? without_rack : with) = id;
  }
  if (!with || !without_rack) return "";
  return name_of(*without_rack) + " has no rack, although " + name_of(*with) + " has one";
}

}  // namespace

bool is_any_saturated(const ControllerState& state) {
  const std::vector<BrokerId> active = active_brokers(state.image());
  return std::any_of(active.begin(), active.end(), [&](BrokerId id) {
    const Liveness::Contact* const contact = state.liveness.find(id);
    return contact != nullptr && contact->load.recent && contact->load.recent->cpu_permille >= kSaturatedPermille;
  });
}

Survey survey_of(const ControllerState& state, TimePoint now) {
  const ClusterImage& image = state.image();
  Survey survey;
  std::map<std::string_view, uint32_t> racks;
  for (const auto& [id, broker] : image.brokers) {
    survey.brokers.push_back(id);
    const uint32_t rack = racks.try_emplace(broker.rack, static_cast<uint32_t>(racks.size())).first->second;
    survey.cluster.brokers.push_back(
        {state_of(broker), rack, capacity_of(state.liveness.find(id)), !broker.takes_leadership()});
  }
  survey.cluster.partitions.reserve(static_cast<size_t>(state.index.partitions()));
  std::map<BrokerId, int32_t> unknown;
  std::vector<planner::Slot> on;
  const bool with_peaks = !is_any_saturated(state);  // the past must not keep a saturated broker from its relief
  for (const auto& [name, topic] : image.topics()) {
    survey.topics.push_back({topic->id, name});
    survey.cluster.add_topic();
    const std::span<const LoadTable::Entry> entries = state.loads.of(topic->id);
    const bool opts_out = opts_out_of_balancing(*topic);
    const Uuid tier = tier_id_of(topic->config);
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& partition = topic->partitions[i];
      on.clear();
      for (const BrokerId id : partition.replicas) {
        const std::optional<planner::Slot> slot = survey.slot_of(id);
        ENSURE(slot.has_value());  // a broker with replicas cannot be unregistered
        if (!holds(partition.removing, id)) on.push_back(*slot);
      }
      planner::Partition model;
      if (i < entries.size()) add_load(model, entries[i], on.size(), with_peaks);
      if (i >= entries.size() || !entries[i].is_fresh(now)) {
        ++unknown[partition.leader];
        survey.unmeasured.push_back(static_cast<planner::Index>(survey.cluster.partitions.size()));
      }
      const RemoteLogId log{tier, PartitionIndex{static_cast<int32_t>(i)}};
      // Without a leader, a new replica has no source for its records.
      if (partition.reassigning() || partition.leader == kNoBroker) {
        model.mobility = planner::Mobility::frozen;
      } else if (opts_out || (!tier.is_zero() && is_damaged(find_remote_log(image, log).get()))) {
        model.mobility = planner::Mobility::pinned;
      }
      if (partition.leader != survey.brokers[on.front()]) {
        survey.led_elsewhere.emplace(static_cast<planner::Index>(survey.cluster.partitions.size()),
                                     survey.slot_of(partition.leader));
      }
      survey.cluster.add_partition(model, on);
    }
    add_replica_reads(survey, state.loads.replica_reads(topic->id), with_peaks, now);
  }
  survey.doubt = why_racks_are_unusable(image);
  if (survey.doubt.empty()) survey.doubt = doubt_about(state, unknown, now);
  return survey;
}

std::string why_unsettled(const ControllerState& state, Timestamp now_ms) {
  const ClusterImage& image = state.image();
  for (const auto& [id, broker] : image.brokers) {
    if (state.index.counts(id).replicas == 0) continue;
    if (broker.decommissioned()) return name_of(id) + " is being decommissioned";
    if (!broker.takes_leadership()) return name_of(id) + " is down";
    const auto permit = image.permits.find(id);
    if (permit != image.permits.end() && permit->second.expires_ms > now_ms)
      return name_of(id) + " is about to restart";
  }
  return "";
}

std::optional<planner::Slot> Survey::slot_of(BrokerId id) const {
  const auto found = std::lower_bound(brokers.begin(), brokers.end(), id);
  if (found == brokers.end() || *found != id) return std::nullopt;
  return static_cast<planner::Slot>(found - brokers.begin());
}

PartitionName Survey::name_of(planner::Index partition) const {
  const uint32_t topic = cluster.partitions[partition].topic;
  return {topics[topic].name, PartitionIndex{static_cast<int32_t>(partition - cluster.topics[topic].begin)}};
}

PartitionMove Survey::move_of(const planner::Move& move) const {
  const planner::Partition& partition = cluster.partitions[move.partition];
  PartitionMove result{.partition = {topics[partition.topic].id, name_of(move.partition).partition},
                       .copies = move.copies > 0,
                       .bytes = static_cast<uint64_t>(move.copies * partition.bytes)};
  for (const planner::Slot slot : cluster.replicas_of(move.partition)) result.before.push_back(brokers[slot]);
  for (const planner::Slot slot : move.replicas) result.after.push_back(brokers[slot]);
  return result;
}

PlannedMove Survey::named(const planner::Move& move) const {
  PartitionMove by_id = move_of(move);
  return {name_of(move.partition), std::move(by_id.before), std::move(by_id.after)};
}

std::string Survey::words_of(const planner::Obstacle& obstacle) const {
  const PartitionName partition = name_of(obstacle.partition);
  switch (obstacle.kind) {
    case planner::Obstacle::Kind::hot_partition:
      return "partition " + std::to_string(partition.partition.value()) + " of topic " + partition.topic +
             " alone has more load than one broker's share; add partitions to the topic, or spread its keys more "
             "evenly";
    case planner::Obstacle::Kind::pinned_partitions:
      return "the busiest partitions, such as those of topic " + partition.topic +
             ", have opted out of balancing or have moved recently";
    case planner::Obstacle::Kind::racks:
      return "the rack of " + millrace::name_of(brokers[obstacle.broker]) +
             " has too few brokers for the replicas that it must hold; give all racks the same number of brokers";
    case planner::Obstacle::Kind::quiet_time:
      return millrace::name_of(brokers[obstacle.broker]) +
             " has much less load than in the last days, and replicas stay where they are needed at the busiest time";
    case planner::Obstacle::Kind::too_few_partitions:
      break;
  }
  return "topic " + partition.topic + " has too few partitions to spread its load evenly; add partitions to it";
}

void Survey::pin(const Uuid& topic, PartitionIndex index, const ClusterImage& image) {
  const TopicImage* const known = image.find_topic(topic);
  if (known == nullptr) return;
  const auto at = std::lower_bound(topics.begin(), topics.end(), known->name,
                                   [](const Topic& each, const std::string& name) { return each.name < name; });
  const planner::Range range = cluster.topics[static_cast<size_t>(at - topics.begin())];
  planner::Mobility& mobility = cluster.partitions[range.begin + static_cast<uint32_t>(index.value())].mobility;
  mobility = std::max(mobility, planner::Mobility::pinned);
}

}  // namespace millrace::metadata
