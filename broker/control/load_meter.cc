#include "broker/control/load_meter.h"

#include <algorithm>
#include <cmath>

namespace millrace::control {

LoadMeter::LoadMeter(LoadMeterOptions options) : options_(std::move(options)) {
  options_.loop->post([this] { look(); });
}

metadata::BrokerLoad LoadMeter::load() const {
  const MutexLock lock(mutex_);
  return load_;
}

double LoadMeter::cpu_share_since(const Sample& first) const {
  const double seconds = std::chrono::duration<double>(samples_.back().at - first.at).count();
  return std::clamp((samples_.back().cpu_seconds - first.cpu_seconds) / (seconds * options_.cpus), 0.0, 1.0);
}

// A broker that reaches its limit in bursts delays requests, although it has CPU time left on average.
metadata::UsageRates LoadMeter::rates_since(const Sample& first) const {
  const Sample& last = samples_.back();
  const double seconds = std::chrono::duration<double>(last.at - first.at).count();
  const double share = cpu_share_since(first);
  const double throttled = std::clamp((last.throttled_seconds - first.throttled_seconds) / seconds, 0.0, 1.0);
  const auto rate = [seconds](uint64_t bytes) { return static_cast<uint64_t>(static_cast<double>(bytes) / seconds); };
  return {.cpu_permille = static_cast<int32_t>(std::lround(1000 * (share + (1 - share) * throttled))),
          .cpu_millicores = static_cast<int32_t>(std::lround(1000 * (last.cpu_seconds - first.cpu_seconds) / seconds)),
          .received_bytes = rate(last.received_bytes - first.received_bytes),
          .sent_bytes = rate(last.sent_bytes - first.sent_bytes)};
}

void LoadMeter::look() {
  const TimePoint now = options_.clock->now();
  samples_.push_back({.at = now,
                      .cpu_seconds = options_.cpu_seconds(),
                      .throttled_seconds = options_.throttled_seconds ? options_.throttled_seconds() : 0,
                      .received_bytes = options_.received_bytes ? options_.received_bytes() : 0,
                      .sent_bytes = options_.sent_bytes ? options_.sent_bytes() : 0});
  while (samples_.size() > 2 && now - samples_[1].at >= kWindow) samples_.pop_front();
  metadata::BrokerLoad load;
  if (samples_.size() > 1) {
    size_t recent = 0;
    while (recent + 2 < samples_.size() && now - samples_[recent + 1].at >= kRecent) ++recent;
    load.cpu_permille = static_cast<int32_t>(std::lround(1000 * cpu_share_since(samples_.front())));
    load.minute = rates_since(samples_.front());
    load.recent = rates_since(samples_[recent]);
  }
  if (const Result<io::DiskSpace> disk = options_.disk(); disk) {
    load.disk_used_bytes = disk->used_bytes;
    load.disk_free_bytes = disk->usable_bytes;
  }
  {
    const MutexLock lock(mutex_);
    load_ = load;
  }
  options_.loop->run_after(kLookEvery, [this] { look(); });
}

}  // namespace millrace::control
