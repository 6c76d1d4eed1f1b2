#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "broker/base/mutex.h"
#include "broker/machine/shards/timers.h"
#include "broker/protocol/error_code.h"

namespace millrace::transactions {

// A client's command that has no answer yet. Answered exactly once, by its decision or after too long a wait.
// Thread-safe.
class PendingCommand {
 public:
  // `is_patient`: waits for markers as long and as often as necessary; otherwise once, or not at all.
  PendingCommand(std::string transactional_id, bool is_patient, bool waits)
      : id(std::move(transactional_id)), is_patient_(is_patient), has_waited_(!waits) {}
  virtual ~PendingCommand() = default;

  virtual void decide_again() = 0;
  virtual void refuse(protocol::ErrorCode error) = 0;  // does nothing after an answer

  bool is_answered() const { return answered_; }
  // The answer if the command has to wait too long in its current place.
  void wait_with(protocol::ErrorCode error) { late_ = error; }
  protocol::ErrorCode late() const { return late_; }

  bool is_patient() const { return is_patient_; }
  bool may_wait() { return is_patient_ || !has_waited_.exchange(true); }  // call before each wait for markers

  const std::string id;

 protected:
  bool take() { return !answered_.exchange(true); }  // true once

 private:
  const bool is_patient_;
  std::atomic<bool> has_waited_;
  std::atomic<bool> answered_{false};
  std::atomic<protocol::ErrorCode> late_{protocol::ErrorCode::coordinator_not_available};
};

// Ends the waits of commands after a fixed time. Needs one timer, however many commands wait. Thread-safe.
class WaitLimit : public std::enable_shared_from_this<WaitLimit> {
 public:
  using Expire = void (*)(PendingCommand&);
  WaitLimit(const Clock& clock, machine::Timers& timers, Duration limit, Expire expire)
      : clock_(clock), timers_(timers), limit_(limit), expire_(expire) {}

  // Calls `expire` after the limit unless the command is answered by then.
  void watch(std::shared_ptr<PendingCommand> command);

 private:
  struct Watched {
    TimePoint until;
    std::shared_ptr<PendingCommand> command;
  };
  void run_at(TimePoint at);
  void expire_overdue();

  const Clock& clock_;
  machine::Timers& timers_;
  const Duration limit_;
  const Expire expire_;
  Mutex mutex_;  // no function is called while it is held
  std::deque<Watched> watched_ GUARDED_BY(mutex_);
  bool is_timed_ GUARDED_BY(mutex_) = false;  // a timer is set for the first of them
};

}  // namespace millrace::transactions
