#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "broker/base/clock.h"
#include "broker/base/uuid.h"
#include "broker/protocol/compression.h"

namespace millrace::storage {

enum class TimestampType : uint8_t { create_time = 0, log_append_time = 1 };

// The settings of tiered storage, without Kafka's references to other properties. A negative value means no limit.
struct TierConfig {
  Uuid id;                             // zero: the log is not tiered; see metadata::kTierId
  int64_t local_retention_ms = -1;     // local.retention.ms
  int64_t local_retention_bytes = -1;  // local.retention.bytes
  int64_t copy_lag_ms = 0;             // remote.copy.lag.ms
  int64_t copy_lag_bytes = -1;         // remote.copy.lag.bytes
  int64_t segment_ms = INT64_MAX;      // millrace.tiering.segment.ms
  int32_t segment_bytes = INT32_MAX;   // millrace.tiering.segment.bytes
  bool uploads = false;                // it is tiered, and remote.log.copy.disable is false

  friend bool operator==(const TierConfig&, const TierConfig&) = default;
};

// A topic's configuration as the log of a partition uses it: Kafka's topic properties of the same names, with their
// defaults. Replaced as a whole when the topic's configuration changes. -1 is Kafka's "no limit" where noted.
struct LogConfig {
  int32_t segment_bytes_max = 1 << 30;       // segment.bytes
  int64_t segment_ms_max = 604'800'000;      // segment.ms
  int64_t segment_jitter_ms = 0;             // segment.jitter.ms
  int64_t retention_ms = 604'800'000;        // retention.ms, -1: no limit
  int64_t retention_bytes = -1;              // retention.bytes, -1: no limit
  int64_t file_delete_delay_ms = 60'000;     // file.delete.delay.ms
  int32_t index_interval_bytes = 4096;       // index.interval.bytes
  int32_t index_bytes_max = 10 << 20;        // segment.index.bytes
  int32_t batch_bytes_max = 1'048'588;       // max.message.bytes
  int32_t record_bytes_max = 2'147'483'639;  // max.decompressed.message.bytes: of one record in a compressed batch
  int64_t flush_messages =
      INT64_MAX;                 // flush.messages: flush when this many records are not flushed; 1: before each ack
  int64_t flush_ms = INT64_MAX;  // flush.ms
  TimestampType timestamp_type = TimestampType::create_time;  // message.timestamp.type
  int64_t timestamp_before_ms_max = INT64_MAX;                // message.timestamp.before.max.ms
  int64_t timestamp_after_ms_max = 3'600'000;                 // message.timestamp.after.max.ms
  std::optional<protocol::Codec> codec;                       // compression.type; none: keep the producer's codec
  std::optional<int> codec_level;                             // compression.<codec>.level; none: the codec's default
  bool delete_old = true;                                     // cleanup.policy has "delete"
  bool compact = false;                                       // cleanup.policy has "compact": records need keys
  double min_dirty_ratio = 0.5;                               // min.cleanable.dirty.ratio
  int64_t compaction_lag_ms_min = 0;                          // min.compaction.lag.ms
  int64_t compaction_lag_ms_max = INT64_MAX;                  // max.compaction.lag.ms
  int64_t delete_retention_ms = 86'400'000;                   // delete.retention.ms

  int64_t producer_id_expiration_ms = 86'400'000;  // producer.id.expiration.ms, a broker property
  TierConfig tier{};

  bool is_tiered() const { return !tier.id.is_zero(); }
  bool compacts_locally() const { return compact && !is_tiered(); }  // A tiered log is compacted in the bucket.
  // Size at which a segment is sealed. Unlike segment.bytes, the limit of tiered storage refuses no batch.
  uint64_t roll_bytes() const { return static_cast<uint64_t>(std::min(segment_bytes_max, tier.segment_bytes)); }

  // Age at which a segment is sealed. Only sealed segments are compacted, so max.compaction.lag.ms also limits it.
  int64_t roll_ms() const { return compact ? std::min(segment_ms_max, compaction_lag_ms_max) : segment_ms_max; }

  friend bool operator==(const LogConfig&, const LogConfig&) = default;
};

}  // namespace millrace::storage
