#include "broker/replication/links/follower_links.h"

#include <algorithm>

#include "broker/metadata/image/features.h"
#include "broker/metadata/state/partition_rules.h"

namespace millrace::replication {

FollowerLinks::FollowerLinks(const LinkContext& context, PeerTransport& transport, std::vector<io::EventLoop*> loops)
    : context_(context), transport_(transport), loops_(std::move(loops)) {}

FollowerLinks::~FollowerLinks() = default;

const std::shared_ptr<FollowerLink>& FollowerLinks::link_to(LinkId id) {
  std::shared_ptr<FollowerLink>& link = links_[id];
  if (link == nullptr)
    link = std::make_shared<FollowerLink>(context_, *loops_[id.second], transport_, id.first, id.second,
                                          leaders_[id.first].threads, subscriptions_);
  return link;
}

// Gives the partitions of each preferred leader to the shards in turn. The index of a partition would not spread them,
// because a broker usually leads every n-th partition. Followers with equal numbers of shards choose the same one,
// so an append wakes one loop.
void FollowerLinks::assign_turns(const metadata::TopicImage& topic) {
  std::map<BrokerId, size_t> counts;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const std::vector<BrokerId>& replicas = topic.partitions[i].replicas;
    if (replicas.empty()) continue;
    const size_t turn =
        std::hash<Uuid>()(topic.id) + static_cast<size_t>(replicas.front().value()) + counts[replicas.front()]++;
    if (!metadata::holds(replicas, context_.self.broker)) continue;
    places_.try_emplace({topic.id, PartitionIndex{static_cast<int32_t>(i)}}, Place{.turn = turn});
  }
}

// Older releases accept a subscription that another stream has overtaken. Their replicas therefore never move.
bool FollowerLinks::needs_all_shards(BrokerId leader) const {
  const metadata::BrokerImage* broker = image_->find_broker(leader);
  if (broker == nullptr) return true;
  const auto versions = broker->features.find(metadata::kVersionFeature);
  return versions == broker->features.end() || versions->second.max < metadata::kMirrorsLevel;
}

size_t FollowerLinks::shard_of(const Key& key, BrokerId leader) {
  size_t& shards = leaders_[leader].shards;
  if (needs_all_shards(leader)) shards = loops_.size();
  if (shards == 0) shards = threads_;
  return places_[key].turn % shards;
}

const metadata::PartitionImage* FollowerLinks::find(const Key& key) const {
  const metadata::TopicImage* topic = image_->find_topic(key.topic_id);
  const auto index = static_cast<size_t>(key.partition.value());
  return topic != nullptr && index < topic->partitions.size() ? &topic->partitions[index] : nullptr;
}

void FollowerLinks::keep_open(BrokerId leader, size_t shards) {
  const size_t before = std::exchange(leaders_[leader].kept_open, shards);
  for (size_t shard = std::min(before, shards); shard < std::max(before, shards); ++shard) {
    const std::shared_ptr<FollowerLink>& link = link_to({leader, shard});
    link->loop().post([link, is_kept = shard < shards] { link->keep_open(is_kept); });
  }
}

bool FollowerLinks::are_open(BrokerId leader, size_t shards) {
  for (size_t shard = 0; shard < shards; ++shard) {
    if (!link_to({leader, shard})->is_open()) return false;
  }
  return true;
}

void FollowerLinks::use_threads(size_t threads) {
  const MutexLock lock(mutex_);
  threads_ = threads;
  // If a loop is slow to hand its replicas over, their old and new links stay open until one call after that.
  const bool was_moving = std::exchange(was_moving_, moving_ > 0);
  if (was_moving || moving_ > 0) return;
  bool has_changed = false;
  for (auto& [id, leader] : leaders_) {
    const size_t fewest = needs_all_shards(id) ? loops_.size() : threads;
    const size_t shards = std::clamp(leader.threads.load(std::memory_order_relaxed), fewest, loops_.size());
    const auto is_led_there = [there = id](const auto& entry) { return entry.second.link.first == there; };
    const bool moves = shards != leader.shards && std::any_of(followed_.begin(), followed_.end(), is_led_there);
    // The old links stay open until the next call, because closing one discards its last messages.
    keep_open(id, moves ? std::max(shards, leader.shards) : 0);
    // Replicas give up a working stream only if they can subscribe again at once.
    if (moves && (!are_open(id, shards) || context_.partitions.needs_checkpoints())) continue;
    has_changed = std::exchange(leader.shards, shards) != shards || has_changed;
  }
  if (!has_changed) return;
  std::vector<Key> keys;
  keys.reserve(followed_.size());
  for (const auto& [key, followed] : followed_) keys.push_back(key);
  Changes changes;
  for (const Key& key : keys) consider(key, find(key), changes);
  post(std::move(changes));
}

