// The controller: backups and restores.
#include <algorithm>

#include "broker/metadata/config/recovery_config.h"
#include "broker/metadata/config/tiering_config.h"
#include "broker/metadata/controller/config_level.h"
#include "broker/metadata/controller/recovery_decisions.h"
#include "broker/metadata/image/bucket_folder.h"
#include "broker/metadata/image/earlier_backup.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/image/live_store.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/placement/placement.h"
#include "broker/metadata/state/controller_state.h"

namespace millrace::metadata {

namespace {

// The original cluster may have had further elections after the restore point, and so may the download.
constexpr int32_t kRestoredEpochStep = 100'000;

Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const SetBackup& command,
                  const DecisionContext& /*context*/) {
  if (recovery_of(image).backup != command.expected)
    return Error{Errc::conflict, "another controller has continued the backup"};
  add(records, BackupRecord{command.next});
  return ok();
}

Status add_change(std::vector<machine::Record>& records, const ClusterImage& /*image*/, const SetEarlierBackup& command,
                  const DecisionContext& /*context*/) {
  ConfigRecord record{static_cast<int8_t>(ConfigResourceType::broker), "", std::string(kEarlierBackup), std::nullopt};
  if (!command.id.is_zero()) record.value = EarlierBackup{command.id, command.point}.text();
  add(records, record);
  return ok();
}

Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const SetRestore& command,
                  const DecisionContext& /*context*/) {
  const Restore* const current = find_restore(image, command.restore.id);
  if (command.begins) {
    if (current != nullptr) return ok();
    if (awaits_restore(image)) return Error{Errc::policy_violation, "the whole cluster is being restored"};
    TRY(check_new_topic_name(image, command.restore.name));
    const auto& all = recovery_of(image).restores;
    const auto running = std::count_if(all.begin(), all.end(),
                                       [](const auto& each) { return each.second->stage < Restore::Stage::holding; });
    if (static_cast<size_t>(running) >= kRestoresMax) {
      return Error{Errc::policy_violation, "at most " + std::to_string(kRestoresMax) + " restores can run at a time"};
    }
  } else if (current == nullptr || current->stage > command.restore.stage ||
             (current->point != 0 && current->point != command.restore.point)) {
    return Errc::conflict;
  }
  add(records, RestoreRecord{command.restore.id, command.restore});
  return ok();
}

void add_end_of_hold(std::vector<machine::Record>& records, const std::string& topic) {
  add(records,
      ConfigRecord{static_cast<int8_t>(ConfigResourceType::topic), topic, std::string(kRestoreId), std::nullopt});
}

void add_end_of_restore(std::vector<machine::Record>& records, const ClusterImage& image, const Uuid& id) {
  for (const auto& [name, topic] : image.topics()) {
    if (restore_id_of(*topic) == id) add_end_of_hold(records, name);
  }
  add(records, RestoreRecord{id, std::nullopt});
}

Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const EndRestore& command,
                  const DecisionContext& /*context*/) {
  add_end_of_restore(records, image, command.id);
  return ok();
}

Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const EndHold& command,
                  const DecisionContext& /*context*/) {
  const TopicImage* const topic = image.find_topic(command.topic);
  if (topic == nullptr || is_being_restored(*topic)) return Errc::conflict;
  if (topic->config.contains(kRestoreId)) add_end_of_hold(records, topic->name);
  return ok();
}

