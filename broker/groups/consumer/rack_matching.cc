#include "broker/groups/consumer/rack_matching.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/groups/consumer/min_cost_flow.h"

namespace millrace::coordinator {
namespace {

// Items with the same racks and previous owner form a lot. A lot flows to its previous owner, or through a hub to other
// members. Each rack has a hub for its members, and one more hub leads to all. So no edge is needed for each pair of an
// item and a member.
//
//   source ──► lot ──► hub ──► member ──► sink
//               └────────────────▲
class RackNetworkFlow {
 public:
  RackNetworkFlow(const std::vector<RackItem>& items, const std::vector<RackSet>& members, ShareRule rule) {
    add_members(items, members, rule);
    RackSet used = 0;
    for (const RackSet rack : members) used |= rack;
    for (size_t i = 0; i < items.size(); ++i) lots_[{items[i].racks & used, items[i].previous}].items.push_back(i);
    constexpr int64_t kMoveCost = 1;
    const int64_t remote_cost = static_cast<int64_t>(items.size()) + 1;  // outweighs all moves
    for (auto& [key, lot] : lots_) {
      const auto [racks, previous] = key;
      const size_t size = lot.items.size();
      lot.node = flow_.add_node();
      flow_.add_edge(MinCostFlow::kSource, lot.node, size, 0);
      if (previous != kUnowned)
        connect(lot, members_[previous], size, (racks & members[previous]) != 0 ? 0 : remote_cost);
      for (auto& [rack, hub] : hubs_) {
        if ((racks & rack) != 0) connect(lot, hub, size, kMoveCost);
      }
      connect(lot, hubs_[kAnywhere], size, kMoveCost + remote_cost);
    }
  }

  // Sets the owners of the items, unless the steps run out.
  void solve(std::vector<RackItem>& items, int64_t& steps) {
    if (!flow_.solve(steps)) return;
    for (auto& [key, lot] : lots_) pass_on(lot);
    for (auto& [rack, hub] : hubs_) pass_on(hub);
    for (size_t member = 0; member < members_.size(); ++member) {
      for (const size_t item : members_[member].items) items[item].owner = member;
    }
  }

 private:
  static constexpr RackSet kAnywhere = 0;
  struct Station {
    MinCostFlow::Node node = 0;
    std::vector<std::pair<MinCostFlow::Edge, Station*>> exits;
    std::vector<size_t> items;  // that have arrived here
  };

  void connect(Station& from, Station& to, size_t capacity, int64_t cost) {
    from.exits.emplace_back(flow_.add_edge(from.node, to.node, capacity, cost), &to);
  }

  void add_members(const std::vector<RackItem>& items, const std::vector<RackSet>& racks, ShareRule rule) {
    const bool is_even = rule == ShareRule::even;
    std::vector<size_t> owned(racks.size());
    for (const RackItem& item : items) ++owned[item.owner];
    const MinCostFlow::Node remainder = flow_.add_node();
    flow_.add_edge(remainder, MinCostFlow::kSink, items.size() % racks.size(), 0);
    members_.resize(racks.size());
    for (size_t i = 0; i < racks.size(); ++i) {
      Station& member = members_[i];
      member.node = flow_.add_node();
      flow_.add_edge(member.node, MinCostFlow::kSink, is_even ? items.size() / racks.size() : owned[i], 0);
      if (is_even) flow_.add_edge(member.node, remainder, 1, 0);
      connect(hub_of(kAnywhere), member, items.size(), 0);
      if (racks[i] != 0) connect(hub_of(racks[i]), member, items.size(), 0);
    }
  }

  Station& hub_of(RackSet rack) {
    const auto [at, is_new] = hubs_.try_emplace(rack);
    if (is_new) at->second.node = flow_.add_node();
    return at->second;
  }

  // Items that follow each other tend to stay together.
  void pass_on(Station& from) const {
    std::sort(from.items.begin(), from.items.end());
    size_t next = 0;
    for (const auto& [edge, to] : from.exits) {
      for (size_t left = flow_.flow(edge); left > 0; --left) to->items.push_back(from.items[next++]);
    }
  }

  MinCostFlow flow_;
  std::map<std::pair<RackSet, size_t>, Station> lots_;
  std::map<RackSet, Station> hubs_;
  std::vector<Station> members_;
};

size_t count_remote(const std::vector<RackItem>& items, const std::vector<RackSet>& members) {
  size_t count = 0;
  for (const RackItem& item : items) count += (item.racks & members[item.owner]) == 0 ? size_t{1} : 0;
  return count;
}

}  // namespace

void match_racks(std::vector<RackItem>& items, const std::vector<RackSet>& members, ShareRule rule, int64_t& steps) {
  const size_t remote = count_remote(items, members);
  if (remote == 0 || steps < 0) return;
  std::vector<RackItem> matched = items;
  RackNetworkFlow(items, members, rule).solve(matched, steps);
  if (count_remote(matched, members) < remote) items = std::move(matched);
}

}  // namespace millrace::coordinator
