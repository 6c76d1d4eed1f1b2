#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/io/event_loop.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/links/follower_link.h"
#include "broker/replication/links/link_context.h"
#include "broker/replication/links/peer_transport.h"

namespace millrace::replication {

// Keeps links to the brokers that lead partitions with replicas here, as the cluster image says. Thread-safe.
// Destroyed when the loops no longer run its tasks.
class FollowerLinks {
 public:
  FollowerLinks(const LinkContext& context, PeerTransport& transport, std::vector<io::EventLoop*> loops);
  ~FollowerLinks();

  // Call after PartitionManager::apply() of the same image.
  void apply(metadata::ImagePointer image) EXCLUDES(mutex_);
  // Spreads each leader's partitions over this many loops, or over as many as that leader needs. Call it repeatedly,
  // because partitions move only once their new links are open.
  void use_threads(size_t threads) EXCLUDES(mutex_);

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
    std::map<size_t, std::vector<Key>> leaving;  // by shard
  };

  // Two loops never work on one replica at the same time. So it changes its shard only when the loop of its old shard
  // has removed it, and it has no link meanwhile.
  struct Place {
    size_t turn = 0;                // selects the shard
    std::optional<size_t> shard{};  // unset while no loop knows the replica
    bool is_moving = false;
  };
  struct Leader {
    std::atomic<size_t> threads{1};  // as it has said
    size_t shards = 0;               // in use; 0: none yet
    size_t kept_open = 0;            // the shards whose links are ready for a move
  };

  const metadata::PartitionImage* find(const Key& key) const REQUIRES(mutex_);
  // `placed` is null when the partition was removed.
  void consider(const Key& key, const metadata::PartitionImage* placed, Changes& changes) REQUIRES(mutex_);
  void post(Changes changes) REQUIRES(mutex_);
  // These refer to the links of a leader's first `shards` shards.
  void keep_open(BrokerId leader, size_t shards) REQUIRES(mutex_);
  bool are_open(BrokerId leader, size_t shards) REQUIRES(mutex_);
  void end_moves(const std::vector<Key>& keys) EXCLUDES(mutex_);
  const std::shared_ptr<FollowerLink>& link_to(LinkId id) REQUIRES(mutex_);
  void assign_turns(const metadata::TopicImage& topic) REQUIRES(mutex_);
  bool needs_all_shards(BrokerId leader) const REQUIRES(mutex_);
  size_t shard_of(const Key& key, BrokerId leader) REQUIRES(mutex_);

  const LinkContext& context_;
  PeerTransport& transport_;
  const std::vector<io::EventLoop*> loops_;
  std::atomic<uint64_t> subscriptions_{0};
  Mutex mutex_;  // taken before the locks of the partitions' table and of the loops
  size_t threads_ GUARDED_BY(mutex_) = 1;
  size_t moving_ GUARDED_BY(mutex_) = 0;        // replicas
  bool was_moving_ GUARDED_BY(mutex_) = false;  // at the last use_threads()
  metadata::ImagePointer image_ GUARDED_BY(mutex_) = std::make_shared<const metadata::ClusterImage>();
  std::map<BrokerId, Leader> leaders_ GUARDED_BY(mutex_);
  std::map<LinkId, std::shared_ptr<FollowerLink>> links_ GUARDED_BY(mutex_);
  std::unordered_map<Key, Followed, KeyHash> followed_ GUARDED_BY(mutex_);
  std::unordered_map<Key, Place, KeyHash> places_ GUARDED_BY(mutex_);
  // Partitions whose logs could not be opened yet.
  std::set<std::pair<Uuid, PartitionIndex>> missing_ GUARDED_BY(mutex_);
};

}  // namespace millrace::replication
