#pragma once

#include <cstdint>
#include <functional>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"

namespace millrace::objects {

enum class CrcSupport : uint8_t { unknown, absent, verified };

// Remembers whether the store verifies x-amz-checksum-crc32c, which some stores silently ignore. The result expires,
// because the server behind an endpoint can change. Thread-safe.
class ChecksumChoice {
 public:
  explicit ChecksumChoice(const Clock& clock) : clock_(clock) {}

  // Runs `probe` if there is no current result. Other callers get false meanwhile, and do not wait.
  bool allows_crc(const std::function<CrcSupport()>& probe) EXCLUDES(mutex_) {
    {
      const MutexLock lock(mutex_);
      if (clock_.now() < expires_) return is_verified_;
      is_verified_ = false;
      expires_ = TimePoint::max();
    }
    const CrcSupport support = probe();
    record(support);
    return support == CrcSupport::verified;
  }
  void record(CrcSupport support) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    is_verified_ = support == CrcSupport::verified;
    expires_ = clock_.now() + (support == CrcSupport::unknown ? kRetryInterval : kValidity);
  }

 private:
  static constexpr Duration kRetryInterval = std::chrono::seconds(10), kValidity = std::chrono::hours(1);

  const Clock& clock_;
  Mutex mutex_;  // No other lock is held with it.
  bool is_verified_ GUARDED_BY(mutex_) = false;
  TimePoint expires_ GUARDED_BY(mutex_) = TimePoint::min();
};

}  // namespace millrace::objects