bool is_missing_setting(const ClusterImage& image, const MetadataRecord& record, const BrokerConfigView& broker) {
  if (const auto* user = std::get_if<UserRecord>(&record))
    return !image.users || image.users->by_name.find(user->name) == nullptr;
  if (std::holds_alternative<LoginSecretRecord>(record)) return !image.users || image.users->secret.empty();
  if (const auto* quota = std::get_if<ClientQuotaRecord>(&record))
    return !image.quotas || image.quotas->entities.find(quota->entity) == nullptr;
  if (const auto* ids = std::get_if<ProducerIdsRecord>(&record)) return ids->next > image.next_producer_id;
  if (const auto* config = std::get_if<ConfigRecord>(&record)) {
    const auto type = static_cast<ConfigResourceType>(config->resource_type);
    if (type == ConfigResourceType::client_metrics)
      return !image.metric_subscription(config->resource).contains(config->name);
    if (type == ConfigResourceType::group) return !image.group_config(config->resource).contains(config->name);
    // A rehearsal may have turned its backup off.
    if (config->name.starts_with("millrace.backup.") && broker.static_values->contains(config->name)) return false;
    return type == ConfigResourceType::broker && config->resource.empty() &&
           !image.cluster_config.contains(config->name);
  }
  return std::holds_alternative<AclRecord>(record);
}

Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const RestoreSettings& command,
                  const DecisionContext& context) {
  if (!awaits_restore(image)) return Errc::conflict;
  int16_t level = 0;
  for (const Bytes& encoded : command.records) {
    TRY_ASSIGN(const MetadataRecord record, decode_record(encoded.view()));
    if (!is_missing_setting(image, record, context.config)) continue;
    add(records, record);
    if (const auto* config = std::get_if<ConfigRecord>(&record)) {
      level = std::max(level, config_level(static_cast<ConfigResourceType>(config->resource_type), config->name));
      if (config->name == kBucketFolder) level = std::max(level, kBucketFolderLevel);
    }
  }
  TRY(require_level(image, level, "the configurations of the restore point"));
  if (level > kTieringLevel) add_level_in_use(records, image, level);
  return ok();
}

Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const RestoreTopic& command,
                  const DecisionContext& context) {
  const Restore* const restore = find_restore(image, command.restore);
  if (restore == nullptr || restore->stage != Restore::Stage::creating) return Errc::conflict;
  TopicImage topic = command.topic;
  if (image.find_topic(topic.id) != nullptr) return ok();
  if (!restore->is_of_cluster()) TRY(check_new_topic_name(image, topic.name));
  if (image.find_topic(topic.name) != nullptr) return Error{Errc::topic_already_exists, "topic " + topic.name};

  LeaderEpoch last{0};
  size_t factor = 1;
  for (const PartitionImage& partition : topic.partitions) {
    last = std::max(last, partition.leader_epoch);
    factor = std::max(factor, partition.in_sync_needed(INT32_MAX));
  }
  if (last.value() > INT32_MAX - 2 * kRestoredEpochStep)
    return Error{Errc::invalid_topic, "its leader epochs are exhausted"};
  const auto brokers = std::count_if(image.brokers.begin(), image.brokers.end(),
                                     [](const auto& each) { return !each.second.decommissioned(); });
  TRY_ASSIGN(const std::vector<Replicas> placed,
             place_partitions(image, {}, static_cast<int32_t>(topic.partitions.size()),
                              std::min(static_cast<int32_t>(factor), static_cast<int32_t>(brokers)),
                              std::hash<Uuid>{}(topic.id), pressures_of(context)));
  for (size_t i = 0; i < placed.size(); ++i) topic.partitions[i] = new_partition(image, placed[i], context.now.wall_ms);
  topic.config[std::string(kFirstEpoch)] = std::to_string(last.value() + kRestoredEpochStep);
  topic.config[std::string(kRestoreId)] = restore->id.to_string();
  // It is no copy any more, and this cluster may be at a level whose brokers create logs without that ID.
  topic.config.erase(std::string(kCopyId));
  add_whole_topic(records, topic);
  const Uuid store = live_store_of(image);
  for (const RemoteLog& log : command.logs) {
    if (!store.is_zero() && log.store != store) return Errc::conflict;
    add(records, RemoteLogRecord{log});
  }
  if (restore->is_of_cluster()) return ok();
  Restore next = *restore;  // in the same step, so that a topic that is deleted again does not return
  next.stage = Restore::Stage::downloading;
  add(records, RestoreRecord{next.id, next});
  return ok();
}

