#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/kafka_client/user.h"
#include "broker/tls/stores.h"

namespace millrace::protocol {
struct CallRegistryRequest;
struct CallRegistryResponse;
struct ManageMirrorsRequest;
struct ManageMirrorsResponse;
}  // namespace millrace::protocol

namespace millrace::admin {

struct PartitionDescription {
  PartitionIndex index{};
  BrokerId leader = kNoBroker;
  std::vector<BrokerId> replicas;  // if the partition is being moved: its future replicas
  std::vector<BrokerId> in_sync;
  // For a partition that is being moved, until all new replicas are in sync:
  int32_t coming = 0;  // new replicas, included in `replicas`
  int32_t going = 0;   // old replicas, not included in `replicas`
  bool changes_replica_count() const { return coming != going; }
};

struct TopicDescription {
  std::string name;
  Uuid id;
  std::vector<PartitionDescription> partitions;  // ascending by index
  bool is_internal = false;

  int32_t partition_count() const { return static_cast<int32_t>(partitions.size()); }
  // The number of replicas of every partition, after current moves end; nothing if partitions differ.
  std::optional<int32_t> replica_count() const;
};

// A topic in the trash.
struct DeletedTopic {
  Uuid id;
  int64_t deleted_ms = 0;
  int64_t purged_ms = 0;  // at the latest
};

struct BrokerDescription {
  BrokerId id = kNoBroker;
  std::string host;  // address for clients
  uint16_t port = 0;
  std::string rack;  // "" if unknown
};
struct BrokersDescription {
  BrokerId controller = kNoBroker;
  std::vector<BrokerDescription> brokers;  // brokers that are up
};

struct NewTopic {
  std::string name;
  int32_t partitions = 0;
  int32_t replicas = 0;  // -1: the cluster's default
  std::map<std::string, std::string> config;
};

// Replicas by partition. The first replica is the preferred leader.
using Placement = std::map<PartitionIndex, std::vector<BrokerId>>;

// A resource with a configuration. Its name is that of a topic or group, a broker's id, or "" for all brokers.
struct ConfigResource {
  enum class Type : int8_t { topic = 2, broker = 4, subscription = 16, group = 32 };  // as in Kafka's protocol
  Type type = Type::topic;
  std::string name;
  std::string to_string() const;
};
inline ConfigResource topic_resource(std::string name) { return {ConfigResource::Type::topic, std::move(name)}; }
// The configuration that is set on the resource itself. Values from other resources, files and defaults are not
// included.
using Config = std::map<std::string, std::string>;

// A change of one key. A value sets the key; without a value, the key is removed and its default applies again.
struct ConfigChange {
  std::string key;
  std::optional<std::string> value;

  friend bool operator==(const ConfigChange&, const ConfigChange&) = default;
};

// A member of the metadata quorum: a broker with its data directory.
struct QuorumMember {
  BrokerId id = kNoBroker;
  Uuid directory;
  int64_t log_end = -1;  // -1: unknown
};
struct QuorumDescription {
  int64_t high_watermark = -1;
  std::vector<QuorumMember> voters;
  std::vector<QuorumMember> observers;
};
struct NewVoter {
  BrokerId id = kNoBroker;
  Uuid directory;
  std::string host;  // address for other brokers
  uint16_t port = 0;
};

// The operator's Kafka client for one cluster. Calls are synchronous and end within the deadline that the
// implementation was created with. Only one thread may use a client at a time. Errors:
//   connection_refused, timed_out, connection_closed, io   the cluster is unreachable; a later call may succeed
//   not_found             the host does not exist
//   not_controller        the cluster has no controller, or its brokers name different ones
//   unsupported_version   the broker supports no version of the API that this client knows
//   malformed             the response cannot be read
//   others                the broker rejected the request; context has its message
class Client {
 public:
  virtual ~Client() = default;

