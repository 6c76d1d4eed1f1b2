#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/metadata/image/partition_load.h"
#include "broker/replication/partition_types.h"

namespace millrace::control {

// Measures this broker's replicas, and hands the results to heartbeats in portions. Rates are exponentially weighted
// averages since the replica last became a leader or a follower. A follower is reported only while consumers read from
// it, and with a `measured_seconds` of 0, which controllers of older releases ignore.
class PartitionMeter {
 public:
  static constexpr std::chrono::seconds kMeasureEvery{5};
  static constexpr std::chrono::seconds kHalfLife{60};
  // Many replicas are measured less often. Heartbeats need about as long to deliver their loads.
  static std::chrono::seconds pause_after(size_t replicas) {
    return kMeasureEvery * std::clamp<int64_t>(static_cast<int64_t>(replicas / 10'000), 1, 10);
  }

  enum class Coordinator : uint8_t { none, groups, transactions };
  struct Replica {
    Uuid topic;
    PartitionIndex partition;
    bool leads = false;
    uint64_t size_bytes = 0;
    replication::ClientTraffic traffic;
    uint64_t uploaded_bytes = 0;                  // the part of size_bytes that is in the bucket, too
    Coordinator coordinator = Coordinator::none;  // whose state the partition holds
  };
  struct Requests {  // that the broker has served since its start
    uint64_t produces = 0;
    uint64_t fetches = 0;
    uint64_t of_groups = 0;  // to the coordinators
    uint64_t of_transactions = 0;
  };
  // `replicas` are all of this broker's. Call it on one thread.
  void measure(TimePoint now, std::span<const Replica> replicas, Requests requests) EXCLUDES(mutex_);

  // Returns the next portion of a measurement. A new measurement replaces the last one only after all its portions were
  // taken, so that every partition gets its turn. Any thread.
  std::vector<metadata::PartitionLoad> take() EXCLUDES(mutex_);
  // On a broker with many replicas, makes the loads of partitions with clients the next portion, and returns true if
  // there are any. A new controller needs them to know what should fail over first. Any thread.
  bool repeat_busy() EXCLUDES(mutex_);
  std::optional<uint64_t> log_bytes() const EXCLUDES(mutex_);  // none before the first measurement; any thread
  uint64_t uploaded_bytes() const EXCLUDES(mutex_);            // the part of them that is in the bucket, too

 private:
  struct History {
    Uuid topic;
    PartitionIndex partition;
    bool leads = false;
    TimePoint began;
    replication::ClientTraffic counters;
    double seconds = 0, written_bytes = 0, read_bytes = 0, writes = 0, reads = 0;  // weighted sums
  };

  void line_up(std::span<const Replica> replicas);
  static double coordinator_weight(const Replica& replica, const History& history);

  std::vector<std::optional<History>> histories_;  // in the order of the replicas
  TimePoint measured_{};
  Requests requests_;
  mutable Mutex mutex_;  // a leaf lock
  std::vector<metadata::PartitionLoad> untaken_ GUARDED_BY(mutex_), busy_ GUARDED_BY(mutex_);
  bool repeats_busy_ GUARDED_BY(mutex_) = false;
  std::optional<uint64_t> log_bytes_ GUARDED_BY(mutex_);
  uint64_t uploaded_bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace millrace::control
