#include "operator/controller/engine/queue.h"

#include <algorithm>

#include "broker/base/ensure.h"

namespace millrace::controller {

bool Queue::add(const kube::ObjectKey& key, Priority priority, Duration delay) {
  const MutexLock lock(mutex_);
  return add_locked(key, priority, clock_.now() + delay);
}

bool Queue::add_locked(const kube::ObjectKey& key, Priority priority, TimePoint due) {
  if (const auto working = working_.find(key); working != working_.end()) {
    working->second.again = std::min(working->second.again.value_or(due), due);
    return true;
  }
  auto& order = levels_.at(static_cast<size_t>(priority)).order;
  if (const auto known = due_.find(key); known != due_.end()) {
    if (known->second <= due) return true;
    order.erase({known->second, key});
  } else if (order.size() >= kKeysMax) {
    return false;
  }
  due_[key] = due;
  order.insert({due, key});
  changed_.notify_one();
  return true;
}

std::optional<TimePoint> Queue::next_due(size_t priority) const {
  const Level& level = levels_.at(priority);
  if (level.order.empty() || level.workers == kWorkersMax.at(priority)) return std::nullopt;
  return level.order.begin()->first;
}

std::optional<kube::ObjectKey> Queue::take_due_locked(Priority lowest) {
  const TimePoint now = clock_.now();
  for (size_t priority = 0; priority <= static_cast<size_t>(lowest); ++priority) {
    if (next_due(priority).value_or(TimePoint::max()) > now) continue;
    Level& level = levels_.at(priority);
    kube::ObjectKey key = level.order.extract(level.order.begin()).value().second;
    ++level.workers;
    due_.erase(key);
    working_.emplace(key, Work{static_cast<Priority>(priority), now});
    changed_.notify_one();  // Another worker must wait for the next key.
    return key;
  }
  return std::nullopt;
}

std::optional<kube::ObjectKey> Queue::take() {
  const MutexLock lock(mutex_);
  while (!closed_) {
    if (auto key = take_due_locked(Priority::connect)) return key;
    TimePoint next = clock_.now() + kRetryMax;
    for (size_t priority = 0; priority < levels_.size(); ++priority) {
      next = std::min(next, next_due(priority).value_or(next));
    }
    changed_.wait_for(mutex_, next - clock_.now());
  }
  return std::nullopt;
}

std::optional<kube::ObjectKey> Queue::take_due(Priority lowest) {
  const MutexLock lock(mutex_);
  return take_due_locked(lowest);
}

void Queue::done(const kube::ObjectKey& key) {
  const MutexLock lock(mutex_);
  const auto ended = working_.extract(key);
  ENSURE(!ended.empty());
  const Work& work = ended.mapped();
  --levels_.at(static_cast<size_t>(work.priority)).workers;
  if (work.again) add_locked(key, work.priority, *work.again);
}

void Queue::close() {
  const MutexLock lock(mutex_);
  closed_ = true;
  changed_.notify_all();
}

bool Queue::contains(const kube::ObjectKey& key) const {
  const MutexLock lock(mutex_);
  return due_.contains(key) || working_.contains(key);
}

Duration Queue::longest_work(Priority lowest) const {
  const MutexLock lock(mutex_);
  Duration longest = Duration::zero();
  for (const auto& [key, work] : working_) {
    if (work.priority <= lowest) longest = std::max(longest, clock_.now() - work.since);
  }
  return longest;
}

size_t Queue::size() const {
  const MutexLock lock(mutex_);
  return due_.size() - levels_.front().order.size();
}

}  // namespace millrace::controller
