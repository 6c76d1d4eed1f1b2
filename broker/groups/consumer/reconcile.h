#pragma once

#include <optional>

#include "broker/groups/cluster_view.h"
#include "broker/groups/state/consumer_group.h"

namespace millrace::coordinator {

// Returns the member's holding after one step towards its target. `owned` has the partitions that the client says it
// has; none if it did not say. Only this function gives a partition to a member, and only if it has no other owner.
//
//   the client may have partitions outside the target   it must revoke them; it gets nothing and keeps its epoch
//   otherwise                                           it gets the free partitions and the epoch of the target
Holding next_holding(const ConsumerGroup& group, const ConsumerMember& member, const std::optional<Partitions>& owned,
                     const ClusterView& cluster);

}  // namespace millrace::coordinator
