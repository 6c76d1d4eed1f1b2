#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/metadata/image/partition_load.h"
#include "broker/replication/partition_types.h"

namespace millrace::control {

// Measures the partitions that this broker leads, and hands the results to heartbeats in portions. Rates are
// exponentially weighted averages since the broker became the leader.
class PartitionMeter {
 public:
  static constexpr std::chrono::seconds kMeasureEvery{5};
  static constexpr std::chrono::seconds kHalfLife{60};

  struct Replica {
    Uuid topic;
    PartitionIndex partition;
    bool leads = false;
    uint64_t size_bytes = 0;
    replication::ClientTraffic traffic;
    uint64_t uploaded_bytes = 0;  // the part of size_bytes that is in the bucket, too
  };
  struct Requests {  // that the broker has served since its start
    uint64_t produces = 0;
    uint64_t fetches = 0;
  };
  // `replicas` are all of this broker's. Call it on one thread.
  void measure(TimePoint now, std::span<const Replica> replicas, Requests requests) EXCLUDES(mutex_);

  // Returns the next portion of a measurement. A new measurement replaces the last one only after all its portions were
  // taken, so that every partition gets its turn. Any thread.
  std::vector<metadata::PartitionLoad> take() EXCLUDES(mutex_);
  std::optional<uint64_t> log_bytes() const EXCLUDES(mutex_);  // none before the first measurement; any thread
  uint64_t uploaded_bytes() const EXCLUDES(mutex_);            // the part of them that is in the bucket, too

 private:
  struct History {
    TimePoint began;
    replication::ClientTraffic counters;
    double seconds = 0, written_bytes = 0, read_bytes = 0, writes = 0, reads = 0;  // weighted sums
  };

  const History* history_of(const Replica& replica) const;

  std::map<std::pair<Uuid, PartitionIndex>, History> led_;
  TimePoint measured_{};
  Requests requests_;
  mutable Mutex mutex_;  // a leaf lock
  std::vector<metadata::PartitionLoad> untaken_ GUARDED_BY(mutex_);
  std::optional<uint64_t> log_bytes_ GUARDED_BY(mutex_);
  uint64_t uploaded_bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace millrace::control
