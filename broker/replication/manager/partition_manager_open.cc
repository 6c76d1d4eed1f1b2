// PartitionManager: opens logs.

#include <algorithm>
#include <thread>
#include <utility>

#include "broker/metadata/image/tiers.h"
#include "broker/metadata/state/partition_rules.h"
#include "broker/replication/logger.h"
#include "broker/replication/manager/partition_manager_state.h"
#include "broker/replication/partition_config.h"
#include "broker/storage/disk/bad_blocks.h"
#include "broker/storage/segment/segment_file.h"
#include "broker/storage/storage_config.h"

namespace millrace::replication {

namespace {

// How long a leader tries to open a log while it lacks disk space or file descriptors, before it hands over.
constexpr Duration kShortagePatience = std::chrono::seconds(5);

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
  const io::WaitsForDisk waits;
  auto state = std::make_unique<State>(options);
  const storage::LogDir& dir = *state->options.dir;
  state->image = image;
  state->cleaner_pace.set(*image, state->options.config);
  const metadata::BrokerImage* const self = image->find_broker(options.config.self);
  const int64_t epoch = self != nullptr ? self->epoch : -1;
  const bool rewrites = dir.may_have_unwritten_pages();
  if (!rewrites) TRY(dir.mark_running(epoch));
  Checkpoints last;
  TRY_ASSIGN(last.recovery_points, dir.read_recovery_points());
  TRY_ASSIGN(last.log_starts, dir.read_log_starts());
  TRY_ASSIGN(last.cleaner_offsets, dir.read_cleaner_offsets());
  TRY_ASSIGN(last.high_watermarks, dir.read_high_watermarks());
  {
    MutexLock lock(state->checkpoint_mutex);
    state->written_high_watermarks = last.high_watermarks;
  }
  if (options.open_volume) state->volume = options.open_volume(dir.path());
  TRY(state->open_journal());
  TRY(state->load_trash());
  TRY(state->remove_unassigned_logs(last));
  TRY(state->drop_absent_logs(last));
  const auto offset_of = [](const storage::OffsetCheckpoint& offsets, const TopicPartition& id) {
    const auto at = offsets.find({id.topic, id.partition});
    return at == offsets.end() ? Offset{0} : at->second;
  };

  std::vector<Opening> openings;
  PartitionConfigs configs(*image, state->options.config);
  for (const auto& [name, topic] : image->topics()) {
    const PartitionConfig config = configs.of(*topic);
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
                          .is_trusted = dir.has_everything() && !dir.was_clean(),
                          .recovery_point = offset_of(last.recovery_points, id),
                          .log_start = offset_of(last.log_starts, id),
                          .cleaned_to = offset_of(last.cleaner_offsets, id),
                          .high_watermark = offset_of(last.high_watermarks, id),
                          .lost_epoch = dir.has_everything() || topic->partitions[i].replicas.size() <= 1
                                            ? kNoLeaderEpoch
                                            : topic->partitions[i].leader_epoch});
    }
  }
  const size_t count = openings.size();
  state->open_all(std::move(openings));
  state->has_started = true;
  if (rewrites && state->missing.empty()) TRY(dir.mark_running(epoch));
  is_logged(state->write_checkpoints());
  kLog.info("partitions opened",
            {{"count", count - state->missing.size()}, {"failed", state->missing.size()}, {"clean", dir.was_clean()}});
  return std::unique_ptr<PartitionManager>(new PartitionManager(std::move(state)));
}

// A checkpoint is written together with the data directory's entries, so a log without an entry was removed afterwards.
Status PartitionManager::State::drop_absent_logs(Checkpoints& checkpoints) {
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, options.fs->list(options.dir->path()));
  std::set<std::string_view> present;
  for (const io::DirectoryEntry& entry : entries) present.insert(entry.name);
  for (storage::OffsetCheckpoint* offsets : checkpoints.all()) {
    for (auto& [key, offset] : *offsets) {
      if (offset == Offset{0} || present.contains(storage::partition_directory_name(key.first, key.second))) continue;
      outdated.insert({key.first, key.second});
      offset = Offset{0};
    }
  }
  return ok();
}

// Writes the checkpoints while `openings` are neither open nor missing.
Status PartitionManager::State::renew_checkpoints(const std::vector<Opening>& openings) {
  has_noted_missing = true;
  {
    const MutexLock lock(checkpoint_mutex);
    for (const Opening& opening : openings) {
      if (!unremoved.contains(opening.id)) unopened.set(opening);
    }
  }
  return write_checkpoints();
}

void PartitionManager::State::add_retries(std::vector<Opening>& openings) {
  const bool rests = options.clock->now() < rests_until;
  for (auto at = missing.begin(); at != missing.end();) {
    if (rests && at->second.was_slow) {
      must_retry = true;
      ++at;
    } else {
      openings.push_back(std::move(missing.extract(at++).mapped()));
    }
  }
}

