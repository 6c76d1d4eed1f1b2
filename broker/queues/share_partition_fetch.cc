// SharePartition: reading the log, and choosing the records of a fetch.
#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/queues/due_times.h"
#include "broker/queues/response_batches.h"
#include "broker/queues/share_partition.h"

namespace millrace::queues {

// One call of acquire(). It visits the batches of available and unread records in the order of the log. A record is
// acquired only while its batch is at hand, because clients take an acquired offset without a record for a gap.
class SharePartition::Fetch {
 public:
  Fetch(SharePartition& share, FetchBudget& budget, int64_t waiting_max, Now now)
      : share_(share),
        config_(*share.config_),
        budget_(budget),
        waiting_max_(waiting_max),
        now_(now),
        reader_(share.log_, config_.reads_committed, &share.cache_),
        id_(share.new_lock_id()) {}

  Result<Acquired> run(std::string_view member) {
    awaits_more_room_ = awaits_more_room();
    const Offset end_before = share_.end_;
    const Status walked = walk();
    if (share_.is_limited_ && share_.end_ != end_before) share_.refill_at_ = now_.monotonic + kRefillDelayMax;
    budget_.work_bytes += reader_.work_bytes();
    if (lock_.held == 0) {
      if (!walked && walked.error().code == Errc::offset_out_of_range) return Acquired{.retry_at = now_.monotonic};
      TRY(walked);
      const TimePoint refill_at = awaits_more_room_ ? share_.refill_at_ : TimePoint::max();
      return Acquired{.retry_at = std::min(retry_at(), refill_at), .needs_own_fetch = needs_own_fetch_};
    }
    if (isolated_deliveries_ != 0) budget_.records = 0;
    Acquired acquired{.lock = id_, .batches = batches_.build(), .ranges = lock_.ranges};
    lock_.member = member;
    share_.locks_.emplace(id_, std::move(lock_));
    return acquired;
  }

 private:
  static constexpr size_t kRangesMax = 500;              // librdkafka searches all of them for each record
  static constexpr int64_t kRoundedRecordsMax = 20'000;  // for batches that compress extremely well
  static constexpr size_t kReducedBytesMin = 1024;       // a smaller batch is sent whole
  static constexpr std::chrono::milliseconds kRefillDelayMax{5};

  Status walk() {
    TRY_ASSIGN(const LogBounds bounds, share_.log_.bounds(config_.reads_committed));
    if (bounds.start > share_.log_start_ || share_.next_to_fetch() < bounds.start) {
      share_.log_start_ = bounds.start;
      share_.counters_.deleted.add(static_cast<uint64_t>(share_.skip(Offset(0), bounds.start, now_.wall_ms)));
    }
    share_.is_limited_ = false;
    share_.cache_.drop_below(share_.records_.first_or(share_.end_));
    readable_ = bounds.readable;
    for (Offset visited(0); wants_more() && !reader_.is_exhausted(); visited = reader_.header().next_offset()) {
      const Offset next = share_.next_to_fetch();
      if (next >= readable_) break;
      share_.is_limited_ = next == share_.end_ && !may_admit();
      if (next < visited || share_.is_limited_) break;
      if (next == share_.end_ && next == share_.end_due_.second && share_.end_due_.first > now_.wall_ms) {
        next_due_ = share_.end_due_.first;
        break;
      }
      TRY_ASSIGN(const bool found, reader_.seek(next, next == share_.end_ ? read_ahead_bytes() : 0));
      if (!found) break;
      TRY(visit(next));
    }
    return ok();
  }

  size_t expected_bytes() const {  // of the records that the fetch can still take
    const int64_t records =
        std::min({budget_.records, config_.locks_max, readable_.value() - share_.next_to_fetch().value()});
    return static_cast<size_t>(std::max<int64_t>(records, 0)) * share_.record_bytes_;
  }
  // While keys are in use, only a part of the new records can be taken. One larger read costs less than several.
  size_t read_ahead_bytes() const {
    if (share_.records_.count(RecordState::behind_key) == 0) return expected_bytes();
    const auto room = static_cast<size_t>(std::max<int64_t>(waiting_max_ - share_.waiting(), 0));
    return std::min(3 * expected_bytes(), room * share_.record_bytes_);
  }
  bool wants_more() const { return budget_.records > 0 && share_.locked() < config_.locks_max; }
  bool may_admit() const {
    return share_.next_unread_ < share_.end_ || (share_.waiting() < waiting_max_ && !awaits_more_room_);
  }
  // If all keys are in use, idle members fill the queue to its limit, and each delivery makes a little room again. It
  // costs much less to fill the room of several deliveries at once.
  bool awaits_more_room() const {
    constexpr int64_t kSteps = 32;
    return now_.monotonic < share_.refill_at_ &&
           share_.records_.count(RecordState::behind_key) > waiting_max_ - waiting_max_ / kSteps;
  }

