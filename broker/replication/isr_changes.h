#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"

namespace millrace::replication {

// A leader's request to change the in-sync set of a partition (KIP-497, with broker epochs as in KIP-903).
struct IsrChange {
  struct Member {
    BrokerId broker;
    int64_t broker_epoch = -1;  // the epoch that the leader knows; -1 if unknown, allowed only for a member that stays
    friend bool operator==(const Member&, const Member&) = default;
  };
  Uuid topic_id;
  PartitionIndex partition;
  LeaderEpoch leader_epoch;
  int32_t partition_epoch = 0;  // the partition epoch that the change applies to
  std::vector<Member> isr;      // the complete new set
  // Replicas outside the new set that have lost records or will drop some. The controller must not elect them on the
  // strength of their logs. If the list has the leader itself, another member becomes leader. An eligible
  // follower gives up its eligibility with a list of only itself and an empty `isr`.
  std::vector<BrokerId> damaged{};
  // Keeps the set and only gives the partition a new epoch, so that an earlier attempt that is still in transit fails.
  // The outcome is `stale` on success. A controller of an older release answers `committed` and does nothing.
  bool renews = false;
  friend bool operator==(const IsrChange&, const IsrChange&) = default;
};

enum class IsrOutcome : uint8_t {
  committed,  // the next image will show it
  // The partition has another leader or another epoch than the change names: this change, an earlier attempt or another
  // request has changed it. The next image will show the new state.
  stale,
  // The partition is in the named state, which does not allow the change; no attempt has taken or will take effect.
  refused,
  unknown,  // the change may have taken effect, or may still do so
};

// Sends changes of in-sync sets to the controller. An implementation may join the changes of many partitions into one
// request. Thread-safe.
class IsrChanges {
 public:
  virtual ~IsrChanges() = default;
  // Calls `done` once, later, on any thread, never from within propose(). A leader has at most one pending change for
  // each partition. The controller refuses a set with a broker that it does not know, knows under another epoch, or has
  // fenced.
  virtual void propose(IsrChange change, std::function<void(IsrOutcome)> done) = 0;
};

}  // namespace millrace::replication
