// PartitionManager: opens logs, and deletes those of removed partitions.

#include <algorithm>
#include <thread>
#include <utility>

#include "broker/replication/logger.h"
#include "broker/replication/partition_config.h"
#include "broker/replication/partition_manager_state.h"
#include "broker/storage/storage_config.h"

namespace millrace::replication {

namespace {

// How long a leader tries to open a log while it lacks disk space or file descriptors, before it hands over.
constexpr Duration kShortagePatience = std::chrono::seconds(5);

// Renames a directory to `stem` + `suffix`, with a number in between if that name is taken. Returns the new path.
Result<std::string> rename_to_free_name(const PartitionManagerOptions& options, const std::string& from,
                                        const std::string& stem, std::string_view suffix) {
  for (int attempt = 0;; ++attempt) {
    std::string to = io::join_path(options.dir->path(), stem);
    to.append(attempt == 0 ? "" : "." + std::to_string(attempt)).append(suffix);
    TRY_ASSIGN(const bool taken, options.fs->exists(to));
    if (taken) continue;
    TRY(options.fs->rename(from, to));
    return to;
  }
}

// A replica can return and leave again before its earlier files are deleted.
Result<std::string> mark_deleted(const PartitionManagerOptions& options, const std::string& from, const Uuid& topic,
                                 PartitionIndex partition) {
  return rename_to_free_name(options, from, topic.to_string() + "-" + std::to_string(partition.value()),
                             kDeletedSuffix);
}

}  // namespace

void run_parallel(size_t threads, size_t count, const std::function<void(size_t)>& work) {
  std::atomic<size_t> next{0};
  const auto loop = [&] {
    for (size_t i = next.fetch_add(1); i < count; i = next.fetch_add(1)) work(i);
  };
  std::vector<std::thread> helpers;
  for (size_t i = 1; i < std::min(threads, count); ++i) helpers.emplace_back(loop);
  loop();
  for (std::thread& helper : helpers) helper.join();
}

Result<std::unique_ptr<PartitionManager>> PartitionManager::open(PartitionManagerOptions options,
                                                                 metadata::ImagePointer image) {
  auto state = std::make_unique<State>(options);
  const storage::LogDir& dir = *state->options.dir;
  state->image = image;
  state->cleaner_pace.set(*image, state->options.config);
  if (const metadata::BrokerImage* self = image->find_broker(options.config.self)) TRY(dir.mark_running(self->epoch));
  TRY_ASSIGN(storage::OffsetCheckpoint recovery_points, dir.read_recovery_points());
  TRY_ASSIGN(storage::OffsetCheckpoint log_starts, dir.read_log_starts());
  TRY_ASSIGN(const storage::OffsetCheckpoint cleaner_offsets, dir.read_cleaner_offsets());
  TRY_ASSIGN(const storage::OffsetCheckpoint high_watermarks, dir.read_high_watermarks());
  {
    MutexLock lock(state->checkpoint_mutex);
    state->written_high_watermarks = high_watermarks;
  }
  std::set<TopicPartition> vacated;
  TRY(state->load_trash(log_starts, recovery_points, vacated));
  TRY(state->set_strays_aside());
  const auto offset_of = [&vacated](const storage::OffsetCheckpoint& offsets, const TopicPartition& id) {
    const auto at = offsets.find({id.topic, id.partition});
    return at == offsets.end() || vacated.contains(id) ? Offset{0} : at->second;
  };

  std::vector<Opening> openings;
  for (const auto& [name, topic] : image->topics()) {
    const PartitionConfig config = partition_config(*image, *topic, state->options.config);
    if (config.log.is_tiered()) state->tiered_topics[config.log.tier.id] = topic->id;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      if (!state->is_here(topic->partitions[i])) continue;
      if (topic->partitions[i].seeks_longest_log()) {
        state->note_seeking(topic->id, PartitionIndex{static_cast<int32_t>(i)}, true);
      }
      const TopicPartition id{name, PartitionIndex{static_cast<int32_t>(i)}};
      openings.push_back({.id = id,
                          .topic_id = topic->id,
                          .config = config,
                          .state = topic->partitions[i],
                          .was_left = true,
                          .clean = dir.was_clean(),
                          .recovery_point = offset_of(recovery_points, id),
                          .log_start = offset_of(log_starts, id),
                          .cleaned_to = offset_of(cleaner_offsets, id),
                          .high_watermark = offset_of(high_watermarks, id),
                          .lost_epoch = dir.has_everything() || topic->partitions[i].replicas.size() <= 1
                                            ? kNoLeaderEpoch
                                            : topic->partitions[i].leader_epoch});
    }
  }
  const size_t count = openings.size();
  state->open_all(std::move(openings));
  state->write_checkpoints();
  kLog.info("partitions opened",
            {{"count", count - state->missing.size()}, {"failed", state->missing.size()}, {"clean", dir.was_clean()}});
  return std::unique_ptr<PartitionManager>(new PartitionManager(std::move(state)));
}

