#include "broker/groups/consumer/assignors.h"

#include <algorithm>
#include <bit>
#include <map>
#include <numeric>
#include <set>
#include <span>
#include <utility>

#include "broker/groups/consumer/rack_matching.h"

namespace millrace::coordinator {
namespace {

constexpr int kBalanceRoundsMax = 16;          // over all topics, for members with different subscriptions
constexpr int64_t kRackStepsMax = 30'000'000;  // for one assignment; topics that come later are assigned without racks

// An assignment in the making. Topics, partitions and members are positions.
class Shares {
 public:
  Shares(std::vector<AssignedTopic> topics, size_t members) : topics_(std::move(topics)), loads_(members) {
    std::sort(topics_.begin(), topics_.end(), [](const auto& a, const auto& b) { return a.shape.id < b.shape.id; });
    for (const AssignedTopic& topic : topics_) {
      owners_.emplace_back(static_cast<size_t>(topic.shape.partitions), kUnowned);
    }
  }

  void begin_with(const std::vector<const Partitions*>& previous) {
    for (size_t member = 0; member < previous.size(); ++member) keep(member, *previous[member]);
    previous_owners_ = owners_;
  }

  void assign_ranges() {
    for (size_t topic = 0; topic < topics_.size(); ++topic) {
      const std::vector<size_t>& members = topics_[topic].subscribers;
      const size_t size = owners_[topic].size();
      for (size_t i = 0, next = 0; i < members.size(); ++i) {
        const size_t end = next + size / members.size() + (i < size % members.size() ? 1 : 0);
        for (; next < end; ++next) give(topic, next, members[i]);
      }
    }
  }

  void assign_uniformly() {
    if (topics_.empty()) return;
    const bool is_same = std::all_of(topics_.begin(), topics_.end(), [&](const AssignedTopic& topic) {
      return topic.subscribers == topics_.front().subscribers;
    });
    if (is_same) release_surplus();
    // Topics with few subscribers leave little choice, so they come first.
    std::vector<size_t> order(topics_.size());
    std::iota(order.begin(), order.end(), size_t{0});
    std::stable_sort(order.begin(), order.end(),
                     [&](size_t a, size_t b) { return topics_[a].subscribers.size() < topics_[b].subscribers.size(); });
    for (const size_t topic : order) fill(topic);
    bool has_moved = !is_same;
    for (int round = 0; has_moved && round < kBalanceRoundsMax; ++round) {
      has_moved = false;
      for (const size_t topic : order) has_moved = balance(topic) || has_moved;
    }
  }

  // Topics with the same subscribers form a pool. For `range`, they must also have the same size.
  void prefer_racks(Assignor assignor, const std::vector<RackSet>& racks) {
    const bool is_range = assignor == Assignor::range;
    std::map<std::pair<std::vector<size_t>, size_t>, std::vector<size_t>> pools;
    for (size_t topic = 0; topic < topics_.size(); ++topic) {
      pools[{topics_[topic].subscribers, is_range ? owners_[topic].size() : 0}].push_back(topic);
    }
    // With several pools, `uniform` has balanced the members' sums.
    const ShareRule rule = is_range || pools.size() == 1 ? ShareRule::even : ShareRule::fixed;
    int64_t steps = kRackStepsMax;
    for (const auto& [key, pool] : pools) exchange(pool, is_range ? pool.size() : 1, racks, rule, steps);
  }

  std::vector<Partitions> targets() const {
    std::vector<Partitions> targets(loads_.size());
    for (size_t topic = 0; topic < topics_.size(); ++topic) {
      int32_t index = 0;
      for (const size_t owner : owners_[topic]) targets[owner].push_back({topics_[topic].shape.id, index++});
    }
    return targets;
  }

 private:
  using ByLoad = std::set<std::pair<size_t, size_t>>;  // load and member
  using Place = std::pair<size_t, size_t>;             // index and topic

  // Returns the racks among `wanted` in which the most of these partitions have a replica.
  RackSet best_racks(std::span<const Place> places, RackSet wanted) const {
    RackSet best = 0;
    size_t most = 1;
    for (; wanted != 0; wanted &= wanted - 1) {
      const RackSet rack = RackSet{1} << std::countr_zero(wanted);
      size_t count = 0;
      for (const auto& [index, topic] : places) {
        const TopicRacks* const racks = topics_[topic].racks;
        if (racks == nullptr || (racks->partitions[index] & rack) != 0) ++count;
      }
      if (count > most) best = 0;
      if (count >= most) best |= rack;
      most = std::max(most, count);
    }
    return best;
  }

  // Matches the partitions of a pool to racks. In the order of their indexes, each `tied` of them get the same owner.
  void exchange(const std::vector<size_t>& pool, size_t tied, const std::vector<RackSet>& all_racks, ShareRule rule,
                int64_t& steps) {
    if (std::none_of(pool.begin(), pool.end(), [&](size_t topic) { return topics_[topic].racks != nullptr; })) return;
    const std::vector<size_t>& members = topics_[pool.front()].subscribers;
    std::vector<RackSet> racks;
    RackSet wanted = 0;
    for (const size_t member : members) wanted |= racks.emplace_back(all_racks[member]);
    const auto position = [&](size_t member) {
      if (member == kUnowned) return kUnowned;
      return static_cast<size_t>(std::lower_bound(members.begin(), members.end(), member) - members.begin());
    };
    std::vector<Place> places;
    for (const size_t topic : pool) {
      for (size_t index = 0; index < owners_[topic].size(); ++index) places.emplace_back(index, topic);
    }
    std::sort(places.begin(), places.end());
    std::vector<RackItem> items;
    for (size_t i = 0; i < places.size(); i += tied) {
      const auto [index, topic] = places[i];
      items.push_back({best_racks({&places[i], tied}, wanted), position(previous_owners_[topic][index]),
                       position(owners_[topic][index])});
    }
    match_racks(items, racks, rule, steps);
    for (size_t i = 0; i < places.size(); ++i) give(places[i].second, places[i].first, members[items[i / tied].owner]);
  }

