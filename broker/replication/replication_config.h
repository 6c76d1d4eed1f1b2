#pragma once

#include <algorithm>
#include <array>
#include <chrono>

#include "broker/base/clock.h"
#include "broker/base/config_table.h"

namespace millrace::replication {

// Configuration keys of a broker for the background work on its partitions. Keys of single topics are in
// metadata/config/topic_config.h.
inline constexpr ConfigKey kRetentionCheckIntervalMs{
    .name = "log.retention.check.interval.ms",
    .type = ConfigType::int64,
    .fallback = "300000",
    .min = 1,
    .doc =
        "Time in milliseconds between two checks for log segments that have reached their maximum age or that "
        "retention deletes."};
inline constexpr ConfigKey kRecoveryCheckpointIntervalMs{
    .name = "log.flush.offset.checkpoint.interval.ms",
    .type = ConfigType::int32,
    .fallback = "60000",
    .min = 1,
    .max = INT32_MAX,
    .doc =
        "Time in milliseconds between two checkpoints of the offsets up to which logs are flushed. After a crash, the "
        "broker scans the logs from the last checkpoint on."};
inline constexpr ConfigKey kLogStartCheckpointIntervalMs{
    .name = "log.flush.start.offset.checkpoint.interval.ms",
    .type = ConfigType::int32,
    .fallback = "60000",
    .min = 1,
    .max = INT32_MAX,
    .doc = "Time in milliseconds between two checkpoints of the logs' start offsets."};

inline constexpr ConfigKey kHighWatermarkCheckpointIntervalMs{
    .name = "replica.high.watermark.checkpoint.interval.ms",
    .type = ConfigType::int64,
    .fallback = "5000",
    .min = 1,
    .doc = "Time in milliseconds between two checkpoints of the high watermarks of replicated partitions."};
inline constexpr ConfigKey kReplicaLagTimeMaxMs{
    .name = "replica.lag.time.max.ms",
    .type = ConfigType::int64,
    .fallback = "30000",
    .min = 1,
    .doc =
        "Time in milliseconds after which a replica that has not caught up with its leader leaves the in-sync replica "
        "set. A replica whose broker is disconnected from the leader leaves after twice broker.session.timeout.ms if "
        "that is shorter; Apache Kafka makes no such difference."};
inline constexpr ConfigKey kReplicationThreads{
    .name = "millrace.replication.threads",
    .type = ConfigType::int32,
    .fallback = "0",
    .min = 0,
    .max = 32,
    .doc =
        "Number of threads that replicate partitions, each with its own connections to other brokers. With 0, the "
        "broker uses as many as its load needs, up to three for every four CPUs that it may use, and at most 32."};
inline constexpr ConfigKey kCatchUpBytesPerSecond{
    .name = "millrace.replication.catch.up.max.bytes.per.second",
    .type = ConfigType::float64,
    .fallback = "1.7976931348623157E308",
    .min = 1,
    .dynamic = true,
    .doc =
        "Maximum rate, in bytes per second, at which this broker sends records to replicas that are catching up, over "
        "all of them. Replicas in sync do not count."};
inline constexpr ConfigKey kCatchUpBytesPerSecondMin{
    .name = "millrace.replication.catch.up.min.bytes.per.second",
    .type = ConfigType::int64,
    .fallback = "33554432",
    .min = 1 << 20,
    .dynamic = true,
    .doc =
        "The broker slows down replicas that are not in sync while their catching up delays its new records, but not "
        "below this rate, in bytes per second over all of them. New records do not count. A very large value turns "
        "this off. Maximum rates take precedence."};
inline constexpr ConfigKey kLeaderThrottledRate{
    .name = "leader.replication.throttled.rate",
    .type = ConfigType::int64,
    .fallback = "9223372036854775807",
    .min = 1,
    .dynamic = true,
    .doc =
        "Maximum rate, in bytes per second, at which this broker sends records to replicas that are not in sync. It is "
        "one limit for all partitions whose topics name this broker in leader.replication.throttled.replicas."};
inline constexpr ConfigKey kFollowerThrottledRate{
    .name = "follower.replication.throttled.rate",
    .type = ConfigType::int64,
    .fallback = "9223372036854775807",
    .min = 1,
    .dynamic = true,
    .doc =
        "Maximum rate, in bytes per second, at which this broker receives records from leaders for replicas that are "
        "not in sync. It is one limit for all partitions whose topics name this broker in "
        "follower.replication.throttled.replicas."};

inline constexpr ConfigKey kCleanerEnable{
    .name = "log.cleaner.enable",
    .type = ConfigType::boolean,
    .fallback = "true",
    .doc = "Whether the broker compacts topics with cleanup.policy=compact, including __consumer_offsets."};
inline constexpr ConfigKey kCleanerBackoffMs{
    .name = "log.cleaner.backoff.ms",
    .type = ConfigType::int64,
    .fallback = "15000",
    .min = 1,
    .dynamic = true,
    .doc = "Time in milliseconds until the log cleaner checks for logs again after it found none to compact."};
inline constexpr ConfigKey kCleanerDedupeBufferSize{
    .name = "log.cleaner.dedupe.buffer.size",
    .type = ConfigType::int64,
    .fallback = "134217728",
    .min = 1 << 20,
    .dynamic = true,
    .doc =
        "Maximum memory, in bytes, for the keys of one compaction. A compaction needs 30 bytes for each record that is "
        "not compacted yet."};
inline constexpr ConfigKey kCleanerIoBytesPerSecond{
    .name = "log.cleaner.io.max.bytes.per.second",
    .type = ConfigType::float64,
    .fallback = "1.7976931348623157E308",
    .min = 1,
    .dynamic = true,
    .doc = "Maximum rate, in bytes per second, at which compaction reads and writes."};

inline constexpr std::array kReplicationConfig{kRetentionCheckIntervalMs,
                                               kRecoveryCheckpointIntervalMs,
                                               kLogStartCheckpointIntervalMs,
                                               kHighWatermarkCheckpointIntervalMs,
                                               kReplicaLagTimeMaxMs,
                                               kReplicationThreads,
                                               kCatchUpBytesPerSecond,
                                               kCatchUpBytesPerSecondMin,
                                               kLeaderThrottledRate,
                                               kFollowerThrottledRate,
                                               kCleanerEnable,
                                               kCleanerBackoffMs,
                                               kCleanerDedupeBufferSize,
                                               kCleanerIoBytesPerSecond};

// How long a member may go without catching up before it leaves the in-sync set. Kafka has only the first limit,
// because its leaders do not know whether a follower is connected.
struct LagLimits {
  static constexpr int kSessionsWithoutStream = 2;
  Duration following = std::chrono::seconds(30);  // replica.lag.time.max.ms
  // For a member without a stream, even if the controller still hears from it.
  Duration not_following = std::chrono::seconds(4);

  static LagLimits from(const ConfigValues& values, Duration session) {
    const auto following = std::chrono::milliseconds(config_int(values, kReplicaLagTimeMaxMs));
    return {.following = following, .not_following = std::min<Duration>(following, kSessionsWithoutStream * session)};
  }
};

}  // namespace millrace::replication
