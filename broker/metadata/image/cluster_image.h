#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/config_table.h"
#include "broker/base/shared_map.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/metadata/image/rare_brokers.h"

namespace millrace::metadata {

struct ListenerEndpoint {
  std::string listener;  // for example PLAINTEXT
  std::string host;
  uint16_t port = 0;
  friend bool operator==(const ListenerEndpoint&, const ListenerEndpoint&) = default;
};

// Address of a node's gRPC services: replication, heartbeats, the metadata quorum.
struct RpcEndpoint {
  std::string host;  // "": none
  uint16_t port = 0;
  friend bool operator==(const RpcEndpoint&, const RpcEndpoint&) = default;
};

// The feature levels that a broker supports.
struct FeatureRange {
  int16_t min = 0;
  int16_t max = 0;
  friend bool operator==(const FeatureRange&, const FeatureRange&) = default;
};
using FeatureRanges = std::map<std::string, FeatureRange, std::less<>>;

// Returns null if no listener has that name.
const ListenerEndpoint* find_listener(const std::vector<ListenerEndpoint>& listeners, std::string_view name);

struct BrokerImage {
  BrokerId id;
  int64_t epoch = -1;  // offset of its registration in the metadata log
  Uuid incarnation;
  Uuid directory_id;
  std::vector<ListenerEndpoint> listeners;
  std::string rack;  // "": none
  bool fenced = true;
  bool in_controlled_shutdown = false;      // handing over its leaderships before it stops; false while fenced
  Timestamp state_since_ms = kNoTimestamp;  // wall time of the last change of the two fields above
  RpcEndpoint rpc;
  FeatureRanges features;
  std::vector<Uuid> former_incarnations;  // newest last; late registrations of them are refused
  int64_t kept_epoch = -1;  // an earlier epoch up to which it has all records; -1 once it was unfenced under `epoch`
  // Since when its replicas move away and it gets no new ones; none: not decommissioned.
  Timestamp decommission_since_ms = kNoTimestamp;
  int32_t decommission_moves_max = 0;  // partitions that move off it at a time
  // Derived from the broker's configuration; see added_listeners.h.
  std::vector<ListenerEndpoint> added_listeners{};

  const ListenerEndpoint* endpoint(std::string_view listener) const;  // null if it has no listener of that name
  bool decommissioned() const { return decommission_since_ms != kNoTimestamp; }
  bool takes_leadership() const { return !fenced && !in_controlled_shutdown; }
  bool takes_replicas() const { return takes_leadership() && !decommissioned(); }
  friend bool operator==(const BrokerImage&, const BrokerImage&) = default;
};

// The state of a partition. A cluster has up to 100,000 of them, so fields that are almost always empty cost one
// pointer.
struct PartitionImage {
  BrokerId leader = kNoBroker;
  LeaderEpoch leader_epoch{0};
  int32_t partition_epoch = 0;            // incremented by every change
  std::vector<BrokerId> replicas;         // preferred leader first; during a reassignment also the replicas to remove
  std::vector<BrokerId> isr;              // never empty if there are replicas; without a leader, members may be fenced
  Timestamp isr_since_ms = kNoTimestamp;  // wall time of the last change of `isr`
  // Eligible leader replicas (KIP-966). They left the in-sync set while it was smaller than min.insync.replicas.
  // Nothing was committed since, so they have all committed records.
  RareBrokers elr;
  // Former members of `isr` or `elr` that cannot be elected until they are in sync again: they may have lost records in
  // a power loss, or hold records that an unclean election gave up.
  RareBrokers last_known_elr;
  RareBrokers adding;  // replicas that a reassignment adds to `replicas`
  // Replicas that leave once all new ones are in sync; a replica in both lists was being added but is no longer wanted.
  RareBrokers removing;
  bool reassigning() const { return !adding.empty() || !removing.empty(); }
  // The partition has no leader, and every in-sync replica may have lost records: the replica with the longest log
  // becomes leader.
  bool seeks_longest_log() const;
  // The number of in-sync replicas that min.insync.replicas requires. At most the number of replicas; replicas that are
  // being added do not count, because they still lack records.
  size_t in_sync_needed(int32_t min_insync) const;
  friend bool operator==(const PartitionImage&, const PartitionImage&) = default;
};
static_assert(sizeof(void*) != 8 || sizeof(PartitionImage) <= 104, "100,000 partitions must stay cheap");

struct TopicImage {
  Uuid id;
  std::string name;
  std::vector<PartitionImage> partitions;  // by index
  ConfigValues config;  // values set on the topic, normalized; topic_config.h returns effective values
  friend bool operator==(const TopicImage&, const TopicImage&) = default;
};

// A permit to stop a node, requested by `holder`. Until it is released or expires (by the controller's wall clock),
// requests for other nodes' permits treat this node as stopped.
struct StopPermit {
  std::string holder;
  Timestamp granted_ms = kNoTimestamp;
  Timestamp expires_ms = kNoTimestamp;
  friend bool operator==(const StopPermit&, const StopPermit&) = default;
};

// A member of the metadata quorum.
struct VoterImage {
  BrokerId id;
  Uuid directory_id;
  RpcEndpoint rpc;
  friend bool operator==(const VoterImage&, const VoterImage&) = default;
};

struct Acls;                                                // acl.h
struct Users;                                               // users.h
struct Recovery;                                            // recovery.h
struct Mirrors;                                             // mirrors.h
struct Tiers;                                               // tiers.h
struct ClientQuotas;                                        // client_quotas.h
using GroupConfigs = SharedMap<std::string, ConfigValues>;  // by group id; each has at least one value
using MetricSubscriptions = GroupConfigs;                   // to the metrics of clients (KIP-714), by name
using Topics = SharedMap<std::string, std::shared_ptr<const TopicImage>>;

// The cluster's state at one offset of the metadata log. Immutable once published and shared by pointer, so readers
// take no lock. Successive images share unchanged topics and most chunks of their maps.
class ClusterImage {
 public:
  Offset applied{-1};  // offset of the last applied record of the metadata log
  std::string cluster_id;
  BrokerId controller = kNoBroker;
  std::map<std::string, int16_t> features;  // finalized levels
  std::map<BrokerId, BrokerImage> brokers;
  ConfigValues cluster_config;                     // dynamic defaults for all brokers
  std::map<BrokerId, ConfigValues> broker_config;  // dynamic values of single brokers
  std::map<BrokerId, StopPermit> permits;          // by the node that may stop
  std::vector<VoterImage> voters;                  // members of the metadata quorum, last reported by its leader
  int64_t next_producer_id = 0;
  // Null while there are none. Successive images have the same pointers until the contents change.
  std::shared_ptr<const ClientQuotas> quotas;
  std::shared_ptr<const GroupConfigs> group_configs;
  std::shared_ptr<const MetricSubscriptions> metric_subscriptions;
  std::shared_ptr<const Acls> acls;
  std::shared_ptr<const Users> users;
  std::shared_ptr<const Tiers> tiers;
  std::shared_ptr<const Recovery> recovery;
  std::shared_ptr<const Mirrors> mirrors;

