#include "broker/replication/partition_access.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/io/cached_reads.h"

namespace millrace::replication {

PartitionAccess::Lock::Lock(const PartitionAccess& access) : access_(access) { access_.mutex().lock(); }

PartitionAccess::Lock::~Lock() {
  access_.mutex().unlock();
  access_.partition_.finish(after_);
  if (wakes_requests_) access_.partition_.notify();
}

Status PartitionAccess::check_leading(LeaderEpoch epoch) const {
  return partition_.check_readable(epoch, ReadFrom::leader);
}

void PartitionAccess::plan_flush(Lock& lock, bool now) { partition_.plan_flush(lock.after_, now); }

void PartitionAccess::note_damage(Lock& lock, Offset at, const Error& cause) {
  partition_.note_damage(at, cause, lock.after_);
}

void PartitionAccess::raise_high_watermark(Offset to) { partition_.raise_high_watermark(to); }

Status PartitionAccess::advance_log_start(Lock& lock, Offset to, std::vector<std::string>& removed) {
  ENSURE(to <= high_watermark());
  TRY_ASSIGN(const storage::Log::RetentionWork work, log().advance_log_start(to));
  removed.insert(removed.end(), work.delete_paths.begin(), work.delete_paths.end());
  partition_.state_changed();
  if (partition_.leader_ != nullptr) partition_.push_feeds(lock.after_);
  return ok();
}

Status PartitionAccess::skip_to(Offset start, Offset at, const storage::LogHistory& history) {
  ENSURE(!leads());
  Status skipped = log().skip_to(start, at, history);
  partition_.high_watermark_ = std::clamp(high_watermark(), log().local_start(), log().log_end());
  partition_.marks_.clear();
  partition_.state_changed();
  if (!skipped) return skipped;
  ENSURE(log().local_start() == log().log_end() && log().log_end() == std::max(start, at));
  partition_.damage_.clear(log());
  return ok();
}

Status PartitionAccess::append_copied(Lock& lock, const Bytes& batches, LeaderEpoch epoch) {
  ENSURE(!leads());
  TRY(partition_.append_replicated(batches, epoch));
  partition_.marks_.appended(log().log_end(), batches.size());
  plan_flush(lock, false);
  return ok();
}

Status PartitionAccess::append_mirrored(Lock& lock, const Bytes& batches, bool is_load) {
  // The batches are a part of a larger buffer. Followers get a copy of small ones, and read large ones from the log.
  constexpr size_t kCachedBytesMax = 256 << 10;
  ENSURE(leads() && config().is_copy());
  const Offset first = log().log_end();
  const Result<storage::AppendInfo> info = log().append_as_follower(batches, image().leader_epoch);
  const Offset end = log().log_end();
  if (end == first) return info.error();
  if (is_load) partition_.meter_.count_write(batches.size(), static_cast<uint64_t>(end.value() - first.value()));
  const bool is_cached = info && batches.size() <= kCachedBytesMax;
  publish(lock, first, batches.size(), is_cached ? batches.view() : BytesView(), !info || info->flush_before_ack);
  return info ? ok() : info.error();
}

void PartitionAccess::publish(Lock& lock, Offset first, size_t bytes, BytesView cached, bool flushes_now) {
  const Offset end = log().log_end();
  partition_.marks_.appended(end, bytes);
  if (partition_.leader_ != nullptr) {
    partition_.leader_->appended({first, end, Bytes::copy_of(cached)}, clock().now());
    partition_.push_feeds(lock.after_);
    partition_.check_in_sync_set(lock.after_);
  }
  partition_.advance_high_watermark(lock.after_);
  partition_.changed();
  plan_flush(lock, flushes_now);
  lock.wake_requests();
}

Status PartitionAccess::give_up_records(Lock& lock, Offset from) {
  ENSURE(leads() && config().cut_of(id().partition) == from);
  const io::WaitsForDisk waits;
  partition_.end_leading(lock.after_);
  bool needs_checkpoints = true;
  const bool keeps_records = from > log().log_start() && from >= log().local_start();
  Status cut = keeps_records ? partition_.cut_log(from, needs_checkpoints) : log().start_over(from);
  partition_.high_watermark_ = std::clamp(high_watermark(), log().log_start(), log().log_end());
  partition_.marks_.clear();
  resume_leading(lock);
  return cut;
}

bool PartitionAccess::is_followed(bool by_all) const {
  if (partition_.leader_ == nullptr) return true;
  LeaderState& leader = *partition_.leader_;
  return std::all_of(leader.followers().begin(), leader.followers().end(), [&](const LeaderState::Follower& follower) {
    return (follower.feed != nullptr && !follower.feed->has_ended()) || (!by_all && !leader.counts(follower.broker));
  });
}

void PartitionAccess::resume_leading(Lock& lock) {
  if (leads()) partition_.begin_leading(lock.after_);
  partition_.state_changed();
  lock.wake_requests();
}

}  // namespace millrace::replication
