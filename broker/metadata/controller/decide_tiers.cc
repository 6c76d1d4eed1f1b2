#include <algorithm>

#include "broker/metadata/config/tiering_config.h"
#include "broker/metadata/controller/tier_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/image/live_store.h"
#include "broker/metadata/state/partition_changes.h"

namespace millrace::metadata {
namespace {

bool has_remote_records(const ClusterImage& image, const TopicImage& topic) {
  const Uuid tier = tier_id_of(topic.config);
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const RemoteLogPointer log = find_remote_log(image, {tier, PartitionIndex{static_cast<int32_t>(i)}});
    if (log != nullptr && !log->empty()) return true;
  }
  return false;
}

// Returns "" if the cluster can have tiered topics.
std::string why_no_tiering(const ClusterImage& image, const BrokerConfigView& broker) {
  if (effective_broker_config(image, {.name = kObjectStoreEnableName}, broker) != "true") {
    return "the cluster has no object store; set spec.objectStorage, or " + std::string(kObjectStoreEnableName) +
           " on all brokers";
  }
  const Status supported = require_level(image, kTieringLevel, "tiered topics");
  return supported ? "" : supported.error().context;
}

// Only the topic's own local limits count. A broker's default must not keep users from creating topics with a shorter
// retention, which were never meant to be tiered.
Status check_local_retention(const ConfigValues& own, const ConfigValues& effective) {
  namespace keys = topic_config;
  for (const auto& [local_name, total_name] : {std::pair(keys::kLocalRetentionMs, keys::kRetentionMs),
                                               std::pair(keys::kLocalRetentionBytes, keys::kRetentionBytes)}) {
    const int64_t local = topic_config_int(own, local_name), total = topic_config_int(effective, total_name);
    if (local == kSameAsRetention || local == total) continue;
    if (total >= 0 && (local < 0 || local > total)) {
      return Error{Errc::invalid_config, std::string(local_name) + " (" + std::to_string(local) + ") must not exceed " +
                                             std::string(total_name) + " (" + std::to_string(total) + ")"};
    }
    if (topic_config_text(effective, keys::kRemoteCopyDisable) == "true") {
      return Error{Errc::invalid_config, "with remote.log.copy.disable=true, " + std::string(local_name) +
                                             " must be -2 or equal to " + std::string(total_name)};
    }
  }
  return ok();
}

Status check_uploader(const ClusterImage& image, const CommitRemoteLog& command) {
  const RemoteLog& next = command.log;
  const TopicImage* const topic = image.find_topic(command.topic);
  if (topic == nullptr || next.id.tier.is_zero() || tier_id_of(topic->config) != next.id.tier) {
    return Error{Errc::conflict, "the topic was deleted, or its tiered storage was disabled"};
  }
  // A partition with one replica can keep its leader epoch through a restart that has lost records.
  const BrokerImage* const broker = image.find_broker(command.leader);
  if (broker == nullptr || broker->epoch != command.broker_epoch) {
    return Error{Errc::conflict, "the broker has registered again"};
  }
  const PartitionImage* const partition = image.find_partition(topic->name, next.id.partition);
  if (partition == nullptr || partition->leader != command.leader || partition->leader_epoch != command.leader_epoch) {
    return Error{Errc::conflict, "the partition has another leader epoch"};
  }
  return ok();
}

Status check_commit(const ClusterImage& image, const CommitRemoteLog& command, const RemoteLog& current) {
  TRY(check_uploader(image, command));
  const RemoteLog& next = command.log;
  const Uuid store = current.store.is_zero() ? live_store_of(image) : current.store;
  if (!store.is_zero() && next.store != store) return Error{Errc::conflict, "the cluster uses another bucket"};
  if (command.replaces != current.sequence) return Error{Errc::conflict, "the remote log has another sequence"};
  if (next.sequence <= current.sequence || next.start < current.start || next.end() < current.end()) {
    return Error{Errc::conflict, "the sequence and the offsets of a remote log cannot decrease"};
  }
  return ok();
}

}  // namespace

