// Partition: the calls of the links to its followers and of the keeper of in-sync sets.

#include <algorithm>
#include <utility>

#include "broker/metadata/state/partition_rules.h"
#include "broker/replication/logger.h"
#include "broker/replication/partition.h"
#include "broker/replication/tiered_log.h"

namespace millrace::replication {

namespace {

FeedStart refuse(Refusal::Reason reason) { return {.answer = {}, .refusal = reason}; }

// Returns nothing if the follower's log is a prefix of this log (KIP-101, KIP-279). Otherwise returns the correction
// that makes it one.
std::optional<Correction::Entry> compare(const storage::Log& log, const Subscribe::Entry& entry) {
  Correction::Entry answer{.number = entry.number, .at = log.log_start(), .leader_log_start = log.log_start()};
  const bool is_empty = entry.log_start == entry.log_end || entry.last_epoch == kNoLeaderEpoch;
  if (entry.log_end < log.log_start() || (is_empty && entry.log_end > log.log_end())) {
    answer.action = Correction::Action::start_over;
    return answer;
  }
  if (is_empty) return std::nullopt;
  const storage::EpochEndOffset end = log.end_offset_for_epoch(entry.last_epoch);
  if (end.epoch == entry.last_epoch && entry.log_end <= end.end_offset) return std::nullopt;
  answer.action = Correction::Action::truncate;
  // The follower's epoch is later than all epochs of this log. The logs can agree at most up to the end of this one.
  answer.epoch = end.epoch == kNoLeaderEpoch ? log.epoch_at(log.log_end().previous()) : end.epoch;
  answer.at = end.epoch == kNoLeaderEpoch ? log.log_end() : end.end_offset;
  return answer;
}

LeaderState::Level level_to_join(const storage::Log& log, Offset high_watermark, bool flushed) {
  return {.log_start = log.log_start(), .high_watermark = high_watermark, .flushed = flushed};
}

// Whether producers wait for the follower, or may do so before its next acknowledgement.
bool is_waited_for(LeaderState& leader, BrokerId broker, Offset high_watermark) {
  if (leader.counts(broker)) return true;
  const LeaderState::Follower* follower = leader.find(broker);
  return follower != nullptr && follower->at.log_end >= high_watermark;
}

// Whether the follower has subscribed again since. Its links are not ordered among each other. An old position would
// look like a loss of records, or would claim records that the follower has dropped in a repair or a power failure.
bool is_overtaken(const LeaderState::Follower& follower, const Subscribe::Entry& entry, int64_t broker_epoch) {
  return broker_epoch >= 0 &&
         std::pair(broker_epoch, entry.sequence) < std::pair(follower.broker_epoch, follower.sequence);
}

}  // namespace

FeedStart Partition::begin_feed(const std::shared_ptr<Feed>& feed, const Subscribe::Entry& entry,
                                int64_t broker_epoch) {
  DeferredWork after;
  FeedStart start;
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr || (!entry.topic.empty() && entry.topic != id_.topic))
      return refuse(Refusal::Reason::unknown_partition);
    if (entry.leader_epoch < state_.leader_epoch) return refuse(Refusal::Reason::fenced_epoch);
    if (entry.leader_epoch > state_.leader_epoch) return refuse(Refusal::Reason::unknown_epoch);
    if (!leads()) return refuse(Refusal::Reason::not_leader);
    if (log_->is_offline()) return refuse(Refusal::Reason::storage_error);
    LeaderState::Follower* follower = leader_ == nullptr ? nullptr : leader_->find(feed->follower);
    if (follower == nullptr) return refuse(Refusal::Reason::not_a_replica);
    if (is_overtaken(*follower, entry, broker_epoch)) return refuse(Refusal::Reason::overloaded);
    follower->broker_epoch = broker_epoch;
    follower->sequence = entry.sequence;
    if (follower->feed != nullptr) {
      follower->feed->end();
      if (follower->feed->queue->push(follower->feed)) after.feeds.push_back(follower->feed->queue);
      leader_->end(*follower, log_->log_end(), clock_.now(), Leaves::no);
    }
    follower->repair_from = entry.repair_from;
    start.answer = leader_->may_repair(*follower, damage_locked())
                       ? Correction::Entry{.number = entry.number, .action = Correction::Action::repair}
                       : compare(*log_, entry);
    if (!start.answer || start.answer->action != Correction::Action::repair) {
      Result<std::optional<Correction::Entry>> skip = tier_->offer_skip(entry);
      const bool needs_disk = !skip && skip.error().code == Errc::not_cached;
      if (!skip) start = refuse(needs_disk ? Refusal::Reason::overloaded : Refusal::Reason::storage_error);
      if (skip && skip->has_value()) start.answer = *std::move(skip);
    }
    if (start.is_accepted()) {
      follower->feed = feed;
      feed->taken = entry.log_end;
      feed->epoch = state_.leader_epoch;
      leader_->begin(*follower, entry, log_->log_end(), high_watermark_, flushes_every_record(), clock_.now());
      if (feed->queue->push(feed)) after.feeds.push_back(feed->queue);
      const Offset before = high_watermark_;
      advance_high_watermark(after);
      if (high_watermark_ != before) changed();
    }
    check_in_sync_set(after);
  }
  finish(after);
  notify();
  return start;
}

