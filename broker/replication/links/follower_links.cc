#include "broker/replication/links/follower_links.h"

#include <algorithm>

#include "broker/metadata/state/partition_rules.h"

namespace millrace::replication {

FollowerLinks::FollowerLinks(const LinkContext& context, PeerTransport& transport, std::vector<io::EventLoop*> loops)
    : context_(context), transport_(transport), loops_(std::move(loops)) {}

FollowerLinks::~FollowerLinks() = default;

const std::shared_ptr<FollowerLink>& FollowerLinks::link_to(LinkId id) {
  std::shared_ptr<FollowerLink>& link = links_[id];
  if (link == nullptr)
    link = std::make_shared<FollowerLink>(context_, *loops_[id.second], transport_, id.first, id.second);
  return link;
}

// Gives the partitions of each preferred leader to the shards in turn. The index of a partition would not spread them,
// because a broker usually leads every n-th partition. All followers choose the same shard, so an append wakes one
// loop.
void FollowerLinks::assign_shards(const metadata::TopicImage& topic) {
  std::map<BrokerId, size_t> counts;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const std::vector<BrokerId>& replicas = topic.partitions[i].replicas;
    if (replicas.empty()) continue;
    const size_t turn =
        std::hash<Uuid>()(topic.id) + static_cast<size_t>(replicas.front().value()) + counts[replicas.front()]++;
    if (!metadata::holds(replicas, context_.self.broker)) continue;
    shards_.try_emplace({topic.id, PartitionIndex{static_cast<int32_t>(i)}}, turn % loops_.size());
  }
}

void FollowerLinks::apply(metadata::ImagePointer image) {
  const metadata::ImagePointer before = std::exchange(image_, image);
  Changes changes;
  for (const auto& [topic_id, partition] : std::exchange(missing_, {})) {
    const metadata::TopicImage* topic = image->find_topic(topic_id);
    const auto index = static_cast<size_t>(partition.value());
    const bool is_there = topic != nullptr && index < topic->partitions.size();
    consider({topic_id, partition}, is_there ? &topic->partitions[index] : nullptr, changes);
  }
  for (const metadata::TopicChange& change : metadata::TopicChanges::between(*before, *image)) {
    const metadata::TopicImage& known = change.now != nullptr ? *change.now : *change.before;
    const size_t now = change.now != nullptr ? change.now->partitions.size() : 0;
    const size_t all = std::max(now, change.before != nullptr ? change.before->partitions.size() : 0);
    if (change.now != nullptr) assign_shards(*change.now);
    for (size_t i = 0; i < all; ++i) {
      consider({known.id, PartitionIndex{static_cast<int32_t>(i)}}, i < now ? &change.now->partitions[i] : nullptr,
               changes);
    }
  }
  for (auto& [id, removed] : changes.removed) {
    const std::shared_ptr<FollowerLink>& link = link_to(id);
    link->loop().post([link, slots = std::move(removed)] { link->remove(slots); });
  }
  for (auto& [id, added] : changes.added) {
    const std::shared_ptr<FollowerLink>& link = link_to(id);
    link->loop().post([link, slots = std::move(added)]() mutable { link->add(std::move(slots)); });
  }
}

void FollowerLinks::consider(const Key& key, const metadata::PartitionImage* placed, Changes& changes) {
  const BrokerId self = context_.self.broker;
  const bool is_here = placed != nullptr && metadata::holds(placed->replicas, self);
  if (!is_here) shards_.erase(key);
  const bool follows = is_here && placed->leader != self && placed->leader != kNoBroker;
  std::shared_ptr<Partition> partition = follows ? context_.partitions.find(key.topic_id, key.partition) : nullptr;
  if (follows && partition == nullptr) missing_.emplace(key.topic_id, key.partition);
  const auto found = followed_.find(key);
  if (found != followed_.end()) {
    const Followed& followed = found->second;
    if (partition != nullptr && followed.slot->partition == partition && followed.link.first == placed->leader &&
        followed.slot->epoch == placed->leader_epoch) {
      return;
    }
    changes.removed[followed.link].push_back(followed.slot);
    followed_.erase(found);
  }
  if (partition == nullptr) return;
  const LinkId link(placed->leader, shards_[key]);
  const auto slot = std::make_shared<FollowerSlot>(std::move(partition), placed->leader_epoch, link_to(link)->queue());
  changes.added[link].push_back(slot);
  followed_.emplace(key, Followed{slot, link});
}

}  // namespace millrace::replication
