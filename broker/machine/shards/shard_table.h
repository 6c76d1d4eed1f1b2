#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/strong_id.h"
#include "broker/machine/shards/timers.h"

namespace millrace::machine {

// The partitions of a coordinator's topic that this broker leads, with the state machine (`Shard`) of each. Requests
// for a partition that is being loaded wait, and are served in order before any later one. If a load takes longer than
// `patience`, waiting and later requests are refused until it has ended. Thread-safe. `Shard` must have
// bool failed() const. `Code` is an enumeration of Kafka's error codes. shard_table_functions.h has the functions.
template <class Shard, class Code>
class ShardTableOf : public std::enable_shared_from_this<ShardTableOf<Shard, Code>> {
 public:
  using ShardPointer = std::shared_ptr<Shard>;
  // Receives the shard of an id, or null and the error. Called once.
  using Use = std::function<void(const ShardPointer&, Code)>;

  ShardTableOf(const Clock& clock, Timers& timers, Duration patience)
      : clock_(clock), timers_(timers), patience_(patience) {}

  // Returns the shard of a group or transactional id, or null and the error.
  std::pair<ShardPointer, Code> find(std::string_view id) const;
  // Passes the shard to `use` once it is loaded: before this call returns if it is loaded already, otherwise on any
  // thread.
  void wait(std::string_view id, Use use);
  // Returns nothing while a partition is being loaded.
  std::optional<std::vector<ShardPointer>> all() const;
  std::vector<ShardPointer> loaded() const;

  void set_partitions(int32_t count);
  int32_t partitions() const;
  // These return the shards that accept no more requests. The caller must stop them.
  ShardPointer begin_load(PartitionIndex partition);
  ShardPointer remove(PartitionIndex partition);
  std::vector<ShardPointer> stop();  // all shards, for good
  void let_wait(PartitionIndex partition, bool waits);
  // Serves the waiting requests, then all others. Returns false if the partition is no longer led here or has a shard.
  bool finish_load(PartitionIndex partition, const ShardPointer& shard);

 private:
  struct Place {
    ShardPointer shard;                    // null during the load
    std::optional<TimePoint> loads_since;  // set until the shard is known to serve
    bool lets_wait = true;                 // false: refuse requests during the load
    std::deque<Use> waiting;
  };

  std::pair<ShardPointer, Code> find_locked(std::string_view id) const REQUIRES(mutex_);
  PartitionIndex partition_of(std::string_view id) const REQUIRES(mutex_);
  void give_up(PartitionIndex partition, TimePoint loads_since);

  const Clock& clock_;
  Timers& timers_;
  const Duration patience_;
  mutable Mutex mutex_;  // no function is called while it is held
  int32_t partitions_ GUARDED_BY(mutex_) = 0;
  // While it is false the image may still lack the topic, so clients are told to retry.
  bool had_partitions_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::map<PartitionIndex, Place> places_ GUARDED_BY(mutex_);
};

}  // namespace millrace::machine
