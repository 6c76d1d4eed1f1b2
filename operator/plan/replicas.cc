#include "operator/plan/replicas.h"

#include <algorithm>
#include <tuple>

#include "broker/base/ensure.h"

namespace millrace::plan {

namespace {

bool holds(const std::vector<int32_t>& brokers, int32_t id) { return std::ranges::find(brokers, id) != brokers.end(); }

// True if another broker of `replicas` is in the same rack as `id`.
bool shares_rack(const ReplicaPlaces& places, const std::vector<int32_t>& replicas, int32_t id) {
  const auto own = places.brokers.find(id);
  return own != places.brokers.end() && std::ranges::any_of(replicas, [&](int32_t other) {
           const auto found = places.brokers.find(other);
           return other != id && found != places.brokers.end() && found->second.rack == own->second.rack;
         });
}

void add_one(ReplicaPlaces& places, std::vector<int32_t>& replicas) {
  auto best = places.brokers.end();
  std::tuple<bool, int32_t> best_cost;
  for (auto at = places.brokers.begin(); at != places.brokers.end(); ++at) {
    if (holds(replicas, at->first)) continue;
    const std::tuple cost(shares_rack(places, replicas, at->first), at->second.replicas);
    if (best != places.brokers.end() && cost >= best_cost) continue;
    best = at;
    best_cost = cost;
  }
  ENSURE(best != places.brokers.end());
  ++best->second.replicas;
  replicas.push_back(best->first);
}

void take_one(ReplicaPlaces& places, const std::vector<int32_t>& in_sync, std::vector<int32_t>& replicas) {
  const auto worth = [&](int32_t id) {
    const auto broker = places.brokers.find(id);
    const bool stays = broker != places.brokers.end();
    return std::tuple(holds(in_sync, id), stays, id == replicas.front(), !shares_rack(places, replicas, id),
                      stays ? -broker->second.replicas : 0);
  };
  const auto least = std::ranges::min_element(replicas, {}, worth);
  if (const auto broker = places.brokers.find(*least); broker != places.brokers.end()) --broker->second.replicas;
  replicas.erase(least);
}

}  // namespace

Replicas with_replica_count(ReplicaPlaces places, int32_t count) {
  ENSURE(count >= 1 && static_cast<size_t>(count) <= places.brokers.size());
  Replicas result;
  for (size_t i = 0; i < places.partitions.size(); ++i) {
    std::vector<int32_t> replicas = places.partitions[i].replicas;
    const auto wanted = static_cast<size_t>(count);
    if (replicas.size() == wanted) continue;
    while (replicas.size() > wanted) take_one(places, places.partitions[i].in_sync, replicas);
    while (replicas.size() < wanted) add_one(places, replicas);
    result.emplace(static_cast<int32_t>(i), std::move(replicas));
  }
  return result;
}

}  // namespace millrace::plan