  Status visit(Offset from) {
    const protocol::BatchHeader& batch = reader_.header();
    if (batch.next_offset() > share_.end_)
      share_.epochs_.note(batch.leader_epoch, std::max(share_.end_, batch.base_offset));
    if (!reader_.is_for_consumers()) {
      share_.skip(from, batch.next_offset(), now_.wall_ms);
      return ok();
    }
    share_.skip(from, batch.base_offset, now_.wall_ms);
    share_.record_bytes_ = batch.total_bytes() / static_cast<size_t>(batch.record_count) + 1;
    const Timestamp due = due_by_fixed_delay(config_.scheduling, batch);
    // Later batches are not due either, unless this one has a timestamp in the future.
    if (due > now_.wall_ms && batch.max_timestamp <= now_.wall_ms && share_.next_to_fetch() == share_.end_) {
      next_due_ = due;
      share_.end_due_ = {due, share_.end_};
      return ok();
    }
    const bool has_holes = batch.record_count <= batch.last_offset_delta;
    const bool inspects = config_.scheduling.orders_by_key || !config_.scheduling.delay_header.empty();
    if (has_holes || (inspects && share_.next_unread_ < batch.next_offset() && may_admit())) {
      TRY(admit_decoded(due));
    } else {
      while (share_.next_unread_ < batch.next_offset() && may_admit()) share_.admit(0, due, now_.wall_ms);
    }
    const bool is_unfinished = take() < batch.record_count;
    if (is_unfinished && share_.waiting() > 0) reader_.add_to_cache();
    return ok();
  }

  Status admit_decoded(Timestamp batch_due) {
    const protocol::BatchHeader& batch = reader_.header();
    TRY_ASSIGN(const BytesView records, reader_.batch().records());
    Offset expected = batch.base_offset;
    TRY_ASSIGN(const auto positions, reader_.batch().positions());
    keys_.resize(positions.size());
    for (size_t i = 0; i < positions.size(); ++i)
      share_.last_of_key_.prefetch(keys_[i] = key_of(positions[i], records));
    for (size_t i = 0; i < positions.size(); ++i) {
      const LogBatch::Position& record = positions[i];
      const Offset offset = batch.base_offset.next(record.offset_delta);
      ENSURE(expected <= offset && offset < batch.next_offset());  // Only the holes of this batch are finished.
      if (offset != expected) share_.skip(expected, offset, now_.wall_ms);
      expected = offset.next();
      if (offset != share_.next_unread_) continue;
      if (!may_admit()) return ok();
      Timestamp due = batch_due;
      if (!config_.scheduling.delay_header.empty()) {
        TRY_ASSIGN(const protocol::RecordView whole, protocol::RecordCursor(records.subspan(record.begin)).next());
        const std::optional<Timestamp> own = due_by_header(config_.scheduling, batch, whole, now_.wall_ms);
        if (!own && offset == share_.end_) share_.counters_.malformed_delays.add();
        due = std::max(due, own.value_or(0));
      }
      share_.admit(keys_[i], due, now_.wall_ms);
    }
    share_.skip(expected, batch.next_offset(), now_.wall_ms);
    return ok();
  }

  // Two keys with the same hash only take turns.
  uint64_t key_of(const LogBatch::Position& record, BytesView records) const {
    if (!config_.scheduling.orders_by_key || record.key_bytes < 0) return 0;
    const BytesView key = records.subspan(record.key_begin, static_cast<size_t>(record.key_bytes));
    return (std::hash<std::string_view>()(as_text(key)) * (share_.seed_ | 1)) | 1;
  }

