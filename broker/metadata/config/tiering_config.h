#pragma once

#include <array>

#include "broker/base/config_table.h"

// The broker properties of tiered storage. Those of the bucket itself are in objects/objects_config.h.
namespace millrace::metadata {

inline constexpr std::string_view kObjectStoreEnableName = "remote.log.storage.system.enable";
inline constexpr int64_t kSameAsRetention = -2;  // a value of local.retention.*

inline constexpr ConfigKey kTierNewTopics{
    .name = "millrace.tiering.new.topics",
    .type = ConfigType::boolean,
    .fallback = "false",
    .dynamic = true,
    .doc =
        "Whether new topics are tiered unless they are compacted or set remote.storage.enable=false. The operator sets "
        "it to true for a cluster with spec.objectStorage."};
inline constexpr ConfigKey kLogLocalRetentionMs{.name = "log.local.retention.ms",
                                                .type = ConfigType::int64,
                                                .fallback = "-2",
                                                .min = -2,
                                                .dynamic = true,
                                                .doc =
                                                    "Time in milliseconds for which a tiered topic keeps uploaded log "
                                                    "segments on disk. -2 means the value of retention.ms."};
inline constexpr ConfigKey kLogLocalRetentionBytes{
    .name = "log.local.retention.bytes",
    .type = ConfigType::int64,
    .fallback = "-2",
    .min = -2,
    .dynamic = true,
    .doc =
        "Size of a tiered partition's log on disk, in bytes, above which the broker removes uploaded log segments. -2 "
        "means the value of retention.bytes."};
inline constexpr ConfigKey kLogRemoteCopyLagMs{.name = "log.remote.copy.lag.ms",
                                               .type = ConfigType::int64,
                                               .fallback = "0",
                                               .min = -1,
                                               .dynamic = true,
                                               .doc =
                                                   "Age in milliseconds at which a closed log segment is uploaded. 0 "
                                                   "means at once, and -1 means the value of local.retention.ms."};
inline constexpr ConfigKey kLogRemoteCopyLagBytes{
    .name = "log.remote.copy.lag.bytes",
    .type = ConfigType::int64,
    .fallback = "-1",
    .min = -1,
    .dynamic = true,
    .doc =
        "Size of the newer records, in bytes, at which a closed log segment is uploaded regardless of its age. 0 means "
        "at once, and -1 means the value of local.retention.bytes."};
inline constexpr ConfigKey kTieringSegmentBytes{
    .name = "millrace.tiering.segment.bytes",
    .type = ConfigType::int32,
    .fallback = "16777216",
    .min = 1024,
    .max = 64 << 20,
    .dynamic = true,
    .doc =
        "Size in bytes at which a tiered partition closes its log segment for upload, unless segment.bytes is lower. A "
        "lower value makes moves faster and causes more requests."};
inline constexpr ConfigKey kTieringSegmentMs{.name = "millrace.tiering.segment.ms",
                                             .type = ConfigType::int64,
                                             .fallback = "3600000",
                                             .min = 1,
                                             .dynamic = true,
                                             .doc =
                                                 "Age in milliseconds at which a tiered partition closes its log "
                                                 "segment for upload, unless segment.ms is lower."};
inline constexpr ConfigKey kTieringDiskPercent{
    .name = "millrace.tiering.disk.percent",
    .type = ConfigType::int32,
    .fallback = "60",
    .min = 0,
    .max = 100,
    .dynamic = true,
    .doc =
        "Usage of the data volume, in percent, above which the broker removes uploaded log segments before their local "
        "retention ends. 100 turns this off."};
inline constexpr ConfigKey kTieringCacheBytes{
    .name = "millrace.tiering.cache.bytes",
    .type = ConfigType::int64,
    .fallback = "33554432",
    .min = 4096,
    .doc =
        "Memory in bytes for records that consumers read from the bucket, including read-ahead. The broker uses up to "
        "a quarter more for manifests."};
inline constexpr ConfigKey kTieringIntervalMs{
    .name = "millrace.tiering.interval.ms",
    .type = ConfigType::int32,
    .fallback = "1000",
    .min = 10,
    .doc = "Time in milliseconds between two checks of the tiered partitions for uploads and retention."};
inline constexpr ConfigKey kTieringDeleteDelayMs{
    .name = "millrace.tiering.delete.delay.ms",
    .type = ConfigType::int32,
    .fallback = "60000",
    .min = 100,
    .max = 86'400'000,
    .doc =
        "Time in milliseconds before the broker deletes an object that is not needed any more. It is also the interval "
        "at which the broker checks that no copy of the cluster uses the same objects."};
inline constexpr ConfigKey kTieringSweepIntervalMs{.name = "millrace.tiering.sweep.interval.ms",
                                                   .type = ConfigType::int32,
                                                   .fallback = "86400000",
                                                   .min = 100,
                                                   .doc =
                                                       "Time in milliseconds between two searches for a partition's "
                                                       "orphaned objects, which crashes and failed uploads can leave."};
inline constexpr ConfigKey kRemoteCopyRate{
    .name = "remote.log.manager.copy.max.bytes.per.second",
    .type = ConfigType::int64,
    .fallback = "9223372036854775807",
    .min = 1,
    .dynamic = true,
    .doc = "Maximum rate at which the broker uploads records, in bytes per second."};
inline constexpr ConfigKey kRemoteFetchRate{
    .name = "remote.log.manager.fetch.max.bytes.per.second",
    .type = ConfigType::int64,
    .fallback = "9223372036854775807",
    .min = 1,
    .dynamic = true,
    .doc = "Maximum rate at which the broker downloads records for Fetch requests, in bytes per second."};
inline constexpr ConfigKey kRemoteFetchWaitMs{.name = "remote.fetch.max.wait.ms",
                                              .type = ConfigType::int32,
                                              .fallback = "500",
                                              .min = 1,
                                              .dynamic = true,
                                              .doc =
                                                  "Time in milliseconds for which a Fetch request waits for records "
                                                  "from the bucket, even if the client's own limit is lower."};
inline constexpr ConfigKey kRemoteListOffsetsTimeoutMs{
    .name = "remote.list.offsets.request.timeout.ms",
    .type = ConfigType::int64,
    .fallback = "30000",
    .min = 1,
    .dynamic = true,
    .doc =
        "Maximum time in milliseconds for which a ListOffsets request waits for a search in the bucket, unless the "
        "request has its own timeout."};

inline constexpr std::array kTieringConfig{
    kTierNewTopics,         kLogLocalRetentionMs, kLogLocalRetentionBytes, kLogRemoteCopyLagMs,
    kLogRemoteCopyLagBytes, kTieringSegmentBytes, kTieringSegmentMs,       kTieringDiskPercent,
    kTieringCacheBytes,     kTieringIntervalMs,   kTieringDeleteDelayMs,   kTieringSweepIntervalMs,
    kRemoteCopyRate,        kRemoteFetchRate,     kRemoteFetchWaitMs,      kRemoteListOffsetsTimeoutMs};

}  // namespace millrace::metadata
