#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/io/event_loop.h"
#include "broker/io/timer_wheel.h"

namespace millrace::io {

// The thread, the tasks and the timers of a real event loop. A derived class adds the wait for its events.
//
// One thread at a time runs the loop's code, and is_current() is true only there. That is usually the loop's own
// thread, but while this one waits for events, another may borrow the loop; see io/short_tasks.h.
class ThreadLoop : public EventLoop {
 public:
  ThreadLoop(const ThreadLoop&) = delete;
  ThreadLoop& operator=(const ThreadLoop&) = delete;

  void post(std::function<void()> task) final;
  bool is_current() const final { return runner_.load(std::memory_order_relaxed) == std::this_thread::get_id(); }
  TimerId run_after(Duration delay, std::function<void()> task) final;
  void cancel(TimerId timer) final;

  bool is_stopping() const { return stopping_.load(std::memory_order_relaxed); }

  // Totals of the loop's own thread. Any thread.
  struct Usage {
    Duration awake{};  // includes waits for a disk, but not the work that is part of the wait for events
    Duration cpu{};
  };
  Usage usage() const;

 protected:
  // The clock outlives the loop.
  explicit ThreadLoop(const Clock& clock) : clock_(clock), timers_(clock.now()), awake_since_(clock.now()) {}
  ~ThreadLoop() override = default;

  // Calls run() on a new thread, which blocks all signals. `name` has at most 15 characters. Error: io.
  Status start_thread(const std::string& name);
  // Ends the thread after its current turn, and makes the caller the loop's thread. Later posts are dropped. Returns
  // false if no thread was running.
  bool stop_thread();
  void drop_tasks();  // after stop_thread()
  bool is_over() const { return is_over_.load(); }

  // For run(). It must touch no object of the loop between fall_asleep() and wake_up(). The first returns how long it
  // may wait (nothing: for ever), and the second the current time.
  std::optional<Duration> fall_asleep(TimePoint now);
  TimePoint wake_up();
  void run_posted();
  void run_timers(TimePoint now);
  TimePoint now() const { return clock_.now(); }

 private:
  friend class Borrower;
  virtual void run() = 0;
  virtual void interrupt() = 0;  // ends the current or the next wait for events; any thread, without a lock

  void settle(bool may_borrow);
  bool begin_interrupt() REQUIRES(mutex_);
  void end_visit(bool interrupts) EXCLUDES(mutex_);
  void run_taken();

  const Clock& clock_;
  std::thread thread_;
  clockid_t cpu_clock_{};
  std::atomic<bool> stopping_{false};
  std::atomic<bool> is_over_{false};  // the thread has ended: no object of the loop is in use
  std::atomic<std::thread::id> runner_;
  std::atomic<Duration::rep> awake_{0};

  Mutex mutex_;  // a leaf lock
  Condition returned_;
  std::vector<std::function<void()>> posted_ GUARDED_BY(mutex_);
  bool is_asleep_ GUARDED_BY(mutex_) = false;  // the thread waits for events, and nobody has interrupted it
  bool is_borrowed_ GUARDED_BY(mutex_) = false;
  TimePoint asleep_until_ GUARDED_BY(mutex_);
  // Threads that will still use the loop after they have posted to it. It must not be destroyed before they are done.
  int visitors_ GUARDED_BY(mutex_) = 0;

  // Used only where is_current().
  TimerWheel timers_;
  std::vector<std::function<void()>> running_;
  TimePoint awake_since_;
};

}  // namespace millrace::io
