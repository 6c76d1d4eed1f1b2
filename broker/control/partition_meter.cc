#include "broker/control/partition_meter.h"

#include <algorithm>
#include <cmath>
#include <functional>

namespace millrace::control {

void PartitionMeter::measure(TimePoint now, std::span<const Replica> replicas) {
  using Seconds = std::chrono::duration<double>;
  const Seconds passed = now - std::exchange(measured_, now);
  const double kept = std::exp2(-(passed / kHalfLife));
  decltype(led_) led;
  std::vector<metadata::PartitionLoad> loads;
  uint64_t bytes = 0;
  for (const Replica& replica : replicas) {
    bytes += replica.size_bytes;
    if (!replica.leads) continue;
    const replication::ClientTraffic& traffic = replica.traffic;
    const std::array counters{traffic.written_bytes, traffic.read_bytes, traffic.writes, traffic.reads};
    History history{.began = now, .counters = counters};
    // The counters begin again if the replica was removed and created again.
    const auto before = led_.find({replica.topic, replica.partition});
    if (before != led_.end() &&
        std::equal(counters.begin(), counters.end(), before->second.counters.begin(), std::greater_equal())) {
      const History& old = before->second;
      history.began = old.began;
      history.weighted_seconds = kept * old.weighted_seconds + passed.count();
      for (size_t i = 0; i < counters.size(); ++i) {
        history.weighted_counts[i] = kept * old.weighted_counts[i] + static_cast<double>(counters[i] - old.counters[i]);
      }
    }
    const auto rate = [&](size_t i) {
      return history.weighted_seconds > 0 ? history.weighted_counts[i] / history.weighted_seconds : 0;
    };
    const auto per_minute = [&](size_t i) {
      return static_cast<uint32_t>(std::min<double>(std::round(60 * rate(i)), UINT32_MAX));
    };
    const double seconds = std::min<double>(Seconds(now - history.began).count(), metadata::kMeasuredFullySeconds);
    loads.push_back({.topic = replica.topic,
                     .partition = replica.partition,
                     .size_bytes = replica.size_bytes,
                     .written_bytes = static_cast<uint64_t>(std::round(rate(0))),
                     .read_bytes = static_cast<uint64_t>(std::round(rate(1))),
                     .writes = per_minute(2),
                     .reads = per_minute(3),
                     .measured_seconds = static_cast<uint32_t>(seconds)});
    led.emplace(std::pair(replica.topic, replica.partition), history);
  }
  led_ = std::move(led);
  const MutexLock lock(mutex_);
  log_bytes_ = bytes;
  if (untaken_.empty() || loads.size() <= metadata::kPartitionLoadsPerHeartbeatMax) untaken_ = std::move(loads);
}

std::vector<metadata::PartitionLoad> PartitionMeter::take() {
  const MutexLock lock(mutex_);
  if (untaken_.size() <= metadata::kPartitionLoadsPerHeartbeatMax) return std::exchange(untaken_, {});
  const auto begin = untaken_.end() - metadata::kPartitionLoadsPerHeartbeatMax;
  std::vector<metadata::PartitionLoad> portion(begin, untaken_.end());
  untaken_.erase(begin, untaken_.end());
  return portion;
}

std::optional<uint64_t> PartitionMeter::log_bytes() const {
  const MutexLock lock(mutex_);
  return log_bytes_;
}

}  // namespace millrace::control