Result<FeedData> Partition::take(Feed& feed, size_t bytes_max, bool at_least_one, Feed::Line line) {
  DeferredWork after;
  Result<FeedData> taken = [&]() -> Result<FeedData> {
    MutexLock lock(mutex_);
    Result<FeedData> data = take_locked(feed, bytes_max, at_least_one, line);
    if (!data && is_damage(data.error())) note_damage(feed.taken, data.error(), after);
    return data;
  }();
  finish(after);
  return taken;
}

Result<FeedData> Partition::take_locked(Feed& feed, size_t bytes_max, bool at_least_one, Feed::Line line) {
  if (feed.has_ended() || leader_ == nullptr || log_ == nullptr) return Errc::not_leader;
  feed.is_in_sync = is_waited_for(*leader_, feed.follower, high_watermark_);
  feed.is_moving = !feed.is_in_sync && metadata::holds(state_.adding, feed.follower);
  feed.is_held = !feed.is_in_sync && config_->throttled_followers != nullptr &&
                 config_->throttled_followers->has(id_.partition, feed.follower);
  feed.flushes = flushes_every_record();
  FeedData data{.leader_epoch = feed.epoch,
                .high_watermark = high_watermark_,
                .log_start = log_->log_start(),
                .replicated_to = replicated_to(),
                .batches = {},
                .stored = {},
                .end = feed.taken};
  const Offset log_end = log_->log_end();
  if (feed.taken >= log_end) return data;
  if (line == Feed::Line::in_sync && !feed.is_in_sync) return Errc::would_block;
  if (feed.is_held && (line == Feed::Line::tail || line == Feed::Line::catch_up)) return Errc::would_block;
  const bool memory_only = line == Feed::Line::tail;
  if (!memory_only) data.log_bytes = log_->size_bytes();
  const TailCache& tail = leader_->tail();
  if (const TailCache::Batch* batch = tail.find(feed.taken)) {
    size_t bytes = 0;
    for (; batch != tail.end(); ++batch) {
      if (bytes + batch->bytes.size() > bytes_max && (bytes != 0 || !at_least_one)) break;
      bytes += batch->bytes.size();
      data.batches.push_back(batch->bytes);
      data.end = batch->end;
    }
    feed.taken = data.end;
    data.has_more = feed.taken < log_end;
    leader_->release_tail();
    return data;
  }
  if (memory_only) return Errc::would_block;
  TRY_ASSIGN(data.stored,
             log_->read(feed.taken, {.below = log_end, .bytes_max = bytes_max, .at_least_one = at_least_one}));
  data.has_more = data.stored->more;
  // The log has no further records. From now on the tail cache keeps new batches for this feed.
  if (!data.has_more && data.stored->size_bytes() != 0) feed.taken = log_end;
  return data;
}

Result<Offset> Partition::feed_took(Feed& feed, BytesView batches, Offset first) {
  storage::IntactBatches intact = storage::find_intact(batches, first);
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    // Truncation ends all feeds first. So if this feed continues, the log still holds the records that were read for
    // it.
    if (feed.has_ended() || log_ == nullptr) return Errc::not_leader;
    const storage::IntactBatches right = log_->find_right_epochs(batches.first(intact.bytes), first);
    if (right.bytes < intact.bytes) intact = right;
    if (intact.bytes == batches.size()) {
      feed.taken = std::max(feed.taken, intact.end);
      return intact.end;
    }
    log_->distrust(intact.end);
    note_damage(intact.end, Error{Errc::corrupt, intact.reason}, after);
  }
  finish(after);
  return Error{Errc::corrupt, "at offset " + std::to_string(intact.end.value()) + ": " + intact.reason};
}

Status Partition::acknowledge(Feed& feed, const Ack::Entry& ack) {
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    if (feed.has_ended() || leader_ == nullptr || log_ == nullptr) return ok();
    LeaderState::Follower* follower = leader_->find(feed.follower);
    if (follower == nullptr || follower->feed.get() != &feed) return ok();
    if (ack.log_end > feed.taken || ack.flushed > ack.log_end || ack.log_end < follower->at.log_end) {
      return Error{Errc::malformed, "a follower acknowledges offset " + std::to_string(ack.log_end.value()) + " of " +
                                        id_.topic + "-" + std::to_string(id_.partition.value())};
    }
    leader_->acknowledged(*follower, ack, log_->log_end(), flushes_every_record(), clock_.now());
    const Offset before = high_watermark_;
    advance_high_watermark(after);
    feed.is_in_sync = is_waited_for(*leader_, feed.follower, high_watermark_);
    if (high_watermark_ != before) changed();
    check_in_sync_set(after);
  }
  finish(after);
  notify();
  return ok();
}

