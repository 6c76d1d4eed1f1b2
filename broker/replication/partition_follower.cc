// Partition: the calls of the link to its leader.

#include <algorithm>
#include <utility>

#include "broker/io/cached_reads.h"
#include "broker/metadata/state/partition_rules.h"
#include "broker/replication/logger.h"
#include "broker/replication/partition.h"
#include "broker/replication/tiered_log.h"

namespace millrace::replication {

Status Partition::check_following(LeaderEpoch epoch) const {
  if (log_ == nullptr) return Errc::unknown_topic_or_partition;
  if (state_.leader == self_ || state_.leader_epoch != epoch) return Errc::fenced_leader_epoch;
  if (log_->is_offline()) return Errc::storage_offline;
  return ok();
}

Status Partition::follow(const std::shared_ptr<FollowerSlot>& slot) {
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    TRY(check_following(slot->epoch));
    slot_ = slot;
    if (log_->log_start() == log_->log_end() && !metadata::holds(state_.isr, self_)) copy_.begin(slot->epoch);
    leader_waits_for_flushes_ = false;  // until the first message says otherwise
    if (!config_->is_copy())
      log_->forget_epochs_above(std::max(slot->epoch, config_->first_epoch));  // see repair_from()
    log_->forget_empty_epochs();
    // A crash may have left records unflushed. This plans their flush, because no further record may arrive to do so.
    plan_flush(after, flushes_every_record() && log_->flushed_offset() < log_->log_end());
  }
  finish(after);
  return ok();
}

void Partition::unfollow(const FollowerSlot& slot) {
  MutexLock lock(mutex_);
  if (slot_.get() != &slot) return;
  slot_ = nullptr;
  if (!unserved_since_) unserved_since_ = clock_.now();
}

void Partition::push_slot(DeferredWork& after) {
  if (slot_ != nullptr && slot_->queue->push(slot_)) after.slot = slot_->queue;
}

// The slot in the link's queue tells the link. This partition drops its reference, because the slot refers back to it.
void Partition::end_following(DeferredWork& after) {
  push_slot(after);
  slot_ = nullptr;
}

Result<Subscribe::Entry> Partition::position(LeaderEpoch epoch) const {
  MutexLock lock(mutex_);
  TRY(check_following(epoch));
  const Offset end = log_->log_end();
  return Subscribe::Entry{.topic_id = topic_id_,
                          .partition = id_.partition,
                          .leader_epoch = epoch,
                          .log_start = std::min(log_->log_start(), kept_start_),
                          .log_end = end,
                          .flushed = std::min(log_->flushed_offset(), end),
                          .last_epoch = log_->log_start() < end ? log_->epoch_at(end.previous()) : kNoLeaderEpoch,
                          .repair_from = repair_from(),
                          .topic = id_.topic};
}

Ack::Entry Partition::own_progress() const {
  return {.number = {},
          .log_start = log_->log_start(),
          .log_end = log_->log_end(),
          .flushed = std::min(log_->flushed_offset(), log_->log_end())};
}

Result<Ack::Entry> Partition::progress(LeaderEpoch epoch) const {
  MutexLock lock(mutex_);
  TRY(check_following(epoch));
  return own_progress();
}

// DeleteRecords can move the log start into a batch. A follower that starts over there gets the whole batch.
Result<storage::AppendInfo> Partition::append_replicated(const Bytes& batches, LeaderEpoch epoch) {
  storage::Log& log = *log_;
  const Offset start = log.log_start();
  if (start == log.log_end() && batches.size() >= protocol::kBatchHeaderBytes) {
    const protocol::BatchHeader first = protocol::BatchHeader::decode(batches.data());
    if (first.base_offset < start && first.next_offset() > start) {
      const Status over = log.start_over(first.base_offset);
      Result<storage::AppendInfo> info = over ? log.append_as_follower(batches, epoch) : over.error();
      // The log gets its start back after a failure, too.
      if (log.log_end() < start) TRY(log.start_over(start));
      TRY(log.advance_log_start(start));
      return info;
    }
  }
  return log.append_as_follower(batches, epoch);
}

Result<Ack::Entry> Partition::append_from_leader(LeaderEpoch epoch, const Data::Entry& data,
                                                 std::vector<std::string>& removed) {
  DeferredWork after;
  Result<Ack::Entry> outcome = [&]() -> Result<Ack::Entry> {
    MutexLock lock(mutex_);
    TRY(check_following(epoch));
    if (data.leader_epoch != epoch) return Errc::fenced_leader_epoch;
    bool flush = false;
    for (const Bytes& piece : data.batches) {
      if (log_->log_start() != log_->log_end() && !copy_.may_append(state_, self_, piece.view())) {
        return Error{Errc::offset_out_of_range, "the leader has compacted records that this replica lacks"};
      }
      const Result<storage::AppendInfo> info = append_replicated(piece, epoch);
      high_watermark_ = std::min(high_watermark_, log_->log_end());  // if it started over and then failed
      // A full disk gets its space back only if the replica deletes what the leader has deleted.
      if (!info && is_shortage(info.error().code)) TRY(learn_locked(data.high_watermark, data.log_start, removed));
      TRY(info);
      marks_.appended(log_->log_end(), piece.size());
      flush = flush || info->flush_before_ack;
    }
    TRY(learn_locked(data.high_watermark, data.log_start, removed));
    told_replicated_to_ = data.replicated_to;
    unserved_since_.reset();
    changed();
    const bool catches_up = heed_flushes(data.flushes);
    plan_flush(after, flush || catches_up || (data.flushes && !data.batches.empty()));
    return own_progress();
  }();
  finish(after);
  notify();
  return outcome;
}

