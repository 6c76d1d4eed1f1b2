#include "broker/metadata/config/topic_config.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/metadata/config/idle_reasons.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/config/tiering_config.h"

namespace millrace::metadata {
namespace {

using enum ConfigType;
using namespace topic_config;

constexpr int64_t kMsPerMinute = 60'000;
constexpr int64_t kMsPerHour = 3'600'000;
constexpr std::string_view kUnlimited = "9223372036854775807";

constexpr ConfigKey number(std::string_view name, ConfigType type, std::string_view fallback, int64_t min,
                           std::string_view doc) {
  return ConfigKey{.name = name, .type = type, .fallback = fallback, .min = min, .dynamic = true, .doc = doc};
}
constexpr ConfigKey one_of(std::string_view name, ConfigType type, std::string_view fallback, std::string_view valid,
                           std::string_view doc) {
  return ConfigKey{.name = name, .type = type, .fallback = fallback, .valid = valid, .dynamic = true, .doc = doc};
}

// Every valid value is accepted, as in a Kafka cluster that has the feature turned off.
constexpr TopicConfigKey without_effect(const ConfigKey& key, std::string_view why, std::string_view synonym = {}) {
  return {.key = key, .synonyms = {{{synonym}}}, .idle = why};
}
// Only the default is accepted, because users would rely on another value.
constexpr TopicConfigKey default_only(const ConfigKey& key, std::string_view missing) {
  return {.key = key, .missing = missing};
}
constexpr TopicConfigKey with_default(std::string_view name, const ConfigKey& of_brokers) {
  TopicConfigKey key{.key = of_brokers, .synonyms = {{{of_brokers.name}}}};
  key.key.name = name;
  return key;
}
constexpr TopicConfigKey of_older_kafka(TopicConfigKey key) {
  key.is_old = true;
  return key;
}
constexpr std::string_view kOneFormat = "the broker stores and sends only the latest record format";

constexpr TopicConfigKey schema_validation(const ValidationKeys& keys, std::string_view doc) {
  return {.key = one_of(keys.enable, boolean, "false", "", doc), .is_internal = true};
}
constexpr TopicConfigKey subject_strategy(const ValidationKeys& keys) {
  return {
      .key = one_of(keys.strategy, string, "TopicNameStrategy",
                    "TopicNameStrategy,RecordNameStrategy,TopicRecordNameStrategy,"
                    "io.confluent.kafka.serializers.subject.TopicNameStrategy,"
                    "io.confluent.kafka.serializers.subject.RecordNameStrategy,"
                    "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
                    "How the validation of schema IDs derives the subject. Use the strategy of the topic's producers."),
      .is_internal = true};
}

// Sorted by name, the order in which DescribeConfigs returns them.
constexpr std::array kTable{
    TopicConfigKey{.key = one_of(kCleanupPolicy, list, "delete", "compact,delete",
                                 "What the broker does with old log segments: delete them (delete), keep the latest "
                                 "record of each key (compact), or both. With an empty list it keeps all records."),
                   .synonyms = {{{"log.cleanup.policy"}}}},
    TopicConfigKey{.key = kGzipLevelKey, .synonyms = {{{kGzipLevelKey.name}}}},
    TopicConfigKey{.key = kLz4LevelKey, .synonyms = {{{kLz4LevelKey.name}}}},
    TopicConfigKey{.key = kCompressionTypeKey, .synonyms = {{{kCompressionTypeKey.name}}}},
    TopicConfigKey{.key = kZstdLevelKey, .synonyms = {{{kZstdLevelKey.name}}}},
    schema_validation(kValidationKeys[0],
                      "Whether brokers refuse a record unless its key is null or has the ID of a schema that is "
                      "registered for the topic."),
    subject_strategy(kValidationKeys[0]),
    schema_validation(kValidationKeys[1],
                      "Whether brokers refuse a record unless its value is null or has the ID of a schema that is "
                      "registered for the topic."),
    subject_strategy(kValidationKeys[1]),
    TopicConfigKey{.key = number(kDeleteRetentionMs, int64, "86400000", 0,
                                 "Time in milliseconds for which a compacted topic keeps tombstones. A tombstone is a "
                                 "record without a value, which deletes its key."),
                   .synonyms = {{{"log.cleaner.delete.retention.ms"}}}},
    TopicConfigKey{.key = one_of(kDeadLetterGroupEnable, boolean, "false", "",
                                 "Whether share groups can use this topic as a dead-letter queue.")},
    TopicConfigKey{
        .key =
            number(kFileDeleteDelayMs, int64, "60000", 0,
                   "Time in milliseconds between the removal of a segment from its log and the deletion of its files."),
        .synonyms = {{{"log.segment.delete.delay.ms"}}}},
    TopicConfigKey{.key = number(kFlushMessages, int64, kUnlimited, 1,
                                 "Number of unflushed records in a partition at which the broker flushes them to disk "
                                 "before it acknowledges them."),
                   .synonyms = {{{"log.flush.interval.messages"}}}},
    TopicConfigKey{.key = number(kFlushMs, int64, kUnlimited, 0,
                                 "Maximum time in milliseconds before the broker flushes a record to disk."),
                   .synonyms = {{{"log.flush.interval.ms"}}}},
    TopicConfigKey{.key = one_of(kFollowerThrottledReplicas, list, "", "",
                                 "Replicas to which follower.replication.throttled.rate applies while they are not in "
                                 "sync, each as PARTITION:BROKER. * names all replicas of the topic.")},
    TopicConfigKey{
        .key = number(kIndexIntervalBytes, int32, "4096", 0, "Number of log bytes between two index entries."),
        .synonyms = {{{"log.index.interval.bytes"}}}},
    TopicConfigKey{.key = ConfigKey{.name = kInternalSegmentBytes,
                                    .type = int32,
                                    .fallback = "",
                                    .dynamic = true,
                                    .nullable = true,
                                    .doc = "Replaces segment.bytes in tests that need segments below its minimum. A "
                                           "value below 1024 counts as 1024. Internal topics ignore it."},
                   .is_internal = true},
    TopicConfigKey{
        .key = one_of(kLeaderThrottledReplicas, list, "", "",
                      "Leaders to which leader.replication.throttled.rate applies when they send records to replicas "
                      "that are not in sync, each as PARTITION:BROKER. * names all replicas of the topic.")},
    with_default(kLocalRetentionBytes, kLogLocalRetentionBytes),
    with_default(kLocalRetentionMs, kLogLocalRetentionMs),
    TopicConfigKey{
        .key = number(kMaxCompactionLagMs, int64, kUnlimited, 1,
                      "Maximum time in milliseconds after which a record of a compacted topic is due for compaction."),
        .synonyms = {{{"log.cleaner.max.compaction.lag.ms"}}}},
    TopicConfigKey{.key = ConfigKey{.name = kMaxDecompressedBytes,
                                    .type = int32,
                                    .fallback = "2147483639",
                                    .min = 1,
                                    .max = 2'147'483'639,
                                    .dynamic = true,
                                    .doc = "Maximum size of one record in a compressed batch, in bytes, after "
                                           "decompression. The broker refuses batches with larger records."},
                   .synonyms = {{{kMaxDecompressedBytes}}}},
    TopicConfigKey{.key = number(kMaxMessageBytes, int32, "1048588", 0,
                                 "Maximum size of a record batch, in bytes, after compression."),
                   .synonyms = {{{"message.max.bytes"}}}},
    of_older_kafka(without_effect(one_of("message.downconversion.enable", boolean, "true", "",
                                         "Whether the broker converts records to older formats for old clients. Apache "
                                         "Kafka 4 has removed this property."),
                                  kOneFormat)),
    of_older_kafka(without_effect(one_of("message.format.version", string, "3.0-IV1", "",
                                         "Format version of stored records. Apache Kafka 4 has removed this property."),
                                  kOneFormat)),
    TopicConfigKey{.key = number(kTimestampAfterMaxMs, int64, "3600000", 0,
                                 "Maximum time in milliseconds by which a record's timestamp may be later than the "
                                 "broker's clock. The broker refuses records with later timestamps."),
                   .synonyms = {{{"log.message.timestamp.after.max.ms"}}}},
    TopicConfigKey{.key = number(kTimestampBeforeMaxMs, int64, kUnlimited, 0,
                                 "Maximum time in milliseconds by which a record's timestamp may be earlier than the "
                                 "broker's clock. The broker refuses records with earlier timestamps."),
                   .synonyms = {{{"log.message.timestamp.before.max.ms"}}}},
    of_older_kafka(
        default_only(number("message.timestamp.difference.max.ms", int64, kUnlimited, 0,
                            "Maximum difference in milliseconds between a record's timestamp and the broker's clock. "
                            "Apache Kafka 4 has removed this property."),
                     "message.timestamp.before.max.ms and message.timestamp.after.max.ms replace it")),
    TopicConfigKey{.key = one_of(kTimestampType, string, "CreateTime", "CreateTime,LogAppendTime",
                                 "Timestamp of stored records: the time that the producer set (CreateTime), or the "
                                 "time at which the broker appended the record (LogAppendTime)."),
                   .synonyms = {{{"log.message.timestamp.type"}}}},
    TopicConfigKey{.key = one_of(kBalancingEnable, boolean, "true", "",
                                 "Whether the balancer may move the topic's leaders and replicas. They move away from "
                                 "a broker that is decommissioned in any case."),
                   .is_internal = true},
    TopicConfigKey{.key = ConfigKey{.name = kMinCleanableDirtyRatio,
                                    .type = float64,
                                    .fallback = "0.5",
                                    .min = 0,
                                    .max = 1,
                                    .dynamic = true,
                                    .doc = "Minimum share of a compacted topic's log that must be uncompacted before "
                                           "the broker compacts the log."},
                   .synonyms = {{{"log.cleaner.min.cleanable.ratio"}}}},
    TopicConfigKey{
        .key = number(kMinCompactionLagMs, int64, "0", 0,
                      "Minimum time in milliseconds for which a record of a compacted topic is not compacted."),
        .synonyms = {{{"log.cleaner.min.compaction.lag.ms"}}}},
    TopicConfigKey{.key = number(kMinInsyncReplicas, int32, "1", 1,
                                 "Minimum number of in-sync replicas for a write with acks=all. The broker refuses "
                                 "such writes while the partition has fewer."),
                   .synonyms = {{{"min.insync.replicas"}}}},
    without_effect(one_of("preallocate", boolean, "false", "",
                          "Whether the broker allocates the full size of a new segment's file at once."),
                   idle::kNoPreallocation, "log.preallocate"),
    with_default(kRemoteCopyLagBytes, kLogRemoteCopyLagBytes),
    with_default(kRemoteCopyLagMs, kLogRemoteCopyLagMs),
    TopicConfigKey{.key = one_of(kRemoteCopyDisable, boolean, "false", "",
                                 "Whether a tiered topic stops uploading. Its records in the bucket stay readable.")},
    TopicConfigKey{.key = one_of(kRemoteDeleteOnDisable, boolean, "false", "",
                                 "Whether remote.storage.enable=false may delete the topic's records in the bucket.")},
    TopicConfigKey{.key =
                       one_of(kRemoteStorageEnable, boolean, "false", "",
                              "Whether the topic is tiered. The default of a new topic is millrace.tiering.new.topics. "
                              "A tiered topic stays tiered if you remove the property.")},
    TopicConfigKey{.key = number(kRetentionBytes, int64, "-1", INT64_MIN,
                                 "Maximum size of a partition's log, in bytes. The broker deletes the oldest log "
                                 "segments of a larger log. A negative value means no limit."),
                   .synonyms = {{{"log.retention.bytes"}}}},
    TopicConfigKey{
        .key = number(kRetentionMs, int64, "604800000", -1,
                      "Time in milliseconds after which the broker deletes old log segments. -1 means no limit."),
        .synonyms = {{{"log.retention.ms"},
                      {"log.retention.minutes", kMsPerMinute},
                      {"log.retention.hours", kMsPerHour}}}},
    TopicConfigKey{.key = number(kSegmentBytes, int32, "1073741824", 1 << 20,
                                 "Maximum size of a log segment, in bytes. The broker then starts a new segment."),
                   .synonyms = {{{"log.segment.bytes"}}}},
    TopicConfigKey{
        .key = number(kSegmentIndexBytes, int32, "10485760", 4,
                      "Maximum size of a segment's offset index, in bytes. The broker then starts a new segment."),
        .synonyms = {{{"log.index.size.max.bytes"}}}},
    TopicConfigKey{
        .key = number(
            kSegmentJitterMs, int64, "0", 0,
            "Maximum random time in milliseconds by which the broker starts a new segment earlier than segment.ms."),
        .synonyms = {{{"log.roll.jitter.ms"}, {"log.roll.jitter.hours", kMsPerHour}}}},
    TopicConfigKey{
        .key = number(kSegmentMs, int64, "604800000", 1,
                      "Maximum age of the active log segment, in milliseconds. The broker then starts a new segment."),
        .synonyms = {{{"log.roll.ms"}, {"log.roll.hours", kMsPerHour}}}},
    TopicConfigKey{.key = ConfigKey{.name = kUncleanElection,
                                    .type = boolean,
                                    .fallback = "false",
                                    .dynamic = true,
                                    .doc = "Whether a replica that is not in sync can become leader if no in-sync "
                                           "replica is available. Records that this replica lacks are lost."},
                   .synonyms = {{{"unclean.leader.election.enable"}}}},
};

std::string_view nearest(std::string_view name) {
  std::vector<ConfigKey> keys;
  for (const TopicConfigKey& each : kTable) keys.push_back(each.key);
  return nearest_config_name(keys, name);
}

}  // namespace

std::span<const TopicConfigKey> topic_config_table() { return kTable; }

const TopicConfigKey* find_topic_config(std::string_view name) {
  const auto found =
      std::find_if(kTable.begin(), kTable.end(), [&](const TopicConfigKey& each) { return each.key.name == name; });
  return found == kTable.end() ? nullptr : &*found;
}

Result<ThrottledReplica> parse_throttled_replica(std::string_view text) {
  const Error wrong{Errc::invalid_config,
                    "'" + std::string(text) + "' is not a replica; write PARTITION:BROKER, or * alone"};
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos) return wrong;
  const auto number = [](std::string_view digits) -> std::optional<int32_t> {
    const int32_t value = parse_number<int32_t>(digits).value_or(-1);
    if (value < 0) return std::nullopt;
    return value;
  };
  const auto partition = number(text.substr(0, colon)), broker = number(text.substr(colon + 1));
  if (!partition || !broker) return wrong;
  return ThrottledReplica{PartitionIndex{*partition}, BrokerId{*broker}};
}

