#pragma once

#include <cstddef>
#include <vector>

#include "broker/groups/cluster_view.h"
#include "broker/groups/state/consumer_member.h"

namespace millrace::coordinator {

struct ShareSubscriber {
  size_t subscription = 0;               // an index into the subscriptions
  const Partitions* previous = nullptr;  // never null
};

// The assignor `simple`. Returns the partitions of each member. Every subscription must have a member.
//
// Topics with the same subscribers form a pool. In a pool of P partitions and M members, each partition gets ⌈M/P⌉
// members, and the members' counts differ by at most one. Members keep their partitions where that balance allows it.
std::vector<Partitions> assign_shares(const std::vector<std::vector<TopicShape>>& subscriptions,
                                      const std::vector<ShareSubscriber>& members);

}  // namespace millrace::coordinator