  // Acquires available records of the current batch, and returns their number.
  int64_t take() {
    const protocol::BatchHeader& batch = reader_.header();
    if (!budget_.is_first_batch && static_cast<int64_t>(batch.total_bytes()) > budget_.bytes) {
      budget_.bytes = 0;  // Further partitions would probably be read in vain.
      return 0;
    }
    const bool rounds = budget_.rounds_to_batches && !config_.scheduling.orders_by_key;
    size_t first_range = 0;
    int64_t taken = 0;
    while (UnfinishedRecord* const record = share_.records_.first_available()) {
      if (record->offset >= batch.next_offset() || lock_.ranges.size() >= kRangesMax) break;
      if (!wants_more() && (!rounds || isolated_deliveries_ != 0 || taken >= kRoundedRecordsMax)) break;
      if (record->due > now_.wall_ms) {  // The clock went back.
        share_.schedule(*record, now_.wall_ms);
        continue;
      }
      if (!may_join(*record)) break;
      ENSURE(record->offset >= batch.base_offset);  // The response must have the record.
      reader_.batch().prefetch_position(record->offset);
      share_.lock_record(id_, lock_, *record);
      budget_.is_first_batch = false;
      --budget_.records;
      if (taken++ == 0) first_range = lock_.ranges.size() - 1;
    }
    if (taken != 0) add_batch(taken, std::span(lock_.ranges).subspan(first_range));
    return taken;
  }

  void add_batch(int64_t records, std::span<const AcquiredRange> ranges) {
    LogBatch& batch = reader_.batch();
    ENSURE(!batch.header().has(protocol::kControlBit));  // Consumers get no marker, not even from the cache.
    const size_t before = batches_.size();
    const bool is_part = records < batch.header().record_count / (batch.is_decompressed() ? 2 : 4) &&
                         batch.bytes().size() >= kReducedBytesMin;
    const bool would_decompress_again = !batch.is_decompressed() && share_.cache_.has_refused(batch);
    if (!is_part || would_decompress_again || !batches_.add_part(batch, ranges)) batches_.add(batch);
    if (!reader_.is_cached()) batches_.retain(batch);
    budget_.bytes -= static_cast<int64_t>(batches_.size() - before);
  }

  // A record that crashes its consumers must not use up the deliveries of others. So from half of the limit on, each
  // delivery has half as many records, and the last delivery has only one.
  bool may_join(const UnfinishedRecord& record) {
    if (isolated_deliveries_ != 0) return record.deliveries == isolated_deliveries_;
    const int64_t halvings = record.deliveries + 1 - std::max<int64_t>(2, (config_.deliveries_max + 1) / 2);
    if (halvings <= 0) return true;
    needs_own_fetch_ = !budget_.is_first_batch;
    if (needs_own_fetch_) return false;
    isolated_deliveries_ = record.deliveries;
    const bool is_last = record.deliveries + 1 >= config_.deliveries_max;
    const int64_t whole = reader_.header().record_count > 1 ? reader_.header().record_count : budget_.records;
    const int64_t part = is_last ? 1 : whole >> std::min<int64_t>(halvings, 30);
    budget_.records = std::clamp<int64_t>(part, 1, budget_.records);
    return true;
  }

  TimePoint retry_at() const {
    if (reader_.is_exhausted() && next_due_ == INT64_MAX && !share_.is_limited_) return now_.monotonic;
    const Timestamp due = share_.due_.empty() ? next_due_ : std::min(next_due_, share_.due_.top().first);
    if (due == INT64_MAX) return share_.check_locks_at_;
    constexpr int64_t kClockCheckMs = 1'000;  // the wall clock can jump
    return std::min(share_.check_locks_at_,
                    now_.monotonic + std::chrono::milliseconds(std::min(due - now_.wall_ms, kClockCheckMs)));
  }

  SharePartition& share_;
  const ShareConfig& config_;
  FetchBudget& budget_;
  const int64_t waiting_max_;
  const Now now_;
  BatchReader reader_;
  const LockId id_;
  Lock lock_;
  Offset readable_;
  ResponseBatches batches_;
  std::vector<uint64_t> keys_;      // of the records of the current batch
  Timestamp next_due_ = INT64_MAX;  // of the batch at which a fixed delay has stopped the fetch
  int isolated_deliveries_ = 0;     // see may_join()
  bool needs_own_fetch_ = false;
  bool awaits_more_room_ = false;
};

Result<Acquired> SharePartition::acquire(std::string_view member, FetchBudget& budget, int64_t waiting_max, Now now) {
  advance(now);
  return Fetch(*this, budget, std::min(waiting_max, config_->waiting_max), now).run(member);
}

}  // namespace millrace::queues