Result<Ack::Entry> Partition::learn(const Watermarks::Entry& progress, std::vector<std::string>& removed) {
  DeferredWork after;
  Result<Ack::Entry> outcome = [&]() -> Result<Ack::Entry> {
    MutexLock lock(mutex_);
    TRY(check_following(progress.leader_epoch));
    TRY(learn_locked(progress.high_watermark, progress.log_start, removed));
    told_replicated_to_ = progress.replicated_to;
    unserved_since_.reset();
    changed();
    if (heed_flushes(progress.flushes)) plan_flush(after, true);
    return own_progress();
  }();
  finish(after);
  notify();
  return outcome;
}

// The leader may be ahead of this log. Only records that this log has may become readable.
Status Partition::learn_locked(Offset high_watermark, Offset log_start, std::vector<std::string>& removed) {
  raise_high_watermark(std::min(high_watermark, log_->log_end()));
  if (copy_.has_begun() && log_->log_end() >= high_watermark && metadata::holds(state_.isr, self_)) copy_.end();
  const Offset to = std::min(log_start, high_watermark_);
  if (to <= log_->log_start()) return ok();
  TRY_ASSIGN(storage::Log::RetentionWork work, log_->advance_log_start(to));
  for (std::string& path : work.delete_paths) removed.push_back(std::move(path));
  state_changed();
  return ok();
}

Status Partition::cut_log(Offset to, bool& needs_checkpoints) {
  const Offset flushed = log_->flushed_offset(), cleaned = log_->cleaned_to(), committed = high_watermark_;
  Status cut = log_->truncate_to(to);
  if (cut) failed_cuts_ = 0;
  if (cut || is_shortage(cut.error().code)) {  // a shortage may have stopped it half way
    high_watermark_ = std::min(high_watermark_, log_->log_end());
    marks_.clear();
    state_changed();
  }
  needs_checkpoints = log_->flushed_offset() < flushed || log_->cleaned_to() < cleaned || high_watermark_ < committed;
  return cut;
}

Result<bool> Partition::correct(LeaderEpoch epoch, const Correction::Entry& answer) {
  const io::WaitsForDisk waits;  // A truncation flushes, too.
  DeferredWork after;
  Result<bool> outcome = [&]() -> Result<bool> {
    MutexLock lock(mutex_);
    TRY(check_following(epoch));
    if (answer.action == Correction::Action::repair) return drop_damage();
    if (answer.action == Correction::Action::skip) {
      TRY(tier_->take_skip(answer));
      copy_.begin(epoch);
      return true;
    }
    Offset to = answer.at;
    if (answer.action == Correction::Action::truncate && answer.epoch != kNoLeaderEpoch) {
      // This log may not have the leader's epoch. Then truncates to the end of its largest epoch below that one
      // (KIP-279).
      const storage::EpochEndOffset own = log_->end_offset_for_epoch(answer.epoch);
      if (own.epoch != kNoLeaderEpoch) to = std::min(to, own.end_offset);
    }
    bool starts_over = answer.action == Correction::Action::start_over || to < log_->local_start();
    const Offset keeps = starts_over ? answer.leader_log_start : to;
    // After an unclean election the leader's log is authoritative, even if it lacks committed records. A replica that
    // is being added may have an old log from before that, because it was removed meanwhile.
    const auto has_self = [this](const std::vector<BrokerId>& ids) {
      return std::find(ids.begin(), ids.end(), self_) != ids.end();
    };
    const bool gives_up = has_self(state_.last_known_elr.get()) ||
                          (has_self(state_.adding.get()) && !has_self(state_.isr)) ||
                          config_->cut_of(id_.partition) != kNoOffset;
    if (keeps < high_watermark_ && !gives_up) {
      return Error{Errc::policy_violation, "the leader lacks committed records: records from offset " +
                                               std::to_string(keeps.value()) + " to " +
                                               std::to_string(high_watermark_.value()) + " would be lost"};
    }
    // No common records are left, so the log starts over. The records here may differ from those that the leader's
    // retention removed, and the state of their producers with them.
    starts_over = starts_over || to <= answer.leader_log_start;
    if (keeps < high_watermark_) {
      // A replica that was down during a mirror's truncation cannot tell it from an unclean election.
      const bool may_be_mirror = config_->is_copy() || config_->first_epoch > LeaderEpoch{0};
      kLog.warn(config_->cut_of(id_.partition) != kNoOffset ? "a mirror's truncation removed committed records"
                : may_be_mirror ? "an unclean leader election or a mirror's truncation removed committed records"
                                : "an unclean leader election removed committed records",
                {{"topic", id_.topic}, {"partition", id_.partition}, {"from", keeps}, {"to", high_watermark_}});
    }
    kLog.info("log truncated to match the log of a new leader", {{"topic", id_.topic},
                                                                 {"partition", id_.partition},
                                                                 {"leader_epoch", epoch},
                                                                 {"log_end", log_->log_end()},
                                                                 {"to", keeps},
                                                                 {"starts_over", starts_over}});
    bool needs_checkpoints = true;
    if (!starts_over) {
      const Status cut = cut_log(to, needs_checkpoints);
      if (cut) return needs_checkpoints;
      if (!is_damage(cut.error()) || log_->is_offline()) return cut.error();
      // The replica drops these records, and some before them. After repeated failures, it does so even if it can read
      // them.
      constexpr int kCutAttempts = 3;
      note_damage(to, ++failed_cuts_ < kCutAttempts ? cut.error() : Error{Errc::corrupt, cut.error().context}, after);
      return Error{Errc::io, "corrupt records: " + cut.error().context};
    }
    const Status over = log_->start_over(answer.leader_log_start);
    high_watermark_ = std::clamp(high_watermark_, log_->log_start(), log_->log_end());
    TRY(over);
    copy_.begin(epoch);
    marks_.clear();
    high_watermark_ = std::min(high_watermark_, answer.leader_log_start);
    raise_high_watermark(answer.leader_log_start);
    state_changed();
    return true;
  }();
  finish(after);
  notify();
  return outcome;
}

