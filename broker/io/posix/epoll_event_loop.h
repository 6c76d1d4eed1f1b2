#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/io/thread_loop.h"

struct epoll_event;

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
class EpollEventLoop final : public ThreadLoop {
 public:
  // `name` is the thread's name, at most 15 characters. Error: io if no descriptors or threads are left.
  static Result<std::unique_ptr<EpollEventLoop>> start(const std::string& name);
  ~EpollEventLoop() override;  // stops
  EpollEventLoop(const EpollEventLoop&) = delete;
  EpollEventLoop& operator=(const EpollEventLoop&) = delete;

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

  void run() override;
  void interrupt() override;
  void handle(std::span<const epoll_event> events, TimePoint turn_began);

  const int epoll_fd_;
  const int wake_fd_;

  // Loop thread only.
  std::vector<Watched*> gone_;  // unwatched during the current batch of epoll events
  bool handling_events_ = false;
};

}  // namespace millrace::io::posix
