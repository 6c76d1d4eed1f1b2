#include "broker/replication/partition.h"

#include <algorithm>
#include <utility>

#include "broker/metadata/state/partition_rules.h"
#include "broker/replication/backed_up_log.h"
#include "broker/replication/logger.h"
#include "broker/replication/tiered_log.h"
#include "broker/storage/log/journal.h"
#include "broker/storage/producers/producer_state.h"
#include "broker/storage/producers/sequence_order.h"

namespace millrace::replication {

namespace {

Error cut_off() {
  return {Errc::not_leader,
          "no controller has answered within broker.session.timeout.ms, and an in-sync replica does not follow this "
          "broker"};
}

}  // namespace

Partition::Partition(PartitionOptions options, std::unique_ptr<storage::Log> opened)
    : id_(std::move(options.id)),
      topic_id_(options.topic_id),
      self_(options.self),
      is_internal_(metadata::is_internal_topic(id_.topic)),
      lost_epoch_(options.lost_epoch),
      listener_(options.listener),
      isr_watch_(options.isr_watch),
      tail_budget_(options.tail_budget),
      flusher_(*options.flusher),
      clock_(*options.clock),
      tier_(std::make_unique<TieredLog>(*this)),
      backup_(std::make_unique<BackedUpLog>(*this, *tier_)),
      log_(std::move(opened)),
      config_(options.config),
      damage_(options.has_seen_damage) {
  throttle_.set(options.config, id_.partition, self_);
  validates_schemas_.store(options.config.validates_schemas, std::memory_order_relaxed);
  if (log_ == nullptr) return;  // already closed
  // The stored high watermark may lie beyond the records that survived a crash.
  high_watermark_ = std::min(std::max(options.high_watermark, log_->local_start()), log_->log_end());
  if (options.high_watermark == Offset{0} && log_->log_start() != log_->log_end()) copy_.lose_track();
  for (const std::optional<Offset> damaged_at : {log_->damaged_at(), log_->first_marked()}) {
    if (damaged_at) damage_.note(*log_, *damaged_at);
  }
  kept_start_ = log_->log_start();
}

Partition::~Partition() = default;

void Partition::note_kept_start(Offset log_start) {
  MutexLock lock(mutex_);
  kept_start_ = log_start;
}

bool Partition::leads() const {
  return state_.leader == self_ && (state_.leader_epoch > lost_epoch_ || state_.replicas.size() <= 1) &&
         !tier_->is_behind_bucket() && !is_being_restored();
}

Status Partition::check_appendable(Acks acks) const {
  if (log_ == nullptr) return Errc::unknown_topic_or_partition;
  if (!leads()) return Errc::not_leader;
  if (is_cut_off_) {
    ++cut_off_writes_;
    return cut_off();
  }
  if (acks == Acks::all && state_.isr.size() < state_.in_sync_needed(config_->min_insync_replicas)) {
    return Error{Errc::not_enough_replicas,
                 "in sync: " + std::to_string(state_.isr.size()) +
                     ", min.insync.replicas: " + std::to_string(config_->min_insync_replicas)};
  }
  return ok();
}

// A producer that repeats one of its batches learns that the log has it. That is not safe in a copy, whose producers
// belong to another cluster, so a standby acknowledges nothing.
Status Partition::check_writable(const protocol::BatchHeader* batch) const {
  if (config_->is_writable()) return ok();
  if (config_->is_copy())
    return Error{Errc::policy_violation,
                 "topic " + id_.topic + " is a mirror's copy, and read-only until it is promoted"};
  if (batch != nullptr && batch->base_sequence >= Sequence{0} &&
      batch->base_sequence < log_->next_sequence(batch->producer_id, batch->producer_epoch).value_or(kNoSequence)) {
    return ok();
  }
  return Error{Errc::policy_violation, "topic " + id_.topic + " is read-only, because the standby cluster takes over"};
}

// The log would accept any sequence from a producer that it does not know, and tell others that they are out of order.
// Both are right only for the earliest batch that the producer has outstanding; see docs/internals/requests.md.
Status Partition::check_order(const protocol::BatchHeader& batch, const SendOrder& order) const {
  if (!storage::is_idempotent(batch)) return ok();
  if (!order.earlier_failure && order.complete_in == state_.leader_epoch) return ok();
  const std::optional<Sequence> next = log_->next_sequence(batch.producer_id, batch.producer_epoch);
  if (next == kNoSequence) return ok();  // the log refuses a fenced producer
  const bool leaves_gap = next ? storage::precedes(*next, batch.base_sequence) : batch.base_sequence != Sequence(0);
  // A transaction may reuse the sequences of an aborted one, so its missing batch leaves no gap.
  if (order.earlier_failure && (leaves_gap || batch.has(protocol::kTransactionalBit))) {
    return Error{*order.earlier_failure, "an earlier batch of this producer has failed"};
  }
  if (leaves_gap && !next) {
    return Error{Errc::not_enough_replicas, "an earlier batch of this producer may have gone to another leader"};
  }
  return ok();
}

Result<Appended> Partition::append(Bytes batch, Acks acks, std::vector<int32_t>* bad,
                                   const TransactionWrite* transaction, storage::SchemaRule* schemas,
                                   const SendOrder* order) {
  const protocol::BatchHeader header = batch.size() < protocol::kBatchHeaderBytes
                                           ? protocol::BatchHeader{}
                                           : protocol::BatchHeader::decode(batch.data());
  storage::LogConfig config;
  {
    MutexLock lock(mutex_);
    TRY(check_appendable(acks));
    config = config_->log;
  }
  Result<storage::CheckedBatch> valid = storage::check_client_batch(
      std::move(batch), config, clock_.wall_ms(), bad,
      transaction != nullptr ? storage::Transactional::allowed : storage::Transactional::refused, schemas);
  if (!valid) return std::move(valid).error();
  storage::CheckedBatch& checked = *valid;
  const size_t size = checked.bytes.size();
  Appended appended;
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    TRY(check_appendable(acks));
    TRY(backup_->check_producers());
    TRY(check_writable(&header));
    if (order != nullptr) TRY(check_order(header, *order));
    // Followers get the same buffer. The log writes its fields into it before any follower reads it.
    Bytes for_followers = leader_ != nullptr ? checked.bytes : Bytes();
    if (transaction != nullptr && guards_.is_too_early(header, clock_.now())) {
      return Error{Errc::not_enough_replicas, "an earlier batch waits for the transaction's coordinator"};
    }
    if (transaction != nullptr && transaction->guard != 0 && guards_.holds(header.producer_id, transaction->guard)) {
      checked.opens = transaction->has_own_epoch ? storage::TransactionStart::at_sequence_zero
                                                 : storage::TransactionStart::at_any_sequence;
    }
    Result<storage::AppendInfo> info = log_->append_as_leader(std::move(checked), state_.leader_epoch);
    if (!info && info.error().code == Errc::invalid_txn_state && transaction != nullptr &&
        guards_.was_forgotten(transaction->guard)) {
      return Error{Errc::not_enough_replicas, "the transaction must be verified again"};
    }
    if (!info) return std::move(info).error();
    if (transaction != nullptr && !info->duplicate) guards_.drop(header.producer_id);
    appended.info = *info;
    account_for(appended, acks, size, std::move(for_followers), after);
  }
  finish(after);
  if (!appended.info.duplicate) notify();
  return appended;
}