  void give(size_t topic, size_t index, size_t member) {
    const size_t former = std::exchange(owners_[topic][index], member);
    if (former != kUnowned) --loads_[former];
    if (member != kUnowned) ++loads_[member];
  }

  void keep(size_t member, const Partitions& partitions) {
    for (const PartitionId& partition : partitions) {
      const auto at = std::partition_point(topics_.begin(), topics_.end(),
                                           [&](const auto& topic) { return topic.shape.id < partition.topic; });
      const bool exists = at != topics_.end() && at->shape.id == partition.topic && partition.index >= 0 &&
                          partition.index < at->shape.partitions;
      if (!exists || !std::binary_search(at->subscribers.begin(), at->subscribers.end(), member)) continue;
      give(static_cast<size_t>(at - topics_.begin()), static_cast<size_t>(partition.index), member);
    }
  }

  // Takes from each member the partitions beyond its equal share. The fullest members keep the remainder.
  void release_surplus() {
    std::vector<std::pair<size_t, size_t>> partitions;  // index and topic
    for (size_t topic = 0; topic < topics_.size(); ++topic) {
      for (size_t index = 0; index < owners_[topic].size(); ++index) partitions.emplace_back(index, topic);
    }
    std::vector<size_t> members = topics_.front().subscribers;
    std::stable_sort(members.begin(), members.end(), [&](size_t a, size_t b) { return loads_[a] > loads_[b]; });
    std::vector<size_t> shares(loads_.size(), partitions.size() / members.size());
    for (size_t i = 0; i < partitions.size() % members.size(); ++i) ++shares[members[i]];
    // The highest indexes go first. A member then gives up a part of each topic, not one whole topic.
    std::sort(partitions.rbegin(), partitions.rend());
    for (const auto& [index, topic] : partitions) {
      const size_t owner = owners_[topic][index];
      if (owner != kUnowned && loads_[owner] > shares[owner]) give(topic, index, kUnowned);
    }
  }

  ByLoad subscribers_by_load(size_t topic) const {
    ByLoad members;
    for (const size_t member : topics_[topic].subscribers) members.emplace(loads_[member], member);
    return members;
  }

  void give_to_emptiest(size_t topic, size_t index, ByLoad& members) {
    const size_t member = members.extract(members.begin()).value().second;
    give(topic, index, member);
    members.emplace(loads_[member], member);
  }

  void fill(size_t topic) {
    ByLoad members;
    for (size_t index = 0; index < owners_[topic].size(); ++index) {
      if (owners_[topic][index] != kUnowned) continue;
      if (members.empty()) members = subscribers_by_load(topic);
      give_to_emptiest(topic, index, members);
    }
  }

  // Moves partitions of the topic from its fullest owners to its emptiest subscribers. Returns whether any has moved.
  bool balance(size_t topic) {
    size_t least = SIZE_MAX;
    for (const size_t member : topics_[topic].subscribers) least = std::min(least, loads_[member]);
    std::map<size_t, std::vector<size_t>> movable;
    ByLoad givers;
    for (size_t index = 0; index < owners_[topic].size(); ++index) {
      const size_t owner = owners_[topic][index];
      if (loads_[owner] <= least + 1) continue;
      movable[owner].push_back(index);
      givers.emplace(loads_[owner], owner);
    }
    if (givers.empty()) return false;
    ByLoad members = subscribers_by_load(topic);
    while (!givers.empty()) {
      const size_t giver = givers.extract(std::prev(givers.end())).value().second;
      if (loads_[giver] <= members.begin()->first + 1) continue;
      std::vector<size_t>& indexes = movable[giver];
      members.erase({loads_[giver], giver});
      give_to_emptiest(topic, indexes.back(), members);
      indexes.pop_back();
      members.emplace(loads_[giver], giver);
      if (!indexes.empty()) givers.emplace(loads_[giver], giver);
    }
    return true;
  }

  std::vector<AssignedTopic> topics_;                 // by id
  std::vector<std::vector<size_t>> owners_;           // by topic and index
  std::vector<std::vector<size_t>> previous_owners_;  // likewise
  std::vector<size_t> loads_;                         // numbers of partitions, by member
};

}  // namespace

std::vector<Partitions> assign(Assignor assignor, std::vector<AssignedTopic> topics,
                               const std::vector<const Partitions*>& previous, const std::vector<RackSet>& racks) {
  Shares shares(std::move(topics), previous.size());
  shares.begin_with(previous);
  if (assignor == Assignor::range) {
    shares.assign_ranges();
  } else {
    shares.assign_uniformly();
  }
  if (std::any_of(racks.begin(), racks.end(), [](RackSet rack) { return rack != 0; }))
    shares.prefer_racks(assignor, racks);
  return shares.targets();
}

}  // namespace millrace::coordinator
