#pragma once

#include <array>
#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/server/request_context.h"

namespace millrace::server {

// The stages of a request, in their order. Each begins when the one before it ends.
enum class Stage : uint8_t { receive, handle, wait, queue, send };
inline constexpr std::array<std::string_view, 5> kStages{
    "receive",  // from reading its first bytes until its handler begins
    "handle",   // the handler runs on the reactor
    "wait",     // for replicas, the disk, new records, a coordinator or the controller
    "queue",    // the reply waits for earlier requests of the connection
    "send",     // until the kernel has the last byte
};

// The way of one request through its connection.
struct RequestTrace {
  std::shared_ptr<const std::string> client_id;  // null: the request has not reached a handler
  protocol::ApiKey api{};
  int16_t version = 0;
  uint8_t row = 0;    // in the table of handlers
  uint8_t ended = 0;  // number of stages
  int32_t correlation_id = 0;
  size_t request_bytes = 0, response_bytes = 0;
  std::chrono::milliseconds throttle{};
  std::array<TimePoint, kStages.size() + 1> marks{};  // the beginning, then the end of each stage

  // Ends all stages up to `stage` that have not ended yet.
  void end(Stage stage, TimePoint now) {
    while (ended <= static_cast<uint8_t>(stage)) marks[++ended] = now;
  }
  TimePoint end_of(Stage stage) const { return marks[static_cast<size_t>(stage) + 1]; }
  Duration time_in(size_t stage) const { return marks[stage + 1] - marks[stage]; }
  Duration total() const { return marks.back() - marks.front(); }
};

struct SlowRequest {
  RequestTrace trace;
  std::shared_ptr<const ConnectionInfo> connection;
  // The total without waits that belong to the protocol: of Fetch for records, and of members for their group.
  Duration delay{};
  bool is_complete = true;  // false: the connection closed first
};

// The stage timings of one reactor's requests, and its slowest requests of the last kMinutes. record() runs on the
// reactor and never allocates. It takes a lock only for a request that is among the slowest of its minute. The other
// methods are thread-safe.
class RequestTimes {
 public:
  static constexpr size_t kSlowestMax = 20;
  static constexpr int64_t kMinutes = 5;  // the current minute is one of them

  explicit RequestTimes(size_t rows);

  // All stages of `trace` must have ended. Only complete requests count in the histograms.
  void record(const RequestTrace& trace, const std::shared_ptr<const ConnectionInfo>& connection, bool is_complete);
  const DurationHistogram& histogram(size_t row, size_t stage) const { return histograms_[row][stage]; }
  // Returns at most kSlowestMax requests, the longest delay first.
  static std::vector<SlowRequest> slowest(std::span<const RequestTimes* const> reactors, TimePoint now);

 private:
  struct Minute {
    int64_t number = 0;
    std::vector<SlowRequest> requests;  // a heap with the shortest delay at its front
  };
  void keep(SlowRequest request, int64_t number);

  std::vector<std::array<DurationHistogram, kStages.size()>> histograms_;
  // In this minute, requests must exceed this delay to be kept. Only the reactor uses both.
  int64_t threshold_minute_ = INT64_MIN;
  Duration threshold_{};
  mutable Mutex mutex_;  // a leaf lock
  std::array<Minute, kMinutes> minutes_ GUARDED_BY(mutex_);
};

}  // namespace millrace::server
