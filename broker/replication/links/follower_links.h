#pragma once

#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/io/event_loop.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/links/follower_link.h"
#include "broker/replication/links/link_context.h"
#include "broker/replication/links/peer_transport.h"

namespace millrace::replication {

// Keeps links to the brokers that lead partitions with replicas here, as the cluster image says. Only the thread
// that publishes images calls it. Destroyed when the loops no longer run its tasks.
class FollowerLinks {
 public:
  FollowerLinks(const LinkContext& context, PeerTransport& transport, std::vector<io::EventLoop*> loops);
  ~FollowerLinks();

  // Call after PartitionManager::apply() of the same image.
  void apply(metadata::ImagePointer image);

 private:
  using Slots = std::vector<std::shared_ptr<FollowerSlot>>;
  using LinkId = std::pair<BrokerId, size_t>;  // the leader and the shard
  struct Key {
    Uuid topic_id;
    PartitionIndex partition;
    friend bool operator==(const Key&, const Key&) = default;
  };
  struct KeyHash {
    size_t operator()(const Key& key) const {
      return std::hash<Uuid>()(key.topic_id) * 31 + std::hash<PartitionIndex>()(key.partition);
    }
  };
  struct Followed {
    std::shared_ptr<FollowerSlot> slot;
    LinkId link;
  };
  struct Changes {
    std::map<LinkId, Slots> added;
    std::map<LinkId, Slots> removed;
  };

  // `placed` is null when the partition was removed.
  void consider(const Key& key, const metadata::PartitionImage* placed, Changes& changes);
  const std::shared_ptr<FollowerLink>& link_to(LinkId id);
  void assign_shards(const metadata::TopicImage& topic);

  const LinkContext& context_;
  PeerTransport& transport_;
  const std::vector<io::EventLoop*> loops_;
  metadata::ImagePointer image_ = std::make_shared<const metadata::ClusterImage>();
  std::map<LinkId, std::shared_ptr<FollowerLink>> links_;
  std::unordered_map<Key, Followed, KeyHash> followed_;
  // A replica keeps its shard, so that the links to its old and its new leader never work on it at the same time.
  std::unordered_map<Key, size_t, KeyHash> shards_;
  std::set<std::pair<Uuid, PartitionIndex>> missing_;  // partitions whose logs could not be opened yet
};

}  // namespace millrace::replication
