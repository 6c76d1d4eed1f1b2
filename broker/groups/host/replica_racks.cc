#include "broker/groups/host/replica_racks.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "broker/groups/state/partition_lists.h"
#include "broker/groups/state/topics_hash.h"

namespace millrace::coordinator {

bool ReplicaRacks::apply(const metadata::ClusterImage& image, const std::vector<metadata::TopicChange>& changes) {
  for (const metadata::TopicChange& change : changes) {
    if (!change.now) topics_.erase(change.before->id);
  }
  bool has_changed = false;
  if (apply_brokers(image)) {
    for (const auto& [name, topic] : image.topics()) has_changed = apply_topic(*topic) || has_changed;
  } else if (all_ != 0) {
    for (const metadata::TopicChange& change : changes)
      has_changed = (change.now && apply_topic(*change.now)) || has_changed;
  }
  return has_changed;
}

bool ReplicaRacks::apply_brokers(const metadata::ClusterImage& image) {
  std::vector<std::string> names;
  for (const auto& [id, broker] : image.brokers) {
    if (!broker.rack.empty()) names.push_back(broker.rack);
  }
  names = sorted_set(std::move(names));
  names.resize(std::min<size_t>(names.size(), std::numeric_limits<RackSet>::digits));
  const auto former_names = std::exchange(names_, std::move(names));
  const auto former_brokers = std::exchange(brokers_, {});
  all_ = 0;
  for (const auto& [id, broker] : image.brokers) {
    brokers_[id] = find_rack(broker.rack);
    all_ |= brokers_[id];
  }
  return names_ != former_names || brokers_ != former_brokers;
}

bool ReplicaRacks::apply_topic(const metadata::TopicImage& topic) {
  TopicRacks racks;
  Fnv1a hash;
  bool is_everywhere = true;
  for (const metadata::PartitionImage& partition : topic.partitions) {
    RackSet& set = racks.partitions.emplace_back();
    const std::vector<BrokerId>& adding = partition.adding.get();
    for (const BrokerId id : partition.replicas) {
      const auto broker = brokers_.find(id);
      if (broker != brokers_.end() && std::find(adding.begin(), adding.end(), id) == adding.end())
        set |= broker->second;
    }
    is_everywhere = is_everywhere && set == all_;
    hash.add(set);
  }
  const TopicRacks* const known = racks_of(topic.id);
  if (is_everywhere) {
    if (known == nullptr) return false;
    topics_.erase(topic.id);
    return true;
  }
  for (const std::string& name : names_) {
    for (const char letter : name) hash.add(static_cast<unsigned char>(letter));
    hash.add(0);
  }
  racks.hash = hash.value();
  if (known != nullptr && known->hash == racks.hash && known->partitions == racks.partitions) return false;
  topics_.put(topic.id, std::make_shared<const TopicRacks>(std::move(racks)));
  return true;
}

RackSet ReplicaRacks::find_rack(std::string_view name) const {
  const auto found = std::lower_bound(names_.begin(), names_.end(), name);
  return found == names_.end() || *found != name ? 0 : RackSet{1} << (found - names_.begin());
}

const TopicRacks* ReplicaRacks::racks_of(const Uuid& topic) const {
  const auto* const found = topics_.find(topic);
  return found == nullptr ? nullptr : found->get();
}

}  // namespace millrace::coordinator
