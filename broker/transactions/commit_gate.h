#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/strong_id.h"

namespace millrace::transactions {

// Lets a backup delay the commit markers of one partition of __transaction_state. While all gates of a cluster are
// held and drained, each transaction is committed in all of its partitions or in none. Thread-safe.
class CommitGate {
 public:
  // `recovering` is the number of transactions whose markers a previous coordinator may have begun to write. They do
  // not pass the gate, but call end(kRecovered).
  CommitGate(PartitionIndex of, LeaderEpoch in, const Clock& clock, size_t recovering);

  static constexpr TimePoint kRecovered = TimePoint::min();
  using Send = std::function<void(TimePoint began)>;

  // Calls `send` now or at the release. Call end() with its argument when all markers are written.
  void pass(Send send) EXCLUDES(mutex_);
  void end(TimePoint began) EXCLUDES(mutex_);
  void close() EXCLUDES(mutex_);  // the coordinator has ended

  // Whether markers have been under way for longer than `limit`, so that holding others back would be in vain.
  bool is_stuck(Duration limit) const EXCLUDES(mutex_);
  void hold(uint64_t holder) EXCLUDES(mutex_);
  bool is_drained() const EXCLUDES(mutex_);
  bool release(uint64_t holder) EXCLUDES(mutex_);  // returns whether the hold has lasted until now

  const PartitionIndex partition;
  const LeaderEpoch epoch;

 private:
  std::vector<Send> admit_waiting(TimePoint now) REQUIRES(mutex_);

  const Clock& clock_;
  mutable Mutex mutex_;  // no function is called while it is held
  std::multiset<TimePoint> sending_ GUARDED_BY(mutex_);
  std::vector<Send> waiting_ GUARDED_BY(mutex_);  // at most one for each transactional ID
  std::optional<uint64_t> holder_ GUARDED_BY(mutex_);
  bool is_closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::transactions
