// PartitionManager: work in the background.

#include <algorithm>
#include <utility>

#include "broker/replication/backed_up_log.h"
#include "broker/replication/logger.h"
#include "broker/replication/manager/partition_manager_state.h"
#include "broker/replication/replication_config.h"

namespace millrace::replication {

namespace {

std::chrono::milliseconds interval(const PartitionManagerOptions& options, const ConfigKey& key) {
  return std::chrono::milliseconds(config_int(*options.config.static_values, key));
}

constexpr std::chrono::seconds kSpaceInterval{1};  // between checks of a disk that was full

}  // namespace

void PartitionManager::start() {
  state_->options.background->post([state = state_.get()] {
    state->remove_left_over();
    state->measure_strays();
    state->schedule_retention();
    state->schedule_checkpoint(kRecoveryCheckpointIntervalMs, &State::write_recovery_points,
                               state->recovery_point_scan);
    state->schedule_checkpoint(kLogStartCheckpointIntervalMs, &State::write_log_starts, state->log_start_scan);
    state->schedule_high_watermark_checkpoint();
    state->schedule_cleaning();
    state->watch_reserve();
  });
}

io::DiskThreads& PartitionManager::disk_threads() const { return *state_->options.disk; }

void PartitionManager::State::run_on_disk_thread(Duration delay, std::function<void()> task) {
  options.background->post([this, delay, task = std::move(task)] {
    const auto post = [this, task] { options.disk->post(io::DiskThreads::Queue::maintenance, task); };
    if (delay == Duration{}) return post();
    options.background->run_after(delay, post);
  });
}

void PartitionManager::State::schedule_retention() {
  run_on_disk_thread(interval(options, kRetentionCheckIntervalMs), [this] {
    enforce_retention();
    measure_strays();
    schedule_retention();
  });
}

void PartitionManager::State::schedule_checkpoint(const ConfigKey& period, Status (State::*write)(),
                                                  PartitionScan& scan) {
  options.background->run_after(interval(options, period), [this, &period, write, &scan] {
    if (scan.has_changes(table.all()) && !(this->*write)()) scan = {};
    schedule_checkpoint(period, write, scan);
  });
}

void PartitionManager::State::schedule_high_watermark_checkpoint() {
  options.background->run_after(interval(options, kHighWatermarkCheckpointIntervalMs), [this] {
    is_logged(update_high_watermarks());
    inherited_scan.visit(table.all(), [](const auto& partition) { return partition->backup().retry_inherited(); });
    schedule_high_watermark_checkpoint();
  });
}

void PartitionManager::State::watch_reserve() {
  options.background->run_after(kSpaceInterval, [this] {
    const bool has_space = options.dir->reserve().take_again();
    const bool is_due = is_opening_due();
    if ((must_retry.exchange(false) || has_space || is_due) && options.on_space) options.on_space();
    if (has_seen_failure) count_failed();
    watch_reserve();
  });
}

// The pauses grow, because an attempt may read much of a log and delays changes of metadata.
bool PartitionManager::State::is_opening_due() {
  if (unopened_count == 0) {
    opening_backoff.reset();
    opening_due = {};
    return false;
  }
  const TimePoint now = options.clock->now();
  if (now < opening_due) return false;
  opening_due = now + opening_backoff.next();
  return true;
}

void PartitionManager::State::count_failed() {
  int32_t failed = 0, led = 0;
  for (const std::shared_ptr<Partition>& partition : table.all()) {
    const PartitionSummary summary = partition->summary();
    if (!summary.is_offline && !summary.is_damaged) continue;
    ++failed;
    led += summary.leads ? 1 : 0;
  }
  failed_count = failed;
  failed_led = led;
}

void PartitionManager::State::enforce_retention() {
  for (const std::shared_ptr<Partition>& partition : table.all()) {
    if (stopping) return;
    Result<storage::Log::RetentionWork> work = partition->enforce_retention();
    if (!work) {
      if (work.error().code == Errc::unknown_topic_or_partition) continue;  // deleted meanwhile
      kLog.warn("could not apply retention to a log", {{"topic", partition->id().topic},
                                                       {"partition", partition->id().partition},
                                                       {"error", work.error().to_string()}});
      continue;
    }
    if (work->segments == 0) continue;
    kLog.info(
        "segments removed by retention",
        {{"topic", partition->id().topic}, {"partition", partition->id().partition}, {"segments", work->segments}});
    remove_later(std::move(work->delete_paths), partition->file_delete_delay_ms());
  }
}

void PartitionManager::State::remove_later(std::vector<std::string> paths, int64_t delay_ms) {
  options.background->post([this, paths = std::move(paths), delay_ms]() mutable {
    options.background->run_after(std::chrono::milliseconds(delay_ms), [this, paths = std::move(paths)] {
      for (const std::string& path : paths) {
        if (stopping) return;  // the next start removes what is left
        if (const Status removed = options.fs->remove_all(path); !removed) {
          kLog.warn("could not delete a file or directory", {{"path", path}, {"error", removed.error().to_string()}});
        }
      }
    });
  });
}

void PartitionManager::State::remove_left_over() {
  Result<std::vector<std::string>> deleted = options.dir->list_deleted();
  if (!deleted) {
    kLog.warn("could not list the deleted logs of earlier runs", {{"error", deleted.error().to_string()}});
  } else if (!deleted->empty()) {
    remove_later(std::move(*deleted), kLeftOverDelayMs);
  }
}

// The broker never deletes strays. This reports their size, so that the user notices them.
void PartitionManager::State::measure_strays() {
  const std::string& root = options.dir->path();
  const auto directories = options.fs->list(root);
  if (!directories) return;
  uint64_t bytes = 0;
  for (const io::DirectoryEntry& directory : *directories) {
    if (!directory.is_directory || !directory.name.ends_with(kStraySuffix)) continue;
    const std::string path = io::join_path(root, directory.name);
    const auto files = options.fs->list(path);
    if (!files) continue;
    for (const io::DirectoryEntry& one : *files) {
      const auto file = options.fs->open(io::join_path(path, one.name), io::OpenMode::read);
      if (file) bytes += (*file)->size().value_or(0);
    }
  }
  stray_bytes.store(bytes, std::memory_order_relaxed);
}

Status PartitionManager::State::write_checkpoints() {
  for (const Status& written :
       {write_recovery_points(), write_log_starts(), write_cleaner_offsets(), write_high_watermarks()}) {
    if (!written) return written;
  }
  outdated.clear();
  return ok();
}

Status PartitionManager::State::write_recovery_points() {
  MutexLock lock(checkpoint_mutex);
  storage::OffsetCheckpoint offsets = unopened.recovery_points;
  for (const auto& partition : table.all()) {
    const Result<PartitionOffsets> at = partition->offsets_of_log();
    if (at) offsets[{partition->id().topic, partition->id().partition}] = at->flushed;
  }
  Status written = options.dir->write_recovery_points(offsets);
  if (!written) kLog.warn("could not write the recovery points", {{"error", written.error().to_string()}});
  return written;
}

Status PartitionManager::State::write_log_starts() {
  MutexLock lock(checkpoint_mutex);
  storage::OffsetCheckpoint offsets = unopened.log_starts;
  std::vector<std::pair<std::shared_ptr<Partition>, Offset>> kept;
  for (const auto& partition : table.all()) {
    const Result<PartitionOffsets> at = partition->offsets_of_log();
    if (!at) continue;
    offsets[{partition->id().topic, partition->id().partition}] = at->log_start;
    kept.emplace_back(partition, at->log_start);
  }
  Status written = options.dir->write_log_starts(offsets);
  if (!written) kLog.warn("could not write the start offsets of logs", {{"error", written.error().to_string()}});
  if (written) {
    for (const auto& [partition, log_start] : kept) partition->note_kept_start(log_start);
  }
  return written;
}

// Skips partitions with a single replica: their leader finds the high watermark without a checkpoint.
Status PartitionManager::State::write_high_watermarks() {
  MutexLock lock(checkpoint_mutex);
  storage::OffsetCheckpoint offsets = unopened.high_watermarks;
  for (const auto& partition : table.all()) {
    if (!partition->is_replicated()) continue;
    const Result<PartitionOffsets> at = partition->offsets_of_log();
    if (at) offsets[{partition->id().topic, partition->id().partition}] = at->kept_high_watermark;
  }
  return offsets == written_high_watermarks ? ok() : store_high_watermarks(std::move(offsets));
}

// The last written offsets are at least as new as the previous scan, so the changes since then complete them.
Status PartitionManager::State::update_high_watermarks() {
  {
    MutexLock lock(checkpoint_mutex);
    std::vector<std::shared_ptr<Partition>> changed;
    const bool is_new = high_watermark_scan.visit(table.all(), [&](const auto& partition) {
      changed.push_back(partition);
      return false;
    });
    if (!is_new && written_high_watermarks) {
      storage::OffsetCheckpoint& offsets = *written_high_watermarks;
      bool differs = false;
      for (const auto& partition : changed) {
        const Result<PartitionOffsets> at = partition->offsets_of_log();
        const std::pair key(partition->id().topic, partition->id().partition);
        if (at && partition->is_replicated()) {
          const auto [entry, is_added] = offsets.try_emplace(key);
          differs |= std::exchange(entry->second, at->kept_high_watermark) != at->kept_high_watermark || is_added;
        } else {
          differs |= offsets.erase(key) != 0;
        }
      }
      return differs ? store_high_watermarks(std::move(offsets)) : ok();
    }
  }
  return write_high_watermarks();
}

Status PartitionManager::State::store_high_watermarks(storage::OffsetCheckpoint offsets) {
  Status written = options.dir->write_high_watermarks(offsets);
  if (written) {
    written_high_watermarks = std::move(offsets);
  } else {
    written_high_watermarks.reset();  // the file may have either content
    kLog.warn("could not write the high watermarks", {{"error", written.error().to_string()}});
  }
  return written;
}

}  // namespace millrace::replication
