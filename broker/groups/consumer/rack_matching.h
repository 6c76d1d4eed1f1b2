#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/groups/cluster_view.h"

namespace millrace::coordinator {

inline constexpr size_t kUnowned = SIZE_MAX;

// A partition, or several that must have the same owner. Members are positions.
struct RackItem {
  RackSet racks = 0;           // where it can be read locally
  size_t previous = kUnowned;  // its owner before the rebalance
  size_t owner = 0;
};

enum class ShareRule : uint8_t {
  fixed,  // each member keeps its number of items
  even,   // the numbers differ by at most one, and it does not matter who has more
};

// Changes the owners so that as many items as possible are local to their owner's rack. Among those results, it takes
// one in which the most items stay with their previous owner. `members` has the rack of each member, or 0, and every
// member may own every item.
//
// Changes nothing if no more items can be local than are already, or if `steps` run out (see MinCostFlow).
void match_racks(std::vector<RackItem>& items, const std::vector<RackSet>& members, ShareRule rule, int64_t& steps);

}  // namespace millrace::coordinator
