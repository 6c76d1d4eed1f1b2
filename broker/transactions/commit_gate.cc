#include "broker/transactions/commit_gate.h"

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

void CommitGate::hold(uint64_t holder) {
  const MutexLock lock(mutex_);
  holder_ = holder;
}

bool CommitGate::is_drained() const {
  const MutexLock lock(mutex_);
  return sending_.empty();
}

bool CommitGate::release(uint64_t holder) {
  std::vector<Send> waiting;
  {
    const MutexLock lock(mutex_);
    if (holder_ != holder || is_closed_) return false;
    holder_.reset();
    waiting.swap(waiting_);
  }
  for (Send& send : waiting) pass(std::move(send));
  return true;
}

}  // namespace millrace::transactions
