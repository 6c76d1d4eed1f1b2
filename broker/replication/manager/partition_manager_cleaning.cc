// PartitionManager: compacts one log at a time, in steps, one after the other on the disk threads.

#include <algorithm>
#include <utility>

#include "broker/replication/logger.h"
#include "broker/replication/manager/partition_manager_state.h"
#include "broker/replication/replication_config.h"

namespace millrace::replication {

namespace {

constexpr size_t kStepBytes = size_t{512} * 1024;  // read in one step: a few milliseconds
constexpr Duration kPauseMax = std::chrono::minutes(1);

// Returns whether the log still has the segments of the plan. If retention, a truncation or a deletion has removed
// them, an error of the pass says nothing about the log.
bool still_holds(Partition& partition, const storage::CleaningPlan& plan) {
  const Result<std::optional<storage::CleaningPlan>> now = partition.plan_cleaning();
  return now && *now && (*now)->generation == plan.generation &&
         (*now)->sources.front().base == plan.sources.front().base;
}

}  // namespace

void CleanerPace::set(const metadata::ClusterImage& image, const metadata::BrokerConfigView& broker) {
  backoff_ms = metadata::effective_broker_int(image, kCleanerBackoffMs, broker);
  map_bytes = metadata::effective_broker_int(image, kCleanerDedupeBufferSize, broker);
  const std::string rate = metadata::effective_broker_config(image, kCleanerIoBytesPerSecond, broker);
  bytes_per_second = config_double({{std::string(kCleanerIoBytesPerSecond.name), rate}}, kCleanerIoBytesPerSecond);
}

void PartitionManager::State::schedule_cleaning() {
  if (!config_bool(*options.config.static_values, kCleanerEnable)) return;
  run_on_disk_thread(std::chrono::milliseconds(cleaner_pace.backoff_ms), [this] { begin_cleaning(); });
}

// Compacts the log with the largest dirty share, as Kafka does.
void PartitionManager::State::begin_cleaning() {
  std::optional<storage::CleaningPlan> best;
  std::shared_ptr<Partition> chosen;
  PartitionList::Partitions compacted;
  cleaning_scan.visit(table.all(), [&](const std::shared_ptr<Partition>& partition) {
    const bool compacts = partition->compacts_locally();
    if (compacts) compacted.push_back(partition);
    return compacts;
  });
  for (const std::shared_ptr<Partition>& partition : compacted) {
    if (stopping) return;
    if (uncleanable.contains({partition->topic_id(), partition->id().partition})) continue;
    Result<std::optional<storage::CleaningPlan>> plan = partition->plan_cleaning();
    if (!plan) {
      if (plan.error().code == Errc::unknown_topic_or_partition) continue;  // deleted meanwhile
      kLog.warn("could not check a log for compaction", {{"topic", partition->id().topic},
                                                         {"partition", partition->id().partition},
                                                         {"error", plan.error().to_string()}});
      continue;
    }
    if (!*plan || !(*plan)->is_due() || (best && (*plan)->dirty_ratio() <= best->dirty_ratio())) continue;
    best = std::move(*plan);
    chosen = partition;
  }
  if (!best) return schedule_cleaning();
  const auto map_bytes = static_cast<size_t>(cleaner_pace.map_bytes.load());
  cleaning = Cleaning{.partition = std::move(chosen),
                      .cleaner = std::make_unique<storage::LogCleaner>(
                          *options.fs, *std::move(best),
                          storage::LogCleaner::Limits{.map_bytes_max = map_bytes,
                                                      .hash_key = {options.random->next(), options.random->next()}})};
  clean_some();
}

void PartitionManager::State::clean_some() {
  if (stopping) return;
  bool done = false;
  const Status outcome = step_cleaning(done);
  if (!outcome || done) return end_cleaning(outcome);
  // A pause after each step keeps the rate.
  const storage::LogCleaner::Work& work = cleaning->cleaner->work();
  const uint64_t bytes = work.bytes_read + work.bytes_written;
  const auto owed = static_cast<double>(bytes - std::exchange(cleaning->paid_bytes, bytes));
  const double seconds = owed / cleaner_pace.bytes_per_second;
  const Duration pause = std::chrono::duration_cast<Duration>(
      std::chrono::duration<double>(std::min(seconds, std::chrono::duration<double>(kPauseMax).count())));
  run_on_disk_thread(pause, [this] { clean_some(); });
}

Status PartitionManager::State::step_cleaning(bool& done) {
  Partition& partition = *cleaning->partition;
  storage::LogCleaner& cleaner = *cleaning->cleaner;
  if (!options.dir->reserve().is_whole()) return Error{Errc::disk_full, options.dir->path()};
  TRY_ASSIGN(const storage::LogCleaner::Step step, cleaner.step(kStepBytes));
  if (step == storage::LogCleaner::Step::swap) {
    TRY_ASSIGN(storage::Log::RetentionWork work,
               partition.swap_cleaned(*options.fs, cleaner.plan(), cleaner.cleaned()));
    remove_later(std::move(work.delete_paths), partition.file_delete_delay_ms());
  }
  if (step != storage::LogCleaner::Step::done) return ok();
  done = true;
  partition.end_cleaning(cleaner.plan(), cleaner.cleaned_to());
  return ok();
}

void PartitionManager::State::end_cleaning(const Status& outcome) {
  const Cleaning ended = *std::exchange(cleaning, std::nullopt);
  const TopicPartition& id = ended.partition->id();
  const storage::LogCleaner::Work& work = ended.cleaner->work();
  options.metrics->compaction_read_bytes.add(work.bytes_read);
  options.metrics->compaction_written_bytes.add(work.bytes_written);
  options.metrics->compaction_removed_records.add(static_cast<uint64_t>(work.records_removed));
  if (outcome) {
    options.metrics->compactions.add();
    kLog.info("log compacted", {{"topic", id.topic},
                                {"partition", id.partition},
                                {"to", ended.cleaner->cleaned_to()},
                                {"records_removed", work.records_removed},
                                {"bytes_read", work.bytes_read},
                                {"bytes_written", work.bytes_written}});
    if (work.keyless_removed != 0) {
      kLog.warn("removed records without a key from a compacted topic",
                {{"topic", id.topic}, {"partition", id.partition}, {"records", work.keyless_removed}});
    }
    static_cast<void>(write_cleaner_offsets().has_value());
    // Another log may be due.
    return run_on_disk_thread({}, [this] {
      if (!stopping) begin_cleaning();
    });
  }
  const Errc code = outcome.error().code;
  // A shortage may end, so the log stays cleanable.
  if (code != Errc::conflict && !is_shortage(code) && still_holds(*ended.partition, ended.cleaner->plan())) {
    uncleanable.emplace(ended.partition->topic_id(), id.partition);
    options.metrics->compaction_failures.add();
    kLog.error("could not compact a log; the broker does not retry before its next start",
               {{"topic", id.topic}, {"partition", id.partition}, {"error", outcome.error().to_string()}});
  }
  schedule_cleaning();
}

Status PartitionManager::State::write_cleaner_offsets() {
  MutexLock lock(checkpoint_mutex);
  storage::OffsetCheckpoint offsets = unopened.cleaner_offsets;
  for (const auto& partition : table.all()) {
    const Result<PartitionOffsets> at = partition->offsets_of_log();
    if (at && at->cleaned_to > Offset{0}) {
      offsets[{partition->id().topic, partition->id().partition}] = at->cleaned_to;
    }
  }
  Status written = options.dir->write_cleaner_offsets(offsets);
  if (!written) kLog.warn("could not write the offsets of compaction", {{"error", written.error().to_string()}});
  return written;
}

}  // namespace millrace::replication