bool Partition::note_damage(Offset from, const Error& cause, DeferredWork& after) {
  const bool is_elsewhere =
      std::any_of(state_.isr.begin(), state_.isr.end(), [this](BrokerId member) { return member != self_; });
  if (damage_.note(*log_, from, cause.code)) {
    kLog.error(is_elsewhere
                   ? "found corrupt records; fetching them again from another replica"
                   : "found corrupt records, and no other replica is in sync: clients cannot read these records",
               {{"topic", id_.topic}, {"partition", id_.partition}, {"offset", from}, {"why", cause.to_string()}});
  }
  push_slot(after);
  check_in_sync_set(after);
  return is_elsewhere;
}

std::optional<Offset> Partition::damage_locked() const { return log_ == nullptr ? std::nullopt : damage_.first(*log_); }

std::optional<Offset> Partition::damage() const {
  MutexLock lock(mutex_);
  return damage_locked();
}

// Other records in the damaged segment cannot be trusted, so the replica drops its log from the start of that segment.
// A compacted log is dropped as a whole: the leader may no longer have the tombstones and the ends of transactions that
// the rest of the log needs.
Offset Partition::repair_from() const {
  if (log_->log_start() != log_->log_end() && copy_.must_start_over(state_, self_)) {
    return log_->log_start();
  }
  // A copy that was deleted and is copied again keeps its ID, so this log may have records of its earlier life.
  if (config_->is_copy() && log_->latest_epoch() > state_.leader_epoch) return log_->log_start();
  const std::optional<Offset> damage = damage_locked();
  if (!damage) return kNoOffset;
  return config_->log.compacts_locally() ? log_->log_start()
                                         : std::max(log_->segment_start(*damage), log_->log_start());
}

Result<bool> Partition::drop_damage() {
  damage_.clear_if_readable(*log_);
  const Offset to = repair_from();
  if (to == kNoOffset) return false;
  if (const std::optional<Offset> damage = damage_locked()) {
    kLog.warn("dropping corrupt records and fetching them again from the leader",
              {{"topic", id_.topic}, {"partition", id_.partition}, {"damaged_at", *damage}, {"from", to}});
  } else {
    kLog.info("copying a compacted log from its start, because the leader may have removed tombstones that it lacks",
              {{"topic", id_.topic}, {"partition", id_.partition}, {"log_end", log_->log_end()}});
  }
  bool needs_checkpoints = true;
  if (to == log_->log_start()) {
    const Status over = log_->start_over(to);
    high_watermark_ = std::clamp(high_watermark_, log_->log_start(), log_->log_end());
    TRY(over);
    copy_.begin(state_.leader_epoch);
    marks_.clear();
    state_changed();
  } else {
    TRY(cut_log(to, needs_checkpoints));
    copy_.lose_track();  // the leader may have compacted what this replica had
  }
  damage_.clear(*log_);
  high_watermark_ = std::min(high_watermark_, log_->log_end());
  return needs_checkpoints;
}

}  // namespace millrace::replication
