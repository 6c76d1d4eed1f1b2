#include "broker/replication/tiered_log.h"

#include <algorithm>
#include <utility>

#include "broker/base/ensure.h"
#include "broker/io/cached_reads.h"
#include "broker/metadata/image/tier_damage.h"
#include "broker/replication/logger.h"

namespace millrace::replication {

bool TieredLog::has_remote() const { return remote_ != nullptr && remote_->id.tier == partition_.config().log.tier.id; }

metadata::RemoteLogPointer TieredLog::remote() const { return has_remote() ? remote_ : nullptr; }

metadata::RemoteLogPointer TieredLog::remote_log() const {
  PartitionAccess::Lock lock(partition_);
  return remote();
}

std::vector<std::string> TieredLog::set_remote_log(metadata::RemoteLogPointer remote) {
  std::vector<std::string> removed;
  PartitionAccess::Lock lock(partition_);
  if (!partition_.is_open() || remote_ == remote) return removed;
  remote_ = std::move(remote);
  if (take_remote_start(lock, removed)) lock.wake_requests();  // after a failure, maintain() tries again
  return removed;
}

// Retention in the bucket commits a new start before it deletes objects.
Status TieredLog::take_remote_start(PartitionAccess::Lock& lock, std::vector<std::string>& removed) {
  if (!has_remote()) return ok();
  const Offset to = std::min(remote_->start, partition_.high_watermark());
  return to <= partition_.log().log_start() ? ok() : partition_.advance_log_start(lock, to, removed);
}

// An unknown epoch counts as equal, because the log is discarded otherwise.
bool TieredLog::continues_remote_log() const {
  const storage::Log& log = partition_.log();
  if (!has_remote() || remote_->end() <= log.log_start()) return true;
  if (log.log_end() < remote_->end()) return false;
  const LeaderEpoch own = log.epoch_at(remote_->end().previous());
  return own == remote_->last_epoch || own == kNoLeaderEpoch || remote_->last_epoch == kNoLeaderEpoch;
}

// Whether the disk has records from `from` on that the bucket may lack.
bool TieredLog::may_have_last_copy(Offset from) const {
  const storage::Log& log = partition_.log();
  return has_remote() && std::max(log.local_start(), from) < std::min(damaged_to(*remote_), log.log_end());
}

// Deleting a local segment deletes all earlier records, too, and their timestamps may be later.
bool TieredLog::has_unexpired_remote_records() const {
  if (partition_.log().log_start() == partition_.log().local_start()) return false;
  return !has_remote() ||
         partition_.clock().earliest_ms() - remote_->all.ages_from <= partition_.config().log.retention_ms;
}

TierState::Role TieredLog::role() const {
  if (is_behind_bucket_) return TierState::Role::behind_bucket;
  return partition_.leads() ? TierState::Role::leads : TierState::Role::follows;
}

Status TieredLog::check(const TierState* expected) const {
  const storage::LogConfig& config = partition_.config().log;
  if (!partition_.is_open() || !config.is_tiered() || partition_.is_being_restored()) return Errc::not_leader;
  if (partition_.log().is_offline()) return Errc::storage_offline;
  if (expected == nullptr) return ok();
  const bool is_same = expected->role == role() && expected->leader_epoch == partition_.image().leader_epoch &&
                       expected->remote.id.tier == config.tier.id;
  return is_same ? ok() : Errc::not_leader;
}

Result<TierState> TieredLog::state() {
  return io::wait_unlocked([&]() -> Result<TierState> {
    PartitionAccess::Lock lock(partition_);
    TRY(check());
    storage::Log& log = partition_.log();
    const storage::LogConfig& config = partition_.config().log;
    const metadata::RemoteLogId id{config.tier.id, partition_.id().partition};
    TierState state{.role = role(),
                    .leader_epoch = partition_.image().leader_epoch,
                    .remote = has_remote() ? *remote_ : metadata::RemoteLog{.id = id},
                    .log_start = log.log_start(),
                    .local_start = log.local_start(),
                    .retention_ms = config.delete_old ? config.retention_ms : -1,
                    .retention_bytes = config.delete_old ? config.retention_bytes : -1,
                    .object_bytes = static_cast<size_t>(config.tier.segment_bytes)};
    if (config.compact && partition_.config().compacts_from_ms <= partition_.clock().earliest_ms())
      state.compaction = config;
    if (is_behind_bucket_) return state;
    // Only the leader needs the position of the remote end within a segment, which costs a read.
    const Offset end = std::max(state.remote.end(), state.log_start);
    const Result<storage::TierSizes> sizes = log.tier_sizes(partition_.leads() ? end : log.segment_start(end));
    if (!sizes && is_damage(sizes.error())) partition_.note_damage(lock, end, sizes.error());
    TRY_ASSIGN(state.sizes, sizes);
    uploaded_bytes_ = state.sizes.uploaded;
    const Offset stable = log.segment_start(log.last_stable(partition_.high_watermark()));
    state.stable_to = std::min(log.durably_sealed_to(), stable);
    state.uploadable_to = std::min(state.sizes.due_to, state.stable_to);
    return state;
  });
}

bool TieredLog::is_tiered() {
  PartitionAccess::Lock lock(partition_);
  return check().has_value();
}

Result<TierState> TieredLog::cached_state() {
  return io::if_cached([this] { return state(); });
}

Status TieredLog::maintain(std::optional<uint64_t> bytes, std::vector<std::string>& removed) {
  PartitionAccess::Lock lock(partition_);
  TRY(check());
  storage::Log& log = partition_.log();
  Status rolled = log.roll_for_tiering();  // its failure must not keep a full disk from being freed
  TRY(io::ReadScope::check());             // The next attempt would evict `bytes` again.
  if (log.durably_sealed_to() < log.segment_start(log.log_end())) partition_.plan_flush(lock, true);
  if (!has_remote()) return rolled;
  TRY(take_remote_start(lock, removed));
  if (!bytes || may_have_last_copy(log.log_start())) return rolled;
  const Offset committed = partition_.high_watermark();
  if (remote_->cleaned_to > log.local_start()) {  // these segments have records that compaction has removed
    TRY(evict(std::min(remote_->cleaned_to, committed), UINT64_MAX, removed));
  }
  TRY(evict(std::min(remote_->end(), committed), *bytes, removed));
  return rolled;
}

// Only committed records that the bucket has may leave the disk, and the log must keep all of its offsets.
Status TieredLog::evict(Offset below, uint64_t bytes, std::vector<std::string>& removed) {
  storage::Log& log = partition_.log();
  const Offset log_start = log.log_start(), local_start = log.local_start(), log_end = log.log_end();
  ENSURE(has_remote() && below <= std::max(remote_->end(), remote_->cleaned_to));
  ENSURE(below <= partition_.high_watermark());
  ENSURE(!may_have_last_copy(log_start) && !partition_.is_being_restored());
  TRY_ASSIGN(const storage::Log::RetentionWork work, log.evict(below, bytes));
  ENSURE(log.log_start() == log_start && log.log_end() == log_end);
  ENSURE(log.local_start() <= std::max(local_start, below));
  removed.insert(removed.end(), work.delete_paths.begin(), work.delete_paths.end());
  return ok();
}

Result<storage::SealedRange> TieredLog::next_upload(const TierState& state, Offset from) {
  return io::wait_unlocked([&]() -> Result<storage::SealedRange> {
    PartitionAccess::Lock lock(partition_);
    TRY(check(&state));
    return partition_.log().sealed_range(from);
  });
}

void TieredLog::note_unreadable(const TierState& state, Offset at, const Error& cause) {
  PartitionAccess::Lock lock(partition_);
  if (!check(&state)) return;
  partition_.log().distrust(at);
  partition_.note_damage(lock, at, cause);
}

void TieredLog::compare_with_bucket() {
  awaits_resume_ = awaits_resume_ && partition_.is_elected();
  is_behind_bucket_ = false;  // leads() depends on it
  if (!partition_.leads() || (!awaits_resume_ && continues_remote_log())) return;
  is_behind_bucket_ = true;
  kLog.warn("a new leader lacks uploaded records; the partition is unavailable until this broker has read the bucket",
            {{"topic", partition_.id().topic}, {"partition", partition_.id().partition}});
}

bool TieredLog::stop_waiting_if_disabled() {
  if (!is_behind_bucket_ || has_remote()) return false;
  is_behind_bucket_ = awaits_resume_ = false;
  return true;
}

Status TieredLog::continue_from_bucket(const TierState& state, const storage::LogHistory& history,
                                       const std::vector<storage::AbortedTransaction>& aborted) {
  PartitionAccess::Lock lock(partition_);
  TRY(check(&state));
  ENSURE(is_behind_bucket_ && partition_.is_elected());
  if (!has_remote() || *remote_ != state.remote) return Errc::not_leader;
  storage::Log& log = partition_.log();
  if (!continues_remote_log()) {
    ENSURE(remote_->end() > log.log_start());  // the log start never moves back
    kLog.warn("dropping a log and continuing after the records in the bucket",
              {{"topic", partition_.id().topic},
               {"partition", partition_.id().partition},
               {"log_end", log.log_end()},
               {"at", remote_->end()}});
    awaits_resume_ = true;
    TRY(partition_.skip_to(std::max(remote_->start, log.log_start()), remote_->end(), history));
  }
  // Only stable records are uploaded. So these transactions have ended, and no coordinator sends their markers again.
  const storage::AbortedIndex index(aborted);
  for (const storage::ActiveProducer& producer : log.producers()) {
    // A copy gets the markers of its source.
    if (!awaits_resume_ || producer.transaction_start == kNoOffset || partition_.config().is_copy()) continue;
    const bool commits = index.find(producer.id, producer.transaction_start) == nullptr;
    const protocol::TransactionEnd end{producer.id, producer.epoch, {commits, std::max(producer.coordinator_epoch, 0)}};
    TRY(log.append_end(protocol::encode_end_marker(end, partition_.clock().wall_ms()), end, state.leader_epoch));
  }
  return ok();
}

Status TieredLog::resume_leading(const TierState& state) {
  PartitionAccess::Lock lock(partition_);
  TRY(check(&state));
  ENSURE(is_behind_bucket_);
  is_behind_bucket_ = awaits_resume_ = false;
  partition_.resume_leading(lock);
  return ok();
}

void TieredLog::prepare_skip(const Subscribe::Entry& entry) {
  const auto offer = [&]() -> Status {
    PartitionAccess::Lock lock(partition_);
    if (partition_.is_open()) TRY(offer_skip(entry));
    return ok();
  };
  static_cast<void>(io::wait_unlocked(offer).has_value());
  PartitionAccess::Lock lock(partition_);
  has_prepared_skip_ = true;
}

// The follower continues at the start of a segment, because the log has a producer snapshot there. While the bucket
// is damaged, the follower copies all that this disk has.
Result<std::optional<Correction::Entry>> TieredLog::offer_skip(const Subscribe::Entry& entry) {
  std::optional<Correction::Entry> skip;
  const storage::LogConfig& config = partition_.config().log;
  if (!config.is_tiered()) return skip;
  storage::Log& log = partition_.log();
  const Offset uploaded_to = has_remote() ? remote_->end() : Offset{0};
  Offset at = log.segment_start(std::min(uploaded_to, partition_.high_watermark()));
  if (has_remote() && metadata::is_damaged(remote_.get())) at = std::min(at, log.local_start());
  if (at <= entry.log_end || at <= log.log_start()) return skip;
  std::optional<io::WaitsForDisk> waits;  // An unreadable block would otherwise keep the follower out for ever.
  if (std::exchange(has_prepared_skip_, false)) waits.emplace();
  if (entry.log_end >= log.local_start() && entry.last_epoch != kNoLeaderEpoch) {
    const uint64_t lacking = log.backlog(entry.log_end, at).value_or({}).bytes;
    TRY(io::ReadScope::check());
    if (lacking <= kCopiedSegmentsMax * config.roll_bytes()) return skip;
  }
  TRY_ASSIGN(storage::LogHistory history, log.history_at(at));
  return std::optional(Correction::Entry{.number = entry.number,
                                         .action = Correction::Action::skip,
                                         .at = at,
                                         .leader_log_start = log.log_start(),
                                         .tier_id = config.tier.id,
                                         .history = std::move(history)});
}

Status TieredLog::take_skip(const Correction::Entry& skip) {
  ENSURE(!partition_.is_elected() && !is_behind_bucket_);
  const Offset log_end = partition_.log().log_end();
  if (skip.tier_id != partition_.config().log.tier.id || skip.at <= log_end) {
    return Error{Errc::conflict, "the leader has other metadata about the topic's tiered storage"};
  }
  if (may_have_last_copy(skip.leader_log_start)) {
    return Error{Errc::conflict, "the bucket is damaged, and this replica may have the last copy of its records"};
  }
  kLog.info("skipping records that are in the bucket", {{"topic", partition_.id().topic},
                                                        {"partition", partition_.id().partition},
                                                        {"log_end", log_end},
                                                        {"to", skip.at}});
  return partition_.skip_to(skip.leader_log_start, skip.at, skip.history);
}

// Assumes that the records in the bucket have equal sizes and intervals, so that measuring lag needs no request.
void TieredLog::add_remote_backlog(Offset from, storage::Backlog& backlog) const {
  const storage::Log& log = partition_.log();
  from = std::max(from, log.log_start());
  if (from >= log.local_start() || !has_remote() || remote_->empty()) return;
  const metadata::RemoteSpan &all = remote_->all, &oldest = remote_->oldest;
  const auto share = [](Offset begin, Offset end, int64_t of) {
    return std::clamp(static_cast<double>(end.value() - begin.value()) / static_cast<double>(std::max<int64_t>(of, 1)),
                      0.0, 1.0);
  };
  backlog.bytes += static_cast<uint64_t>(static_cast<double>(all.bytes) *
                                         share(from, log.local_start(), all.end.value() - all.base.value()));
  if (oldest.max_timestamp < 0) return;
  const Timestamp newest = std::min(all.max_timestamp, partition_.clock().wall_ms());
  const auto period = static_cast<double>(std::max<int64_t>(newest - oldest.max_timestamp, 0));
  backlog.oldest = oldest.max_timestamp +
                   static_cast<int64_t>(period * share(oldest.end, from, all.end.value() - oldest.end.value()));
}

void TieredLog::add_remote_sizes(PartitionSummary& summary) const {
  if (!has_remote()) return;
  summary.uploaded_bytes = std::min(uploaded_bytes_, summary.bytes);
  summary.remote_bytes = remote_->all.bytes;
}

}  // namespace millrace::replication
