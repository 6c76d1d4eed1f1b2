// Partition: DeleteRecords and retention. Followers learn the new log start with the next message that they get.

#include <algorithm>

#include "broker/io/cached_reads.h"
#include "broker/replication/mirrored_log.h"
#include "broker/replication/partition.h"
#include "broker/replication/tiered_log.h"

namespace millrace::replication {

Result<Deletion> Partition::delete_records(Offset before) {
  DeferredWork after;
  Deletion deletion;
  bool is_new = false;
  {
    MutexLock lock(mutex_);
    TRY(check_appendable(Acks::leader));
    TRY(check_writable(nullptr));
    if (log_->is_offline()) return Errc::storage_offline;
    if (!config_->log.delete_old) {
      return Error{Errc::policy_violation, "cleanup.policy of " + id_.topic + " does not contain delete"};
    }
    deletion.to = before == kNoOffset ? high_watermark_ : before;
    if (deletion.to < Offset{0} || deletion.to > high_watermark_) {
      return Error{Errc::offset_out_of_range, "the high watermark is " + std::to_string(high_watermark_.value())};
    }
    is_new = deletion.to > log_->log_start();
    if (is_new) {
      TRY_ASSIGN(storage::Log::RetentionWork work, log_->advance_log_start(deletion.to));
      deletion.removed = std::move(work.delete_paths);
      state_changed();
      if (leader_ != nullptr) push_feeds(after);
    }
    deletion.everywhere = log_->log_start();
    if (leader_ != nullptr) deletion.everywhere = std::min(deletion.everywhere, leader_->least_log_start());
  }
  finish(after);
  if (is_new) notify();
  return deletion;
}

Result<storage::Log::RetentionWork> Partition::enforce_retention() {
  storage::Log::RetentionWork work;
  DeferredWork after;
  bool has_moved = false;
  const Status enforced = io::wait_unlocked([&]() -> Status {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return Errc::unknown_topic_or_partition;
    if (damage_.clear_if_readable(*log_)) push_slot(after);
    using Ages = storage::Log::Ages;
    const Ages ages = leads() && !tier_->has_unexpired_remote_records() ? Ages::count : Ages::left_to_leader;
    // A mirror may have ended, or lost its source, before it could move the log start.
    const Offset deleted_to = leads() ? end_of_deleted_records(*log_, *config_, high_watermark_) : kNoOffset;
    TRY(io::ReadScope::check());
    const bool has_deleted = deleted_to > log_->log_start();
    TRY_ASSIGN(const storage::Log::RetentionWork done,
               has_deleted ? log_->advance_log_start(deleted_to) : log_->enforce_retention(high_watermark_, ages));
    work.segments += done.segments;
    work.delete_paths.insert(work.delete_paths.end(), done.delete_paths.begin(), done.delete_paths.end());
    has_moved = has_moved || has_deleted || done.segments != 0;
    plan_flush(after, false);  // Compaction takes a segment that was sealed for its age only once it is flushed.
    if (has_moved) {
      high_watermark_ = std::max(high_watermark_, log_->log_start());
      state_changed();
      if (leader_ != nullptr) push_feeds(after);  // tells followers the log start, even if no record follows
    }
    return ok();
  });
  finish(after);
  if (has_moved) notify();
  if (!enforced && work.segments == 0) return enforced.error();
  return work;
}

}  // namespace millrace::replication
