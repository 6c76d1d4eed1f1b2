#include "broker/schemas/host/fair_turns.h"

#include <algorithm>

namespace millrace::schemas {

io::Completion<io::Done> FairTurns::acquire(const std::string& user) {
  io::Completion<io::Done> turn;
  User& own = users_[user];
  own.serves_all = user.empty();
  own.used = std::max(own.used, least_used_);
  own.waiting.push_back(turn.callback(loop_));
  admit();
  return turn;
}

void FairTurns::release(Duration work) {
  constexpr Duration kLeastWork = std::chrono::microseconds(10), kLongTurn = std::chrono::milliseconds(20),
                     kPauseMax = std::chrono::milliseconds(50);
  constexpr Duration kWaitMax = std::chrono::milliseconds(100);  // A stalled replica is not the user's fault.
  User& user = *std::exchange(holder_, nullptr);
  const Duration held = user.serves_all ? work : std::min(clock_.now() - held_since_, work + kWaitMax);
  user.used += std::max({work, held, kLeastWork});
  user.had_long_turn = work > kLongTurn;
  if (user.had_long_turn) short_turns_until_ = clock_.now() + std::min(work / 8, kPauseMax);
  admit();
}

void FairTurns::admit() {
  if (holder_ != nullptr) return;
  const Duration pause = short_turns_until_ - clock_.now();
  Duration least = Duration::max();
  for (auto& [name, user] : users_) {
    if (user.waiting.empty()) continue;
    least = std::min(least, user.used);
    if ((pause <= Duration::zero() || !user.had_long_turn) && (holder_ == nullptr || user.used < holder_->used))
      holder_ = &user;
  }
  const bool is_idle = least == Duration::max();
  if (!is_idle) least_used_ = least;
  if (pause <= Duration::zero()) {
    std::erase_if(users_, [&](const auto& one) { return one.second.waiting.empty() && one.second.used <= least; });
  } else if (holder_ == nullptr && !is_idle && !std::exchange(has_timer_, true)) {
    loop_.run_after(pause, [this] {
      has_timer_ = false;
      admit();
    });
  }
  if (holder_ == nullptr) return;
  held_since_ = clock_.now();
  holder_->waiting.front()({});
  holder_->waiting.pop_front();
}

}  // namespace millrace::schemas