  // Sorted by name, as DescribeTopicPartitions requires.
  const Topics& topics() const { return *topics_; }
  const TopicImage* find_topic(std::string_view name) const;
  const TopicImage* find_topic(const Uuid& id) const;
  const PartitionImage* find_partition(std::string_view topic, PartitionIndex index) const;
  const BrokerImage* find_broker(BrokerId id) const;
  const ConfigValues& group_config(std::string_view group) const;        // the values that are set on it
  const ConfigValues& metric_subscription(std::string_view name) const;  // likewise
  std::vector<BrokerId> alive_brokers() const;                           // not fenced, ascending
  size_t placeable_brokers() const;                                      // brokers that new replicas may be placed on

  // Compares contents, not pointers.
  friend bool operator==(const ClusterImage& a, const ClusterImage& b);

 private:
  friend class ImageBuilder;
  friend class TopicChanges;
  using TopicsById = SharedMap<Uuid, std::shared_ptr<const TopicImage>>;
  std::shared_ptr<Topics> topics_ = std::make_shared<Topics>();
  std::shared_ptr<TopicsById> topics_by_id_ = std::make_shared<TopicsById>();  // the same objects as in topics_
};

using ImagePointer = std::shared_ptr<const ClusterImage>;

// Whether clients see the topic as internal. Brokers create internal topics; clients cannot delete them.
bool is_internal_topic(std::string_view name);
inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
// Name of the metadata log; never a topic of the image.
inline constexpr std::string_view kMetadataTopic = "__cluster_metadata";

// The difference of one topic between two images. `before` is null for a new topic, `now` for a deleted one. A topic
// that was deleted and created again yields two changes, the deletion first.
struct TopicChange {
  std::shared_ptr<const TopicImage> before;
  std::shared_ptr<const TopicImage> now;
};

// Iterates over changed topics, by name. The cost grows with the number of changes, plus a pointer comparison for each
// chunk of the map.
class TopicChanges {
 public:
  static std::vector<TopicChange> between(const ClusterImage& before, const ClusterImage& now);
};

// Whether the dynamic configuration of `broker` changed. If so, the effective configuration of every topic may have
// changed.
bool broker_config_differs(const ClusterImage& before, const ClusterImage& now, BrokerId broker);

}  // namespace millrace::metadata
