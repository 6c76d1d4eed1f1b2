#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "broker/base/strong_id.h"

// Places partitions that have no load yet. It needs no model of the cluster, so that creating a topic stays cheap.
namespace millrace::planner {

using Replicas = std::vector<BrokerId>;  // of one partition; preferred leader first
using Racks = std::vector<Replicas>;     // the brokers of each rack

struct Pressure {
  double excess = 0;  // the share by which the broker's load exceeds the tolerance around the mean
  bool is_full = false;
};
using Pressures = std::map<BrokerId, Pressure>;  // brokers without an entry are under no pressure

// Places the `count` partitions after `existing`. The racks have at least `factor` brokers together.
// - The replicas of a partition use as many racks as possible.
// - Brokers with full disks get no replicas if the others suffice.
// - With racks of equal size, or without racks, the numbers of leaders and of replicas of this topic differ by at most
//   one between brokers, and overloaded brokers tend to get the smaller number. With unequal racks, racks get replicas
//   in proportion to their size as far as the first rule allows, and the brokers of a rack get equally many.
// - Each round uses another order of brokers, so that the partitions of a failed leader spread over all others.
// - `seed` (from the topic) selects the first broker, so that topics with one partition do not all start on the same
//   one.
std::vector<Replicas> place_new_partitions(const Racks& racks, const Pressures& pressures,
                                           const std::vector<Replicas>& existing, size_t count, size_t factor,
                                           uint64_t seed);

}  // namespace millrace::planner
