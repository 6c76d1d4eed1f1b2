#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>

#include "broker/base/clock.h"
#include "broker/io/task.h"

namespace millrace::schemas {

// Admits one coroutine at a time, so that all users who wait get the same share of the time. Used on the loop.
class FairTurns {
 public:
  FairTurns(io::EventLoop& loop, const Clock& clock) : loop_(loop), clock_(clock) {}

  io::Completion<io::Done> acquire(const std::string& user);  // empty for the registry's own work, which serves all
  // `work`: the time for which the turn has kept the loop busy. A user also pays for some of the time that it waited.
  void release(Duration work);

 private:
  struct User {
    Duration used{};
    bool serves_all = false;
    bool had_long_turn = false;
    std::deque<std::function<void(io::Done)>> waiting;
  };

  void admit();

  io::EventLoop& loop_;
  const Clock& clock_;
  std::map<std::string, User> users_;
  User* holder_ = nullptr;
  TimePoint held_since_{};
  Duration least_used_{};  // by the users who wait. A user who arrives begins with it, and so saves nothing up.
  // A request takes several turns and calls. After a long turn, there is time for a whole request of another user.
  TimePoint short_turns_until_{};
  bool has_timer_ = false;
};

}  // namespace millrace::schemas
