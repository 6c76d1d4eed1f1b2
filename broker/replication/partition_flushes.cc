// Partition: when its log is flushed, and what follows from that.

#include "broker/replication/logger.h"
#include "broker/replication/partition.h"
#include "broker/storage/log/journal.h"

namespace millrace::replication {

// The configuration files of brokers may differ. Followers then do what their leader waits for.
bool Partition::flushes_every_record() const { return config_->log.flush_messages == 1 || leader_waits_for_flushes_; }

bool Partition::heed_flushes(bool leader_waits) {
  const bool is_new = leader_waits && !leader_waits_for_flushes_;
  leader_waits_for_flushes_ = leader_waits;
  return is_new && log_->flushed_offset() < log_->log_end();
}

storage::FlushPlan Partition::begin_flush() {
  MutexLock lock(mutex_);
  flush_asked_.reset();
  if (log_ == nullptr) return {};
  if (wants_journal() && log_->flushed_offset() < log_->log_end()) log_->join_journal(flusher_.journal()->new_marker());
  return log_->begin_flush();
}

bool Partition::wants_journal() const {
  return flushes_every_record() && config_->may_use_journal && flusher_.journal() != nullptr;
}

bool Partition::is_journaled() const {
  MutexLock lock(mutex_);
  return log_ != nullptr && log_->is_journaled();
}

std::optional<storage::JournalPlan> Partition::begin_journaling() {
  MutexLock lock(mutex_);
  return log_ == nullptr ? std::nullopt : log_->begin_journaling();
}

void Partition::end_journaling(const storage::JournalPlan& plan) {
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return;
    log_->end_journaling(plan);
    after.is_short = true;
    advance_high_watermark(after);
    changed();
    push_slot(after);
    plan_flush(after, log_->flushed_offset() < plan.up_to);  // The log may have left the journal meanwhile.
  }
  finish(after);
  notify();
}

void Partition::end_flush(const storage::FlushPlan& plan, const Status& outcome) {
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return;
    log_->end_flush(plan, outcome);
    const bool is_put_off = plan.is_put_off(outcome);
    if (is_put_off && !flush_put_off_) {
      kLog.warn("a flush failed for lack of disk space or file descriptors; retrying",
                {{"topic", id_.topic}, {"partition", id_.partition}, {"error", outcome.error().to_string()}});
    }
    flush_put_off_ = is_put_off;
    if (!outcome && !is_put_off) {
      state_changed();
      kLog.error("a flush failed; the partition is offline: check the disk, then restart the broker",
                 {{"topic", id_.topic}, {"partition", id_.partition}, {"error", outcome.error().to_string()}});
    }
    advance_high_watermark(after);
    changed();
    if (flushes_every_record() || !outcome) push_slot(after);
    plan_flush(after, false);
  }
  finish(after);
  notify();
}

// One request is enough, unless a flush must begin earlier: a flush covers all records that are appended before it
// begins.
void Partition::plan_flush(DeferredWork& after, bool now) {
  after.flush_now = now;
  after.through_journal = now && wants_journal() && log_->is_journaled();
  if (now) return;
  const std::optional<TimePoint> due = log_->flush_due();
  if (!due || (flush_asked_ && *flush_asked_ <= *due)) return;
  after.flush_by = flush_asked_ = due;
}

}  // namespace millrace::replication
