#pragma once

#include <map>
#include <optional>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/image/log_end.h"
#include "broker/metadata/state/partition_rules.h"
#include "broker/metadata/state/replica_index.h"

namespace millrace::metadata {

struct ControllerState;

// How long the search for the longest log waits for a replica that is silent, or that serves but does not report its
// log end, like brokers of older releases. The search waits without limit for a replica that still verifies its logs,
// and for the last replica that was in sync unless unclean.leader.election.enable is true. After an accepted loss, it
// waits without limit for all replicas that may have the most records.
inline constexpr std::chrono::seconds kLogSearchPatience{30};

// The log ends that brokers have reported to this controller for partitions that seek the longest log. In memory only:
// brokers repeat their reports with each heartbeat until there is a leader.
class LogSearches {
 public:
  using Partition = ReplicaIndex::Partition;
  struct Position {  // logs compare by their newest leader epoch, then by their end
    LeaderEpoch last_epoch;
    Offset end;
    friend auto operator<=>(const Position&, const Position&) = default;
  };
  struct Search {
    TimePoint began{};
    // With the leader epoch of the leaderless state that each belongs to.
    std::map<BrokerId, std::pair<LeaderEpoch, Position>> found;
    std::optional<Position> position(BrokerId id, LeaderEpoch leader_epoch) const;
    bool has_told(const PartitionImage& partition, BrokerId id, const Standing& standing) const;  // and may lead
    // Whether a replica that has not reported may do so soon.
    bool may_go_on(const ControllerState& state, const Standing& standing, const PartitionImage& partition,
                   TimePoint now) const;
    BrokerId longest(const PartitionImage& partition,
                     const Standing& standing) const;  // among the replicas that have reported and may lead
  };

  // Replaces the set of partitions to search for.
  void follow(const std::set<Partition>& seeking, TimePoint now);
  void note(BrokerId from, const std::vector<LogEnd>& ends);
  void forget(BrokerId id);  // call for a new process of the broker, whose logs may be shorter
  const Search* find(const Partition& partition) const;

 private:
  std::map<Partition, Search> searches_;
};

}  // namespace millrace::metadata
