#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/config_table.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Names of the topic configurations that have an effect, for reading values of effective_topic_config().
namespace topic_config {
inline constexpr std::string_view kBalancingEnable = "millrace.balancing.enable";
inline constexpr std::string_view kCleanupPolicy = "cleanup.policy";
inline constexpr std::string_view kGzipLevel = "compression.gzip.level";
inline constexpr std::string_view kLz4Level = "compression.lz4.level";
inline constexpr std::string_view kCompressionType = "compression.type";
inline constexpr std::string_view kZstdLevel = "compression.zstd.level";
inline constexpr std::string_view kDeleteRetentionMs = "delete.retention.ms";
inline constexpr std::string_view kDeadLetterGroupEnable = "errors.deadletterqueue.group.enable";
inline constexpr std::string_view kFileDeleteDelayMs = "file.delete.delay.ms";
inline constexpr std::string_view kFlushMessages = "flush.messages";
inline constexpr std::string_view kFlushMs = "flush.ms";
inline constexpr std::string_view kFollowerThrottledReplicas = "follower.replication.throttled.replicas";
inline constexpr std::string_view kIndexIntervalBytes = "index.interval.bytes";
inline constexpr std::string_view kInternalSegmentBytes = "internal.segment.bytes";
inline constexpr std::string_view kLeaderThrottledReplicas = "leader.replication.throttled.replicas";
inline constexpr std::string_view kLocalRetentionBytes = "local.retention.bytes";
inline constexpr std::string_view kLocalRetentionMs = "local.retention.ms";
inline constexpr std::string_view kMaxCompactionLagMs = "max.compaction.lag.ms";
inline constexpr std::string_view kMaxDecompressedBytes = "max.decompressed.message.bytes";
inline constexpr std::string_view kMaxMessageBytes = "max.message.bytes";
inline constexpr std::string_view kTimestampAfterMaxMs = "message.timestamp.after.max.ms";
inline constexpr std::string_view kTimestampBeforeMaxMs = "message.timestamp.before.max.ms";
inline constexpr std::string_view kTimestampType = "message.timestamp.type";
inline constexpr std::string_view kMinCleanableDirtyRatio = "min.cleanable.dirty.ratio";
inline constexpr std::string_view kMinCompactionLagMs = "min.compaction.lag.ms";
inline constexpr std::string_view kMinInsyncReplicas = "min.insync.replicas";
inline constexpr std::string_view kRemoteCopyLagBytes = "remote.copy.lag.bytes";
inline constexpr std::string_view kRemoteCopyLagMs = "remote.copy.lag.ms";
inline constexpr std::string_view kRemoteCopyDisable = "remote.log.copy.disable";
inline constexpr std::string_view kRemoteDeleteOnDisable = "remote.log.delete.on.disable";
inline constexpr std::string_view kRemoteStorageEnable = "remote.storage.enable";
inline constexpr std::string_view kRetentionBytes = "retention.bytes";
inline constexpr std::string_view kRetentionMs = "retention.ms";
inline constexpr std::string_view kSegmentBytes = "segment.bytes";
inline constexpr std::string_view kSegmentIndexBytes = "segment.index.bytes";
inline constexpr std::string_view kSegmentJitterMs = "segment.jitter.ms";
inline constexpr std::string_view kSegmentMs = "segment.ms";
inline constexpr std::string_view kUncleanElection = "unclean.leader.election.enable";
}  // namespace topic_config

// A broker key that provides the default of a topic key, by precedence: log.retention.ms, then .minutes (times 60,000),
// then .hours.
struct BrokerSynonym {
  std::string_view name;
  int64_t factor = 1;
};

struct TopicConfigKey {
  ConfigKey key;
  std::array<BrokerSynonym, 3> synonyms{};  // the first empty name ends it
  // The reason why only the default is accepted: the feature that the key needs and that is not supported. Empty: every
  // valid value is accepted.
  std::string_view missing{};
  bool is_old = false;       // removed in Kafka 4; described only if it is set
  bool is_internal = false;  // Kafka lacks it or does not document it; described only if it is set
  std::string_view idle{};   // the reason why the key has no effect; empty: it has one
};

