#include "broker/replication/partition_config.h"

#include <algorithm>

#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/config/tiering_config.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/image/recovery.h"
#include "broker/metadata/image/tiers.h"
#include "broker/storage/storage_config.h"

namespace millrace::replication {
namespace {

constexpr int32_t kInternalSegmentBytesMin = 1024;  // leaves room for the markers of transactions

std::shared_ptr<const ThrottledReplicas> throttled(const std::string& list) {
  if (list.empty()) return nullptr;
  auto replicas = std::make_shared<ThrottledReplicas>();
  replicas->all = list == metadata::kAllReplicas;
  if (replicas->all) return replicas;
  for (const std::string& item : split_list(list)) {
    const Result<metadata::ThrottledReplica> replica = metadata::parse_throttled_replica(item);
    if (replica) replicas->some.push_back(*replica);
  }
  std::sort(replicas->some.begin(), replicas->some.end());
  return replicas;
}

// Sets the codec into which batches are converted, and its level.
void set_codec(storage::LogConfig& log, const ConfigValues& values) {
  namespace keys = metadata::topic_config;
  const std::string& type = metadata::topic_config_text(values, keys::kCompressionType);
  const auto level = [&](std::string_view name) { return static_cast<int>(metadata::topic_config_int(values, name)); };
  if (type == "uncompressed") {
    log.codec = protocol::Codec::none;
  } else if (type == "gzip") {
    log.codec = protocol::Codec::gzip;
    log.codec_level = level(keys::kGzipLevel);
  } else if (type == "snappy") {
    log.codec = protocol::Codec::snappy;
  } else if (type == "lz4") {
    constexpr int kFastMode = 9;  // Kafka uses lz4's fast mode for this level
    log.codec = protocol::Codec::lz4;
    if (level(keys::kLz4Level) != kFastMode) log.codec_level = level(keys::kLz4Level);
  } else if (type == "zstd") {
    log.codec = protocol::Codec::zstd;
    log.codec_level = level(keys::kZstdLevel);
  }
}

// A limit that is meant for producers must not refuse the records of a coordinator.
void lift_limits_of_producers(storage::LogConfig& log) {
  const storage::LogConfig defaults;
  log.batch_bytes_max = std::max(log.batch_bytes_max, defaults.batch_bytes_max);
  log.record_bytes_max = defaults.record_bytes_max;
  log.timestamp_before_ms_max = INT64_MAX;
  log.timestamp_after_ms_max = std::max(log.timestamp_after_ms_max, defaults.timestamp_after_ms_max);
}

// A lost schema makes records unreadable, and its ID could be given out again.
void protect_schemas(storage::LogConfig& log) {
  lift_limits_of_producers(log);
  log.batch_bytes_max = std::max(log.batch_bytes_max, metadata::kSchemasBatchBytes);
  log.segment_bytes_max = std::max(log.segment_bytes_max, metadata::kSchemasBatchBytes);
  log.delete_old = false;
  log.flush_messages = 1;
}

void set_tier(storage::LogConfig& log, const ConfigValues& values, const metadata::ClusterImage& image,
              const metadata::BrokerConfigView& broker) {
  namespace keys = metadata::topic_config;
  const auto resolved = [&](std::string_view name, int64_t reference, int64_t referred) {
    const int64_t value = metadata::topic_config_int(values, name);
    return value == reference ? referred : value;
  };
  storage::TierConfig& tier = log.tier;
  tier.local_retention_ms = resolved(keys::kLocalRetentionMs, metadata::kSameAsRetention, log.retention_ms);
  tier.local_retention_bytes = resolved(keys::kLocalRetentionBytes, metadata::kSameAsRetention, log.retention_bytes);
  tier.copy_lag_ms = resolved(keys::kRemoteCopyLagMs, -1, tier.local_retention_ms);
  tier.copy_lag_bytes = resolved(keys::kRemoteCopyLagBytes, -1, tier.local_retention_bytes);
  tier.uploads = metadata::topic_config_text(values, keys::kRemoteCopyDisable) != "true";
  tier.segment_ms = metadata::effective_broker_int(image, metadata::kTieringSegmentMs, broker);
  tier.segment_bytes =
      static_cast<int32_t>(metadata::effective_broker_int(image, metadata::kTieringSegmentBytes, broker));
}

// A copy keeps what its source has, so that both can be compared. Only compaction begins after a while, because the
// start of a compacted log does not move, and a standby would grow for ever.
void set_mirror(PartitionConfig& config, const metadata::MirroredTopic& entry) {
  constexpr int64_t kUncompactedMs = 86'400'000;
  config.mirror_role = entry.role();
  if (!config.is_copy()) return;
  config.log.retention_ms = config.log.retention_bytes = -1;
  const bool is_copying = entry.stage == metadata::MirroredTopic::Stage::copying;
  config.compacts_from_ms = is_copying ? entry.since_ms + kUncompactedMs : INT64_MAX;
  if (!is_copying) config.log.tier.uploads = false;
  if (entry.stage == metadata::MirroredTopic::Stage::truncating)
    config.cuts = std::make_shared<const std::map<PartitionIndex, Offset>>(entry.cuts);
}

}  // namespace

bool PartitionConfig::is_copy() const { return mirror_role == metadata::MirrorRole::copy; }

Offset PartitionConfig::cut_of(PartitionIndex partition) const {
  if (cuts == nullptr) return kNoOffset;
  const auto found = cuts->find(partition);
  return found == cuts->end() ? kNoOffset : found->second;
}

PartitionConfig partition_config(const metadata::ClusterImage& image, const metadata::TopicImage& topic,
                                 const metadata::BrokerConfigView& broker) {
  namespace keys = metadata::topic_config;
  const ConfigValues values = metadata::effective_topic_config(image, topic.config, broker);
  const auto int64 = [&](std::string_view name) { return metadata::topic_config_int(values, name); };
  const auto int32 = [&](std::string_view name) { return static_cast<int32_t>(int64(name)); };
  const std::vector<std::string> policies = split_list(metadata::topic_config_text(values, keys::kCleanupPolicy));

  PartitionConfig config;
  config.min_insync_replicas = int32(keys::kMinInsyncReplicas);
  config.throttled_leaders = throttled(metadata::topic_config_text(values, keys::kLeaderThrottledReplicas));
  config.throttled_followers = throttled(metadata::topic_config_text(values, keys::kFollowerThrottledReplicas));
  // Coordinators write batches that need the minimum of segment.bytes.
  const bool has_test_size =
      topic.config.contains(keys::kInternalSegmentBytes) && !metadata::is_internal_topic(topic.name);
  config.log.segment_bytes_max = has_test_size ? std::max(int32(keys::kInternalSegmentBytes), kInternalSegmentBytesMin)
                                               : int32(keys::kSegmentBytes);
  config.log.segment_jitter_ms = int64(keys::kSegmentJitterMs);
  config.log.segment_ms_max = int64(keys::kSegmentMs);
  config.log.retention_ms = int64(keys::kRetentionMs);
  config.log.retention_bytes = int64(keys::kRetentionBytes);
  config.log.file_delete_delay_ms = int64(keys::kFileDeleteDelayMs);
  config.log.index_interval_bytes = int32(keys::kIndexIntervalBytes);
  config.log.index_bytes_max = int32(keys::kSegmentIndexBytes);
  config.log.batch_bytes_max = int32(keys::kMaxMessageBytes);
  config.log.record_bytes_max = int32(keys::kMaxDecompressedBytes);
  config.log.flush_messages = int64(keys::kFlushMessages);
  config.log.flush_ms = int64(keys::kFlushMs);
  config.log.timestamp_type = metadata::topic_config_text(values, keys::kTimestampType) == "LogAppendTime"
                                  ? storage::TimestampType::log_append_time
                                  : storage::TimestampType::create_time;
  config.log.timestamp_before_ms_max = int64(keys::kTimestampBeforeMaxMs);
  config.log.timestamp_after_ms_max = int64(keys::kTimestampAfterMaxMs);
  set_codec(config.log, values);
  if (metadata::is_internal_topic(topic.name)) lift_limits_of_producers(config.log);
  config.log.delete_old = std::find(policies.begin(), policies.end(), "delete") != policies.end();
  config.log.compact = std::find(policies.begin(), policies.end(), "compact") != policies.end();
  config.log.min_dirty_ratio = metadata::topic_config_double(values, keys::kMinCleanableDirtyRatio);
  config.log.compaction_lag_ms_min = int64(keys::kMinCompactionLagMs);
  config.log.compaction_lag_ms_max = int64(keys::kMaxCompactionLagMs);
  config.log.delete_retention_ms = int64(keys::kDeleteRetentionMs);
  config.log.producer_id_expiration_ms =
      metadata::effective_broker_int(image, storage::kProducerIdExpirationMs, broker);
  config.copy_id = metadata::copy_id_of(topic);
  config.log.tier.id = metadata::tier_id_of(topic.config);
  if (config.log.is_tiered()) set_tier(config.log, values, image, broker);
  // The brokers' default policy may have changed since the topic was tiered.
  if (config.log.is_tiered() && !topic.config.contains(keys::kCleanupPolicy)) config.log.compact = false;
  if (topic.config.contains(metadata::kRestoreId)) {
    config.log.retention_ms = -1;
    // The backup has values that compaction had removed, and they must not displace live keys.
    if (config.log.compact && !config.log.is_tiered()) config.log.retention_bytes = -1;
  }
  if (const metadata::MirroredTopic* const entry = find_mirrored(image, topic.id)) set_mirror(config, *entry);
  if (is_registry_topic(topic.name, broker)) protect_schemas(config.log);
  config.validates_schemas = metadata::validates_schemas(topic.config);
  config.first_epoch = first_epoch_of(topic);
  config.may_use_journal = version_level(image) >= metadata::kJournalLevel;
  config.is_backed_up = has_backup(image) && topic.name != metadata::kTransactionsTopic;
  // The backup needs the other half of the lag to drop the removed records; see backup/erasure.h.
  if (int64_t& lag = config.log.compaction_lag_ms_max; config.is_backed_up && lag != INT64_MAX)
    lag = std::clamp(config.log.compaction_lag_ms_min, lag - lag / 2, lag);
  return config;
}

const PartitionConfig& PartitionConfigs::of(const metadata::TopicImage& topic) {
  const auto find_in = [&](auto& known, const auto& key) -> const PartitionConfig& {
    const auto [at, is_new] = known.try_emplace(key);
    if (is_new) at->second = partition_config(image_, topic, broker_);
    return at->second;
  };
  const bool is_special = metadata::is_internal_topic(topic.name) || is_registry_topic(topic.name, broker_) ||
                          find_mirrored(image_, topic.id) != nullptr || topic.config.contains(metadata::kCopyId);
  return is_special ? find_in(special_, topic.id) : find_in(ordinary_, topic.config);
}

}  // namespace millrace::replication
