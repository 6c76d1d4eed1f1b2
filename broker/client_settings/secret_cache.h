#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/http/stop_signal.h"
#include "broker/objects/s3/credentials.h"

namespace millrace::client_settings {

// Runs each job on a thread that ends with it, so that a slow server delays no other login. Thread-safe.
class FetchThreads {
 public:
  using Job = std::function<void(const http::StopSignal&)>;

  FetchThreads() = default;
  ~FetchThreads() { stop(); }
  FetchThreads(const FetchThreads&) = delete;
  FetchThreads& operator=(const FetchThreads&) = delete;

  // Does not wait. The job must not own this object. Errors: io if too many jobs run, and shutting_down.
  Status start(Job job) EXCLUDES(mutex_);
  // Cancels the jobs, and waits for them.
  void stop() EXCLUDES(mutex_);

 private:
  struct Worker {
    std::atomic<bool> has_ended{false};
    std::thread thread;
  };

  Mutex mutex_;                                                // It is taken under a SecretCache's.
  std::optional<http::StopSignal> signal_ GUARDED_BY(mutex_);  // It takes a descriptor, so the first job creates it.
  std::list<Worker> workers_ GUARDED_BY(mutex_);
  bool is_stopped_ GUARDED_BY(mutex_) = false;
};

// A token, or credentials of AWS.
struct Secret {
  std::string token{};
  objects::Credentials credentials{};
  Duration lifetime{};  // zero: it is fetched again for logins that begin a second later
};

// Keeps a secret for all connections of a client. It is fetched when a login first needs it, and again once three
// quarters of its lifetime have passed. The old secret serves meanwhile. There is at most one fetch in a second, and
// none without a login. No method blocks. Thread-safe; it must be owned by a shared_ptr.
class SecretCache : public std::enable_shared_from_this<SecretCache> {
 public:
  // Blocks. `host` is the broker whose login needs the secret.
  using Fetch = std::function<Result<Secret>(const std::string& host, const http::StopSignal&)>;

  SecretCache(const Clock& clock, Fetch fetch) : clock_(clock), fetch_(std::move(fetch)) {}

  // Returns nothing while the caller must wait.
  std::optional<Result<Secret>> poll(FetchThreads& threads, const std::string& host) EXCLUDES(mutex_);
  // For a secret that a broker has refused. The next login waits for a second, as Amazon MSK demands, and for a new
  // one.
  void discard() EXCLUDES(mutex_);

 private:
  void note(Result<Secret> fetched) EXCLUDES(mutex_);

  const Clock& clock_;
  const Fetch fetch_;
  Mutex mutex_;
  Secret current_ GUARDED_BY(mutex_);
  TimePoint usable_until_ GUARDED_BY(mutex_) = TimePoint::min();
  TimePoint next_fetch_at_ GUARDED_BY(mutex_) = TimePoint::min();
  std::optional<Error> failure_ GUARDED_BY(mutex_);  // of the last fetch
  bool is_fetching_ GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::client_settings
