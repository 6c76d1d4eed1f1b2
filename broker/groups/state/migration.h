#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/groups/cluster_view.h"
#include "broker/groups/state/consumer_group.h"

namespace millrace::coordinator {

// Translates between classic groups and groups of KIP-848. Classic consumers name topics, so partitions of topics
// that the cluster does not have are left out.

// The metadata of a classic consumer's JoinGroup.
struct ClassicSubscription {
  TopicNames topics;
  Partitions owned;  // empty for eager assignors, which revoke all partitions before they join
  std::optional<std::string> rack;
};
std::optional<ClassicSubscription> read_subscription(const Bytes& metadata, const ClusterView& cluster);

// The assignment for SyncGroup, in the version of the member's subscription.
Bytes write_assignment(const Partitions& partitions, const Profile::Classic& member, const ClusterView& cluster);

// Returns the first of `protocols` that all classic members except `ignored` support; null if there is none.
const JoinProtocol* common_protocol(const ConsumerGroup& group, const std::vector<JoinProtocol>& protocols,
                                    const ConsumerMember* ignored = nullptr);

// Members keep their partitions, and the generation becomes their epoch. The context of an error is a sentence for the
// client: the members are not consumers, or their assignor sends data of its own.
Result<ConsumerGroup> to_consumer_group(const Group& classic, const ClusterView& cluster);

// Returns a classic group without a leader (see Group::start()). Returns nothing unless all members are classic and
// have the assignment's epoch: a member with another generation would lose its partitions without a commit.
std::optional<Group> to_classic_group(const std::string& id, const ConsumerGroup& group, const ClusterView& cluster);

}  // namespace millrace::coordinator
