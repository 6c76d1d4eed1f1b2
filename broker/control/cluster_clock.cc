#include "broker/control/cluster_clock.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "broker/control/logger.h"

namespace millrace::control {
namespace {

bool are_close(int64_t one, int64_t other) { return std::abs(one - other) <= ClusterClock::kTolerance.count(); }

}  // namespace

int64_t ClusterClock::monotonic_ms() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(machine_.now().time_since_epoch()).count();
}

Timestamp ClusterClock::wall_ms() const {
  const int64_t offset = latest_.load(std::memory_order_relaxed);
  const Timestamp own = machine_ms();
  if (offset == kUnknown) return own;
  const Timestamp agreed = monotonic_ms() + offset;
  return are_close(own, agreed) ? own : agreed;
}

Timestamp ClusterClock::earliest_ms() const {
  const int64_t offset = earliest_.load(std::memory_order_relaxed);
  return offset == kUnknown ? 0 : std::min(monotonic_ms() + offset, wall_ms());
}

int64_t ClusterClock::error_ms() const {
  const int64_t earliest = earliest_, latest = latest_, own = machine_ms() - monotonic_ms();
  return earliest == kUnknown || latest == kUnknown ? 0 : std::max(std::abs(own - earliest), std::abs(own - latest));
}

// Of three or more clocks, the middle ones are right. Of two that differ, an earlier agreement may tell the right one.
TimeRange ClusterClock::compare(BrokerId broker, Timestamp reading) {
  const MutexLock lock(mutex_);
  const int64_t base = monotonic_ms();
  readings_[broker] = {reading - base, now()};
  std::erase_if(readings_, [this](const auto& each) { return now() - each.second.at > kReadingLife; });
  std::vector<int64_t> offsets{machine_ms() - base};
  for (const auto& each : readings_) offsets.push_back(each.second.offset);
  std::sort(offsets.begin(), offsets.end());
  TimeRange result{offsets[(offsets.size() - 1) / 2], offsets[offsets.size() / 2]};
  if (is_confirmed_ && steady_ && !are_close(result.earliest, result.latest)) {
    if (are_close(result.earliest, steady_->earliest)) result.latest = result.earliest;
    if (are_close(result.latest, steady_->latest)) result.earliest = result.latest;
  }
  agree(result);
  return {base + result.earliest, base + result.latest};
}

void ClusterClock::follow(const TimeRange& answer) {
  const MutexLock lock(mutex_);
  const int64_t base = monotonic_ms();
  agree({answer.earliest - base, answer.latest - base});
}

void ClusterClock::agree(const TimeRange& offsets) {
  steady_ = offsets;
  is_confirmed_ = are_close(offsets.earliest, offsets.latest);
  reviewed_at_.reset();
  jumped_at_.reset();
  publish(offsets);
}

void ClusterClock::review(bool has_peers, Duration interval) {
  const MutexLock lock(mutex_);
  // While there was no controller, the peers could not send their clocks.
  if (!reviewed_at_ || now() - *reviewed_at_ > interval + kReadingLife) alone_since_ = now();
  reviewed_at_ = now();
  if (has_peers && now() - alone_since_ < std::max(kPeerPatience, 2 * interval)) return;
  const int64_t own = machine_ms() - monotonic_ms();
  const bool has_jumped = steady_ && !(are_close(own, steady_->earliest) && are_close(own, steady_->latest));
  if (has_jumped && !jumped_at_) jumped_at_ = now();
  if (has_jumped && now() - *jumped_at_ < kJumpPatience)
    return publish({std::min(own, steady_->earliest), std::max(own, steady_->latest)});
  is_confirmed_ = is_confirmed_ && !has_jumped;
  jumped_at_.reset();
  steady_ = {own, own};
  publish(*steady_);
}

void ClusterClock::publish(const TimeRange& offsets) {
  earliest_ = offsets.earliest;
  latest_ = offsets.latest;
  const int64_t error = error_ms();
  const bool is_wrong = error > kTolerance.count();
  if (std::exchange(is_wrong_, is_wrong) == is_wrong) return;
  if (is_wrong) {
    kLog.warn("this machine's clock has jumped, or differs from those of other brokers; nothing is deleted early",
              {{"seconds", error / 1000}});
  } else {
    kLog.info("this machine's clock agrees with the cluster's time again");
  }
}

}  // namespace millrace::control