// Directories that do not belong to the image's partitions may hold data that is needed: a user put them here, or the
// image was lost.
Status PartitionManager::State::set_strays_aside() {
  TRY_ASSIGN(const std::vector<storage::PartitionDirectory> found, options.dir->list_partitions());
  for (const storage::PartitionDirectory& directory : found) {
    if (directory.topic == metadata::kMetadataTopic) continue;
    const metadata::PartitionImage* placed = image->find_partition(directory.topic, directory.partition);
    if (placed == nullptr || !is_here(*placed)) TRY(set_aside(directory));
  }
  return ok();
}

Status PartitionManager::State::set_aside(const storage::PartitionDirectory& directory) {
  const std::string& name = directory.name;
  const std::string from = io::join_path(options.dir->path(), name);
  const Result<std::optional<Uuid>> read = storage::read_topic_id(*options.fs, from);
  const std::optional<Uuid> topic = read ? *read : std::nullopt;
  if (topic && options.gone.has(*topic, directory.partition, options.dir->last_epoch())) {
    kLog.info("removing the log of a partition that was deleted or moved while this broker was down",
              {{"directory", name}, {"topic_id", topic->to_string()}});
    TRY(mark_deleted(options, from, *topic, directory.partition));
    return ok();
  }
  TRY_ASSIGN(const std::string to, rename_to_free_name(options, from, name, kStraySuffix));
  TRY(options.fs->flush_directory(options.dir->path()));
  kLog.warn("renamed a log directory that belongs to no partition of this broker",
            {{"directory", name}, {"renamed_to", to}});
  return ok();
}

void PartitionManager::State::open_all(std::vector<Opening> openings) {
  std::vector<std::shared_ptr<Partition>> opened(openings.size());
  const size_t in_trash = trashed.size();
  std::vector<Status> taken;
  for (Opening& opening : openings) taken.push_back(take_from_trash(opening));
  run_parallel(options.threads, openings.size(), [&](size_t i) {
    Result<std::shared_ptr<Partition>> partition = taken[i] ? open_one(openings[i]) : taken[i].error();
    if (partition) {
      opened[i] = std::move(*partition);
      return;
    }
    const bool is_transient = is_shortage(partition.error().code);
    if (is_transient) lacks_room = true;
    if (openings[i].give_up_at) return;
    openings[i].give_up_at = options.clock->now() + (is_transient ? kShortagePatience : Duration());
    kLog.error(
        "could not open a log; retrying at the next change of metadata, and every few seconds while disk space or file "
        "descriptors are short",
        {{"topic", openings[i].id.topic},
         {"partition", openings[i].id.partition},
         {"error", partition.error().to_string()}});
  });
  for (size_t i = 0; i < openings.size(); ++i) {
    if (opened[i] != nullptr) {
      table.insert(std::move(opened[i]));
    } else {
      TopicPartition id = openings[i].id;
      missing.insert_or_assign(std::move(id), std::move(openings[i]));
    }
  }
  if (has_noted_missing || !missing.empty()) note_missing();  // may wait for a write of checkpoints
  if (trashed.size() != in_trash) write_checkpoints();
  if (!openings.empty() && options.listener != nullptr) options.listener->on_opened();
}

