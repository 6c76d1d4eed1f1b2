#include "broker/io/posix/epoll_event_loop.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>

#include <sched.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "broker/base/ensure.h"
#include "broker/io/posix/core_sharing.h"
#include "broker/io/posix/posix_file.h"
#include "broker/io/posix/real_clock.h"
#include "broker/io/short_tasks.h"

namespace millrace::io::posix {
namespace {

const Clock& loop_clock() {
  static const RealClock* const clock = new RealClock;  // a loop may still run while the process exits
  return *clock;
}

int to_timeout_ms(std::optional<Duration> wait) {
  if (!wait) return -1;
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(*wait).count();
  return static_cast<int>(std::min<int64_t>(ms, std::numeric_limits<int>::max()));
}

}  // namespace

Result<std::unique_ptr<EpollEventLoop>> EpollEventLoop::start(const std::string& name) {
  const int epoll_fd = ::epoll_create1(EPOLL_CLOEXEC);
  if (epoll_fd < 0) return system_error(errno, "make event loop", name);
  const int wake_fd = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (wake_fd < 0) {
    const int number = errno;
    ::close(epoll_fd);
    return system_error(number, "make event loop", name);
  }
  auto loop = std::make_unique<EpollEventLoop>(Private{}, epoll_fd, wake_fd);
  epoll_event event{};
  event.events = EPOLLIN | EPOLLET;
  event.data.ptr = nullptr;  // the wake-up
  if (::epoll_ctl(epoll_fd, EPOLL_CTL_ADD, wake_fd, &event) != 0) {
    return system_error(errno, "watch event loop", name);
  }
  TRY(loop->start_thread(name));
  return loop;
}

EpollEventLoop::EpollEventLoop(Private, int epoll_fd, int wake_fd)
    : ThreadLoop(loop_clock()), epoll_fd_(epoll_fd), wake_fd_(wake_fd) {}

EpollEventLoop::~EpollEventLoop() {
  stop();
  ::close(wake_fd_);
  ::close(epoll_fd_);
}

void EpollEventLoop::interrupt() {
  const uint64_t one = 1;
  // Fails only if the counter is full, and then the loop wakes anyway.
  [[maybe_unused]] const ssize_t written = ::write(wake_fd_, &one, sizeof one);
}

Status EpollEventLoop::watch(int fd, uint32_t epoll_events, Watched& watched) {
  ENSURE(is_current() && !is_borrowing());  // gone_ could hide the first edge
  epoll_event event{};
  event.events = epoll_events;
  event.data.ptr = &watched;
  if (::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, fd, &event) != 0) return system_error(errno, "watch", "a descriptor");
  return ok();
}

void EpollEventLoop::unwatch(int fd, Watched& watched) {
  ENSURE(is_current() || is_over());
  ::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, fd, nullptr);
  // While the loop is borrowed, its thread may already have received an event for the descriptor.
  if (handling_events_ || is_borrowing()) gone_.push_back(&watched);
}

void EpollEventLoop::stop() {
  if (stop_thread()) drop_tasks();
}

void EpollEventLoop::run() {
  std::array<epoll_event, kEventsMax> events;
  CoreSharing core;
  while (!is_stopping()) {
    const TimePoint wait_began = now();
    const int count = ::epoll_wait(epoll_fd_, events.data(), kEventsMax, to_timeout_ms(fall_asleep(wait_began)));
    ENSURE(count >= 0 || errno == EINTR);
    const TimePoint turn_began = wake_up();
    if (core.should_yield(wait_began, turn_began)) {
      ::sched_yield();
      core.has_yielded(turn_began, now());
    }
    handle(std::span(events).first(static_cast<size_t>(std::max(count, 0))), turn_began);
    run_timers(turn_began);
    run_posted();
  }
}

void EpollEventLoop::handle(std::span<const epoll_event> events, TimePoint turn_began) {
  Borrower borrower;  // only here, because timers and tasks may take long, or wait for another loop
  handling_events_ = true;
  for (const epoll_event& event : events) {
    auto* watched = static_cast<Watched*>(event.data.ptr);
    if (watched == nullptr) continue;  // woken; edge-triggered, so the eventfd need not be read
    if (!gone_.empty() && std::find(gone_.begin(), gone_.end(), watched) != gone_.end()) continue;
    watched->on_events(event.events);
    if (borrower.has_tasks() && now() - turn_began > Borrower::kTurnMax) borrower.wake_loops();
  }
  handling_events_ = false;
  gone_.clear();
}

}  // namespace millrace::io::posix
