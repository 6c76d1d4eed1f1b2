#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/commit_marks.h"
#include "broker/replication/deferred_work.h"
#include "broker/replication/feed_source.h"
#include "broker/replication/follower_log.h"
#include "broker/replication/in_sync_leader.h"
#include "broker/replication/leader_state.h"
#include "broker/replication/log_copy.h"
#include "broker/replication/log_damage.h"
#include "broker/replication/log_upkeep.h"
#include "broker/replication/partition_types.h"
#include "broker/replication/traffic_meter.h"
#include "broker/replication/transaction_guards.h"

namespace millrace::replication {

class BackedUpLog;
class TieredLog;

// One replica of a partition on this broker: its log, its high watermark and, on the leader, the progress of the other
// replicas. Thread-safe. Its mutex is held for work in memory and in the page cache. It waits for the disk only during
// a truncation and after damage; other calls that read use io::wait_unlocked(). A request may hold a partition beyond
// its deletion.
//
// Errors besides Log's: unknown_topic_or_partition after deletion or close; not_leader; fenced_leader_epoch or
// unknown_leader_epoch if `expected`, the client's leader epoch (kNoLeaderEpoch: any), is older or newer than this
// one's. FeedSource, FollowerLog, InSyncLeader and LogUpkeep declare the calls that neither clients nor the image make.
//
// A feature keeps its state and its rules in an object of its own, which uses the partition through PartitionAccess.
class Partition final : public storage::Flushable,
                        public FeedSource,
                        public FollowerLog,
                        public InSyncLeader,
                        public LogUpkeep,
                        public std::enable_shared_from_this<Partition> {
 public:
  Partition(PartitionOptions options, std::unique_ptr<storage::Log> log);
  ~Partition() override;
  const TopicPartition& id() const { return id_; }
  const Uuid& topic_id() const { return topic_id_; }
  bool is_internal() const { return is_internal_; }  // such as __consumer_offsets
  TieredLog& tier() { return *tier_; }
  const TieredLog& tier() const { return *tier_; }
  BackedUpLog& backup() { return *backup_; }
  // Writes offsets and leader epoch into `batch`, so the caller must hold its bytes alone. Fails with
  // not_enough_replicas, without writing, if acks is all and the in-sync set is smaller than min.insync.replicas. Fails
  // with a retriable error if `order` shows that the batch may overtake an earlier one of its producer, and with
  // policy_violation while a mirror makes the topic read-only.
  Result<Appended> append(Bytes batch, Acks acks, std::vector<int32_t>* bad = nullptr,
                          const TransactionWrite* transaction = nullptr, storage::SchemaRule* schemas = nullptr,
                          const SendOrder* order = nullptr);
  // Call before a batch of a transaction is appended. Returns a guard if the transaction's coordinator must be asked
  // first, otherwise 0. Pass the guard to append() after a good answer.
  Result<uint64_t> begin_transaction(const protocol::BatchHeader& batch);
  Result<Appended> end_transaction(const protocol::TransactionEnd& end);  // appends the marker, with acks=all
  // As the leader of a writable topic: for each open transaction, the abort that ends only this one.
  std::vector<protocol::TransactionEnd> open_transactions() const;
  // Whether the append can be acknowledged: acks=all waits for the high watermark, flush.messages for the flush.
  // Returns an error if that will never happen: leadership moved, the flush failed, or the in-sync set became too small
  // (not_enough_replicas_after_append).
  Result<bool> is_acknowledged(const Appended& appended) const;
  // Reads up to the high watermark or the last stable offset, at most `copied_bytes_max` of it into memory. Fails with
  // offset_out_of_range outside [log start, log end]. Returns no records for an offset below the local start.
  Result<FetchResult> fetch(Offset from, size_t bytes_max, bool at_least_one, IsolationLevel isolation,
                            LeaderEpoch expected, size_t copied_bytes_max = SIZE_MAX, ReadFrom whom = ReadFrom::leader);
  // Call it on the leader if a batch that was read from the log is corrupt. If the log's own copy is, too, the log is
  // repaired from another replica.
  void check_batch(LeaderEpoch epoch, Offset at);
  void count_remote_read(size_t bytes);  // that consumers have got from the bucket
  uint64_t changes() const { return changes_.load(std::memory_order_acquire); }  // of version()
  bool compacts_locally() const EXCLUDES(mutex_);
  PartitionVersion version() const;                         // takes no lock
  std::vector<ReplicaView> replicas_with(Offset at) const;  // as leader: followers that have `at` or end there
  Result<PartitionOffsets> offsets(LeaderEpoch expected = kNoLeaderEpoch) const;
  Result<std::optional<storage::TimestampOffset>> find_by_timestamp(Timestamp time, IsolationLevel isolation,
                                                                    LeaderEpoch expected);
  Result<std::optional<storage::TimestampOffset>> find_max_timestamp(IsolationLevel isolation, LeaderEpoch expected);
  Result<storage::Backlog> backlog(Offset from);  // up to the high watermark, on the leader
  Result<storage::EpochEndOffset> end_offset_for_epoch(LeaderEpoch epoch, LeaderEpoch expected,
                                                       ReadFrom whom = ReadFrom::leader) const;
  // Whether this is a new leader that does not know yet if all records of its predecessor are committed (KIP-207).
  bool lags_behind_predecessor() const;
  LeaderEpoch epoch_at(Offset at) const;  // epoch of the record at `at`; kNoLeaderEpoch if unknown
  LeaderEpoch leader_epoch() const;
  BrokerId leader() const;
  uint64_t size_bytes() const;
  uint64_t recent_size_bytes() const;  // never waits for a write, which may hang
  PartitionSummary summary() const;
  bool is_offline() const;          // its log failed; calls fail with storage_offline
  int32_t batch_bytes_max() const;  // max.message.bytes
  bool stores_zstd() const;         // compression.type is zstd, whatever producers send
  bool validates_schemas() const { return validates_schemas_.load(std::memory_order_relaxed); }
  const ReplicaThrottle& throttle() const { return throttle_; }
  Result<PartitionOffsets> offsets_of_log() const;                 // on leaders and followers
  Result<std::vector<storage::ActiveProducer>> producers() const;  // on leaders and followers
  bool is_replicated() const;                                      // it has replicas on other brokers
  // DeleteRecords, on the leader: deletes records below `before` (-1: the high watermark). A repeated call returns the
  // progress of the other replicas. Errors: offset_out_of_range; policy_violation without cleanup.policy=delete.
  Result<Deletion> delete_records(Offset before);
  // Called by PartitionManager when the checkpoint on disk has this log start, and with data from the cluster image.
  void note_kept_start(Offset log_start);
  void set(const PartitionConfig* config, const metadata::PartitionImage* state);  // both at once; null: unchanged
  void set_state(const metadata::PartitionImage& state) { set(nullptr, &state); }
  void set_config(const PartitionConfig& config) { set(&config, nullptr); }
  // FeedSource: partition_leader.cc
  FeedStart begin_feed(const std::shared_ptr<Feed>& feed, const Subscribe::Entry& entry, int64_t broker_epoch) override;
  Result<FeedData> take(Feed& feed, size_t bytes_max, bool at_least_one, Feed::Line line) override;
  Result<Offset> feed_took(Feed& feed, BytesView batches, Offset first) override;
  Status acknowledge(Feed& feed, const Ack::Entry& ack) override;
  void end_feed(Feed& feed, TimePoint heard, Leaves leaves) override;
  // InSyncLeader
  IsrLook look_at_isr(int64_t own_broker_epoch, const LagLimits& limits, const IsEligible& is_eligible) override;
  void isr_answered(const IsrChange& change, IsrOutcome outcome) override;
  bool keep_watching() override;
  IsolationLook look_at_isolation(std::optional<TimePoint> heard_since) override;
  bool is_cut_off() const override;
  // FollowerLog: partition_follower.cc
  Status follow(const std::shared_ptr<FollowerSlot>& slot) override;
  void unfollow(const FollowerSlot& slot) override;
  Result<Subscribe::Entry> position(LeaderEpoch epoch) const override;
  Result<Ack::Entry> append_from_leader(LeaderEpoch epoch, const Data::Entry& data,
                                        std::vector<std::string>& removed) override;
  Result<Ack::Entry> learn(const Watermarks::Entry& watermarks, std::vector<std::string>& removed) override;
  Result<Ack::Entry> progress(LeaderEpoch epoch) const override;
  Result<bool> correct(LeaderEpoch epoch, const Correction::Entry& correction) override;
  std::optional<Offset> damage() const override;
  // storage::Flushable, called on a flusher's thread.
  storage::FlushPlan begin_flush() override;
  void end_flush(const storage::FlushPlan& plan, const Status& outcome) override;
  std::optional<storage::JournalPlan> begin_journaling() override;
  void end_journaling(const storage::JournalPlan& plan) override;
  // LogUpkeep
  Result<storage::Log::RetentionWork> enforce_retention() override;
  int64_t file_delete_delay_ms() const override;
  Result<std::optional<storage::CleaningPlan>> plan_cleaning() override;
  Result<storage::Log::RetentionWork> swap_cleaned(io::FileSystem& fs, const storage::CleaningPlan& plan,
                                                   const storage::CleanedSegment& cleaned) override;
  void end_cleaning(const storage::CleaningPlan& plan, Offset cleaned_to) override;
  Status close_cleanly() override;
  Result<UnflushedClose> close_unflushed() override;
  bool is_journaled() const override;
  void abandon() override;

 private:
  friend class PartitionAccess;

  bool leads() const REQUIRES(mutex_);
  bool take_state(const metadata::PartitionImage& state, DeferredWork& after) REQUIRES(mutex_);
  Status check_appendable(Acks acks) const REQUIRES(mutex_);
  Status check_writable(const protocol::BatchHeader* batch) const REQUIRES(mutex_);
  bool takes_marker(ProducerId producer) const REQUIRES(mutex_);
  void account_for(Appended& appended, Acks acks, size_t size, Bytes for_followers, DeferredWork& after)
      REQUIRES(mutex_);
  Status check_order(const protocol::BatchHeader& batch, const SendOrder& order) const REQUIRES(mutex_);
  Status check_readable(LeaderEpoch expected, ReadFrom whom) const REQUIRES(mutex_);
  bool is_left_behind() const REQUIRES(mutex_);
  Offset replicated_to() const REQUIRES(mutex_);
  Status check_following(LeaderEpoch epoch) const REQUIRES(mutex_);
  bool flushes_every_record() const REQUIRES(mutex_);
  bool wants_journal() const REQUIRES(mutex_);
  bool heed_flushes(bool leader_waits) REQUIRES(mutex_);  // returns whether to flush at once
  PartitionOffsets offsets_locked() const REQUIRES(mutex_);
  Offset read_limit(IsolationLevel isolation) const REQUIRES(mutex_);
  void advance_high_watermark(DeferredWork& after) REQUIRES(mutex_);
  void raise_high_watermark(Offset to) REQUIRES(mutex_);
  void begin_leading(DeferredWork& after) REQUIRES(mutex_);
  void end_leading(DeferredWork& after) REQUIRES(mutex_);
  void push_feeds(DeferredWork& after) REQUIRES(mutex_);
  void push_slot(DeferredWork& after) REQUIRES(mutex_);
  void end_following(DeferredWork& after) REQUIRES(mutex_);
  void check_in_sync_set(DeferredWork& after) REQUIRES(mutex_);
  bool needs_isr_change() const REQUIRES(mutex_);
  Status learn_locked(Offset high_watermark, Offset log_start, std::vector<std::string>& removed) REQUIRES(mutex_);
  Ack::Entry own_progress() const REQUIRES(mutex_);
  Status cut_log(Offset to, bool& needs_checkpoints) REQUIRES(mutex_);
  bool note_damage(Offset from, const Error& cause, DeferredWork& after)
      REQUIRES(mutex_);  // returns whether other replicas have the records
  std::optional<Offset> damage_locked() const REQUIRES(mutex_);
  Offset repair_from() const REQUIRES(mutex_);  // kNoOffset if the whole log can be trusted
  Result<bool> drop_damage() REQUIRES(mutex_);
  void allow_repairs(DeferredWork& after) REQUIRES(mutex_);  // wakes the followers that wait for permission
  Result<FeedData> take_locked(Feed& feed, size_t bytes_max, bool at_least_one, Feed::Line line) REQUIRES(mutex_);
  Result<FetchResult> fetch_locked(Offset from, size_t bytes_max, bool at_least_one, IsolationLevel isolation,
                                   LeaderEpoch expected, size_t copied_bytes_max, ReadFrom whom) REQUIRES(mutex_);
  bool is_being_restored() const REQUIRES(mutex_) { return state_.leader_epoch < config_->first_epoch; }
  Result<storage::AppendInfo> append_replicated(const Bytes& batches, LeaderEpoch epoch) REQUIRES(mutex_);
  void changed() REQUIRES(mutex_);
  void state_changed() REQUIRES(mutex_);
  void notify() const EXCLUDES(mutex_);
  void plan_flush(DeferredWork& after, bool now) REQUIRES(mutex_);
  void finish(const DeferredWork& after) EXCLUDES(mutex_);

  const TopicPartition id_;
  const Uuid topic_id_;
  const BrokerId self_;
  const bool is_internal_;
  const LeaderEpoch lost_epoch_;
  PartitionListener* const listener_;
  IsrWatch* const isr_watch_;
  TailBudget* const tail_budget_;
  storage::Flusher& flusher_;
  Clock& clock_;
  const std::unique_ptr<TieredLog> tier_;
  const std::unique_ptr<BackedUpLog> backup_;
  mutable Mutex mutex_;  // innermost: no other lock is taken under it, except inside io
  std::unique_ptr<storage::Log> log_ GUARDED_BY(mutex_);  // null once closed or abandoned
  SharedValue<PartitionConfig> config_ GUARDED_BY(mutex_);
  ReplicaThrottle throttle_;
  std::atomic<bool> validates_schemas_{false};  // as in config_
  metadata::PartitionImage state_ GUARDED_BY(mutex_);
  std::unique_ptr<LeaderState> leader_ GUARDED_BY(mutex_);      // set while it leads replicas on other brokers
  std::shared_ptr<FollowerSlot> slot_ GUARDED_BY(mutex_);       // set while a link follows the leader
  std::optional<TimePoint> unserved_since_ GUARDED_BY(mutex_);  // as a follower; unset while a leader serves it
  int failed_cuts_ GUARDED_BY(mutex_) = 0;                      // truncations in a row
  Offset kept_start_ GUARDED_BY(mutex_), told_replicated_to_ GUARDED_BY(mutex_);  // the first: as the checkpoint has it
  LogDamage damage_ GUARDED_BY(mutex_);
  LogCopy copy_ GUARDED_BY(mutex_);
  Offset high_watermark_ GUARDED_BY(mutex_){0}, stable_ GUARDED_BY(mutex_){0};  // stable_: see stable_bytes_
  bool leader_waits_for_flushes_ GUARDED_BY(mutex_) = false;                    // as a follower
  std::optional<TimePoint> flush_asked_ GUARDED_BY(mutex_);  // due time of the flush that the flusher has not begun
  bool flush_put_off_ GUARDED_BY(mutex_) = false;            // the last flush was postponed because the disk was full
  CommitMarks marks_ GUARDED_BY(mutex_);
  bool is_cut_off_ GUARDED_BY(mutex_) = false;              // leads but refuses writes; see look_at_isolation()
  mutable uint64_t cut_off_writes_ GUARDED_BY(mutex_) = 0;  // writes refused because of is_cut_off_
  TransactionGuards guards_ GUARDED_BY(mutex_);
  TrafficMeter meter_ GUARDED_BY(mutex_);
  std::atomic<uint64_t> changes_{0}, states_{0}, readable_bytes_{0}, stable_bytes_{0};  // written under the mutex
  mutable std::atomic<uint64_t> recent_size_bytes_{0};
};

}  // namespace millrace::replication
