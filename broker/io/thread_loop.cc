#include "broker/io/thread_loop.h"

#include <algorithm>
#include <csignal>
#include <ctime>
#include <system_error>
#include <utility>

#include <pthread.h>

#include "broker/base/ensure.h"
#include "broker/io/short_tasks.h"

namespace millrace::io {

Status ThreadLoop::start_thread(const std::string& name) {
  // A thread inherits the signal mask of its creator. The process's signals must not arrive on a loop, and a write to a
  // closed connection must return an error instead of raising a signal.
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  try {
    thread_ = std::thread([this] {
      runner_.store(std::this_thread::get_id());
      run();
    });
  } catch (const std::system_error& failure) {
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return Error{Errc::io, "start thread " + name + ": " + failure.what()};
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::pthread_setname_np(thread_.native_handle(), name.substr(0, 15).c_str());
  ::pthread_getcpuclockid(thread_.native_handle(), &cpu_clock_);
  return ok();
}

bool ThreadLoop::stop_thread() {
  if (!thread_.joinable()) return false;
  ENSURE(!is_current() && thread_.get_id() != std::this_thread::get_id());
  bool interrupts = false;
  {
    const MutexLock lock(mutex_);
    stopping_.store(true);
    interrupts = begin_interrupt();
  }
  if (interrupts) interrupt();
  thread_.join();
  const MutexLock lock(mutex_);
  while (visitors_ != 0) returned_.wait(mutex_);  // only a sleeping loop gets new ones
  runner_.store(std::this_thread::get_id());
  is_over_.store(true);
  return true;
}

// Destroying a task may post another one, which is dropped, or cancel timers. Posts that came while the thread ran are
// destroyed only here, because the thread may have used the objects that they own.
void ThreadLoop::drop_tasks() {
  {
    const MutexLock lock(mutex_);
    running_.swap(posted_);
  }
  running_.clear();
  timers_ = TimerWheel(clock_.now());
}

void ThreadLoop::post(std::function<void()> task) {
  {
    const MutexLock lock(mutex_);
    if (is_over_.load(std::memory_order_relaxed)) return;  // `task` is destroyed after the mutex is released
    posted_.push_back(std::move(task));
    if (!is_asleep_ || is_borrowed_) return;  // the running thread checks posted_ at the end of its turn
    const Borrower::Claim claim = Borrower::claim(*this);
    if (claim != Borrower::Claim::repeated) ++visitors_;
    if (claim != Borrower::Claim::refused) return;
    begin_interrupt();
  }
  end_visit(true);
}

bool ThreadLoop::begin_interrupt() { return std::exchange(is_asleep_, false); }

// Interrupts without the mutex, because the woken thread often takes the caller's core at once.
void ThreadLoop::end_visit(bool interrupts) {
  if (interrupts) interrupt();
  const MutexLock lock(mutex_);
  if (--visitors_ == 0 && is_stopping()) returned_.notify_all();
}

// Ends a Borrower's claim. A loop that still sleeps has only short tasks, because any other would have woken it.
void ThreadLoop::settle(bool may_borrow) {
  constexpr size_t kBorrowedTasksMax = 16;  // a wake-up is cheap beside more, and they then run in parallel
  mutex_.lock();
  const bool is_unattended = is_asleep_ && !is_borrowed_;
  const bool borrows = may_borrow && is_unattended && !posted_.empty() && posted_.size() <= kBorrowedTasksMax;
  bool has_earlier_timer = false;
  if (borrows) {
    is_borrowed_ = true;
    running_.swap(posted_);
    const std::thread::id own = runner_.exchange(std::this_thread::get_id());
    mutex_.unlock();
    run_taken();
    mutex_.lock();
    has_earlier_timer = timers_.next().value_or(TimePoint::max()) < asleep_until_;
    runner_.store(own);
    is_borrowed_ = false;
  }
  const bool interrupts = is_unattended && (has_earlier_timer || !posted_.empty()) && begin_interrupt();
  mutex_.unlock();
  if (borrows) returned_.notify_one();
  end_visit(interrupts);
}

std::optional<Duration> ThreadLoop::fall_asleep(TimePoint now) {
  awake_.store(awake_.load(std::memory_order_relaxed) + (now - awake_since_).count(), std::memory_order_relaxed);
  const std::optional<TimePoint> next = timers_.next();
  const MutexLock lock(mutex_);
  if (!posted_.empty() || is_stopping() || (next && *next <= now)) return Duration::zero();
  is_asleep_ = true;
  asleep_until_ = next.value_or(TimePoint::max());
  return next ? std::optional(*next - now) : std::nullopt;
}

TimePoint ThreadLoop::wake_up() {
  {
    const MutexLock lock(mutex_);
    is_asleep_ = false;
    while (is_borrowed_) returned_.wait(mutex_);
  }
  awake_since_ = clock_.now();
  return awake_since_;
}

void ThreadLoop::run_posted() {
  {
    const MutexLock lock(mutex_);
    running_.swap(posted_);
  }
  run_taken();
}

void ThreadLoop::run_taken() {
  for (std::function<void()>& task : running_) {
    task();
    task = nullptr;
  }
  running_.clear();
}

TimerId ThreadLoop::run_after(Duration delay, std::function<void()> task) {
  ENSURE(is_current());
  return timers_.add(clock_.now() + std::max(delay, Duration::zero()), std::move(task));
}

void ThreadLoop::cancel(TimerId timer) {
  if (is_over()) return;
  ENSURE(is_current());
  timers_.cancel(timer);
}

void ThreadLoop::run_timers(TimePoint now) {
  while (const std::function<void()> task = timers_.pop_due(now)) task();
}

ThreadLoop::Usage ThreadLoop::usage() const {
  timespec cpu{};
  ::clock_gettime(cpu_clock_, &cpu);  // fails after the end of the thread
  return {.awake = Duration(awake_.load(std::memory_order_relaxed)),
          .cpu = std::chrono::seconds(cpu.tv_sec) + std::chrono::nanoseconds(cpu.tv_nsec)};
}

}  // namespace millrace::io