void FollowerLinks::end_moves(const std::vector<Key>& keys) {
  const MutexLock lock(mutex_);
  moving_ -= keys.size();
  Changes changes;
  for (const Key& key : keys) {
    Place& place = places_.at(key);
    place = {.turn = place.turn};
    consider(key, find(key), changes);
  }
  post(std::move(changes));
}

void FollowerLinks::apply(metadata::ImagePointer image) {
  const MutexLock lock(mutex_);
  const metadata::ImagePointer before = std::exchange(image_, image);
  Changes changes;
  for (const auto& [topic_id, partition] : std::exchange(missing_, {})) {
    consider({topic_id, partition}, find({topic_id, partition}), changes);
  }
  for (const metadata::TopicChange& change : metadata::TopicChanges::between(*before, *image)) {
    const metadata::TopicImage& known = change.now != nullptr ? *change.now : *change.before;
    const size_t now = change.now != nullptr ? change.now->partitions.size() : 0;
    const size_t all = std::max(now, change.before != nullptr ? change.before->partitions.size() : 0);
    if (change.now != nullptr) assign_turns(*change.now);
    const size_t comparable = change.now != nullptr && change.before != nullptr && change.before->config == known.config
                                  ? std::min(now, change.before->partitions.size())
                                  : 0;
    for (size_t i = 0; i < all; ++i) {
      if (i < comparable && change.before->partitions[i] == known.partitions[i]) continue;
      consider({known.id, PartitionIndex{static_cast<int32_t>(i)}}, i < now ? &change.now->partitions[i] : nullptr,
               changes);
    }
  }
  post(std::move(changes));
}

void FollowerLinks::post(Changes changes) {
  for (auto& [id, removed] : changes.removed) {
    const std::shared_ptr<FollowerLink>& link = link_to(id);
    link->loop().post([link, slots = std::move(removed)] { link->remove(slots); });
  }
  for (auto& [shard, leaving] : changes.leaving)
    loops_[shard]->post([this, keys = std::move(leaving)] { end_moves(keys); });
  for (auto& [id, added] : changes.added) {
    const std::shared_ptr<FollowerLink>& link = link_to(id);
    link->loop().post([link, slots = std::move(added)]() mutable { link->add(std::move(slots)); });
  }
}

void FollowerLinks::consider(const Key& key, const metadata::PartitionImage* placed, Changes& changes) {
  const BrokerId self = context_.self.broker;
  const bool is_here = placed != nullptr && metadata::holds(placed->replicas, self);
  if (const auto place = places_.find(key); place != places_.end() && place->second.is_moving) return;
  if (!is_here) places_.erase(key);
  const bool follows = is_here && placed->leader != self && placed->leader != kNoBroker;
  std::shared_ptr<Partition> partition = follows ? context_.partitions.find(key.topic_id, key.partition) : nullptr;
  if (follows && partition == nullptr) missing_.emplace(key.topic_id, key.partition);
  const LinkId link = partition != nullptr ? LinkId(placed->leader, shard_of(key, placed->leader)) : LinkId();
  const auto found = followed_.find(key);
  if (found != followed_.end()) {
    const Followed& followed = found->second;
    if (partition != nullptr && followed.slot->partition == partition && followed.link == link &&
        followed.slot->epoch == placed->leader_epoch) {
      return;
    }
    changes.removed[followed.link].push_back(followed.slot);
    followed_.erase(found);
  }
  if (partition == nullptr) return;
  Place& place = places_[key];
  if (place.shard && *place.shard != link.second) {
    place.is_moving = true;
    ++moving_;
    return changes.leaving[*place.shard].push_back(key);
  }
  place.shard = link.second;
  const auto slot = std::make_shared<FollowerSlot>(std::move(partition), placed->leader_epoch, link_to(link)->queue());
  changes.added[link].push_back(slot);
  followed_.emplace(key, Followed{slot, link});
}

}  // namespace millrace::replication
