#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/io/event_loop.h"
#include "broker/io/timer_wheel.h"

namespace millrace::io::posix {

// An object with a file descriptor that a loop watches. Called on the loop's thread.
class Watched {
 public:
  virtual ~Watched() = default;
  virtual void on_events(uint32_t epoll_events) = 0;
};

// An EventLoop on its own thread, with epoll, a timer wheel, and an eventfd for posts from other threads. The thread
// blocks signals and sleeps while there is nothing to do.
//
// Uses epoll directly, so that a request costs only three system calls (epoll_wait, recv, sendmsg): descriptors are
// registered once, edge-triggered, and timers need no call.
class EpollEventLoop final : public EventLoop {
 public:
  // `name` is the thread's name, at most 15 characters. Error: io if no descriptors or threads are left.
  static Result<std::unique_ptr<EpollEventLoop>> start(const std::string& name);
  ~EpollEventLoop() override;  // stops
  EpollEventLoop(const EpollEventLoop&) = delete;
  EpollEventLoop& operator=(const EpollEventLoop&) = delete;

  void post(std::function<void()> task) override;
  bool is_current() const override;
  TimerId run_after(Duration delay, std::function<void()> task) override;
  void cancel(TimerId timer) override;

  // Ends the thread after its current task. Then destroys the remaining tasks on the calling thread, on which
  // is_current() returns true meanwhile. Afterwards any thread may destroy objects of the loop. Must not be called on
  // the loop itself. A second call does nothing.
  void stop();

  // Loop thread only, or any after stop(). `watched` receives every edge until unwatch(), including one that was read
  // together with the current event.
  Status watch(int fd, uint32_t epoll_events, Watched& watched);
  void unwatch(int fd, Watched& watched);

 private:
  struct Private {};

 public:
  EpollEventLoop(Private, int epoll_fd, int wake_fd);

 private:
  static constexpr int kEventsMax = 256;

  void run();
  void run_posted();
  void run_timers();
  int wait_ms(TimePoint now) const;
  void wake();

  const int epoll_fd_;
  const int wake_fd_;
  std::atomic<bool> stopping_{false};
  std::atomic<bool> is_over_{false};    // the thread has ended: no object of the loop is in use
  std::atomic<std::thread::id> owner_;  // the loop's thread; after stop() the thread that cleans up
  std::thread thread_;

  mutable Mutex mutex_;  // a leaf lock: no other lock is taken under it
  std::vector<std::function<void()>> posted_ GUARDED_BY(mutex_);
  std::atomic<bool> woken_{false};  // an eventfd write is pending; set before and cleared after the queue is read

  // Loop thread only.
  TimerWheel timers_;
  std::vector<std::function<void()>> running_;
  std::vector<Watched*> gone_;  // unwatched during the current batch of epoll events
  bool handling_events_ = false;
};

}  // namespace millrace::io::posix
