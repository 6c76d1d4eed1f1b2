#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"

namespace millrace::coordinator {

// Answers that come on any thread, for one thread that waits for them. The sender of the requests bounds their number.
template <class Answer>
class Inbox {
 public:
  void put(Answer answer) {
    MutexLock lock(mutex_);
    answers_.push_back(std::move(answer));
    arrived_.notify_one();
  }
  // Returns the next answer, or nothing if none comes until then.
  std::optional<Answer> take(const Clock& clock, TimePoint until) {
    MutexLock lock(mutex_);
    while (answers_.empty()) {
      const Duration left = until - clock.now();
      if (left <= Duration::zero() || !arrived_.wait_for(mutex_, left)) return std::nullopt;
    }
    std::optional<Answer> answer(std::move(answers_.front()));
    answers_.pop_front();
    return answer;
  }

 private:
  Mutex mutex_;  // no function is called while it is held
  Condition arrived_;
  std::deque<Answer> answers_ GUARDED_BY(mutex_);
};

}  // namespace millrace::coordinator
