#include "broker/groups/consumer/reconcile.h"

#include <algorithm>

namespace millrace::coordinator {
namespace {

// Leaves out topics that were deleted or unsubscribed. The assignor may not have seen that yet.
Partitions still_wanted(Partitions partitions, const ConsumerGroup& group, const Profile& profile,
                        const ClusterView& cluster) {
  std::optional<Uuid> topic;
  bool is_wanted = false;
  std::erase_if(partitions, [&](const PartitionId& partition) {
    if (topic != partition.topic) {
      topic = partition.topic;
      const std::string* name = cluster.name_of(partition.topic);
      is_wanted = name != nullptr && group.subscribes(profile, *name);
    }
    return !is_wanted;
  });
  return partitions;
}

bool may_have_any(const std::optional<Partitions>& owned, const Holding::Since& partitions) {
  return std::any_of(partitions.begin(), partitions.end(), [&](const auto& each) {
    return !owned || std::binary_search(owned->begin(), owned->end(), each.first);
  });
}

void revoke_all_but(Holding& holding, const Partitions& kept) {
  for (auto at = holding.assigned.begin(); at != holding.assigned.end();) {
    const auto each = at++;
    if (std::binary_search(kept.begin(), kept.end(), each->first)) continue;
    holding.revoking.insert(holding.assigned.extract(each));
  }
}

}  // namespace

Holding next_holding(const ConsumerGroup& group, const ConsumerMember& member, const std::optional<Partitions>& owned,
                     const ClusterView& cluster) {
  const Holding& before = member.holding();
  Holding next = before;
  next.waits = false;
  if (may_have_any(owned, before.revoking)) {
    // A newer target waits until the client has finished this revocation.
    revoke_all_but(next, still_wanted(partitions_of(before.assigned), group, member.profile(), cluster));
    return next;
  }
  const Partitions target = still_wanted(member.target(), group, member.profile(), cluster);
  next.revoking.clear();
  revoke_all_but(next, target);
  if (may_have_any(owned, next.revoking)) return next;
  next.revoking.clear();
  next.epoch = group.assigned.epoch;
  for (const PartitionId& partition : target) {
    if (next.assigned.contains(partition)) continue;
    if (group.is_owned(partition) && !before.revoking.contains(partition)) {
      next.waits = true;
    } else {
      next.assigned.emplace(partition, next.epoch);
    }
  }
  return next;
}

}  // namespace millrace::coordinator
