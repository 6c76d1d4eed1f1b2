#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/truth.h"

#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/partition.h"

namespace millrace::sim {

class Cluster;
class SimNode;
struct SimTopic;

// What must hold at any time, looked at from outside: replicas, in-sync sets, images, the quorum.
class Checks {
 public:
  explicit Checks(Cluster& cluster) : cluster_(cluster) {}

  void image_seen(BrokerId broker, const metadata::ClusterImage& image);
  void look();  // at everything, between two steps
  // Whether replicas that may be damaged can read all that they have: now at the latest they find out.
  bool are_mended();
  // An election has given up records of that partition: replicas that have them are cut.
  void given_up(const Place& place);
  // Partitions of any topic that lack a replica in their in-sync set, whose log is offline somewhere, or that have an
  // open transaction.
  std::string incomplete_partitions() const;
  void compare_replicas();  // in the end, when all is settled

 private:
  using Known = std::pair<Uuid, int32_t>;  // a partition: names of topics come again
  void note_state(const Known& known, const Place& place, const metadata::PartitionImage& state);
  void look_at_replica(SimNode& node, const Place& place);
  void look_at_in_sync_set(const Place& place);
  void look_at_quorum(SimNode& node);
  bool may_be_damaged(const SimNode& node, const Place& place);
  // Whether a reader of all of it gets to its end.
  bool is_readable(SimNode& node, const Place& place);
  void compare_replicas(const SimTopic& topic, const Place& place);
  std::map<int64_t, Stored> content_of(SimNode& node, const Place& place);  // all of it
  StoredRange read(SimNode& node, const Place& place, int64_t from, size_t bytes_max);
  void violation(const std::string& check, const std::string& what);

  Cluster& cluster_;
  TimePoint next_reading_{};
  std::map<int64_t, std::pair<uint64_t, BrokerId>> images_;   // offset -> hash, and who saw it first
  std::map<std::pair<Known, int32_t>, BrokerId> leaders_;     // of each leader epoch
  std::map<Known, std::map<int32_t, int32_t>> states_;        // partition epoch -> leader epoch
  std::map<int64_t, BrokerId> terms_;                         // leaders of the quorum
  std::map<std::pair<BrokerId, uint64_t>, int64_t> commits_;  // by process
  struct Seen {
    std::weak_ptr<replication::Partition> partition;  // a replica that is removed and added again begins anew
    Offset high_watermark{0};
    Offset log_start{0}, log_end{0};
    LeaderEpoch led = kNoLeaderEpoch;  // in which it was the leader
    Offset inherited_start{0};         // of the bucket, when it began to lead
    uint64_t refetches = 0;            // of its broker
    bool may_be_cut = false;           // whatever it has shown, until it is in sync again
  };
  std::map<std::pair<BrokerId, Place>, Seen> high_watermarks_;
};

}  // namespace millrace::sim
