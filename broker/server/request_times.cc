#include "broker/server/request_times.h"

#include <algorithm>
#include <utility>

#include "broker/protocol/api_key.h"

namespace millrace::server {
namespace {

int64_t minute_of(TimePoint time) { return time.time_since_epoch() / std::chrono::minutes(1); }

bool is_slower(const SlowRequest& a, const SlowRequest& b) { return a.delay > b.delay; }

Duration delay_of(const RequestTrace& trace) {
  using protocol::ApiKey;
  const bool waits_by_design = trace.api == ApiKey::fetch || trace.api == ApiKey::share_fetch ||
                               trace.api == ApiKey::join_group || trace.api == ApiKey::sync_group;
  return trace.total() - (waits_by_design ? trace.time_in(static_cast<size_t>(Stage::wait)) : Duration::zero());
}

}  // namespace

RequestTimes::RequestTimes(size_t rows) : histograms_(rows) {
  for (Minute& minute : minutes_) minute.requests.reserve(kSlowestMax);
}

void RequestTimes::record(const RequestTrace& trace, const std::shared_ptr<const ConnectionInfo>& connection,
                          bool is_complete) {
  if (trace.client_id == nullptr) return;
  for (size_t stage = 0; is_complete && stage < kStages.size(); ++stage) {
    histograms_[trace.row][stage].record(trace.time_in(stage));
  }
  const Duration delay = delay_of(trace);
  const int64_t minute = minute_of(trace.marks.back());
  if (minute != threshold_minute_ || delay > threshold_) keep({trace, connection, delay, is_complete}, minute);
}

void RequestTimes::keep(SlowRequest request, int64_t number) {
  MutexLock lock(mutex_);
  Minute& minute = minutes_[static_cast<size_t>(number) % minutes_.size()];
  std::vector<SlowRequest>& heap = minute.requests;
  if (std::exchange(minute.number, number) != number) heap.clear();
  if (heap.size() == kSlowestMax) {
    std::pop_heap(heap.begin(), heap.end(), is_slower);
    heap.pop_back();
  }
  heap.push_back(std::move(request));
  std::push_heap(heap.begin(), heap.end(), is_slower);
  if (heap.size() < kSlowestMax) return;
  threshold_minute_ = number;
  threshold_ = heap.front().delay;
}

std::vector<SlowRequest> RequestTimes::slowest(std::span<const RequestTimes* const> reactors, TimePoint now) {
  std::vector<SlowRequest> all;
  for (const RequestTimes* times : reactors) {
    MutexLock lock(times->mutex_);
    for (const Minute& minute : times->minutes_) {
      if (minute_of(now) - minute.number >= kMinutes) continue;
      all.insert(all.end(), minute.requests.begin(), minute.requests.end());
    }
  }
  std::sort(all.begin(), all.end(), is_slower);
  all.resize(std::min(all.size(), kSlowestMax));
  return all;
}

}  // namespace millrace::server