// Changes of metadata wait while logs are opened, so slow attempts that fail may take only a tenth of the time.
void PartitionManager::State::rest_after(Duration failed_attempts) {
  constexpr Duration kRestMax = std::chrono::minutes(10);
  rests_until = std::max(rests_until, options.clock->now() + std::min<Duration>(9 * failed_attempts, kRestMax));
}

void PartitionManager::State::open_all(std::vector<Opening> openings) {
  const bool has_openings = !openings.empty();
  const size_t in_trash = trashed.size();
  openings = open_or_vacate(std::move(openings));
  while (!openings.empty()) openings = open_or_vacate(std::move(openings));  // once: their directories are gone
  if (trashed.size() != in_trash) is_logged(write_checkpoints());
  if (has_openings && options.listener != nullptr) options.listener->on_opened();
}

// A directory may belong to an earlier topic of the same name, whose deletion this broker has missed. Removes such
// logs, and returns their partitions unopened.
std::vector<Opening> PartitionManager::State::open_or_vacate(std::vector<Opening> openings) {
  const TimePoint began = options.clock->now();
  const std::vector<Status> prepared = prepare(openings);
  std::vector<Duration> took(openings.size(), options.clock->now() - began);
  std::vector<Result<std::shared_ptr<Partition>>> opened(openings.size(), std::shared_ptr<Partition>());
  run_parallel(options.threads, openings.size(), [&](size_t i) {
    const TimePoint start = options.clock->now();
    opened[i] = prepared[i] ? open_one(openings[i]) : prepared[i].error();
    if (prepared[i] && !opened[i] && clear_unreadable(openings[i], opened[i].error()))
      opened[i] = open_one(openings[i]);
    if (prepared[i]) took[i] = options.clock->now() - start;
  });
  constexpr Duration kSlowOpening = std::chrono::milliseconds(100);
  Duration lost{};
  std::vector<Opening> vacated;
  for (size_t i = 0; i < openings.size(); ++i) {
    Opening& opening = openings[i];
    if (!prepared[i]) must_retry = true;
    opening.was_slow = took[i] > kSlowOpening;
    if (!opened[i] && opening.was_slow) lost += took[i];
    if (opened[i]) {
      table.insert(std::move(*opened[i]));
    } else if (opened[i].error().code != Errc::cluster_mismatch) {
      postpone(std::move(opening), opened[i].error());
    } else if (const Status moved = vacate(opening); !moved) {
      postpone(std::move(opening), moved.error());
    } else {
      vacated.push_back(std::move(opening));
    }
  }
  rest_after(std::min<Duration>(lost, options.clock->now() - began));  // attempts run in parallel
  if (has_noted_missing || !missing.empty()) note_missing();           // may wait for a write of checkpoints
  return vacated;
}

// A bad sector would keep a log from opening for ever. As zeros, it is corruption, which the leader's records repair.
// Invariant: the error has lasted, another broker leads, and no election counts on this replica.
bool PartitionManager::State::clear_unreadable(Opening& opening, const Error& error) {
  const metadata::PartitionImage& state = opening.state;
  const std::chrono::milliseconds patience(config_int(*options.config.static_values, storage::kDiskTimeoutMs));
  const TimePoint now = options.clock->now();
  opening.withdraws = false;
  opening.unreadable_since =
      error.code == Errc::io ? std::optional(opening.unreadable_since.value_or(now)) : std::nullopt;
  if (now < opening.unreadable_since.value_or(now) + patience) return false;
  if (state.leader == kNoBroker || metadata::holds(state.isr, options.config.self)) return false;
  const std::string directory = path_of(opening.id);
  for (const io::DirectoryEntry& entry : options.fs->list(directory).value_or(std::vector<io::DirectoryEntry>())) {
    const std::string path = io::join_path(directory, entry.name);
    if (entry.name == "partition.metadata" || error.context.find(path) == std::string::npos) continue;
    const std::vector<uint64_t> bad = storage::find_bad_blocks(*options.fs, path).value_or(std::vector<uint64_t>());
    if (bad.empty()) continue;
    opening.withdraws = metadata::holds(state.elr, options.config.self);
    if (opening.withdraws) return false;
    opening.is_trusted = opening.clean = false;
    // Recovery does not verify the records of older segments.
    const std::optional<Offset> base = storage::parse_segment_name(entry.name, storage::kLogSuffix);
    if (base && !storage::Log::mark_damaged(*options.fs, directory, *base)) return false;
    if (!storage::clear_blocks(*options.fs, path, bad)) return false;
    kLog.error("replaced unreadable blocks with zeros; the leader sends their records again",
               {{"file", path}, {"blocks", bad.size()}});
    return true;
  }
  return false;
}

Status PartitionManager::State::vacate(Opening& opening) {
  const Removal log{.log_start = opening.log_start, .recovery_point = opening.recovery_point};
  start_over(opening);
  return remove_log(opening.id, log);
}

