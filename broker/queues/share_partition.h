#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <string>
#include <string_view>

#include "broker/machine/decision.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/int8_array.h"
#include "broker/queues/batch_reader.h"
#include "broker/queues/epoch_history.h"
#include "broker/queues/key_table.h"
#include "broker/queues/share_config.h"
#include "broker/queues/share_metrics.h"
#include "broker/queues/unfinished_records.h"

namespace millrace::queues {

using machine::Now;

enum class AcknowledgeType : int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };

// A client's acknowledgement, not yet validated. It has one type, or one for each offset.
struct Acknowledgement {
  Offset first;
  Offset last;
  protocol::Int8Array types;
};

// An error for a client. The message is a constant text.
struct ShareError {
  protocol::ErrorCode code = protocol::ErrorCode::none;
  std::string_view message{};
  explicit operator bool() const { return code != protocol::ErrorCode::none; }
};

// Checks what needs no state: the order of the ranges, and their types.
ShareError validate_acknowledgements(std::span<const Acknowledgement> all, bool may_renew);

// What a fetch can still take. It is passed to the fetch's partitions in turn.
struct FetchBudget {
  int64_t records = 0;
  int64_t bytes = 0;
  bool rounds_to_batches = true;  // the acquire mode batch_optimized
  bool is_first_batch = true;     // the first batch may exceed `bytes`
  size_t work_bytes = 0;          // used so far; see BatchReader::kWorkBytesMax
};

struct Acquired {
  LockId lock = 0;  // 0: there are no records
  Bytes batches{};
  std::vector<AcquiredRange> ranges{};
  // Without records: when another attempt can succeed although nothing else has changed.
  TimePoint retry_at = TimePoint::max();
  bool needs_own_fetch = false;  // the next record has failed too often to join those of other partitions
};

struct StoredState {
  coordinator::ShareHead head{};
  std::vector<coordinator::SharePage> pages{};
};

struct DeadRecord {
  Offset offset;
  int deliveries = 0;
  Failure failure = Failure::none;
};

// The progress of one share group in one partition (KIP-932), at the partition's leader. It reads the log through a
// RecordSource, gets the time as an argument, and is not thread-safe.
//
// Changes apply in memory at once. The owner must commit the result of take_changes() before a client or the
// dead-letter topic learns of them, and must discard the object if that fails. See docs/internals/queues.md.
//
// A record passes through these steps:
//
// 1. acquire() reads it from the log. It then waits until the earlier records of its key are finished and it is due.
// 2. acquire() locks it for one member, and returns it with its batch. The lock has no deadline yet, and the member
//    cannot acknowledge the record.
// 3. The owner waits for the commit, and calls deliver(), which starts the lock's time.
// 4. acknowledge() finishes it. After a release or the end of its lock, it waits for its back-off, and for step 2.
// 5. If it is rejected or has used up its deliveries, it is finished as well, unless the group has a dead-letter topic.
//    Then it stays in dead(), and holds back its key, until finish_dead() is called.
//
// A record that the log does not have for consumers is finished without a delivery.
class SharePartition {
 public:
  // The references outlive the object. For `cached_bytes`, see BatchCache.
  SharePartition(RecordSource& log, std::shared_ptr<const ShareConfig> config, ShareCounters& counters,
                 std::atomic<int64_t>& cached_bytes, uint64_t seed)
      : log_(log), config_(std::move(config)), counters_(counters), seed_(seed), cache_(cached_bytes) {}

  // Call it once, first. The head must have an end. Errors: malformed, and those of the log.
  Status load(const StoredState& stored, Now now);
  void configure(std::shared_ptr<const ShareConfig> config);  // with equal Scheduling
  // Whether `log`, which is that of a later leader epoch, still has all records that were read. If so, the object may
  // go on in that epoch.
  bool continue_in(RecordSource& log);
  // Call it regularly. Until then, a fetch can return records that compaction has removed.
  void clear_cache() { cache_.clear(); }
  bool has_changes() const { return records_.has_changes() || end_ != taken_end_; }
  StoredState take_changes();  // the head, and the pages that have changed