  virtual Result<BrokersDescription> describe_brokers() = 0;
  // The level of the feature millrace.version, as the connected broker knows it. Error: not_found if it knows none.
  virtual Result<int32_t> describe_feature_level() = 0;
  // All topics. The cost grows with the metadata of all topics.
  virtual Result<std::vector<TopicDescription>> describe_topics() = 0;
  // The topics among `names` that exist.
  virtual Result<std::vector<TopicDescription>> describe_topics_named(const std::vector<std::string>& names) = 0;
  // Nothing if the topic does not exist.
  virtual Result<std::optional<TopicDescription>> describe_topic(const std::string& name) = 0;
  // Asks the leaders of all partitions. Error: not_leader if a partition has no leader.
  virtual Result<bool> has_records(const TopicDescription& topic) = 0;
  // Error: unknown_topic_or_partition if the resource does not exist.
  virtual Result<Config> describe_config(const ConfigResource& resource) = 0;
  // For each topic, the values of the listed keys that are set on the topic. Topics that do not exist are omitted.
  virtual Result<std::map<std::string, Config>> describe_configs(
      const std::map<std::string, std::vector<std::string>>& keys_of_topics) = 0;

  // The most recently deleted topic of this name that is in the trash. Nothing if the brokers are too old for a trash.
  virtual Result<std::optional<DeletedTopic>> describe_deleted(const std::string& name) = 0;

  // The namespace that owns the topic; "" if none does. Nothing if some brokers are too old to keep it.
  virtual Result<std::optional<std::string>> describe_owner(const std::string& topic) = 0;
  virtual Status set_owner(const std::string& topic, const std::string& name_space) = 0;

  // Errors: topic_already_exists, invalid_topic, invalid_partitions, invalid_replication_factor, invalid_config.
  virtual Status create_topic(const NewTopic& topic) = 0;
  // `count` is the new total. Error: invalid_partitions if `count` is not higher than the current number.
  virtual Status grow_topic(const std::string& name, int32_t count) = 0;
  // Moves the replicas of each partition to the given brokers. Returns the first error of a partition; the other
  // partitions still move.
  virtual Status reassign(const std::string& topic, const Placement& placement) = 0;
  // Makes the broker the leader of all partitions that prefer it and have it in sync.
  virtual Status elect_preferred(BrokerId broker) = 0;
  // Error: invalid_config.
  virtual Status alter_config(const ConfigResource& resource, const std::vector<ConfigChange>& changes) = 0;
  // Deletes the topic only if it has this id, so that a new topic with the same name is kept. Error: unknown_topic_id
  // if no topic has the id.
  virtual Status delete_topic(const std::string& name, const Uuid& id) = 0;

  // The voters and observers of the metadata quorum.
  virtual Result<QuorumDescription> describe_quorum() = 0;
  // Returns when the broker is a voter. The broker must first have the whole metadata log. If that takes longer than
  // the client's deadline, the call fails with timed_out and the broker does not become a voter. Error:
  // duplicate_voter.
  virtual Status add_voter(const NewVoter& voter) = 0;
  // Error: voter_not_found.
  virtual Status remove_voter(BrokerId id, const Uuid& directory) = 0;

  // Repeating the call changes nothing.
  virtual Result<UserAnswer> put_user(const UserChange& change) = 0;
  // Some of the users whose KafkaUsers are, or were, in other namespaces than these. Older brokers name none.
  virtual Result<std::vector<OwnedUser>> describe_users_outside(const std::vector<std::string>& name_spaces) = 0;

  // Any action but list may take 30 s longer than other calls. The response has the controller's error code, so after
  // an error it is unknown whether the action has taken effect. Error: unsupported_version if the cluster's feature
  // level is too low.
  virtual Result<protocol::ManageMirrorsResponse> manage_mirrors(const protocol::ManageMirrorsRequest& request) = 0;

  // One request to the built-in schema registry. The response has the status 0 if the broker runs none.
  virtual Result<protocol::CallRegistryResponse> call_registry(const protocol::CallRegistryRequest& request) = 0;
};

// Creates clients. The controller holds one connector; tests pass the connector of a FakeCluster.
class Connector {
 public:
  virtual ~Connector() = default;
  // `bootstrap` is "host:port[,host:port…]", as in Kafka clients. Does not connect; the first call of the client does.
  // With `keys`, connections have mutual TLS. Error: invalid_argument.
  virtual Result<std::unique_ptr<Client>> connect(const std::string& bootstrap, const tls::Material* keys) = 0;
  Result<std::unique_ptr<Client>> connect(const std::string& bootstrap) { return connect(bootstrap, nullptr); }
};

// Whether the error means that the cluster was unreachable, not that it rejected the request.
bool is_unreachable(Errc code);

}  // namespace millrace::admin
