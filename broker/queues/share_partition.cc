// SharePartition: the states of records, and the passage of time.
#include "broker/queues/share_partition.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/queues/due_times.h"

namespace millrace::queues {

Status SharePartition::load(const StoredState& stored, Now now) {
  if (stored.head.end < Offset(0)) return Errc::malformed;
  TRY_ASSIGN(const LogBounds bounds, log_.bounds(config_->reads_committed));
  TRY_ASSIGN(epochs_, EpochHistory::decode(stored.head.epochs.view()));
  TRY_ASSIGN(end_, epochs_.truncate_to(log_, std::min(stored.head.end, bounds.end)));
  for (const coordinator::SharePage& page : stored.pages) TRY(records_.load(page, end_));
  next_unread_ = records_.first_or(end_);
  last_wall_ms_ = now.wall_ms;
  limit_backoffs(now.wall_ms);
  return ok();
}

void SharePartition::configure(std::shared_ptr<const ShareConfig> config) {
  config_ = std::move(config);
  cache_.clear();  // It can have aborted batches.
  has_new_config_ = true;
}

bool SharePartition::continue_in(RecordSource& log) {
  const Result<LogBounds> bounds = log.bounds(config_->reads_committed);
  if (!bounds || bounds->end < end_) return false;
  EpochHistory epochs = epochs_;
  if (epochs.truncate_to(log, end_).value_or(kNoOffset) != end_) return false;
  // The batch at end_ may be another one now.
  epochs_ = std::move(epochs);
  cache_.clear();
  end_due_ = {0, kNoOffset};
  return true;
}

// Compares the counts of states with the structures that mirror them, in constant time.
void SharePartition::check_invariants() const {
  const auto count = [&](RecordState state) { return static_cast<size_t>(records_.count(state)); };
  const Offset start = records_.first_or(end_);
  ENSURE(start <= next_unread_ && next_unread_ <= end_ && taken_end_ <= end_);
  // The start offset passes no unfinished record.
  ENSURE((records_.size() == 0) == (start == end_) && records_.size() <= end_.value() - start.value());
  ENSURE((count(RecordState::unread) == 0) == (next_unread_ == end_));
  // No record waits without a lock, a timer, a dead letter or a predecessor that will end its wait.
  ENSURE(locks_.empty() == (count(RecordState::acquired) == 0) && locks_.size() <= count(RecordState::acquired));
  ENSURE(due_.size() >= count(RecordState::delayed) + count(RecordState::backing_off));
  ENSURE(dead_.size() == count(RecordState::dead));
  ENSURE(count(RecordState::behind_key) == 0 || last_of_key_.size() > 0);
  // The first record of each key has been read, and waits for no other.
  ENSURE(last_of_key_.size() + count(RecordState::behind_key) + count(RecordState::unread) <=
         static_cast<size_t>(records_.size()));
}

StoredState SharePartition::take_changes() {
  records_.erase_finished();
  check_invariants();
  taken_end_ = end_;
  return {{.end = end_, .start = records_.first_or(end_), .unfinished = records_.size(), .epochs = epochs_.encode()},
          records_.take_changes()};
}

void SharePartition::admit(uint64_t key, Timestamp due, Timestamp now) {
  UnfinishedRecord* record = nullptr;
  if (next_unread_ == end_) {
    record = &records_.append(end_);
    records_.note_change(*record);
    next_unread_ = end_ = end_.next();
  } else {
    const auto unread = records_.from(next_unread_);
    ENSURE(!unread.empty() && unread[0].offset == next_unread_ && unread[0].state == RecordState::unread);
    record = unread.data();
    next_unread_ = unread.size() > 1 ? unread[1].offset : end_;
  }
  record->key = key;
  if (record->deliveries == 0) record->due = due;
  const Offset earlier = key == 0 ? kNoOffset : last_of_key_.put(key, record->offset);
  if (earlier == kNoOffset) return schedule(*record, now);
  UnfinishedRecord* const predecessor = records_.find(earlier);
  ENSURE(predecessor != nullptr);  // finish() compares their keys, which would wait for memory here.
  predecessor->next_of_key = record->offset;
  records_.set_state(*record, RecordState::behind_key);
}

// Finishes offsets at which the log has nothing to deliver, and returns their number. A record that is acquired or
// behind its key stays until a fetch looks for it, and one that has failed still gets its dead letter.
int64_t SharePartition::skip(Offset from, Offset below, Timestamp now) {
  if (from >= below || from > next_unread_) return 0;
  while (next_unread_ < std::min(below, end_)) admit(0, 0, now);
  int64_t skipped = 0;
  for (UnfinishedRecord& record : records_.from(from)) {
    if (record.offset >= below) break;
    const RecordState state = record.state;
    if (state != RecordState::available && state != RecordState::delayed && state != RecordState::backing_off) continue;
    finish(record, now);
    ++skipped;
  }
  if (end_ < below) {
    skipped += below.value() - end_.value();
    next_unread_ = end_ = below;
  }
  return skipped;
}

// Chooses the state of a record that is not locked and does not wait for an earlier record of its key.
void SharePartition::schedule(UnfinishedRecord& record, Timestamp now) {
  if (record.failure != Failure::none) {
    records_.set_state(record, RecordState::dead);
    records_.note_change(record);
    dead_.push_back({record.offset, record.deliveries, record.failure});
  } else if (record.due > now) {
    records_.set_state(record, record.deliveries == 0 ? RecordState::delayed : RecordState::backing_off);
    due_.emplace(record.due, record.offset);
  } else {
    records_.set_state(record, RecordState::available);
  }
}

void SharePartition::finish(UnfinishedRecord& record, Timestamp now) {
  records_.set_state(record, RecordState::finished);
  if (record.next_of_key != kNoOffset) {
    UnfinishedRecord* const successor = records_.find(record.next_of_key);
    ENSURE(successor != nullptr && successor->key == record.key && successor->state == RecordState::behind_key);
    schedule(*successor, now);
  } else if (record.key != 0) {
    last_of_key_.erase(record.key, record.offset);
  }
}

void SharePartition::fail(UnfinishedRecord& record, Failure failure, Timestamp now) {
  (failure == Failure::rejected ? counters_.rejected : counters_.exhausted).add();
  if (config_->dead_letter_topic.empty()) return finish(record, now);
  ++record.deliveries;
  record.failure = failure;
  record.due = 0;
  schedule(record, now);
}

void SharePartition::release_record(UnfinishedRecord& record, ReleaseReason reason, Timestamp now) {
  if (reason != ReleaseReason::undelivered) {
    if (record.deliveries + 1 >= std::min<int64_t>(config_->deliveries_max, INT8_MAX))
      return fail(record, Failure::exhausted, now);
    ++record.deliveries;
    record.due = reason == ReleaseReason::failed ? due_by_backoff(*config_, record.deliveries, now) : 0;
    records_.note_change(record);
  }
  schedule(record, now);
}

void SharePartition::finish_dead(size_t count, Now now) {
  ENSURE(count <= dead_.size());
  for (; count > 0; --count) {
    UnfinishedRecord* const record = records_.find(dead_.front().offset);
    ENSURE(record != nullptr && record->state == RecordState::dead);
    finish(*record, now.wall_ms);
    dead_.pop_front();
  }
}

// Shortens back-offs that were measured by a clock that was ahead or by another configuration, and drops the outdated
// entries of due_.
void SharePartition::limit_backoffs(Timestamp now) {
  due_ = {};
  for (UnfinishedRecord& record : records_.from(Offset(0))) {
    if (record.deliveries != 0) record.due = std::min(record.due, due_by_backoff(*config_, record.deliveries, now));
    if (record.state == RecordState::delayed || record.state == RecordState::backing_off) schedule(record, now);
  }
}

void SharePartition::advance(Now now) {
  const bool clock_went_back = now.wall_ms < std::exchange(last_wall_ms_, now.wall_ms);
  if (std::exchange(has_new_config_, false) || clock_went_back ||
      due_.size() > 2 * static_cast<size_t>(records_.size()))
    limit_backoffs(now.wall_ms);
  for (; !due_.empty() && due_.top().first <= now.wall_ms; due_.pop()) {
    UnfinishedRecord* const record = records_.find(due_.top().second);
    if (record == nullptr) continue;
    // An outdated entry would hand out a record that a member holds, or that is not due.
    ENSURE(record->state == RecordState::delayed || record->state == RecordState::backing_off);
    ENSURE(record->due == due_.top().first);
    records_.set_state(*record, RecordState::available);
  }
  extend_paused_locks(now);
  if (now.monotonic < check_locks_at_) return;
  check_locks_at_ = TimePoint::max();
  for (auto next = locks_.begin(); next != locks_.end();) {
    const auto& [id, lock] = *next++;
    if (!lock.deadline) continue;
    if (*lock.deadline <= now.monotonic) {
      end_lock(id, ReleaseReason::failed, now.wall_ms);
    } else {
      check_locks_at_ = std::min(check_locks_at_, *lock.deadline);
    }
  }
}

Offset SharePartition::next_to_fetch() {
  const UnfinishedRecord* const first = records_.first_available();
  return first == nullptr ? next_unread_ : first->offset;
}

void SharePartition::add_to(ShareGauges& gauges) const {
  gauges.locked += locked();
  gauges.behind_key += records_.count(RecordState::behind_key);
  gauges.backing_off += records_.count(RecordState::backing_off);
  gauges.delayed += records_.count(RecordState::delayed);
  gauges.dead += records_.count(RecordState::dead);
  gauges.limited_partitions += is_limited_ ? 1 : 0;
}

}  // namespace millrace::queues