// All topic configurations of Kafka.
std::span<const TopicConfigKey> topic_config_table();
const TopicConfigKey* find_topic_config(std::string_view name);

// One replica in kLeaderThrottledReplicas or kFollowerThrottledReplicas. There "*" stands for all replicas of a topic.
struct ThrottledReplica {
  PartitionIndex partition;
  BrokerId broker;
  friend auto operator<=>(const ThrottledReplica&, const ThrottledReplica&) = default;
};
inline constexpr std::string_view kAllReplicas = "*";
// "partition:broker"; otherwise invalid_config
Result<ThrottledReplica> parse_throttled_replica(std::string_view text);

// Returns the value in canonical form. Fails with invalid_config if the value is not valid for the key, if the key
// belongs to an unavailable feature (which the message names) and the value is not its default, or if the key is
// unknown (the message names the most similar one).
Result<std::string> normalize_topic_config(std::string_view name, std::string_view text);
// Checks that a topic's values do not contradict each other. The message of invalid_config names those that do.
Status check_topic_config(const ConfigValues& overrides);

// Kafka's wire values for DescribeConfigs.
enum class ConfigSource : int8_t {
  topic = 1,
  broker = 2,          // dynamic, this broker
  default_broker = 3,  // dynamic, all brokers
  static_broker = 4,   // file or command line
  fallback = 5,        // built in
  client_metrics = 7,
  group = 8,
};

struct ConfigSynonymValue {
  std::string name;
  std::optional<std::string> value;
  ConfigSource source = ConfigSource::fallback;
};

struct EffectiveConfig {
  std::string name;
  std::optional<std::string> value;
  ConfigSource source = ConfigSource::fallback;
  ConfigType type = ConfigType::string;
  bool read_only = false;
  std::string_view doc;
  std::string_view idle{};  // the reason why the key has no effect; empty: it has one
  // Values that determine the result or would if others were removed, highest precedence first.
  std::vector<ConfigSynonymValue> synonyms;
};

// A broker's configuration: the keys that it knows (the tables of all folders), the normalized values of file and
// command line, and its id. The data are borrowed and outlive the users of the view.
struct BrokerConfigView {
  std::span<const ConfigKey> keys;
  const ConfigValues* static_values = nullptr;
  BrokerId self = kNoBroker;
};

// Returns the effective values of all topic keys. The first of these that is set counts: topic override, dynamic
// configuration of this broker, dynamic default of all brokers, static configuration, built-in default. Read the values
// with topic_config_int() and similar functions.
ConfigValues effective_topic_config(const ClusterImage& image, const ConfigValues& overrides,
                                    const BrokerConfigView& broker);
// Returns one effective value without computing the others, for decisions that read many topics.
std::string effective_topic_value(const ClusterImage& image, const ConfigValues& overrides,
                                  const BrokerConfigView& broker, std::string_view name);
bool effective_topic_bool(const ClusterImage& image, const ConfigValues& overrides, const BrokerConfigView& broker,
                          std::string_view name);
// The controller's static configuration, which is in the metadata log, counts for all brokers.
int32_t effective_min_insync(const ClusterImage& image, const TopicImage& topic, const BrokerConfigView& broker);
int64_t topic_config_int(const ConfigValues& effective, std::string_view name);
double topic_config_double(const ConfigValues& effective, std::string_view name);
const std::string& topic_config_text(const ConfigValues& effective, std::string_view name);

// The same with sources and synonyms, for DescribeConfigs, in the order of the table.
std::vector<EffectiveConfig> describe_topic_config(const ClusterImage& image, const ConfigValues& overrides,
                                                   const BrokerConfigView& broker);

// The effective value of one broker key: dynamic value, dynamic default, static value, built-in default.
EffectiveConfig describe_broker_config(const ClusterImage& image, const ConfigKey& key, const BrokerConfigView& broker);
std::string effective_broker_config(const ClusterImage& image, const ConfigKey& key, const BrokerConfigView& broker);
int64_t effective_broker_int(const ClusterImage& image, const ConfigKey& key, const BrokerConfigView& broker);

}  // namespace millrace::metadata
