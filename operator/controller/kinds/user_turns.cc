#include "operator/controller/kinds/user_turns.h"

#include <algorithm>

namespace millrace::controller {

TimePoint UserTurns::next(const kube::ObjectKey& user, TimePoint now) {
  const MutexLock lock(mutex_);
  const auto [turn, is_new] = turns_.try_emplace(user);
  if (is_new || turn->second <= now) {
    // Deleted users must not keep the line long.
    const Duration round = std::min<Duration>(kGap * std::ssize(turns_), kWaitMax);
    turn->second = last_ = std::clamp<TimePoint>(last_ + kGap, now, now + round);
  }
  turn->second = std::max<TimePoint>(turn->second, now + kPeriod);
  return turn->second;
}

void UserTurns::forget(const kube::ObjectKey& user) {
  const MutexLock lock(mutex_);
  turns_.erase(user);
}

}  // namespace millrace::controller