void PartitionManager::State::note_missing() {
  has_noted_missing = !missing.empty();
  unopened_count = static_cast<int32_t>(missing.size());
  unopened_led = static_cast<int32_t>(std::count_if(
      missing.begin(), missing.end(), [&](const auto& one) { return one.second.state.leader == options.config.self; }));
  MutexLock lock(checkpoint_mutex);
  unopened = {};
  for (const auto& [id, opening] : missing) {
    const std::pair key(id.topic, id.partition);
    unopened.recovery_points[key] = opening.recovery_point;
    unopened.log_starts[key] = opening.log_start;
    if (opening.cleaned_to > Offset{0}) unopened.cleaner_offsets[key] = opening.cleaned_to;
    if (opening.high_watermark > Offset{0}) unopened.high_watermarks[key] = opening.high_watermark;
  }
}

Result<std::shared_ptr<Partition>> PartitionManager::State::open_one(const Opening& opening) {
  const metadata::RemoteLogPointer remote = find_remote_log(*image, {opening.config.log.tier.id, opening.id.partition});
  const auto open_log = [&](bool is_new) {
    return storage::Log::open(
        *options.fs,
        {.directory = path_of(opening.id),
         .topic = opening.id.topic,
         .partition = opening.id.partition,
         .topic_id = opening.topic_id,
         .config = opening.config.log,
         .clock = options.clock,
         .clean_shutdown = opening.clean && !is_new,
         .recovery_point = is_new ? Offset{0} : opening.recovery_point,
         .log_start = is_new ? Offset{0} : opening.log_start,
         .cleaned_to = is_new ? Offset{0} : opening.cleaned_to,
         .files = options.files,
         .metrics = options.metrics,
         .reserve = &options.dir->reserve(),
         .producers_max = static_cast<size_t>(config_int(*options.config.static_values, storage::kProducersMax)),
         .on_offline =
             [this] {
               options.dir->distrust();
               has_seen_failure = true;
             },
         .remote_start = remote != nullptr ? remote->start : Offset{0},
         .remote_end = remote != nullptr ? remote->end() : Offset{0}});
  };
  bool fresh = false;
  Result<std::unique_ptr<storage::Log>> log = open_log(fresh);
  if (!log && log.error().code == Errc::cluster_mismatch) {
    // The directory belongs to an earlier topic of the same name, whose deletion this broker has missed.
    TRY(set_aside({storage::partition_directory_name(opening.id.topic, opening.id.partition), opening.id.topic,
                   opening.id.partition}));
    fresh = true;
    log = open_log(fresh);
  }
  if (!log) return std::move(log).error();
  auto partition =
      std::make_shared<Partition>(PartitionOptions{.id = opening.id,
                                                   .topic_id = opening.topic_id,
                                                   .self = options.config.self,
                                                   .config = opening.config,
                                                   .listener = options.listener,
                                                   .flusher = options.flusher,
                                                   .clock = options.clock,
                                                   .isr_watch = options.isr_watch,
                                                   .tail_budget = &tail_budget,
                                                   .has_seen_damage = &has_seen_failure,
                                                   .high_watermark = fresh ? Offset{0} : opening.high_watermark,
                                                   .lost_epoch = opening.lost_epoch},
                                  std::move(*log));
  give_remote_log(*partition, opening.config.log.tier.id);
  partition->set_state(opening.state);
  return partition;
}

// The rename makes the deletion atomic. After a crash, the next start finds the rest by its name.
void PartitionManager::State::remove_partition(const std::shared_ptr<Partition>& partition) {
  table.erase(*partition);
  const int64_t delay_ms = partition->file_delete_delay_ms();
  const PartitionOffsets offsets = partition->offsets_of_log().value_or({});
  partition->abandon();
  if (keep_in_trash(partition->id(),
                    {partition->topic_id(), partition->id().partition, offsets.log_start, offsets.flushed}))
    return;
  const Result<std::string> renamed =
      mark_deleted(options, path_of(partition->id()), partition->topic_id(), partition->id().partition);
  if (!renamed) {
    kLog.error("could not rename the log directory of a deleted partition; the next start renames it",
               {{"topic", partition->id().topic},
                {"partition", partition->id().partition},
                {"error", renamed.error().to_string()}});
    return;
  }
  kLog.info("partition deleted", {{"topic", partition->id().topic}, {"partition", partition->id().partition}});
  remove_later({*renamed}, delay_ms);
}

}  // namespace millrace::replication