Result<std::string> normalize_topic_config(std::string_view name, std::string_view text) {
  const TopicConfigKey* key = find_topic_config(name);
  if (key == nullptr) {
    std::string words = "unknown topic configuration " + std::string(name);
    if (const std::string_view near = nearest(name); !near.empty())
      words += "; did you mean " + std::string(near) + "?";
    return Error{Errc::invalid_config, std::move(words)};
  }
  TRY_ASSIGN(std::string value, normalize_config(key->key, text));
  if (!key->missing.empty() && value != key->key.fallback) {
    return Error{Errc::invalid_config, std::string(name) + "=" + value + " is refused: " + std::string(key->missing) +
                                           "; the only accepted value is " + std::string(key->key.fallback)};
  }
  if (name == kLeaderThrottledReplicas || name == kFollowerThrottledReplicas) {
    if (value == kAllReplicas) return value;
    for (const std::string& replica : split_list(value)) TRY(parse_throttled_replica(replica));
    return value;
  }
  return value;
}

Status check_topic_config(const ConfigValues& overrides) {
  const int64_t min_lag = topic_config_int(overrides, kMinCompactionLagMs);
  const int64_t max_lag = topic_config_int(overrides, kMaxCompactionLagMs);
  if (min_lag <= max_lag) return ok();
  return Error{Errc::invalid_config, std::string(kMinCompactionLagMs) + " (" + std::to_string(min_lag) +
                                         ") must not be greater than " + std::string(kMaxCompactionLagMs) + " (" +
                                         std::to_string(max_lag) + ")"};
}

}  // namespace millrace::metadata
