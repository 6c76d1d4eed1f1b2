#include "broker/metadata/config/metadata_config.h"

#include "broker/metadata/config/balancing_config.h"
#include "broker/metadata/config/partition_limits_config.h"
#include "broker/metadata/config/rack_networks.h"

namespace millrace::metadata {
namespace {

constexpr std::string_view kUnlimited = "9223372036854775807";

constexpr ConfigKey broker_default(std::string_view name, ConfigType type, std::string_view fallback, int64_t min,
                                   std::string_view doc) {
  return ConfigKey{.name = name,
                   .type = type,
                   .fallback = fallback,
                   .min = min,
                   .dynamic = true,
                   .nullable = fallback.empty(),
                   .doc = doc};
}
constexpr ConfigKey one_of(std::string_view name, ConfigType type, std::string_view fallback, std::string_view valid,
                           std::string_view doc) {
  return ConfigKey{
      .name = name, .type = type, .fallback = fallback, .valid = valid, .dynamic = true, .nullable = false, .doc = doc};
}

using enum ConfigType;

constexpr std::array kTable{
    kNumPartitions,
    kDefaultReplicationFactor,
    kAutoCreateTopics,
    kDeleteTopicEnable,
    kMaxPartitions,
    kMaxBrokerReplicas,
    kOffsetsTopicPartitions,
    kOffsetsTopicReplicationFactor,
    kOffsetsTopicSegmentBytes,
    kTransactionsTopicPartitions,
    kTransactionsTopicReplicationFactor,
    kTransactionsTopicMinIsr,
    kTransactionsTopicSegmentBytes,
    kBrokerSessionTimeoutMs,
    kBrokerHeartbeatIntervalMs,
    kLeaderRebalanceEnable,
    kLeaderImbalanceCheckSeconds,
    kLeaderImbalancePercentage,
    kBalancingMode,
    kBalancingAfterSeconds,
    kBalancingThresholdPercent,
    kBalancingCooldownSeconds,
    kBalancingMovesMax,
    kDemotedBrokers,
    kRack,
    kRackNetworks,
    kRackNodeNetworks,
    kAdvertisedListeners,
    // Defaults of topic configurations. topic_config.cc names them beside the topic keys.
    one_of("log.cleanup.policy", list, "delete", "compact,delete",
           "What the broker does with old log segments: delete them (delete), keep the latest record of each key "
           "(compact), or both."),
    broker_default("log.cleaner.delete.retention.ms", int64, "86400000", 0,
                   "Time in milliseconds for which compacted topics keep tombstones. A tombstone is a record without a "
                   "value, which deletes its key."),
    broker_default("log.cleaner.min.compaction.lag.ms", int64, "0", 0,
                   "Minimum time in milliseconds for which a record of a compacted topic is not compacted."),
    broker_default("log.cleaner.max.compaction.lag.ms", int64, kUnlimited, 1,
                   "Maximum time in milliseconds after which a record of a compacted topic is due for compaction."),
    ConfigKey{
        .name = "log.cleaner.min.cleanable.ratio",
        .type = float64,
        .fallback = "0.5",
        .min = 0,
        .max = 1,
        .dynamic = true,
        .doc = "Minimum share of a compacted topic's log that must be uncompacted before the broker compacts the log."},
    kCompressionTypeKey,
    kGzipLevelKey,
    kLz4LevelKey,
    kZstdLevelKey,
    broker_default("log.segment.bytes", int32, "1073741824", 1 << 20,
                   "Maximum size of a log segment, in bytes. The broker then starts a new segment."),
    broker_default("log.roll.ms", int64, "", 1,
                   "Maximum age of the active log segment, in milliseconds. The broker then starts a new segment. If "
                   "the property is not set, log.roll.hours applies."),
    broker_default("log.roll.hours", int32, "168", 1,
                   "Maximum age of the active log segment, in hours. The broker then starts a new segment. log.roll.ms "
                   "overrides this property."),
    broker_default("log.roll.jitter.ms", int64, "", 0,
                   "Maximum random time in milliseconds by which the broker starts a new segment early. If the "
                   "property is not set, log.roll.jitter.hours applies."),
    broker_default("log.roll.jitter.hours", int32, "0", 0,
                   "Maximum random time in hours by which the broker starts a new segment early. log.roll.jitter.ms "
                   "overrides this property."),
    broker_default("log.retention.ms", int64, "", -1,
                   "Time in milliseconds after which the broker deletes old log segments. -1 means no limit. If the "
                   "property is not set, log.retention.minutes applies."),
    broker_default("log.retention.minutes", int32, "", -1,
                   "Time in minutes after which the broker deletes old log segments. -1 means no limit. If the "
                   "property is not set, log.retention.hours applies."),
    broker_default("log.retention.hours", int32, "168", -1,
                   "Time in hours after which the broker deletes old log segments. -1 means no limit. log.retention.ms "
                   "and log.retention.minutes override this property."),
    broker_default("log.retention.bytes", int64, "-1", INT64_MIN,
                   "Maximum size of a partition's log, in bytes. The broker deletes the oldest log segments of a "
                   "larger log. A negative value means no limit."),
    broker_default("log.segment.delete.delay.ms", int64, "60000", 0,
                   "Time in milliseconds between the removal of a segment from its log and the deletion of its files."),
    broker_default("log.index.interval.bytes", int32, "4096", 0, "Number of log bytes between two index entries."),
    broker_default("log.index.size.max.bytes", int32, "10485760", 4,
                   "Maximum size of a segment's offset index, in bytes. The broker then starts a new segment."),
    broker_default("message.max.bytes", int32, "1048588", 0,
                   "Maximum size of a record batch, in bytes, after compression."),
    ConfigKey{.name = "max.decompressed.message.bytes",
              .type = int32,
              .fallback = "2147483639",
              .min = 1,
              .max = 2'147'483'639,
              .dynamic = true,
              .doc = "Maximum size of one record in a compressed batch, in bytes, after decompression. The broker "
                     "refuses batches with larger records."},
    broker_default("log.flush.interval.messages", int64, kUnlimited, 1,
                   "Number of unflushed records in a partition at which the broker flushes them to disk before it "
                   "acknowledges them."),
    broker_default("log.flush.interval.ms", int64, kUnlimited, 0,
                   "Maximum time in milliseconds before the broker flushes a record to disk."),
    one_of("log.message.timestamp.type", string, "CreateTime", "CreateTime,LogAppendTime",
           "Timestamp of stored records: the time that the producer set (CreateTime), or the time at which the broker "
           "appended the record (LogAppendTime)."),
    broker_default("log.message.timestamp.before.max.ms", int64, kUnlimited, 0,
                   "Maximum time in milliseconds by which a record's timestamp may be earlier than the broker's clock. "
                   "The broker refuses records with earlier timestamps."),
    broker_default("log.message.timestamp.after.max.ms", int64, "3600000", 0,
                   "Maximum time in milliseconds by which a record's timestamp may be later than the broker's clock. "
                   "The broker refuses records with later timestamps."),
    broker_default(
        "min.insync.replicas", int32, "1", 1,
        "Minimum number of in-sync replicas for a write with acks=all. The broker refuses such writes while "
        "the partition has fewer. While brokers run, the property can be changed for all of them together only."),
    ConfigKey{.name = "unclean.leader.election.enable",
              .type = boolean,
              .fallback = "false",
              .dynamic = true,
              .doc = "Whether a replica that is not in sync can become leader if no in-sync replica is available. "
                     "Records that this replica lacks are lost."},
};

}  // namespace

std::span<const ConfigKey> metadata_config() { return kTable; }

}  // namespace millrace::metadata
