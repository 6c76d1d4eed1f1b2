#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/shared_map.h"
#include "broker/groups/cluster_view.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::coordinator {

// The racks in which each partition has replicas. It ignores leaders, in-sync sets and fenced brokers, so that a
// restart causes no rebalance. The new replicas of a reassignment count when it ends. Only the first 64 racks by name
// count. Copies share their data (SharedMap).
class ReplicaRacks {
 public:
  // Takes over the next image. Returns whether the racks of a partition have changed.
  bool apply(const metadata::ClusterImage& image, const std::vector<metadata::TopicChange>& changes);

  // See ClusterView.
  RackSet find_rack(std::string_view name) const;
  const TopicRacks* racks_of(const Uuid& topic) const;

 private:
  bool apply_brokers(const metadata::ClusterImage& image);
  bool apply_topic(const metadata::TopicImage& topic);

  std::vector<std::string> names_;  // sorted; a position is a bit of a RackSet
  std::map<BrokerId, RackSet> brokers_;
  RackSet all_ = 0;
  SharedMap<Uuid, std::shared_ptr<const TopicRacks>> topics_;
};

}  // namespace millrace::coordinator
