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

void LoadMeter::look() {
  const TimePoint now = options_.clock->now();
  samples_.emplace_back(now, options_.cpu_seconds());
  while (samples_.size() > 2 && now - samples_[1].first >= kWindow) samples_.pop_front();
  metadata::BrokerLoad load;
  const auto& [since, used_before] = samples_.front();
  if (samples_.size() > 1) {
    const double seconds = std::chrono::duration<double>(now - since).count();
    const double share = (samples_.back().second - used_before) / (seconds * options_.cpus);
    load.cpu_permille = static_cast<int32_t>(std::lround(1000 * std::clamp(share, 0.0, 1.0)));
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
