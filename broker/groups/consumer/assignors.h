#pragma once

#include <cstddef>
#include <vector>

#include "broker/groups/cluster_view.h"
#include "broker/groups/state/consumer_member.h"

namespace millrace::coordinator {

struct AssignedTopic {
  TopicShape shape;
  std::vector<size_t> subscribers;    // positions of members, ascending; not empty
  const TopicRacks* racks = nullptr;  // borrowed; see ClusterView::racks_of()
};

// Gives each partition to one subscriber of its topic, and returns the target of each member. `previous` has the
// members' last targets, which may contain any partitions. The result depends only on the arguments.
//
//   range    The subscribers of a topic get consecutive partitions, in their order. So topics with equal sizes and
//            subscribers are split in the same way.
//   uniform  If the members have the same topics, their shares differ by at most one, and as few partitions as
//            possible move. Otherwise a partition moves while another subscriber has at least two fewer than its owner.
//
// `racks` is empty, or has each member's rack or 0. Members then exchange partitions if more of those get an owner in
// the rack of a replica. Balance and the equal splits of `range` come before racks, and racks before the number of
// moves and consecutive partitions. Exchanges stay within topics that have the same subscribers.
std::vector<Partitions> assign(Assignor assignor, std::vector<AssignedTopic> topics,
                               const std::vector<const Partitions*>& previous, const std::vector<RackSet>& racks = {});

}  // namespace millrace::coordinator