// Does what follows an append of `size` bytes, and decides whether it is acknowledged already.
void Partition::account_for(Appended& appended, Acks acks, size_t size, Bytes for_followers, DeferredWork& after) {
  appended.log_start = log_->log_start();
  appended.epoch = state_.leader_epoch;
  appended.acks = acks;
  if (!appended.info.duplicate) {
    marks_.appended(log_->log_end(), size);
    meter_.count_write(size, static_cast<uint64_t>(log_->log_end().value() - appended.info.first_offset.value()));
    if (leader_ != nullptr) {
      leader_->appended({appended.info.first_offset, log_->log_end(), std::move(for_followers)}, clock_.now());
      after.is_short = size < kSmallAppendBytes;
      push_feeds(after);
      check_in_sync_set(after);
    }
    advance_high_watermark(after);
    changed();
  }
  appended.acknowledged = (!appended.info.flush_before_ack || log_->flushed_offset() > appended.info.last_offset) &&
                          (acks != Acks::all || high_watermark_ > appended.info.last_offset);
  plan_flush(after, appended.info.flush_before_ack && !appended.acknowledged);
}

Result<bool> Partition::is_acknowledged(const Appended& appended) const {
  if (appended.acknowledged) return true;
  MutexLock lock(mutex_);
  if (log_ == nullptr) return Errc::unknown_topic_or_partition;
  // Another leader may have been elected without this record, so its fate is unknown.
  if (!leads() || state_.leader_epoch != appended.epoch) return Errc::not_leader;
  if (log_->is_offline()) return Errc::storage_offline;
  if (is_cut_off_ && appended.acks == Acks::all && high_watermark_ <= appended.info.last_offset) {
    ++cut_off_writes_;
    return cut_off();
  }
  if (appended.info.flush_before_ack && log_->flushed_offset() <= appended.info.last_offset) return false;
  if (appended.acks != Acks::all || high_watermark_ > appended.info.last_offset) return true;
  if (state_.isr.size() >= state_.in_sync_needed(config_->min_insync_replicas)) return false;
  return Error{Errc::not_enough_replicas_after_append, "in sync: " + std::to_string(state_.isr.size())};
}

