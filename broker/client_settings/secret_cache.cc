#include "broker/client_settings/secret_cache.h"

#include <algorithm>
#include <system_error>
#include <utility>

namespace millrace::client_settings {
namespace {

constexpr size_t kFetchThreadsMax = 128;
constexpr Duration kFetchPause = std::chrono::seconds(1);

}  // namespace

Status FetchThreads::start(Job job) {
  const MutexLock lock(mutex_);
  if (is_stopped_) return http::stopped_error();
  workers_.remove_if([](Worker& one) {
    if (!one.has_ended) return false;
    one.thread.join();
    return true;
  });
  if (workers_.size() >= kFetchThreadsMax) return Error{Errc::io, "too many logins are waiting for their credentials"};
  if (!signal_) signal_.emplace();
  Worker& worker = workers_.emplace_back();
  try {
    worker.thread = std::thread([&worker, &signal = *signal_, job = std::move(job)] {
      job(signal);
      worker.has_ended = true;
    });
  } catch (const std::system_error&) {
    workers_.pop_back();
    return Error{Errc::io, "no thread can be started to get the credentials for a login"};
  }
  return ok();
}

void FetchThreads::stop() {
  std::list<Worker> ending;
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    if (signal_) signal_->set();
    ending.swap(workers_);
  }
  for (Worker& one : ending) one.thread.join();
}

std::optional<Result<Secret>> SecretCache::poll(FetchThreads& threads, const std::string& host) {
  const MutexLock lock(mutex_);
  const TimePoint now = clock_.now();
  if (!is_fetching_ && now >= next_fetch_at_) {
    const Status started = threads.start(
        [self = shared_from_this(), host](const http::StopSignal& stop) { self->note(self->fetch_(host, stop)); });
    is_fetching_ = started.has_value();
    failure_.reset();
    if (!started) failure_ = started.error();
  }
  if (now < usable_until_) return Result<Secret>(current_);
  if (failure_) return Result<Secret>(*failure_);
  return std::nullopt;
}

void SecretCache::discard() {
  const MutexLock lock(mutex_);
  usable_until_ = TimePoint::min();
  next_fetch_at_ = clock_.now() + kFetchPause;
}

void SecretCache::note(Result<Secret> fetched) {
  const MutexLock lock(mutex_);
  const TimePoint now = clock_.now();
  is_fetching_ = false;
  next_fetch_at_ = now + kFetchPause;
  if (!fetched) {
    failure_ = fetched.error();
    return;
  }
  current_ = *std::move(fetched);
  next_fetch_at_ = std::max(next_fetch_at_, now + current_.lifetime / 4 * 3);
  // The margin lets the secret reach the broker before it expires.
  usable_until_ = std::max(next_fetch_at_, now + current_.lifetime / 10 * 9);
}

}  // namespace millrace::client_settings
