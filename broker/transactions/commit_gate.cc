#include "broker/transactions/commit_gate.h"

#include <utility>

namespace millrace::transactions {

CommitGate::CommitGate(PartitionIndex of, LeaderEpoch in, const Clock& clock, size_t recovering)
    : partition(of), epoch(in), clock_(clock) {
  for (; recovering > 0; --recovering) sending_.insert(kRecovered);
}

void CommitGate::pass(Send send) {
  const TimePoint now = clock_.now();
  {
    const MutexLock lock(mutex_);
    if (is_closed_) return;
    if (holder_) return waiting_.push_back(std::move(send));
    sending_.insert(now);
  }
  send(now);
}

void CommitGate::end(TimePoint began) {
  const MutexLock lock(mutex_);
  if (const auto found = sending_.find(began); found != sending_.end()) sending_.erase(found);
}

void CommitGate::close() {
  const MutexLock lock(mutex_);
  is_closed_ = true;
}

bool CommitGate::is_stuck(Duration limit) const {
  const TimePoint now = clock_.now();
  const MutexLock lock(mutex_);
  return !sending_.empty() && *sending_.begin() < now - limit;
}

// The commits that an earlier holder has left waiting are acknowledged, so they belong before this hold.
void CommitGate::hold(uint64_t holder) {
  const TimePoint now = clock_.now();
  std::vector<Send> earlier;
  {
    const MutexLock lock(mutex_);
    holder_ = holder;
    earlier = admit_waiting(now);
  }
  for (const Send& send : earlier) send(now);
}

std::vector<CommitGate::Send> CommitGate::admit_waiting(TimePoint now) {
  for (size_t i = 0; i < waiting_.size(); ++i) sending_.insert(now);
  return std::exchange(waiting_, {});
}

bool CommitGate::is_drained() const {
  const MutexLock lock(mutex_);
  return sending_.empty();
}

bool CommitGate::release(uint64_t holder) {
  const TimePoint now = clock_.now();
  std::vector<Send> waiting;
  {
    const MutexLock lock(mutex_);
    if (holder_ != holder || is_closed_) return false;
    holder_.reset();
    waiting = admit_waiting(now);
  }
  for (const Send& send : waiting) send(now);
  return true;
}

}  // namespace millrace::transactions