void Partition::end_feed(Feed& feed, TimePoint heard, Leaves leaves) {
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    feed.end();
    if (leader_ == nullptr || log_ == nullptr) return;
    LeaderState::Follower* follower = leader_->find(feed.follower);
    if (follower == nullptr || follower->feed.get() != &feed) return;
    leader_->end(*follower, log_->log_end(), heard, leaves);
    leader_->release_tail();
    check_in_sync_set(after);
  }
  finish(after);
}

void Partition::allow_repairs(DeferredWork& after) {
  for (LeaderState::Follower& follower : leader_->followers()) {
    if (follower.feed == nullptr || follower.feed->has_ended() || !leader_->may_repair(follower, damage_locked()))
      continue;
    follower.feed->end(Feed::Service::ended_for_repair);
    if (follower.feed->queue->push(follower.feed)) after.feeds.push_back(follower.feed->queue);
  }
}

void Partition::push_feeds(DeferredWork& after) {
  for (LeaderState::Follower& follower : leader_->followers()) {
    if (follower.feed == nullptr || !follower.feed->queue->push(follower.feed)) continue;
    after.feeds.push_back(follower.feed->queue);
  }
}

// Asks the keeper of in-sync sets to watch this partition, at most once until keep_watching() returns false.
void Partition::check_in_sync_set(DeferredWork& after) {
  if (isr_watch_ == nullptr || leader_ == nullptr || log_ == nullptr) return;
  allow_repairs(after);
  if (!leader_->is_watched && leader_->has_member_behind()) leader_->is_watched = after.watch = true;
  if (leader_->is_asked || leader_->has_pending() || !needs_isr_change()) return;
  leader_->is_asked = after.look_soon = true;
}

bool Partition::needs_isr_change() const {
  return leader_->has_candidate(level_to_join(*log_, high_watermark_, flushes_every_record())) ||
         leader_->has_lost_member(damage_locked());
}

IsrLook Partition::look_at_isr(int64_t own_broker_epoch, const LagLimits& limits, const IsEligible& is_eligible) {
  MutexLock lock(mutex_);
  if (leader_ == nullptr || log_ == nullptr) return {};
  std::optional<IsrChange> change =
      leader_->next_change({.topic_id = topic_id_,
                            .partition = id_.partition,
                            .own_broker_epoch = own_broker_epoch,
                            .level = level_to_join(*log_, high_watermark_, flushes_every_record()),
                            .damaged_at = damage_locked(),
                            .now = clock_.now(),
                            .limits = limits},
                           is_eligible);
  leader_->is_asked = !change && !leader_->has_pending() && needs_isr_change();
  if (change) {
    kLog.info("requesting a change of an in-sync replica set", {{"topic", id_.topic},
                                                                {"partition", id_.partition},
                                                                {"from", state_.isr.size()},
                                                                {"to", change->isr.size()},
                                                                {"replicas", state_.replicas.size()}});
  }
  IsrLook look{.change = std::move(change), .look_again = leader_->is_asked};
  if (look.change) {
    size_t kept = 0;
    for (const IsrChange::Member& member : look.change->isr) {
      kept += std::find(state_.isr.begin(), state_.isr.end(), member.broker) != state_.isr.end();
    }
    look.shrinks = kept < state_.isr.size();
    look.expands = kept < look.change->isr.size();
  }
  return look;
}

void Partition::isr_answered(const IsrChange& change, IsrOutcome outcome) {
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    if (leader_ == nullptr || log_ == nullptr || state_.leader_epoch != change.leader_epoch) return;
    leader_->answered(change, outcome, clock_.now());
    allow_repairs(after);
    const Offset before = high_watermark_;
    advance_high_watermark(after);
    if (high_watermark_ != before) changed();
  }
  finish(after);
  notify();
}

bool Partition::keep_watching() {
  MutexLock lock(mutex_);
  if (leader_ == nullptr) return false;
  leader_->is_watched = leader_->has_pending() || leader_->has_member_behind();
  return leader_->is_watched;
}

bool Partition::is_cut_off() const {
  MutexLock lock(mutex_);
  return is_cut_off_;
}

IsolationLook Partition::look_at_isolation(std::optional<TimePoint> heard_since) {
  IsolationLook look;
  bool is_new = false;
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return look;
    look.leads = leads();
    look.refuses = heard_since && look.leads && leader_ != nullptr && leader_->has_unheard_member(*heard_since);
    look.refused = std::exchange(cut_off_writes_, 0);
    is_new = std::exchange(is_cut_off_, look.refuses) != look.refuses;
    if (is_new) state_changed();
  }
  if (is_new) notify();
  return look;
}

}  // namespace millrace::replication