void PartitionManager::State::start_over(Opening& opening) {
  opening.recovery_point = opening.log_start = opening.cleaned_to = opening.high_watermark = Offset{0};
  outdated.insert(opening.id);
}

void PartitionManager::State::postpone(Opening opening, const Error& error) {
  const bool is_transient = is_shortage(error.code);
  if (error.code == Errc::io) options.dir->distrust();  // A flush of the recovery may have failed.
  if (is_transient) must_retry = true;
  if (!opening.give_up_at) {
    opening.give_up_at = options.clock->now() + (is_transient ? kShortagePatience : Duration());
    kLog.error("could not open a log; the broker keeps trying",
               {{"topic", opening.id.topic}, {"partition", opening.id.partition}, {"error", error.to_string()}});
  }
  TopicPartition id = opening.id;
  missing.insert_or_assign(std::move(id), std::move(opening));
}

void Checkpoints::erase(const TopicPartition& id) {
  for (storage::OffsetCheckpoint* offsets : all()) offsets->erase({id.topic, id.partition});
}

void Checkpoints::set(const TopicPartition& id, const Removal& log) {
  recovery_points[{id.topic, id.partition}] = log.recovery_point;
  log_starts[{id.topic, id.partition}] = log.log_start;
}

void Checkpoints::set(const Opening& opening) {
  erase(opening.id);
  const std::pair key(opening.id.topic, opening.id.partition);
  recovery_points[key] = opening.recovery_point;
  log_starts[key] = opening.log_start;
  if (opening.cleaned_to > Offset{0}) cleaner_offsets[key] = opening.cleaned_to;
  if (opening.high_watermark > Offset{0}) high_watermarks[key] = opening.high_watermark;
}

void PartitionManager::State::note_missing() {
  has_noted_missing = !missing.empty();
  unopened_count = static_cast<int32_t>(missing.size());
  unopened_led = static_cast<int32_t>(std::count_if(
      missing.begin(), missing.end(), [&](const auto& one) { return one.second.state.leader == options.config.self; }));
  MutexLock lock(checkpoint_mutex);
  unopened = {};
  for (const auto& [id, opening] : missing) unopened.set(opening);
  for (const auto& [id, log] : unremoved) unopened.set(id, log);
}

// The broker has registered with complete logs, and can take that back only until the controller unfences it.
Status PartitionManager::State::note_loss(const TopicPartition& id) {
  options.dir->distrust();
  if (has_started && !has_lost_records)
    return Error{Errc::corrupt, "the disk has lost records; check the disk, then restart the broker"};
  has_lost_records = true;
  kLog.error("the disk has lost records, although it stayed mounted; other replicas take precedence",
             {{"topic", id.topic}, {"partition", id.partition}});
  return ok();
}

Result<std::shared_ptr<Partition>> PartitionManager::State::open_one(const Opening& opening) {
  if (Status replayed = replay_journal(storage::partition_directory_name(opening.id.topic, opening.id.partition));
      !replayed) {
    const std::optional<Uuid> owner = storage::read_topic_id(*options.fs, path_of(opening.id)).value_or(std::nullopt);
    if (!owner || owner == opening.topic_id) return std::move(replayed).error();  // another topic's log is set aside
  }
  const metadata::RemoteLogPointer remote = find_remote_log(*image, {opening.config.log.tier.id, opening.id.partition});
  Result<std::unique_ptr<storage::Log>> log = storage::Log::open(
      *options.fs,
      {.directory = path_of(opening.id),
       .topic = opening.id.topic,
       .partition = opening.id.partition,
       .topic_id = opening.topic_id,
       .copy_id = opening.config.copy_id,
       .config = opening.config.log,
       .clock = options.clock,
       .clean_shutdown = opening.clean,
       .recovery_point = opening.recovery_point,
       .log_start = opening.log_start,
       .cleaned_to = opening.cleaned_to,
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
       .remote_end = remote != nullptr ? remote->end() : Offset{0},
       // A log from the trash may be older than the failure's record in the data directory.
       .rewrites = options.dir->may_have_unwritten_pages() || opening.was_trashed,
       .on_loss = opening.is_trusted ? std::function([this, id = opening.id] { return note_loss(id); }) : nullptr,
       .written_to = opening.high_watermark});
  if (!log) return std::move(log).error();
  auto partition = std::make_shared<Partition>(PartitionOptions{.id = opening.id,
                                                                .topic_id = opening.topic_id,
                                                                .self = options.config.self,
                                                                .config = opening.config,
                                                                .listener = options.listener,
                                                                .flusher = options.flusher,
                                                                .clock = options.clock,
                                                                .isr_watch = options.isr_watch,
                                                                .tail_budget = &tail_budget,
                                                                .has_seen_damage = &has_seen_failure,
                                                                .high_watermark = opening.high_watermark,
                                                                .lost_epoch = opening.lost_epoch},
                                               std::move(*log));
  give_remote_log(*partition, opening.config.log.tier.id);
  partition->set_state(opening.state);
  return partition;
}

}  // namespace millrace::replication
