#pragma once

#include <map>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "broker/base/clock.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/image/partition_load.h"

namespace millrace::metadata {

// The load of each partition, as its leaders have reported it to this controller. It has entries only for partitions
// of the image.
//
// A new leader has no history of the partition, and clients take a moment to find it. Its first reports are therefore
// blended with those of its predecessor.
class LoadTable {
 public:
  static constexpr std::chrono::minutes kStaleAfter{2};

  struct Traffic {  // per second
    float written_bytes = 0;
    float read_bytes = 0;
    float writes = 0;
    float reads = 0;
  };
  struct Entry {
    Traffic traffic;
    float size_bytes = 0;
    std::optional<TimePoint> measured;  // none: the traffic is unknown

    bool is_fresh(TimePoint now) const { return measured && now - *measured < kStaleAfter; }

   private:
    friend class LoadTable;
    BrokerId reporter_ = kNoBroker;
    uint32_t measured_seconds_ = 0;
    std::optional<Traffic> inherited_;
  };

  // Ignores partitions that the broker does not lead, and all of a report that has an impossible number.
  void note(BrokerId broker, std::span<const PartitionLoad> loads, const ClusterImage& image, TimePoint now);
  void forget_deleted(const ClusterImage& image);

  std::span<const Entry> of(const Uuid& topic) const;                // by index; may be shorter than the topic
  bool has_reported_nonsense(BrokerId broker, TimePoint now) const;  // within kStaleAfter

 private:
  std::unordered_map<Uuid, std::vector<Entry>> topics_;
  std::map<BrokerId, TimePoint> nonsense_;
};

}  // namespace millrace::metadata
