#pragma once

#include <chrono>
#include <cstdint>

namespace millrace {

using Duration = std::chrono::nanoseconds;

// Monotonic time, for intervals and deadlines only. Its epoch is arbitrary.
using TimePoint = std::chrono::time_point<std::chrono::steady_clock, Duration>;

// Wall-clock time like Kafka's timestamps: milliseconds since 1970-01-01 UTC; -1 means "none".
using Timestamp = int64_t;
inline constexpr Timestamp kNoTimestamp = -1;

// The bounds of the true time.
struct TimeRange {
  Timestamp earliest = 0;
  Timestamp latest = 0;
};

// The only source of time. Thread-safe. io/posix has the real clock, io/sim one that tests advance.
class Clock {
 public:
  virtual ~Clock() = default;
  virtual TimePoint now() const = 0;
  virtual Timestamp wall_ms() const = 0;
  // The true time is not earlier than this, even if a clock is wrong. Whatever deletes by age must go by it.
  virtual Timestamp earliest_ms() const { return wall_ms(); }
};

}  // namespace millrace
