// The controller: the trash for deleted topics.
#include <algorithm>

#include "broker/base/logger.h"
#include "broker/metadata/config/recovery_config.h"
#include "broker/metadata/controller/recovery_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/image/live_store.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/image/trash_size.h"
#include "broker/metadata/placement/placement.h"
#include "broker/metadata/state/controller_state.h"
#include "broker/metadata/state/partition_rules.h"
#include "broker/metadata/state/recovery_report.h"

namespace millrace::metadata {

namespace {

const Logger kTrashLog("controller");
constexpr size_t kTrashedTopicsMax = 10'000, kTrashedPartitionsMax = 100'000;
constexpr int64_t kHandOverMs = 86'400'000;
constexpr Duration kPurgePause = std::chrono::seconds(10);  // until brokers have reported the freed space
constexpr int64_t kFullDiskPercent = 95;

void add_purge(std::vector<machine::Record>& records, const TrashedTopic& topic) {
  add(records, TrashRecord{topic.id, std::nullopt});
  if (topic.config.contains(kTierId))
    add(records, RetiredTierRecord{tier_id_of(topic.config), static_cast<int32_t>(topic.partitions.size())});
}

Error not_in_trash(const Uuid& id) {
  return {Errc::unknown_topic_id, "the trash has no topic with the ID " + id.to_string()};
}

bool is_handed_over(const ClusterImage& image, const TrashedTopic& topic, Timestamp now_ms) {
  const TopicImage* const successor = image.find_topic(topic.successor);
  if (successor == nullptr) return find_trashed(image, topic.successor) == nullptr;
  return now_ms - topic.undeleted_ms >= kHandOverMs &&
         std::none_of(successor->partitions.begin(), successor->partitions.end(),
                      [](const PartitionImage& one) { return one.leader == kNoBroker; });
}

bool has_disk_above(const ControllerState& state, const TrashedTopic& topic, int64_t percent) {
  return std::any_of(topic.directories.begin(), topic.directories.end(), [&](const auto& each) {
    const Liveness::Contact* const contact = state.liveness.find(each.first);
    if (contact == nullptr) return false;
    const BrokerLoad& load = contact->load;
    return load.disk_used_bytes * 100 >
               (load.disk_used_bytes + load.disk_free_bytes) * static_cast<uint64_t>(percent) &&
           !still_holding(state.image(), topic, {each.first}).empty() && !state.image().find_broker(each.first)->fenced;
  });
}

void note_size(TrashedTopic& topic, std::span<const LoadTable::Entry> loads, TimePoint now) {
  topic.config.erase(std::string(kDeletedBytes));  // an earlier release may have undeleted the topic with it
  if (loads.size() < topic.partitions.size()) return;
  uint64_t bytes = 0;
  for (const LoadTable::Entry& load : loads) {
    if (!load.is_fresh(now)) return;
    bytes += static_cast<uint64_t>(load.size_bytes);
  }
  topic.config.emplace(kDeletedBytes, std::to_string(bytes));
}

bool is_in_former_store(const ClusterImage& image, const TrashedTopic& topic) {
  const Uuid tier = tier_id_of(topic.config);
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const RemoteLogPointer log = find_remote_log(image, {tier, PartitionIndex{static_cast<int32_t>(i)}});
    if (log == nullptr) continue;
    const Uuid store = live_store_of(image);
    return !store.is_zero() && store != log->store;
  }
  return false;
}

// The partition has no leader until the replicas have reported their logs, because these were not flushed.
Result<PartitionImage> revived_partition(const ClusterImage& image, const TrashedTopic& topic, size_t index,
                                         Timestamp now_ms) {
  const TrashedTopic::Partition& was = topic.partitions[index];
  const auto is_fenced = [&](BrokerId id) { return image.find_broker(id)->fenced; };
  PartitionImage partition{.leader_epoch = topic.last_epoch.next(),
                           .replicas = still_holding(image, topic, was.replicas),
                           .isr = still_holding(image, topic, was.complete),
                           .isr_since_ms = now_ms};
  const std::vector<BrokerId> alive = image.alive_brokers();
  for (size_t i = 0; i < alive.size() && partition.replicas.size() < was.replicas.size(); ++i) {
    const BrokerId id = alive[(index + i) % alive.size()];
    if (image.find_broker(id)->takes_replicas() && !holds(partition.replicas, id)) partition.replicas.push_back(id);
  }
  if (partition.replicas.empty()) return Error{Errc::invalid_replication_factor, "no broker is available"};
  if (partition.isr.empty()) partition.isr = partition.replicas;
  if (!std::all_of(partition.isr.begin(), partition.isr.end(), is_fenced)) std::erase_if(partition.isr, is_fenced);
  partition.last_known_elr = partition.isr;
  return partition;
}

}  // namespace

