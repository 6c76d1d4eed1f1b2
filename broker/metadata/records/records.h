#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/metadata/image/client_quotas.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/records/access_records.h"
#include "broker/metadata/records/mirror_records.h"
#include "broker/metadata/records/recovery_records.h"
#include "broker/metadata/records/tier_records.h"

namespace millrace::metadata {

// The records of the metadata log. Encoding (docs/internals/metadata-log.md#entries-and-records): int16 type, int16
// version, then the fields in this order, big-endian. A text is a uint32 length and its bytes, a list a uint32 count
// and its items; a nullable value has a byte 0 or 1 before it. Type numbers never change. Records are written in their
// newest version (kVersion; 0 if absent). Older versions are read with defaults for missing fields.
struct ClusterRecord {
  static constexpr int16_t kType = 1;
  std::string cluster_id;
  friend bool operator==(const ClusterRecord&, const ClusterRecord&) = default;
};
struct FeatureRecord {
  static constexpr int16_t kType = 2;
  std::string name;
  int16_t level = 0;  // 0 removes the feature
  friend bool operator==(const FeatureRecord&, const FeatureRecord&) = default;
};
struct RegisterBrokerRecord {
  static constexpr int16_t kType = 3;
  static constexpr int16_t kVersion = 2;
  BrokerId id;
  int64_t epoch = -1;  // -1: this record's own offset, as written by older builds
  Uuid incarnation;
  Uuid directory_id;
  std::string rack;
  bool fenced = true;
  std::vector<ListenerEndpoint> listeners;
  // Since version 1:
  RpcEndpoint rpc;
  FeatureRanges features;
  bool in_controlled_shutdown = false;
  Timestamp state_since_ms = kNoTimestamp;
  std::vector<Uuid> former_incarnations;
  // Since version 2:
  int64_t kept_epoch = -1;
  friend bool operator==(const RegisterBrokerRecord&, const RegisterBrokerRecord&) = default;
};
struct UnregisterBrokerRecord {
  static constexpr int16_t kType = 4;
  BrokerId id;
  friend bool operator==(const UnregisterBrokerRecord&, const UnregisterBrokerRecord&) = default;
};
struct FenceBrokerRecord {
  static constexpr int16_t kType = 5;
  static constexpr int16_t kVersion = 1;
  BrokerId id;
  bool fenced = true;
  // Since version 1:
  bool in_controlled_shutdown = false;
  Timestamp state_since_ms = kNoTimestamp;
  friend bool operator==(const FenceBrokerRecord&, const FenceBrokerRecord&) = default;
};
struct TopicRecord {
  static constexpr int16_t kType = 6;
  Uuid id;
  std::string name;
  friend bool operator==(const TopicRecord&, const TopicRecord&) = default;
};
struct PartitionRecord {  // adds the next partition of its topic
  static constexpr int16_t kType = 7;
  static constexpr int16_t kVersion = 1;
  Uuid topic;
  PartitionIndex index;
  PartitionImage state;
  friend bool operator==(const PartitionRecord&, const PartitionRecord&) = default;
};
struct PartitionChangeRecord {  // replaces the state of an existing partition
  static constexpr int16_t kType = 8;
  static constexpr int16_t kVersion = 1;
  Uuid topic;
  PartitionIndex index;
  PartitionImage state;
  friend bool operator==(const PartitionChangeRecord&, const PartitionChangeRecord&) = default;
};
struct RemoveTopicRecord {  // also removes the topic's partitions and configuration
  static constexpr int16_t kType = 9;
  Uuid id;
  friend bool operator==(const RemoveTopicRecord&, const RemoveTopicRecord&) = default;
};
struct ConfigRecord {
  static constexpr int16_t kType = 10;
  int8_t resource_type = 0;  // 2 topic, 4 broker; from kConsumerGroupsLevel on also 32 group
  std::string resource;      // topic name, group id, broker id, "" for all brokers
  std::string name;
  std::optional<std::string> value;  // null removes the entry
  friend bool operator==(const ConfigRecord&, const ConfigRecord&) = default;
};
struct ProducerIdsRecord {
  static constexpr int16_t kType = 11;
  BrokerId broker;   // the broker that got the block
  int64_t next = 0;  // first id that is not in any block yet
  friend bool operator==(const ProducerIdsRecord&, const ProducerIdsRecord&) = default;
};

struct StopPermitRecord {  // also renews a permit
  static constexpr int16_t kType = 12;
  BrokerId id;
  StopPermit permit;
  friend bool operator==(const StopPermitRecord&, const StopPermitRecord&) = default;
};
struct StopPermitEndRecord {  // released or expired
  static constexpr int16_t kType = 13;
  BrokerId id;
  friend bool operator==(const StopPermitEndRecord&, const StopPermitEndRecord&) = default;
};
struct VotersRecord {  // the complete list
  static constexpr int16_t kType = 14;
  std::vector<VoterImage> voters;
  friend bool operator==(const VotersRecord&, const VotersRecord&) = default;
};
struct DecommissionRecord {
  static constexpr int16_t kType = 15;
  BrokerId id;
  Timestamp since_ms = kNoTimestamp;  // none: the decommission ends, and the broker accepts replicas again
  int32_t moves_max = 0;
  friend bool operator==(const DecommissionRecord&, const DecommissionRecord&) = default;
};
// The topic's min.insync.replicas changed. Replicas that were eligible under the old value may not be under the new
// one, so the record clears all eligible sets. It also increments each partition epoch, so that a leader that does not
// know the change yet cannot change an in-sync set.
struct MinInsyncChangedRecord {
  static constexpr int16_t kType = 16;
  Uuid topic;  // zero: all topics
  friend bool operator==(const MinInsyncChangedRecord&, const MinInsyncChangedRecord&) = default;
};
struct ClientQuotaRecord {  // from kQuotasLevel on
  static constexpr int16_t kType = 17;
  QuotaEntity entity;
  QuotaLimits limits;  // replaces all limits of the entity
  friend bool operator==(const ClientQuotaRecord&, const ClientQuotaRecord&) = default;
};

using MetadataRecord =
    std::variant<ClusterRecord, FeatureRecord, RegisterBrokerRecord, UnregisterBrokerRecord, FenceBrokerRecord,
                 TopicRecord, PartitionRecord, PartitionChangeRecord, RemoveTopicRecord, ConfigRecord,
                 ProducerIdsRecord, StopPermitRecord, StopPermitEndRecord, VotersRecord, DecommissionRecord,
                 MinInsyncChangedRecord, ClientQuotaRecord, AclRecord, UserRecord, DelegationTokenRecord,
                 LoginSecretRecord, RemoteLogRecord, RetiredTierRecord, BackupRecord, RestoreRecord, TrashRecord,
                 MirrorRecord, MirroredTopicRecord>;

Bytes encode(const MetadataRecord& record);

// Errors: malformed (truncated, trailing bytes, lengths beyond the record, impossible values); unsupported_version (a
// type or version that this build does not know).
Result<MetadataRecord> decode_record(BytesView bytes);

}  // namespace millrace::metadata
