#include "broker/server/reactor.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/server/connection.h"
#include "broker/server/login_queue.h"

namespace millrace::server {
namespace {

const Logger kLog("server");

}  // namespace

Shared::Shared(const ServerConfig& server_config, const Clock& server_clock)
    : config(server_config),
      clock(server_clock),
      memory(server_config.queued_bytes_max),
      limits(server_clock, server_config),
      quotas(std::make_shared<Quotas>(server_clock, server_config)),
      log(kLog),
      refused(kLog, server_clock) {}

Reactor::Reactor(Shared& shared, io::EventLoop& loop, size_t rows)
    : shared_(shared), loop_(loop), times_(rows), logins_(std::make_shared<LoginQueue>(loop, shared.clock)) {}

std::span<std::byte> Reactor::scratch() {
  // Allocated at the first read, so that a broker without clients does not need this memory.
  if (!scratch_) scratch_ = std::make_unique_for_overwrite<std::byte[]>(kScratchBytes);
  return {scratch_.get(), kScratchBytes};
}

void Reactor::add(std::shared_ptr<Connection> connection) {
  ENSURE(loop_.is_current());
  Connection& added = *connection;
  added.place_ = by_activity_.insert(by_activity_.end(), std::move(connection));
  added.last_active_ = shared_.clock.now();
  shared_.metrics.connections.add(1);
  arm_idle_timer();
  if (added.info()->login) check_logins_after(kLoginCheckInterval);
  added.start();
  if (drained_) added.drain();
}

void Reactor::remove(Connection& connection) {
  ENSURE(loop_.is_current());
  by_activity_.erase(connection.place_);
  shared_.metrics.connections.add(-1);
  shared_.limits.remove(connection.info()->peer.host);
  uncount();
  if (drained_ && by_activity_.empty()) std::exchange(drained_, nullptr)();
}

void Reactor::touch(Connection& connection) {
  connection.last_active_ = shared_.clock.now();
  by_activity_.splice(by_activity_.end(), by_activity_, connection.place_);
}

void Reactor::arm_idle_timer() {
  if (idle_timer_armed_ || by_activity_.empty()) return;
  idle_timer_armed_ = true;
  const TimePoint due = by_activity_.front()->last_active() + shared_.config.idle_max;
  loop_.run_after(std::max<Duration>(due - shared_.clock.now(), Duration::zero()), [this] {
    idle_timer_armed_ = false;
    close_idle();
    arm_idle_timer();
  });
}

void Reactor::close_idle() {
  while (!by_activity_.empty()) {
    const std::shared_ptr<Connection> oldest = by_activity_.front();
    if (shared_.clock.now() - oldest->last_active() < shared_.config.idle_max) return;
    if (oldest->is_waiting_for_client()) {
      oldest->close(CloseReason::idle);
    } else {
      touch(*oldest);  // the client waits for this broker
    }
  }
}

void Reactor::check_logins_after(Duration pause) {
  if (std::exchange(checks_logins_, true)) return;
  loop_.run_after(pause, [this] {
    checks_logins_ = false;
    check_logins();
  });
}

// After a change of a truststore, each check verifies a certificate. The requests of the loop must not wait for all.
void Reactor::check_logins() {
  constexpr size_t kChecksPerReadingOfClock = 16;
  constexpr std::chrono::milliseconds kTurnMax{5}, kPause{1};
  const TimePoint until = shared_.clock.now() + kTurnMax;
  if (unchecked_.empty()) {
    for (const std::shared_ptr<Connection>& connection : by_activity_) {
      if (connection->info()->login) unchecked_.push_back(connection);
    }
    if (unchecked_.empty()) return;
  }
  for (size_t checked = 1; !unchecked_.empty(); ++checked) {
    const std::shared_ptr<Connection> connection = unchecked_.back().lock();
    unchecked_.pop_back();
    if (connection) connection->check_credentials();
    if (checked % kChecksPerReadingOfClock == 0 && shared_.clock.now() >= until) break;
  }
  check_logins_after(unchecked_.empty() ? Duration(kLoginCheckInterval) : kPause);
}

void Reactor::drain(std::function<void()> drained) {
  ENSURE(loop_.is_current());
  is_stopping_ = true;
  for (const Refused& one : refused_) loop_.cancel(one.timer);
  refused_.clear();
  if (by_activity_.empty()) return drained();
  drained_ = std::move(drained);
  const Order connections = by_activity_;
  for (const std::shared_ptr<Connection>& connection : connections) connection->drain();
}

void Reactor::drain_listener(std::string_view name) {
  ENSURE(loop_.is_current());
  const Order connections = by_activity_;
  for (const std::shared_ptr<Connection>& connection : connections) {
    if (connection->info()->listener == name) connection->drain();
  }
}

void Reactor::close_after(std::unique_ptr<io::Stream> stream, Duration delay) {
  if (is_stopping_ || refused_.size() >= kRefusedMax) return;
  const auto place = refused_.insert(refused_.end(), {std::move(stream)});
  place->timer = loop_.run_after(delay, [this, place] { refused_.erase(place); });
}

void Reactor::close_all() {
  ENSURE(loop_.is_current());
  const Order connections = by_activity_;
  for (const std::shared_ptr<Connection>& connection : connections) connection->close(CloseReason::shutting_down);
}

}  // namespace millrace::server