bool add_to_trash(std::vector<machine::Record>& records, const ClusterImage& image, const TopicImage& topic,
                  const LoadTable& loads, const DecisionContext& context) {
  if (trash_retention_ms(image, context.config) == 0 || is_being_restored(topic)) return false;
  TrashedTopic entry{.id = topic.id, .name = topic.name, .deleted_ms = context.now.wall_ms, .config = topic.config};
  for (const PartitionImage& partition : topic.partitions) {
    TrashedTopic::Partition& kept = entry.partitions.emplace_back();
    for (const BrokerId id : partition.replicas) {
      if (const BrokerImage* const broker = image.find_broker(id)) entry.directories[id] = broker->directory_id;
      // A reassignment is cancelled, unless a new replica leads already.
      if (holds(partition.adding, id) && id != partition.leader) continue;
      kept.replicas.push_back(id);
      if (holds(partition.isr, id) || holds(partition.elr, id)) kept.complete.push_back(id);
    }
    entry.last_epoch = std::max(entry.last_epoch, partition.leader_epoch);
  }
  entry.config.erase(std::string(kDeletedCopyOf));
  if (mirror_role(image, topic.id) == MirrorRole::copy)
    entry.config.emplace(kDeletedCopyOf, find_mirror(image, find_mirrored(image, topic.id)->mirror)->source_cluster);
  note_size(entry, loads.of(topic.id), context.now.monotonic);
  add_level_in_use(records, image, kTieringLevel);
  add(records, TrashRecord{topic.id, std::move(entry)});
  return true;
}

bool expire_trash(std::vector<machine::Record>& records, const ControllerState& state, const DecisionContext& context) {
  const ClusterImage& image = state.image();
  if (recovery_of(image).trash.empty()) return false;
  const int64_t retention_ms = trash_retention_ms(image, context.config);
  const int64_t percent = effective_broker_int(image, kTrashDiskPercent, context.config);
  std::vector<const TrashedTopic*> newest_first, on_full_disks;
  for (const auto& [id, topic] : recovery_of(image).trash) {
    const bool is_undeleted = !topic->successor.is_zero();
    if (is_undeleted ? is_handed_over(image, *topic, context.now.earliest_ms())
                     : context.now.earliest_ms() - topic->deleted_ms >= retention_ms) {
      add_purge(records, *topic);
    } else if (!is_undeleted) {
      newest_first.push_back(topic.get());
    }
  }
  std::stable_sort(newest_first.begin(), newest_first.end(),
                   [](const auto* a, const auto* b) { return a->deleted_ms > b->deleted_ms; });
  const auto purge = [&](const TrashedTopic& topic, const char* why) {
    kTrashLog.warn("purging a deleted topic early", {{"topic", topic.name}, {"why", why}});
    add_purge(records, topic);
  };
  size_t topics = 0, partitions = 0;
  for (const TrashedTopic* topic : newest_first) {
    partitions += topic->partitions.size();
    if (++topics > kTrashedTopicsMax || partitions > kTrashedPartitionsMax) {
      purge(*topic, "the trash is full");
    } else if (has_disk_above(state, *topic, std::max(percent, kFullDiskPercent))) {
      purge(*topic, "a disk is almost full");
    } else if (has_disk_above(state, *topic, percent)) {
      on_full_disks.push_back(topic);
    }
  }
  if (state.purged_at && context.now.monotonic - *state.purged_at < kPurgePause) return false;
  for (size_t i = on_full_disks.size() / 2; i < on_full_disks.size(); ++i)
    purge(*on_full_disks[i], "a disk is above millrace.trash.disk.percent");
  return !on_full_disks.empty();
}

Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const UndeleteTopic& command,
                  const DecisionContext& context) {
  const TrashedTopic* const trashed = find_trashed(image, command.id);
  if (trashed == nullptr) return not_in_trash(command.id);
  if (!trashed->successor.is_zero()) {
    const TopicImage* const done = image.find_topic(trashed->successor);
    return done != nullptr && done->name == command.name ? ok() : not_in_trash(command.id);
  }
  TRY(check_new_topic_name(image, command.name));
  if (is_in_former_store(image, *trashed))
    return Error{Errc::policy_violation, "the topic's records are in a bucket that the cluster no longer uses"};
  if (const int32_t lost = lost_partitions(image, *trashed); lost != 0 && !command.allows_partial) {
    return Error{Errc::policy_violation,
                 std::to_string(lost) + " of the topic's " + std::to_string(trashed->partitions.size()) +
                     " partitions have lost all in-sync replicas, because brokers or disks were removed"};
  }
  TopicImage topic{.id = context.new_uuid(), .name = command.name, .partitions = {}, .config = trashed->config};
  topic.config[std::string(kFirstEpoch)] = std::to_string(trashed->last_epoch.value() + 1);
  topic.config.erase(std::string(kDeletedBytes));
  topic.config.erase(std::string(kDeletedCopyOf));
  if (find_restore(image, restore_id_of(topic)) == nullptr) topic.config.erase(std::string(kRestoreId));
  for (size_t i = 0; i < trashed->partitions.size(); ++i) {
    TRY_ASSIGN(topic.partitions.emplace_back(), revived_partition(image, *trashed, i, context.now.wall_ms));
  }
  // A broker that has missed an earlier undeletion still has the logs under an even older ID.
  for (const auto& [id, entry] : recovery_of(image).trash) {
    if (id != command.id && entry->successor != command.id) continue;
    add(records, TrashRecord{id, TrashedTopic{.id = id,
                                              .name = entry->name,
                                              .deleted_ms = entry->deleted_ms,
                                              .last_epoch = entry->last_epoch,
                                              .successor = topic.id,
                                              .undeleted_ms = context.now.wall_ms}});
  }
  add_whole_topic(records, topic);
  return ok();
}

Status add_change(std::vector<machine::Record>& records, const ClusterImage& image, const PurgeTopic& command,
                  const DecisionContext& /*context*/) {
  const TrashedTopic* const trashed = find_trashed(image, command.id);
  if (trashed == nullptr || !trashed->successor.is_zero()) return not_in_trash(command.id);
  add_purge(records, *trashed);
  return ok();
}

}  // namespace millrace::metadata
