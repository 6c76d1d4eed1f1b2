#pragma once

#include <functional>
#include <optional>
#include <thread>

#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/objects/s3/credentials.h"

namespace millrace::objects {

// Renews credentials on a thread of its own, and keeps the old ones while that fails. Thread-safe.
class CredentialCache {
 public:
  using Fetch = std::function<Result<Credentials>()>;

  // `fetch` is called at most once in `pause`. Throws std::system_error if the thread cannot be started.
  CredentialCache(Fetch fetch, const Clock& clock, Duration pause, Counter& failures);
  ~CredentialCache();  // waits for a call of `fetch`
  CredentialCache(const CredentialCache&) = delete;
  CredentialCache& operator=(const CredentialCache&) = delete;

  // Waits only for the first fetch.
  Result<Credentials> get() EXCLUDES(mutex_);
  // For credentials that the store has refused. Waits for a fetch unless there are other ones already, and returns its
  // result, which may be the same credentials.
  Result<Credentials> replace(const Credentials& refused) EXCLUDES(mutex_);
  bool is_recent() EXCLUDES(mutex_);  // whether the last fetch was within 60 pauses
  // Ends all waiting.
  void stop() EXCLUDES(mutex_);

 private:
  void run() EXCLUDES(mutex_);
  Duration note(Result<Credentials> fetched) REQUIRES(mutex_);

  const Fetch fetch_;
  const Clock& clock_;
  const Duration pause_;
  Counter& failures_;
  Mutex mutex_;  // Only the logger's lock is taken under it.
  Condition changed_;
  std::optional<Credentials> current_ GUARDED_BY(mutex_);
  std::optional<Error> failure_ GUARDED_BY(mutex_);  // of the last fetch
  uint64_t fetches_ GUARDED_BY(mutex_) = 0;
  TimePoint fetched_at_ GUARDED_BY(mutex_);
  bool is_wanted_ GUARDED_BY(mutex_) = false;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace millrace::objects
