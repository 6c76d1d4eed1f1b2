// PartitionManager: closes all logs at a clean shutdown.
#include <algorithm>

#include "broker/replication/logger.h"
#include "broker/replication/manager/partition_manager_state.h"

namespace millrace::replication {

namespace {

// For fewer logs with new records, the writes of other programs could make a flush of the whole volume the slower way.
constexpr std::ptrdiff_t kVolumeFlushLogsMin = 256;

struct Closing {
  std::shared_ptr<Partition> partition;
  Result<PartitionOffsets> offsets;  // for the checkpoints; a log that cannot be flushed keeps its recovery point
  std::optional<UnflushedClose> unflushed{};
  std::optional<Error> failure{};

  bool has_new_records() const { return offsets && (offsets->flushed < offsets->log_end || partition->is_journaled()); }
};

Status close_alone(io::FileSystem& fs, Closing& log) {
  storage::FlushPlan plan = log.partition->begin_flush();
  const Status flushed = storage::run_flush(fs, plan);
  log.partition->end_flush(plan, flushed);
  log.offsets = log.partition->offsets_of_log();
  return flushed ? log.partition->close_cleanly() : flushed;
}

Status flush_together(const PartitionManagerOptions& options, io::Volume& volume, std::vector<Closing>& logs) {
  TRY(volume.flush());
  run_parallel(options.threads, logs.size(), [&](size_t i) {
    if (!logs[i].unflushed || logs[i].unflushed->staged.empty()) return;
    const std::string& path = logs[i].unflushed->staged;
    if (const Status renamed = options.fs->rename(path + ".tmp", path); !renamed) logs[i].failure = renamed.error();
  });
  TRY(volume.flush());
  for (Closing& log : logs) {
    if (log.unflushed && !log.failure) log.offsets->flushed = log.unflushed->log_end;
  }
  return ok();
}

}  // namespace

Status PartitionManager::close(int64_t broker_epoch, bool is_clean) {
  State& state = *state_;
  const PartitionManagerOptions& options = state.options;
  state.stopping = true;
  std::vector<Closing> logs;
  for (const auto& partition : state.table.all()) logs.push_back({partition, partition->offsets_of_log()});

  Status flushed = ok();
  if (state.volume &&
      std::count_if(logs.begin(), logs.end(), std::mem_fn(&Closing::has_new_records)) >= kVolumeFlushLogsMin) {
    run_parallel(options.threads, logs.size(), [&](size_t i) {
      if (!logs[i].offsets || !state.volume->contains(state.path_of(logs[i].partition->id()))) return;
      if (Result<UnflushedClose> closed = logs[i].partition->close_unflushed()) logs[i].unflushed = *std::move(closed);
    });
    flushed = flush_together(options, *state.volume, logs);
    if (!flushed) options.dir->distrust();
  }
  run_parallel(state.flushing_threads(), logs.size(), [&](size_t i) {
    if (logs[i].unflushed) return;
    if (const Status closed = close_alone(*options.fs, logs[i]); !closed) logs[i].failure = closed.error();
  });

  size_t failed = state.unremoved.size();  // these logs are not flushed, and their replicas may return
  for (const auto& [id, opening] : state.missing) {
    if (!opening.was_left || opening.clean) continue;
    ++failed;
    kLog.error("partition not closed cleanly, because its log could not be opened; the next start verifies the log",
               {{"topic", id.topic}, {"partition", id.partition}});
  }
  const MutexLock lock(state.checkpoint_mutex);
  Checkpoints at_end = state.unopened;
  for (const Closing& log : logs) {
    const std::pair key(log.partition->id().topic, log.partition->id().partition);
    if (log.offsets) {
      at_end.recovery_points[key] = log.offsets->flushed;
      at_end.log_starts[key] = log.offsets->log_start;
      if (log.partition->is_replicated()) at_end.high_watermarks[key] = log.offsets->kept_high_watermark;
    }
    if (!log.failure) continue;
    ++failed;
    kLog.error("partition not closed cleanly",
               {{"topic", key.first}, {"partition", key.second}, {"error", log.failure->to_string()}});
  }
  TRY(options.dir->write_recovery_points(at_end.recovery_points));
  TRY(options.dir->write_log_starts(at_end.log_starts));
  if (at_end.high_watermarks != state.written_high_watermarks)
    TRY(options.dir->write_high_watermarks(at_end.high_watermarks));
  if (!flushed) return flushed;
  if (failed != 0) return Error{Errc::storage_offline, std::to_string(failed) + " partitions"};
  TRY(storage::remove_journal(*options.fs, options.dir->path()));
  return is_clean ? options.dir->mark_clean(broker_epoch) : ok();
}

}  // namespace millrace::replication
