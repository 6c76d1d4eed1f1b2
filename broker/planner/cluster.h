#pragma once

#include <cstdint>
#include <span>
#include <vector>

// The planner's model of a cluster. It names brokers, racks, topics and partitions by their positions in the model.
//
// Load is one number in bytes per second: the bytes that a replica receives and sends, plus a fixed number of bytes for
// each request. All brokers are assumed to handle the same load.
namespace millrace::planner {

using Slot = uint32_t;   // the position of a broker in Cluster::brokers
using Index = uint32_t;  // the position of a partition in Cluster::partitions

// A load at present, and at the busiest time of the last days.
struct Load {
  double now = 0;
  double peak = 0;  // at least `now`, except in a difference

  friend Load operator+(Load a, Load b) { return {a.now + b.now, a.peak + b.peak}; }
  friend Load operator-(Load a, Load b) { return {a.now - b.now, a.peak - b.peak}; }
};

enum class BrokerState : uint8_t {
  active,
  leaving,      // its replicas must move to active brokers
  unavailable,  // it keeps its replicas and gets no more
};

struct Broker {
  BrokerState state = BrokerState::active;
  uint32_t rack = 0;
  double capacity_bytes = 0;  // the disk space that its logs have or could get; 0: unknown
  bool is_down = false;       // an unavailable broker that is down is expected to return
};

enum class Mobility : uint8_t {
  movable,
  pinned,  // moves only away from a leaving broker
  frozen,  // cannot move now
};

struct Partition {
  double leader_load = 0;
  double follower_load = 0;  // of each follower; at most leader_load
  double bytes = 0;          // of each replica
  Mobility mobility = Mobility::movable;
  // The highest loads of the last days. They count only where they exceed the present ones.
  double past_leader_load = 0;
  double past_follower_load = 0;
  // Cluster::add_partition() sets these.
  uint32_t topic = 0;
  uint32_t first_replica = 0;
  uint32_t replica_count = 0;
};

// A range of Cluster::partitions.
struct Range {
  Index begin = 0;
  Index end = 0;
  uint32_t size() const { return end - begin; }
};

struct Cluster {
  std::vector<Broker> brokers;
  std::vector<Range> topics;
  std::vector<Partition> partitions;
  std::vector<Slot> replicas;  // of all partitions, one after the other
  // The reads that each of `replicas` serves whether it leads or not. It may be shorter; the others serve none.
  std::vector<Load> replica_reads;

  void add_topic() { topics.push_back({static_cast<Index>(partitions.size()), static_cast<Index>(partitions.size())}); }
  // Adds a partition to the last topic. `on` has at least one broker, none twice, and the preferred leader first.
  void add_partition(Partition partition, std::span<const Slot> on) {
    partition.topic = static_cast<uint32_t>(topics.size() - 1);
    partition.first_replica = static_cast<uint32_t>(replicas.size());
    partition.replica_count = static_cast<uint32_t>(on.size());
    replicas.insert(replicas.end(), on.begin(), on.end());
    partitions.push_back(partition);
    ++topics.back().end;
  }
  std::span<const Slot> replicas_of(Index partition) const {
    return std::span(replicas).subspan(partitions[partition].first_replica, partitions[partition].replica_count);
  }
};

}  // namespace millrace::planner
