// Partition: the calls for consumers.

#include <algorithm>
#include <utility>

#include "broker/io/cached_reads.h"
#include "broker/metadata/state/partition_rules.h"
#include "broker/replication/backed_up_log.h"
#include "broker/replication/mirrored_log.h"
#include "broker/replication/partition.h"
#include "broker/replication/tiered_log.h"

namespace millrace::replication {

Status Partition::check_readable(LeaderEpoch expected, ReadFrom whom) const {
  if (log_ == nullptr) return Errc::unknown_topic_or_partition;
  if (expected != kNoLeaderEpoch && expected < state_.leader_epoch) return Errc::fenced_leader_epoch;
  if (expected != kNoLeaderEpoch && expected > state_.leader_epoch) return Errc::unknown_leader_epoch;
  if (!leads() && (whom == ReadFrom::leader || tier_->is_behind_bucket() || is_being_restored() || is_left_behind()))
    return Errc::not_leader;
  // After a failed flush, a power loss may remove records that the page cache still has. So reads fail.
  if (log_->is_offline()) return Errc::storage_offline;
  return ok();
}

// Whether the partition has a leader that has not served this replica for kReadersLeaveAfter. Clients would wait here
// for records that other replicas have. With not_leader, they ask the leader.
bool Partition::is_left_behind() const {
  return state_.leader != kNoBroker && unserved_since_ && clock_.now() - *unserved_since_ > kReadersLeaveAfter;
}

PartitionOffsets Partition::offsets_locked() const {
  return {.log_start = log_->log_start(),
          .high_watermark = high_watermark_,
          .last_stable = read_limit(IsolationLevel::read_committed),
          .log_end = log_->log_end(),
          .flushed = log_->flushed_offset(),
          .cleaned_to = log_->cleaned_to(),
          .local_start = log_->local_start()};
}

Offset Partition::read_limit(IsolationLevel isolation) const {
  return isolation == IsolationLevel::read_committed ? log_->last_stable(high_watermark_) : high_watermark_;
}

Result<FetchResult> Partition::fetch(Offset from, size_t bytes_max, bool at_least_one, IsolationLevel isolation,
                                     LeaderEpoch expected, size_t copied_bytes_max, ReadFrom whom) {
  DeferredWork after;
  Result<FetchResult> result = io::wait_unlocked([&]() -> Result<FetchResult> {
    MutexLock lock(mutex_);
    Result<FetchResult> read = fetch_locked(from, bytes_max, at_least_one, isolation, expected, copied_bytes_max, whom);
    if (read || !is_damage(read.error())) return read;
    if (!note_damage(from, read.error(), after)) return read;
    // Another replica has the records. With this error, clients look for a leader again and do not treat the records as
    // lost.
    return Error{Errc::io, "corrupt records: " + read.error().context};
  });
  finish(after);
  return result;
}

Result<FetchResult> Partition::fetch_locked(Offset from, size_t bytes_max, bool at_least_one, IsolationLevel isolation,
                                            LeaderEpoch expected, size_t copied_bytes_max, ReadFrom whom) {
  TRY(check_readable(expected, whom));
  if (from < log_->log_start() || from > log_->log_end()) return Errc::offset_out_of_range;
  if (slot_ != nullptr) slot_->read_at.store(clock_.now(), std::memory_order_relaxed);
  FetchResult result{
      .offsets = offsets_locked(), .read = {}, .version = version(), .is_follower = !leads(), .aborted = {}};
  const Offset below = read_limit(isolation);
  result.is_stale =
      result.is_follower && from >= below && state_.leader != kNoBroker && !metadata::holds(state_.isr, self_);
  if (from >= below || from < result.offsets.local_start || (bytes_max == 0 && !at_least_one)) return result;
  if (from == log_->log_start() && end_of_deleted_records(*log_, *config_, high_watermark_) > from) return result;
  TRY_ASSIGN(result.read, log_->read(from, {.below = below,
                                            .bytes_max = bytes_max,
                                            .at_least_one = at_least_one,
                                            .copied_bytes_max = copied_bytes_max,
                                            .skips_to_record = true}));
  if (isolation == IsolationLevel::read_committed) {
    TRY_ASSIGN(result.aborted, log_->aborted_in(result.read));
  }
  meter_.count_read(result.read.size_bytes());
  return result;
}

void Partition::count_remote_read(size_t bytes) {
  MutexLock lock(mutex_);
  meter_.count_read(bytes);
}

void Partition::check_batch(LeaderEpoch epoch, Offset at) {
  DeferredWork after;
  {
    const io::WaitsForDisk waits;
    MutexLock lock(mutex_);
    if (!check_readable(epoch, ReadFrom::leader) || at < log_->local_start()) return;
    log_->distrust(at);
    const Result<storage::ReadInfo> read =
        log_->read(at, {.below = high_watermark_, .bytes_max = 1, .at_least_one = true});
    if (!read && is_damage(read.error())) note_damage(at, read.error(), after);
  }
  finish(after);
}

std::vector<ReplicaView> Partition::replicas_with(Offset at) const {
  MutexLock lock(mutex_);
  std::vector<ReplicaView> views;
  if (leader_ == nullptr || !leads()) return views;
  for (const LeaderState::Follower& follower : leader_->followers()) {
    const bool is_member = std::find(state_.isr.begin(), state_.isr.end(), follower.broker) != state_.isr.end();
    if (!is_member || follower.feed == nullptr || at < follower.log_start || at > follower.at.log_end) continue;
    views.push_back({follower.broker, follower.at.log_end, follower.lag(clock_.now())});
  }
  return views;
}

Result<PartitionOffsets> Partition::offsets(LeaderEpoch expected) const {
  MutexLock lock(mutex_);
  TRY(check_readable(expected, ReadFrom::leader));
  return offsets_locked();
}

Result<PartitionOffsets> Partition::offsets_of_log() const {
  MutexLock lock(mutex_);
  if (log_ == nullptr) return Errc::unknown_topic_or_partition;
  PartitionOffsets offsets = offsets_locked();
  offsets.replicated_to = replicated_to();
  if (!copy_.has_begun()) offsets.kept_high_watermark = high_watermark_;
  return offsets;
}

// All replicas have the records below this offset, as far as this one knows. Compaction keeps tombstones and the ends
// of transactions from there on: a replica that was away and lacks them would bring deleted keys back, or take a
// transaction for open for ever.
Offset Partition::replicated_to() const {
  if (!leads()) return told_replicated_to_;
  const Offset on_brokers = leader_ == nullptr ? log_->log_end() : leader_->replicated_to();
  return config_->is_backed_up ? std::min(on_brokers, backup_->archived_to()) : on_brokers;
}

Result<std::vector<storage::ActiveProducer>> Partition::producers() const {
  MutexLock lock(mutex_);
  if (log_ == nullptr) return Errc::unknown_topic_or_partition;
  return log_->producers();
}

Result<std::optional<storage::TimestampOffset>> Partition::find_by_timestamp(Timestamp time, IsolationLevel isolation,
                                                                             LeaderEpoch expected) {
  return io::wait_unlocked([&]() -> Result<std::optional<storage::TimestampOffset>> {
    MutexLock lock(mutex_);
    TRY(check_readable(expected, ReadFrom::leader));
    return log_->find_by_timestamp(time, read_limit(isolation));
  });
}

Result<std::optional<storage::TimestampOffset>> Partition::find_max_timestamp(IsolationLevel isolation,
                                                                              LeaderEpoch expected) {
  return io::wait_unlocked([&]() -> Result<std::optional<storage::TimestampOffset>> {
    MutexLock lock(mutex_);
    TRY(check_readable(expected, ReadFrom::leader));
    return log_->find_max_timestamp(read_limit(isolation));
  });
}

Result<storage::Backlog> Partition::backlog(Offset from) {
  return io::wait_unlocked([&]() -> Result<storage::Backlog> {
    MutexLock lock(mutex_);
    TRY(check_readable(kNoLeaderEpoch, ReadFrom::leader));
    TRY_ASSIGN(storage::Backlog backlog, log_->backlog(from, high_watermark_));
    tier_->add_remote_backlog(from, backlog);
    return backlog;
  });
}

Result<storage::EpochEndOffset> Partition::end_offset_for_epoch(LeaderEpoch epoch, LeaderEpoch expected,
                                                                ReadFrom whom) const {
  MutexLock lock(mutex_);
  TRY(check_readable(expected, whom));
  const LeaderEpoch latest = log_->latest_epoch();
  // A copy does not know the epochs without records: those of the source, and this cluster's own.
  if (config_->is_copy() && epoch > latest && epoch <= state_.leader_epoch)
    return storage::EpochEndOffset{latest == kNoLeaderEpoch ? epoch : latest, log_->log_end()};
  return log_->end_offset_for_epoch(epoch);
}

bool Partition::lags_behind_predecessor() const {
  MutexLock lock(mutex_);
  if (!check_readable(kNoLeaderEpoch, ReadFrom::leader)) return false;
  if (config_->is_copy()) return leader_ != nullptr && leader_->epoch_start() > high_watermark_;
  return log_->end_offset_for_epoch(state_.leader_epoch.previous()).end_offset > high_watermark_;
}

LeaderEpoch Partition::epoch_at(Offset at) const {
  MutexLock lock(mutex_);
  return log_ == nullptr ? kNoLeaderEpoch : log_->epoch_at(at);
}

LeaderEpoch Partition::leader_epoch() const {
  MutexLock lock(mutex_);
  return state_.leader_epoch;
}

BrokerId Partition::leader() const {
  MutexLock lock(mutex_);
  return state_.leader;
}

bool Partition::is_replicated() const {
  MutexLock lock(mutex_);
  return state_.replicas.size() > 1;
}

uint64_t Partition::size_bytes() const {
  MutexLock lock(mutex_);
  return log_ == nullptr ? 0 : log_->size_bytes();
}

uint64_t Partition::recent_size_bytes() const {
  if (mutex_.try_lock()) {
    recent_size_bytes_ = log_ == nullptr ? 0 : log_->size_bytes();
    mutex_.unlock();
  }
  return recent_size_bytes_;
}

bool Partition::is_offline() const {
  MutexLock lock(mutex_);
  return log_ != nullptr && log_->is_offline();
}

}  // namespace millrace::replication