void Partition::set(const PartitionConfig* config, const metadata::PartitionImage* state) {
  DeferredWork after;
  if (config != nullptr) throttle_.set(*config, id_.partition, self_);
  if (config != nullptr) validates_schemas_.store(config->validates_schemas, std::memory_order_relaxed);
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return;
    if (config != nullptr) {
      const bool flushed = flushes_every_record();
      config_ = *config;
      const Offset start = log_->log_start();
      log_->set_config(config->log);
      if (log_->log_start() != start) {  // the records in the bucket were given up
        state_changed();
        if (leader_ != nullptr) push_feeds(after);
      }
      if (leader_ != nullptr && flushes_every_record() != flushed) push_feeds(after);
    }
    const bool differs = state != nullptr && take_state(*state, after);
    if (tier_->stop_waiting_if_disabled() && leads()) begin_leading(after);
    if (config != nullptr) {
      advance_high_watermark(after);
      // A limit that was set just now also applies to earlier appends.
      const bool is_due = config->log.flush_messages != INT64_MAX && log_->flushed_offset() < log_->log_end();
      plan_flush(after, after.flush_now || is_due);
      changed();
    } else if (!differs) {
      return;
    }
  }
  finish(after);
  notify();
}

// Returns whether `state` differs from the current state.
bool Partition::take_state(const metadata::PartitionImage& state, DeferredWork& after) {
  if (state == state_) return false;
  const bool led = leads();
  const bool was_in_sync = metadata::holds(state_.isr, self_);
  const LeaderEpoch epoch = std::exchange(state_, state).leader_epoch;
  // Within an epoch, the leader may have removed this replica and let it start over before the image shows that.
  if (metadata::holds(state_.isr, self_) && (!was_in_sync || state_.leader_epoch > epoch)) copy_.end();
  if (state_.leader_epoch > epoch) {
    unserved_since_ = clock_.now();
    told_replicated_to_ = Offset{0};
  }
  if (!led || state_.leader_epoch > epoch) tier_->compare_with_bucket();
  if (!leads()) {
    if (led) end_leading(after);
  } else if (!led || state.leader_epoch > epoch) {
    if (led) end_leading(after);
    begin_leading(after);
  } else {
    if (leader_ != nullptr) push_feeds(after);  // links must notice that a feed has ended
    if (leader_ == nullptr && (state.replicas.size() > 1 || state.isr.size() > 1)) {
      leader_ = std::make_unique<LeaderState>(state_, self_, tail_budget_, log_->log_end(), clock_.now());
    } else if (leader_ != nullptr) {
      leader_->set_image(state_, log_->log_end(), clock_.now());
    }
    advance_high_watermark(after);
    check_in_sync_set(after);
  }
  state_changed();
  return true;
}

void Partition::begin_leading(DeferredWork& after) {
  is_cut_off_ = false;  // the controller has just elected this broker
  guards_.clear();      // other leaders may have ended the transactions since
  leader_waits_for_flushes_ = false;
  log_->forget_epochs_above(state_.leader_epoch);
  if (config_->is_copy()) log_->forget_empty_epochs();  // its batches have the epochs of the source
  // After a restart without an election, the leader continues in its epoch.
  const Status recorded = state_.leader_epoch > log_->latest_epoch() && !config_->is_copy()
                              ? log_->assign_epoch_start(state_.leader_epoch, log_->log_end())
                              : ok();
  if (!recorded) {
    kLog.error("could not record a leader epoch",
               {{"topic", id_.topic}, {"partition", id_.partition}, {"error", recorded.error().to_string()}});
  }
  backup_->begin_leading();
  if (state_.replicas.size() > 1 || state_.isr.size() > 1) {
    leader_ = std::make_unique<LeaderState>(state_, self_, tail_budget_, log_->log_end(), clock_.now());
  }
  high_watermark_ = std::max(high_watermark_, log_->local_start());
  advance_high_watermark(after);
  check_in_sync_set(after);
  plan_flush(after, high_watermark_ < log_->log_end() && (leader_ == nullptr || flushes_every_record()));
}

void Partition::end_leading(DeferredWork& after) {
  if (leader_ == nullptr) return;
  for (LeaderState::Follower& follower : leader_->followers()) {
    if (follower.feed != nullptr) follower.feed->end();
  }
  push_feeds(after);
  leader_.reset();
}

void Partition::finish(const DeferredWork& after) {
  for (const auto& queue : after.feeds) queue->wake(after.is_short);
  if (after.slot != nullptr) after.slot->wake(after.is_short);
  if (after.through_journal) {
    flusher_.journal()->flush_soon(shared_from_this());
  } else if (after.flush_now) {
    flusher_.flush_soon(shared_from_this());
  }
  if (after.flush_by) flusher_.flush_by(shared_from_this(), *after.flush_by);
  if (after.watch) isr_watch_->watch(shared_from_this());
  if (after.look_soon) isr_watch_->look_soon(shared_from_this());
}

