// Partition: compaction of its log.

#include <utility>

#include "broker/io/cached_reads.h"
#include "broker/replication/partition.h"

namespace millrace::replication {

bool Partition::compacts_locally() const {
  MutexLock lock(mutex_);
  return config_->log.compacts_locally();
}

Result<std::optional<storage::CleaningPlan>> Partition::plan_cleaning() {
  return io::wait_unlocked([&]() -> Result<std::optional<storage::CleaningPlan>> {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return Errc::unknown_topic_or_partition;
    if (config_->compacts_from_ms > clock_.earliest_ms()) return std::optional<storage::CleaningPlan>();
    return log_->plan_cleaning(log_->last_stable(high_watermark_), replicated_to());
  });
}

Result<storage::Log::RetentionWork> Partition::swap_cleaned(io::FileSystem& fs, const storage::CleaningPlan& plan,
                                                            const storage::CleanedSegment& cleaned) {
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return Errc::unknown_topic_or_partition;
    TRY(log_->commit_cleaned(plan, cleaned));
  }
  const Status flushed = fs.flush_directory(plan.directory);
  storage::Log::RetentionWork work;
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return Errc::unknown_topic_or_partition;
    Result<storage::Log::RetentionWork> installed =
        flushed ? log_->install_cleaned(plan, cleaned) : Result<storage::Log::RetentionWork>(flushed.error());
    if (!flushed) log_->fail_cleaned(flushed.error());
    if (log_->is_offline()) state_changed();
    TRY(installed);
    work = *std::move(installed);
  }
  notify();
  // If the directory cannot be opened for lack of a descriptor, the next flush of the log makes the names durable.
  if (Status named = fs.flush_directory(plan.directory); !named && !is_shortage(named.error().code))
    return named.error();
  return work;
}

void Partition::end_cleaning(const storage::CleaningPlan& plan, Offset cleaned_to) {
  MutexLock lock(mutex_);
  if (log_ != nullptr) log_->end_cleaning(plan, cleaned_to);
}

}  // namespace millrace::replication
