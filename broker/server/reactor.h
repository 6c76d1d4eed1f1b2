#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/once_each.h"
#include "broker/io/disk_threads.h"
#include "broker/io/event_loop.h"
#include "broker/server/connection_limits.h"
#include "broker/server/quotas.h"
#include "broker/server/rate_limited_log.h"
#include "broker/server/request_memory.h"
#include "broker/server/request_times.h"
#include "broker/server/server_config.h"
#include "broker/server/server_metrics.h"

namespace millrace::server {

class Connection;
class Dispatcher;
class LoginQueue;

// State that all connections of a server share. Outlives them.
struct Shared {
  Shared(const ServerConfig& server_config, const Clock& server_clock);
  const ServerConfig config;
  const Clock& clock;
  ServerMetrics metrics;
  RequestMemory memory;
  ConnectionLimits limits;
  const std::shared_ptr<Quotas> quotas;
  const Logger& log;
  RateLimitedLog refused;  // connections closed because of invalid input
  OnceEach foreign;        // hosts that use other protocols, and which
  Dispatcher* dispatcher = nullptr;
  io::DiskThreads* disk = nullptr;
};

// The connections of one loop, with their common read buffer and the order of their last activity. Used only on the
// loop's thread, except load() and times(). Outlives its connections.
class Reactor {
 public:
  static constexpr size_t kRefusedMax = 16;                      // see close_after()
  static constexpr std::chrono::seconds kLoginCheckInterval{1};  // see Login::check_credentials()

  // `rows`: the size of the table of handlers.
  Reactor(Shared& shared, io::EventLoop& loop, size_t rows);
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  using Order = std::list<std::shared_ptr<Connection>>;
  void add(std::shared_ptr<Connection> connection);
  // May drop the last reference: keep another one while a method of the connection is running.
  void remove(Connection& connection);
  void touch(Connection& connection);
  // Stops reading on all connections, closes each one after its last reply, and calls `drained` when none is left.
  void drain(std::function<void()> drained);
  void drain_listener(std::string_view name);  // drains only the connections of this listener
  void close_all();
  // Keeps a refused connection open for `delay`, which slows down a client that reconnects in a loop. Closes it at once
  // if kRefusedMax wait already.
  void close_after(std::unique_ptr<io::Stream> stream, Duration delay);
  RequestTimes& times() { return times_; }
  LoginQueue& logins() { return *logins_; }

  io::EventLoop& loop() { return loop_; }
  // The common read buffer. A connection calls set_reading(true) until it has processed the contents; no other
  // connection reads meanwhile.
  std::span<std::byte> scratch();
  void set_reading(bool reading) { reading_ = reading; }
  bool is_reading() const { return reading_; }
  size_t load() const { return count_.load(std::memory_order_relaxed); }
  void count_in_advance() { count_.fetch_add(1, std::memory_order_relaxed); }
  void uncount() { count_.fetch_sub(1, std::memory_order_relaxed); }

 private:
  static constexpr size_t kScratchBytes = 64 << 10;
  void arm_idle_timer();
  void close_idle();
  void check_logins_after(Duration pause);
  void check_logins();

  Shared& shared_;
  io::EventLoop& loop_;
  std::unique_ptr<std::byte[]> scratch_;
  bool reading_ = false;
  Order by_activity_;  // longest idle first
  std::atomic<size_t> count_{0};
  bool idle_timer_armed_ = false, checks_logins_ = false;
  std::vector<std::weak_ptr<Connection>> unchecked_;  // the rest of the current round of check_logins()
  std::function<void()> drained_;
  bool is_stopping_ = false;
  struct Refused {
    std::unique_ptr<io::Stream> stream;
    io::TimerId timer = 0;
  };
  std::list<Refused> refused_;
  RequestTimes times_;
  const std::shared_ptr<LoginQueue> logins_;
};

}  // namespace millrace::server