// Only the leader has the records, so the followers leave the ISR.
Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const OpenRestored& command,
                  const DecisionContext& context) {
  for (const DownloadedPartition& one : command.partitions) {
    const TopicImage* const topic = image.find_topic(one.topic);
    const PartitionImage* const now = topic == nullptr ? nullptr : image.find_partition(topic->name, one.partition);
    if (now == nullptr || now->leader_epoch != one.leader_epoch || now->leader_epoch >= first_epoch_of(*topic))
      continue;
    const BrokerImage* const leader = image.find_broker(now->leader);
    if (leader == nullptr || leader->epoch != one.broker_epoch) continue;
    PartitionImage next = *now;
    next.leader_epoch = first_epoch_of(*topic);
    ++next.partition_epoch;
    next.isr = {next.leader};
    next.isr_since_ms = context.now.wall_ms;
    next.elr = next.last_known_elr = RareBrokers();
    add(records, PartitionChangeRecord{one.topic, one.partition, std::move(next)});
  }
  return ok();
}

bool waits_for_name(const ControllerState& state, const ChangeRecovery& command, const DecisionContext& context) {
  CreateTopics creation;
  if (const auto* undelete = std::get_if<UndeleteTopic>(&command.change))
    creation.topics.emplace_back().name = undelete->name;
  if (const auto* restore = std::get_if<RestoreTopic>(&command.change))
    creation.topics.emplace_back().name = restore->topic.name;
  return waits_for_deletion(state, creation, context);
}

}  // namespace

Decision<Status> decide(const ControllerState& state, const ChangeRecovery& command, const DecisionContext& context) {
  const ClusterImage& image = state.image();
  Decision<Status> decision{
      .records = {}, .reply = require_level(image, kTieringLevel, "backups and the trash"), .also = {}};
  if (waits_for_name(state, command, context))
    decision.reply = Error{Errc::would_block, "a broker has not learned of a deletion yet"};
  if (!decision.reply) return decision;
  add_level_in_use(decision.records, image, kTieringLevel);
  decision.reply = std::visit([&](const auto& change) { return add_change(decision.records, image, change, context); },
                              command.change);
  if (!decision.reply) decision.records.clear();
  return decision;
}

void forget_recovery_without_store(std::vector<machine::Record>& records, const ClusterImage& image,
                                   const DecisionContext& context) {
  const Recovery& recovery = recovery_of(image);
  if (!has_backup(image) && recovery.restores.empty()) return;
  if (effective_broker_config(image, {.name = kObjectStoreEnableName}, context.config) == "true") return;
  const auto has_passed = [&](Timestamp since, const ConfigKey& period) {
    return context.now.earliest_ms() - since >= effective_broker_int(image, period, context.config);
  };
  // A cluster that wants a backup and has records in the bucket has not given the bucket up.
  const bool is_misconfigured =
      effective_broker_config(image, kBackupEnable, context.config) == "true" && !tiers_of(image).logs.empty();
  if (has_backup(image) && !is_misconfigured && has_passed(recovery.backup.claimed, kBackupRetentionMs))
    add(records, BackupRecord{});
  for (const auto& [id, restore] : recovery.restores) {
    if (restore->stage >= Restore::Stage::holding && has_passed(restore->started_ms, kRestoreHoldMs))
      add_end_of_restore(records, image, id);
  }
}

void add_recovery_defaults(std::vector<machine::Record>& records, const DecisionContext& context) {
  const ClusterImage empty;
  add(records, ConfigRecord{static_cast<int8_t>(ConfigResourceType::broker), "", std::string(kTrashByDefault), "true"});
  if (effective_broker_config(empty, kRestoreFrom, context.config).empty()) return;
  add_level_in_use(records, empty, kTieringLevel);
  const Restore restore{.id = context.new_uuid(), .started_ms = context.now.wall_ms};
  add(records, RestoreRecord{restore.id, restore});
}

}  // namespace millrace::metadata