Status plan_tiering(const ClusterImage& image, const TopicImage* topic, ConfigValues& config,
                    const DecisionContext& context) {
  namespace keys = topic_config;
  const bool was_tiered = config.contains(kTierId), is_explicit = config.contains(keys::kRemoteStorageEnable);
  const bool by_default = topic == nullptr && effective_broker_config(image, kTierNewTopics, context.config) == "true";
  if (!was_tiered && !is_explicit && !by_default) return ok();

  const ConfigValues effective = effective_topic_config(image, config, context.config);
  const auto is_set = [&](std::string_view name) { return topic_config_text(effective, name) == "true"; };
  std::string obstacle = was_tiered ? "" : why_no_tiering(image, context.config);
  // A tiered topic ignores a later change of the brokers' default.
  const bool is_compacted = (!was_tiered || config.contains(keys::kCleanupPolicy)) &&
                            topic_config_text(effective, keys::kCleanupPolicy).find("compact") != std::string::npos;
  // The replicas of a compacted topic differ, so uploads from several leaders could bring a deleted key back.
  const bool may_be_both = topic == nullptr ? is_explicit && config.contains(keys::kCleanupPolicy)
                                            : was_tiered && (is_explicit || has_remote_records(image, *topic));
  if (is_compacted && !may_be_both)
    obstacle = "a compacted topic can be tiered only when it is created, with its own cleanup.policy";
  if (topic != nullptr && is_internal_topic(topic->name)) obstacle = "an internal topic cannot be tiered";

  if (is_explicit ? is_set(keys::kRemoteStorageEnable) : obstacle.empty()) {
    if (!obstacle.empty()) return Error{Errc::invalid_config, "remote.storage.enable=true is refused: " + obstacle};
    if (!was_tiered) config.emplace(kTierId, context.new_uuid().to_string());
    return check_local_retention(config, effective);
  }
  const bool may_delete = is_explicit && is_set(keys::kRemoteDeleteOnDisable);
  if (was_tiered && topic != nullptr && !may_delete && has_remote_records(image, *topic)) {
    return Error{Errc::invalid_config,

                 "disabling tiered storage deletes the topic's records in the bucket. To do that, set both "
                 "remote.storage.enable=false and remote.log.delete.on.disable=true. To stop uploads and keep the "
                 "records, set remote.log.copy.disable=true"};
  }
  config.erase(std::string(kTierId));
  return ok();
}

void add_tiering_change(std::vector<machine::Record>& records, const ClusterImage& image, const TopicImage* topic,
                        const ConfigValues& config) {
  if (config.contains(kTierId)) {
    add_level_in_use(records, image, kTieringLevel);
  } else if (topic != nullptr && topic->config.contains(kTierId)) {
    add(records, RetiredTierRecord{tier_id_of(topic->config), static_cast<int32_t>(topic->partitions.size())});
  }
}

// Uploads go on during a check, so the confirmed log may be an earlier one.
Decision<Status> decide(const ControllerState& state, const CommitRemoteLog& command, const DecisionContext& context) {
  if (command.replaces != command.log.sequence) return decide(state.image(), command);
  const Status leads = check_uploader(state.image(), command);
  PartitionChanges changes(state, context);
  if (leads) changes.confirm_move(*state.image().find_topic(command.topic), command.log.id.partition);
  return {.records = changes.take_records(), .reply = leads, .also = {}};
}

Decision<Status> decide(const ClusterImage& image, const CommitRemoteLog& command) {
  Decision<Status> decision{.records = {}, .reply = ok(), .also = {}};
  const RemoteLogPointer current = find_remote_log(image, command.log.id);
  if (current != nullptr && *current == command.log) return decision;
  decision.reply = check_commit(image, command, current != nullptr ? *current : RemoteLog{});
  if (decision.reply) add(decision.records, RemoteLogRecord{command.log});
  return decision;
}

Decision<Status> decide(const ClusterImage& image, const ForgetTier& command) {
  Decision<Status> decision{.records = {}, .reply = ok(), .also = {}};
  if (tiers_of(image).retired.find(command.tier) != nullptr) {
    add(decision.records, RetiredTierRecord{.tier = command.tier, .has_objects = false});
  }
  return decision;
}

}  // namespace millrace::metadata
