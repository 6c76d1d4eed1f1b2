#include "broker/handlers/admin/failovers.h"

#include <utility>

namespace millrace::server {

bool Failovers::is_librdkafka(std::string_view software) {
  return software.find("rdkafka") != std::string_view::npos || software.starts_with("confluent-kafka");
}

bool Failovers::grants_grace(uint64_t connection, TimePoint now) const {
  const MutexLock lock(mutex_);
  return std::exchange(next_grace_[connection % next_grace_.size()], now + kGraceAfterSilence) <= now;
}

void Failovers::note_broken(const metadata::ClusterImage& image, BrokerId broker, TimePoint now) {
  const metadata::BrokerImage* const known = image.find_broker(broker);
  if (known == nullptr || !known->takes_leadership()) return;
  const MutexLock lock(mutex_);
  std::erase_if(broken_at_, [now](const auto& one) { return now - one.second >= kRepeatAfter; });
  broken_at_.try_emplace({broker, known->epoch}, now);
}

std::optional<TimePoint> Failovers::pending_until(const metadata::ClusterImage& image, TimePoint now) const {
  const MutexLock lock(mutex_);
  for (const auto& [process, at] : broken_at_) {
    const metadata::BrokerImage* const known = image.find_broker(process.first);
    if (now < at + kWaitMax && known != nullptr && known->epoch == process.second && !known->fenced)
      return at + kWaitMax;
  }
  return std::nullopt;
}

bool Failovers::is_recent(const metadata::BrokerImage& broker, TimePoint now) const {
  const MutexLock lock(mutex_);
  const auto found = broken_at_.find({broker.id, broker.epoch});
  return found != broken_at_.end() && now < found->second + kListedFor;
}

}  // namespace millrace::server