PartitionSummary Partition::summary() const {
  MutexLock lock(mutex_);
  PartitionSummary summary;
  if (log_ == nullptr) return summary;
  recent_size_bytes_ = summary.bytes = log_->size_bytes();
  summary.is_offline = log_->is_offline();
  summary.is_damaged = damage_locked().has_value();
  summary.log_start = log_->log_start();
  summary.high_watermark = high_watermark_;
  summary.traffic = meter_.total();
  tier_->add_remote_sizes(summary);
  summary.leads = leads();
  if (!summary.leads) return summary;
  summary.is_under_replicated = state_.isr.size() < state_.replicas.size();
  summary.is_under_min_isr = state_.isr.size() < state_.in_sync_needed(config_->min_insync_replicas);
  summary.uncommitted_bytes = marks_.pending_bytes();
  if (leader_ == nullptr) return summary;
  for (const LeaderState::Follower& follower : leader_->followers()) {
    const Offset has = std::max(follower.at.log_end, log_->log_start());
    summary.lag_records_max = std::max(summary.lag_records_max, log_->log_end().value() - has.value());
  }
  return summary;
}

int32_t Partition::batch_bytes_max() const {
  MutexLock lock(mutex_);
  return config_->log.batch_bytes_max;
}

bool Partition::stores_zstd() const {
  MutexLock lock(mutex_);
  return config_->log.codec == protocol::Codec::zstd;
}

int64_t Partition::file_delete_delay_ms() const {
  MutexLock lock(mutex_);
  return config_->log.file_delete_delay_ms;
}

Status Partition::close_cleanly() {
  Status status = ok();
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return ok();
    end_leading(after);
    end_following(after);
    // After a failed flush the disk's content is unknown: the next start has to verify it.
    status = log_->is_offline() ? Status(Errc::storage_offline) : log_->close_cleanly();
    log_.reset();
    state_changed();
  }
  finish(after);
  notify();
  return status;
}

Result<UnflushedClose> Partition::close_unflushed() {
  UnflushedClose closed;
  {
    MutexLock lock(mutex_);
    if (log_ == nullptr) return Errc::unknown_topic_or_partition;
    TRY_ASSIGN(closed.staged, log_->close_unflushed());
    closed.log_end = log_->log_end();
    log_.reset();
  }
  abandon();
  return closed;
}

void Partition::abandon() {
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    end_leading(after);
    end_following(after);
    if (log_ != nullptr) log_->abandon();
    log_.reset();
    state_changed();
  }
  finish(after);
  notify();
}

void Partition::advance_high_watermark(DeferredWork& after) {
  if (!leads()) return;
  const ReplicaProgress own{log_->log_end(), log_->flushed_offset()};
  if (leader_ == nullptr) return raise_high_watermark(counted(own, flushes_every_record()));
  const Offset before = high_watermark_;
  raise_high_watermark(leader_->high_watermark(own, flushes_every_record(), config_->min_insync_replicas));
  if (high_watermark_ == before) return;
  for (const LeaderState::Follower& follower : leader_->followers()) {
    const std::shared_ptr<Feed>& feed = follower.feed;
    if (feed == nullptr || (feed->is_to_be_told && !feed->has_consumers)) continue;
    if (feed->queue->push(feed)) after.feeds.push_back(feed->queue);
  }
}

void Partition::raise_high_watermark(Offset to) {
  if (to <= high_watermark_) return;
  high_watermark_ = to;
  const uint64_t readable = marks_.readable_bytes(high_watermark_);
  readable_bytes_.store(readable, std::memory_order_release);
  // An estimate while transactions are open: it grows whenever more records become stable.
  const Offset stable = log_->last_stable(high_watermark_);
  if (std::exchange(stable_, stable) == stable) return;
  stable_bytes_.store(readable, std::memory_order_release);
}

void Partition::changed() { changes_.fetch_add(1, std::memory_order_release); }

void Partition::state_changed() {
  states_.fetch_add(1, std::memory_order_release);
  changed();
}

PartitionVersion Partition::version() const {
  // Reads the counter first that is incremented last. The other counters then include all changes that it covers.
  const uint64_t changes = changes_.load(std::memory_order_acquire);
  return {.changes = changes,
          .states = states_.load(std::memory_order_acquire),
          .readable_bytes = readable_bytes_.load(std::memory_order_acquire),
          .stable_bytes = stable_bytes_.load(std::memory_order_acquire)};
}

void Partition::notify() const {
  if (listener_ != nullptr) listener_->on_progress(*this);
}

}  // namespace millrace::replication
