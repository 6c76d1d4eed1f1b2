#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/metadata/commands/access_commands.h"
#include "broker/metadata/commands/broker_commands.h"
#include "broker/metadata/commands/partition_commands.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Commands to the controller and their replies, as values. Each item has its own error; server/error_map.cc converts
// errors to wire codes. See also access_commands.h, broker_commands.h and partition_commands.h.

// ---- topics
inline constexpr int32_t kPartitionsPerCommandMax = 10'000;  // limit for one command, so that its records fit one batch
inline constexpr int32_t kDefaultCount = -1;  // Kafka's "use the broker's default" for partitions and replicas

struct NewTopic {
  std::string name;
  int32_t partitions = kDefaultCount;
  int32_t replication_factor = kDefaultCount;
  // Manual placement of each partition; both counts must then be -1. Empty: automatic placement.
  std::vector<std::pair<PartitionIndex, std::vector<BrokerId>>> assignments;
  std::vector<std::pair<std::string, std::optional<std::string>>> config;
};
struct CreateTopics {
  std::vector<NewTopic> topics;
  bool validate_only = false;
  // Id of a request that a client may repeat after a lost answer. Topics that the first attempt created count as
  // created. Zero: the request has no repetition.
  Uuid repeat_id{};
};
struct CreatedTopic {
  std::string name;
  Uuid id;  // zero with validate_only
  int32_t partitions = 0;
  int32_t replication_factor = 0;
  ConfigValues config;  // values that were set; effective_topic_config() returns all
};
struct CreateTopicsReply {
  std::vector<std::pair<std::string, Result<CreatedTopic>>> topics;  // in request order; a duplicate name appears once
};

struct DeleteTopics {
  std::vector<std::variant<std::string, Uuid>> topics;
};
struct DeletedTopic {
  std::string name;
  Uuid id;
};
struct DeleteTopicsReply {
  std::vector<Result<DeletedTopic>> topics;  // one for each requested item, in order
};

struct GrowTopic {
  std::string name;
  int32_t count = 0;                                              // the new total
  std::optional<std::vector<std::vector<BrokerId>>> assignments;  // for the added partitions
};
struct CreatePartitions {
  std::vector<GrowTopic> topics;
  bool validate_only = false;
};
struct CreatePartitionsReply {
  std::vector<std::pair<std::string, Status>> topics;  // in request order; a duplicate name appears once
};

// ---- configuration
enum class ConfigResourceType : int8_t { topic = 2, broker = 4, client_metrics = 16, group = 32 };
struct ConfigResource {
  int8_t type = 0;   // wire value; values outside ConfigResourceType are refused
  std::string name;  // topic, group id, subscription, broker id, or "" for the defaults of all brokers
  friend auto operator<=>(const ConfigResource&, const ConfigResource&) = default;
};
enum class ConfigOperation : int8_t { set = 0, remove = 1, append = 2, subtract = 3 };
struct ConfigChange {
  std::string name;
  int8_t operation = 0;  // wire value
  std::optional<std::string> value;
};
struct AlterConfigs {
  struct Item {
    ConfigResource resource;
    std::vector<ConfigChange> changes;
  };
  std::vector<Item> resources;
  bool replace = false;  // legacy AlterConfigs: the changes, which must all be `set`, replace the whole configuration
  bool validate_only = false;
};
struct AlterConfigsReply {
  std::vector<std::pair<ConfigResource, Status>> resources;  // in request order
};

// ---- client quotas
struct AlterClientQuotas {
  struct Item {
    std::map<std::string, std::optional<std::string>> entity;  // names by entity type; null: the default entity
    std::vector<std::pair<std::string, std::optional<double>>> changes;  // null removes the limit
  };
  std::vector<Item> entities;
  bool validate_only = false;
};
struct AlterClientQuotasReply {
  std::vector<Status> entities;  // one for each requested item, in order
};

// ---- producer ids
inline constexpr int64_t kProducerIdBlock = 1000;
struct AllocateProducerIds {
  BrokerId broker;
};
struct ProducerIdBlock {
  ProducerId first;
  int64_t count = 0;
};

}  // namespace millrace::metadata