  // Reserves records for the member. Follow it with deliver() or cancel(). Reads no new records while `waiting_max` are
  // waiting. Errors: those of the log, if no record was acquired.
  Result<Acquired> acquire(std::string_view member, FetchBudget& budget, int64_t waiting_max, Now now);
  // Starts the lock's time. The lock and its renewals last `grace` longer than configured. False: the member has been
  // released meanwhile, and the records must not be sent.
  bool deliver(LockId id, Now now, Duration grace = {});
  void cancel(LockId id, Now now);  // the delivery does not count
  // Applies all or nothing. `all` has passed validate_acknowledgements().
  ShareError acknowledge(std::string_view member, std::span<const Acknowledgement> all, Now now);
  void release(std::string_view member, bool is_clean_close, Now now);
  void advance(Now now);  // ends locks, delays and back-offs
  // The time from `from` until resume_locks() does not count for any lock. `from` may be in the future.
  void pause_locks(TimePoint from) { locks_paused_at_ = from; }
  void resume_locks(Now now);
  // The same for the locks of one member. Its pauses may overlap, and each needs its own resume_member().
  void pause_member(std::string_view member, Now now) { paused_members_.emplace(member, now.monotonic); }
  void resume_member(std::string_view member, Now now);

  // The records that wait for their dead letters, in the order in which they failed. The reference lives as long as the
  // object. Only finish_dead() removes elements; other calls may append some, which invalidates iterators.
  const std::deque<DeadRecord>& dead() const { return dead_; }
  void finish_dead(size_t count, Now now);  // the first ones

  bool is_held_by(std::string_view member) const;
  bool has_holders() const;  // of records that have been delivered
  // Whether an acknowledgement can let a fetch take more.
  bool is_contended() const { return waiting() > 0 || locked() >= config_->locks_max; }
  int64_t locked() const { return records_.count(RecordState::acquired); }
  int64_t waiting() const { return records_.size() - locked(); }
  Offset next_to_fetch();
  void add_to(ShareGauges& gauges) const;

 private:
  class Fetch;  // share_partition_fetch.cc

  // The records of one delivery or renewal. Those that have been acknowledged stay in `ranges`.
  struct Lock {
    std::string member;
    std::vector<AcquiredRange> ranges{};
    int64_t held = 0;
    std::optional<TimePoint> deadline{};  // set by deliver()
    Duration grace{};
  };
  enum class ReleaseReason : uint8_t { undelivered, closed, failed };
  using Due = std::pair<Timestamp, Offset>;

  void check_invariants() const;
  void admit(uint64_t key, Timestamp due, Timestamp now);  // the record at next_unread_
  int64_t skip(Offset from, Offset below, Timestamp now);
  void schedule(UnfinishedRecord& record, Timestamp now);
  void finish(UnfinishedRecord& record, Timestamp now);
  void fail(UnfinishedRecord& record, Failure failure, Timestamp now);
  void release_record(UnfinishedRecord& record, ReleaseReason reason, Timestamp now);
  void limit_backoffs(Timestamp now);

  LockId new_lock_id();
  void lock_record(LockId id, Lock& lock, UnfinishedRecord& record);
  void start_lock(Lock& lock, Now now);
  void extend_paused_locks(Now now);
  void end_lock(LockId id, ReleaseReason reason, Timestamp now);
  ShareError check_ownership(std::string_view member, const Acknowledgement& one);

  RecordSource& log_;
  std::shared_ptr<const ShareConfig> config_;
  ShareCounters& counters_;
  const uint64_t seed_;

  UnfinishedRecords records_;
  Offset end_;          // see ShareHead
  Offset next_unread_;  // the first record in the state `unread`, or end_
  Offset taken_end_ = kNoOffset;
  Offset log_start_{0};  // as last seen
  EpochHistory epochs_;
  BatchCache cache_;
  KeyTable last_of_key_;
  std::priority_queue<Due, std::vector<Due>, std::greater<>> due_;  // can have entries of finished records
  Due end_due_{0, kNoOffset};                                       // when the batch at end_ is due by the fixed delay
  std::deque<DeadRecord> dead_;
  std::map<LockId, Lock> locks_;
  LockId last_lock_ = 0;
  TimePoint check_locks_at_ = TimePoint::max();   // no lock ends earlier
  TimePoint locks_paused_at_ = TimePoint::max();  // the part of the pause before it has been added to the deadlines
  std::multimap<std::string, TimePoint, std::less<>> paused_members_;  // with times like locks_paused_at_
  TimePoint refill_at_ = TimePoint::min();                             // see Fetch::awaits_more_room()
  Timestamp last_wall_ms_ = 0;
  size_t record_bytes_ = 128;  // in the last batch; sizes the next read
  bool is_limited_ = false;
  bool has_new_config_ = false;  // since the last advance()
};

}  // namespace millrace::queues
