#include "broker/metadata/state/load_table.h"

#include <algorithm>

namespace millrace::metadata {
namespace {

bool is_possible(const PartitionLoad& load) {
  constexpr uint64_t kRateMax = 100'000'000'000;
  constexpr uint64_t kSizeMax = uint64_t{1} << 52;
  return load.written_bytes <= kRateMax && load.read_bytes <= kRateMax && load.size_bytes <= kSizeMax &&
         load.measured_seconds <= kMeasuredFullySeconds && load.partition.value() >= 0;
}

LoadTable::Traffic blended(const PartitionLoad& load, const std::optional<LoadTable::Traffic>& inherited) {
  const float weight = inherited ? static_cast<float>(load.measured_seconds) / kMeasuredFullySeconds : 1;
  const LoadTable::Traffic old = inherited.value_or(LoadTable::Traffic());
  const auto mix = [weight](float now, float before) { return weight * now + (1 - weight) * before; };
  return {.written_bytes = mix(static_cast<float>(load.written_bytes), old.written_bytes),
          .read_bytes = mix(static_cast<float>(load.read_bytes), old.read_bytes),
          .writes = mix(static_cast<float>(load.writes) / 60, old.writes),
          .reads = mix(static_cast<float>(load.reads) / 60, old.reads)};
}

}  // namespace

void LoadTable::note(BrokerId broker, std::span<const PartitionLoad> loads, const ClusterImage& image, TimePoint now) {
  if (!std::all_of(loads.begin(), loads.end(), is_possible)) {
    nonsense_[broker] = now;
    return;
  }
  for (const PartitionLoad& load : loads) {
    const TopicImage* const topic = image.find_topic(load.topic);
    const auto index = static_cast<size_t>(load.partition.value());
    if (topic == nullptr || index >= topic->partitions.size() || topic->partitions[index].leader != broker) continue;
    std::vector<Entry>& entries = topics_[load.topic];
    entries.resize(topic->partitions.size());
    Entry& entry = entries[index];
    if (entry.reporter_ != broker || load.measured_seconds < entry.measured_seconds_) {
      entry.inherited_ = entry.is_fresh(now) ? std::optional(entry.traffic) : std::nullopt;
    }
    entry.reporter_ = broker;
    entry.measured_seconds_ = load.measured_seconds;
    entry.size_bytes = static_cast<float>(load.size_bytes);
    if (load.measured_seconds == 0) continue;
    entry.traffic = blended(load, entry.inherited_);
    entry.measured = now;
  }
}

void LoadTable::forget_deleted(const ClusterImage& image) {
  std::erase_if(topics_, [&](const auto& entry) { return image.find_topic(entry.first) == nullptr; });
  std::erase_if(nonsense_, [&](const auto& entry) { return image.find_broker(entry.first) == nullptr; });
}

std::span<const LoadTable::Entry> LoadTable::of(const Uuid& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() ? std::span<const Entry>() : std::span(found->second);
}

bool LoadTable::has_reported_nonsense(BrokerId broker, TimePoint now) const {
  const auto found = nonsense_.find(broker);
  return found != nonsense_.end() && now - found->second < kStaleAfter;
}

}  // namespace millrace::metadata
