#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Commands about existing partitions. A command may name at most kPartitionsPerCommandMax partitions. Further ones fail
// with `overloaded`, and the caller must request them again.

struct PartitionName {
  std::string topic;
  PartitionIndex partition;
  std::string to_string() const { return topic + "-" + std::to_string(partition.value()); }
  friend auto operator<=>(const PartitionName&, const PartitionName&) = default;
};

// ---- a leader changes the in-sync set
struct AlterPartition {
  struct Member {
    BrokerId id;
    int64_t epoch = -1;  // the epoch of the member's registration that the leader knows; -1: unknown (KIP-903)
  };
  struct Item {
    Uuid topic;
    PartitionIndex partition;
    LeaderEpoch leader_epoch;
    int32_t partition_epoch = 0;  // the epoch of the state that the change is based on
    std::vector<Member> isr;      // the new set
    // Neither in `isr` nor eligible afterwards: they will drop records that others have. An eligible follower may send
    // a list of only itself with an empty `isr`, which leaves the in-sync set as it is.
    std::vector<BrokerId> damaged{};
    // Changes only the partition epoch, so that earlier requests still in transit fail.
    bool renews = false;
  };
  BrokerId leader;
  int64_t epoch = -1;  // of the leader's registration
  std::vector<Item> partitions;
};
// One result for each item, in order. Errors:
// - unknown_topic_id, unknown_topic_or_partition
// - not_controller: the leader has newer metadata than this controller
// - fenced_leader_epoch
// - invalid_update_version: based on an older state; also the answer to a successful `renews`
// - invalid_argument: the sender is not the leader, or the set does not consist of replicas including the leader (which
//   may be missing if its log is damaged)
// - ineligible_replica: a member is fenced, is shutting down, or has registered anew
// - new_leader_elected: the change was made, and the leader changed because it gave up or a reassignment was completed
struct AlteredPartition {
  Uuid topic;
  PartitionIndex partition;
  Status outcome = ok();
  std::optional<PartitionImage> state;  // the current state, if the partition exists
};
struct AlterPartitionReply {
  std::vector<AlteredPartition> partitions;
};

// ---- elections
enum class ElectionKind : int8_t { preferred = 0, unclean = 1 };  // wire values
struct ElectLeaders {
  ElectionKind kind = ElectionKind::preferred;
  std::optional<std::vector<PartitionName>> partitions;  // none: all that need an election
};
// For a request without partitions, only those that needed an election. Errors: unknown_topic_or_partition,
// election_not_needed, preferred_leader_not_available, eligible_leaders_not_available.
struct ElectLeadersReply {
  std::vector<std::pair<PartitionName, Status>> partitions;
};

// ---- reassignment (KIP-455)
struct AlterReassignments {
  struct Item {
    PartitionName partition;
    std::optional<std::vector<BrokerId>> replicas;  // the target, preferred leader first; none: cancel the reassignment
  };
  std::vector<Item> partitions;
  bool allow_replication_factor_change = true;
};
// One result for each item, in order. Errors: unknown_topic_or_partition, invalid_replica_assignment,
// invalid_replication_factor, no_reassignment_in_progress.
struct AlterReassignmentsReply {
  std::vector<std::pair<PartitionName, Status>> partitions;
};
struct Reassignment {
  PartitionName partition;
  std::vector<BrokerId> replicas;  // includes those to be removed
  std::vector<BrokerId> adding;
  std::vector<BrokerId> removing;
};
// Returns the reassignments in progress, by topic name and index. `partitions` limits them; unknown names are skipped.
std::vector<Reassignment> list_reassignments(const ClusterImage& image,
                                             const std::optional<std::vector<PartitionName>>& partitions);

}  // namespace millrace::metadata
