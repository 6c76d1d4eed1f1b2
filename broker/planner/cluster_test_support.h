#pragma once

#include <algorithm>
#include <cmath>
#include <functional>
#include <random>

#include "broker/planner/planner.h"

namespace millrace::planner {

inline constexpr double kMB = 1e6, kGB = 1e9;

// Broker N is in rack N % racks.
inline void add_brokers(Cluster& cluster, uint32_t count, uint32_t racks = 1) {
  for (uint32_t i = 0; i < count; ++i) {
    cluster.brokers.push_back({.rack = static_cast<uint32_t>(cluster.brokers.size()) % racks});
  }
}

// A partition that is written at `rate`, and read once.
inline Partition written_at(double rate, uint32_t replicas, double bytes) {
  return {.leader_load = rate * (replicas + 1), .follower_load = rate, .bytes = bytes};
}

// Places the replicas on the brokers in turn, and gives each partition the leader that leads the fewest of the topic.
inline void add_topic(Cluster& cluster, uint32_t partitions, uint32_t replicas,
                      const std::function<Partition(uint32_t)>& partition) {
  cluster.add_topic();
  std::vector<int32_t> led(cluster.brokers.size());
  for (uint32_t i = 0; i < partitions; ++i) {
    std::vector<Slot> on;
    on.reserve(replicas);
    for (uint32_t k = 0; k < replicas; ++k) {
      on.push_back(static_cast<Slot>((cluster.replicas.size() + k) % cluster.brokers.size()));
    }
    std::rotate(on.begin(),
                on.begin() + static_cast<std::ptrdiff_t>(cluster.replicas.size() / replicas / led.size() % replicas),
                on.end());
    std::iter_swap(on.begin(), std::min_element(on.begin(), on.end(), [&](Slot a, Slot b) { return led[a] < led[b]; }));
    ++led[on.front()];
    cluster.add_partition(partition(i), on);
  }
}

inline void carry_out(const Plan& plan, Cluster& cluster) {
  for (const Move& move : plan.moves) {
    std::copy(move.replicas.begin(), move.replicas.end(),
              cluster.replicas.begin() + cluster.partitions[move.partition].first_replica);
  }
}

// The largest value of an active broker, divided by their mean.
inline double peak_ratio(const Cluster& cluster, const std::vector<Totals>& totals, double Totals::*value) {
  double sum = 0, largest = 0, count = 0;
  for (Slot broker = 0; broker < totals.size(); ++broker) {
    if (cluster.brokers[broker].state != BrokerState::active) continue;
    sum += totals[broker].*value;
    largest = std::max(largest, totals[broker].*value);
    ++count;
  }
  return largest * count / sum;
}

// No plan can leave the disks as even as this plan does, and empty the leaving brokers, with fewer bytes than these.
inline double bytes_lower_bound(const Cluster& cluster, const Plan& plan) {
  double fullest = 0, emptiest = HUGE_VAL, to_shed = 0, to_take = 0;
  for (Slot broker = 0; broker < plan.after.size(); ++broker) {
    if (cluster.brokers[broker].state != BrokerState::active) continue;
    fullest = std::max(fullest, plan.after[broker].bytes);
    emptiest = std::min(emptiest, plan.after[broker].bytes);
  }
  for (Slot broker = 0; broker < plan.after.size(); ++broker) {
    const bool stays = cluster.brokers[broker].state == BrokerState::active;
    to_shed += std::max(0.0, plan.before[broker].bytes - (stays ? fullest : 0));
    if (stays) to_take += std::max(0.0, emptiest - plan.before[broker].bytes);
  }
  return std::max(to_shed, to_take);
}

// Three racks, and topics of `width` partitions with three replicas. Rates and sizes vary by topic and by partition.
inline Cluster large_cluster(uint32_t brokers, uint32_t partitions, uint32_t width, uint32_t seed) {
  std::mt19937 dice(seed);
  std::lognormal_distribution<double> by_topic(0, 1), by_partition(0, 0.3);
  Cluster cluster;
  add_brokers(cluster, brokers, 3);
  while (cluster.partitions.size() < partitions) {
    const double rate = 0.05 * kMB * by_topic(dice), retention = 2e4 * by_topic(dice);
    add_topic(cluster, width, 3, [&](uint32_t) {
      const double own = rate * by_partition(dice);
      return written_at(own, 3, own * retention);
    });
  }
  return cluster;
}

}  // namespace millrace::planner
