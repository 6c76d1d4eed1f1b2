#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "broker/metadata/state/controller_state.h"
#include "broker/metadata/state/decisions.h"
#include "broker/metadata/state/partition_rules.h"

namespace millrace::metadata {

// Collects the partition records of one decision, at most kPartitionsPerCommandMax. A decision may change each
// partition only once, because the image that it reads does not have the changes yet.
class PartitionChanges {
 public:
  PartitionChanges(const ControllerState& state, const DecisionContext& context, Standing standing);
  PartitionChanges(const ControllerState& state, const DecisionContext& context)
      : PartitionChanges(state, context, Standing(state.image(), context.now.wall_ms)) {}
  PartitionChanges(const PartitionChanges&) = delete;
  PartitionChanges& operator=(const PartitionChanges&) = delete;

  Standing& standing() { return standing_; }
  Timestamp now_ms() const { return context_.now.wall_ms; }
  bool full() const { return changed_.size() >= size_max_; }
  size_t size() const { return changed_.size(); }
  bool changed(const TopicImage& topic, PartitionIndex index) const { return changed_.contains({topic.id, index}); }
  PartitionRules rules(const TopicImage& topic);  // without those that differ between its partitions

  // Applies the rules of settle() to the wanted state and records the result. Returns the new state, or nothing if the
  // partition stays as it is. The partition must not have been changed before, and full() must be false.
  std::optional<PartitionImage> settle(const TopicImage& topic, PartitionIndex index, PartitionImage wanted,
                                       SettleOptions options = {});
  // Completes a reassignment that has waited for the leader's check of the bucket. The conditions of settle() apply.
  void confirm_move(const TopicImage& topic, PartitionIndex index);
  // Records the state without applying the rules.
  void put(const TopicImage& topic, PartitionIndex index, PartitionImage state);

  // Removes brokers that may no longer lead from all leaderships, and from in-sync sets that have other members.
  // `lost`: see SettleOptions. Returns false if full() stopped it.
  bool depart(const std::set<BrokerId>& brokers, BrokerId lost = kNoBroker);
  // Like depart(), for brokers that have failed. If they have many replicas, it takes smaller steps, changes the
  // partitions with clients in commands of their own, and then those that they lead. After false, call it again in the
  // next command.
  bool fail_over(const std::set<BrokerId>& brokers);
  // Elects leaders for partitions without one where that is now possible, and completes reassignments. Returns false if
  // full() stopped it.
  bool settle_waiting();

  std::vector<machine::Record> take_records() { return std::move(records_); }
  std::vector<machine::Record>& records() { return records_; }

 private:
  using Selection = std::function<bool(const TopicImage&, PartitionIndex, const PartitionImage&)>;
  bool depart(const std::set<BrokerId>& brokers, BrokerId lost, const Selection& is_selected);
  PartitionRules rules(const TopicImage& topic, PartitionIndex index);

  const ControllerState& state_;
  const DecisionContext& context_;
  Standing standing_;
  size_t size_max_ = kPartitionsPerCommandMax;
  std::map<Uuid, PartitionRules> rules_;
  std::set<ReplicaIndex::Partition> changed_;
  std::optional<ReplicaIndex::Partition> confirmed_;
  std::vector<machine::Record> records_;
};

// Calls visit(topic, index, partition) for all partitions of each topic in which one of the brokers has a replica, so
// also for partitions without one. Visits topics by id, until `visit` returns false. Returns whether all were visited.
template <class Visit>
bool for_each_of(const ControllerState& state, const std::set<BrokerId>& brokers, Visit visit) {
  std::set<Uuid> topics;
  for (const BrokerId id : brokers) {
    for (const auto& [topic, count] : state.index.topics(id)) topics.insert(topic);
  }
  for (const Uuid& id : topics) {
    const TopicImage& topic = *state.image().find_topic(id);
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      if (!visit(topic, PartitionIndex{static_cast<int32_t>(i)}, topic.partitions[i])) return false;
    }
  }
  return true;
}

}  // namespace millrace::metadata
