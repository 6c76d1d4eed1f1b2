// SharePartition: locks and acknowledgements.
#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/queues/share_partition.h"

namespace millrace::queues {

using protocol::ErrorCode;

namespace {

AcknowledgeType type_at(const Acknowledgement& one, Offset offset) {
  const size_t index = one.types.size() == 1 ? 0 : static_cast<size_t>(offset.value() - one.first.value());
  return static_cast<AcknowledgeType>(one.types[index]);
}

}  // namespace

ShareError validate_acknowledgements(std::span<const Acknowledgement> all, bool may_renew) {
  Offset last = kNoOffset;
  for (const Acknowledgement& one : all) {
    if (one.first <= last || one.last < one.first) {
      return {ErrorCode::invalid_request, "The acknowledged ranges must ascend and must not overlap."};
    }
    last = one.last;
    if (one.types.size() != 1 && one.types.size() - 1 != static_cast<size_t>(one.last.value() - one.first.value())) {
      return {ErrorCode::invalid_request, "A range needs one acknowledge type, or one for each offset."};
    }
    const auto highest = static_cast<int8_t>(may_renew ? AcknowledgeType::renew : AcknowledgeType::reject);
    for (size_t i = 0; i < one.types.size(); ++i) {
      if (one.types[i] < 0 || one.types[i] > highest)
        return {ErrorCode::invalid_request, "An acknowledge type is unknown, or is a renewal without IsRenewAck."};
    }
  }
  return {};
}

LockId SharePartition::new_lock_id() {
  do {
    ++last_lock_;
  } while (last_lock_ == 0 || locks_.contains(last_lock_));
  return last_lock_;
}

void SharePartition::lock_record(LockId id, Lock& lock, UnfinishedRecord& record) {
  ENSURE(record.failure == Failure::none);
  records_.set_state(record, RecordState::acquired);
  record.lock = id;
  ++lock.held;
  const auto count = static_cast<int16_t>(record.deliveries + 1);
  if (!lock.ranges.empty() && lock.ranges.back().last.next() == record.offset &&
      lock.ranges.back().delivery_count == count) {
    lock.ranges.back().last = record.offset;
  } else {
    lock.ranges.push_back({record.offset, record.offset, count});
  }
}

void SharePartition::start_lock(Lock& lock, Now now) {
  lock.deadline = now.monotonic + config_->lock_duration + lock.grace;
  check_locks_at_ = std::min(check_locks_at_, *lock.deadline);
}

void SharePartition::extend_paused_locks(Now now) {
  if (now.monotonic <= locks_paused_at_ && paused_members_.empty()) return;
  for (auto& [id, lock] : locks_) {
    TimePoint from = std::min(locks_paused_at_, now.monotonic);
    for (auto [pause, end] = paused_members_.equal_range(lock.member); pause != end; ++pause)
      from = std::min(from, pause->second);
    if (lock.deadline) *lock.deadline += now.monotonic - from;
  }
  locks_paused_at_ = std::max(locks_paused_at_, now.monotonic);
  for (auto& [member, from] : paused_members_) from = std::max(from, now.monotonic);
}

void SharePartition::resume_member(std::string_view member, Now now) {
  extend_paused_locks(now);
  if (const auto pause = paused_members_.find(member); pause != paused_members_.end()) paused_members_.erase(pause);
}

void SharePartition::resume_locks(Now now) {
  extend_paused_locks(now);
  locks_paused_at_ = TimePoint::max();
}

void SharePartition::end_lock(LockId id, ReleaseReason reason, Timestamp now) {
  const Lock lock = std::move(locks_.extract(id).mapped());
  const int64_t locked_before = locked();
  if (!lock.deadline) reason = ReleaseReason::undelivered;
  if (reason != ReleaseReason::undelivered)
    (reason == ReleaseReason::closed ? counters_.released : counters_.expired).add(static_cast<uint64_t>(lock.held));
  for (const AcquiredRange& range : lock.ranges) {
    for (UnfinishedRecord& record : records_.from(range.first)) {
      if (record.offset > range.last) break;
      if (record.state == RecordState::acquired && record.lock == id) release_record(record, reason, now);
    }
  }
  ENSURE(locked() == locked_before - lock.held);  // No record stays acquired without its lock.
}

bool SharePartition::deliver(LockId id, Now now, Duration grace) {
  const auto found = locks_.find(id);
  if (found == locks_.end()) return false;
  ENSURE(!found->second.deadline);  // Each acquisition is delivered once.
  extend_paused_locks(now);
  found->second.grace = grace;
  start_lock(found->second, now);
  counters_.deliveries.add(static_cast<uint64_t>(found->second.held));
  for (const AcquiredRange& range : found->second.ranges) {
    if (range.delivery_count > 1)
      counters_.redeliveries.add(static_cast<uint64_t>(range.last.value() - range.first.value()) + 1);
  }
  return true;
}

void SharePartition::cancel(LockId id, Now now) {
  if (locks_.contains(id)) end_lock(id, ReleaseReason::undelivered, now.wall_ms);
}

void SharePartition::release(std::string_view member, bool is_clean_close, Now now) {
  for (auto next = locks_.begin(); next != locks_.end();) {
    const auto& [id, lock] = *next++;
    if (lock.member == member)
      end_lock(id, is_clean_close ? ReleaseReason::closed : ReleaseReason::failed, now.wall_ms);
  }
}

bool SharePartition::is_held_by(std::string_view member) const {
  return std::any_of(locks_.begin(), locks_.end(), [&](const auto& one) { return one.second.member == member; });
}

bool SharePartition::has_holders() const {
  return std::any_of(locks_.begin(), locks_.end(), [](const auto& one) { return one.second.deadline.has_value(); });
}

// Unlike in Kafka, a finished offset never passes. Another member may have finished it, and with another result.
ShareError SharePartition::check_ownership(std::string_view member, const Acknowledgement& one) {
  if (one.last >= end_) return {ErrorCode::invalid_request, "An acknowledged offset has never been acquired."};
  if (!config_->may_renew && one.types.count(static_cast<int8_t>(AcknowledgeType::renew)) != 0) {
    return {ErrorCode::invalid_record_state, "The group does not allow renewals (share.renew.acknowledge.enable)."};
  }
  Offset next = one.first;
  LockId owned = 0;
  for (const UnfinishedRecord& record : records_.from(next)) {
    if (record.offset != next || record.state != RecordState::acquired) break;
    if (record.lock != owned) {
      const Lock& lock = locks_.at(record.lock);
      if (lock.member != member || !lock.deadline) break;
      owned = record.lock;
    }
    if (record.next_of_key != kNoOffset) records_.prefetch(record.next_of_key);  // for finish()
    if (next == one.last) return {};
    next = next.next();
  }
  return {ErrorCode::invalid_record_state,
          "The member does not hold the record. Its lock has expired, the leader has changed, or it was acknowledged "
          "before."};
}

ShareError SharePartition::acknowledge(std::string_view member, std::span<const Acknowledgement> all, Now now) {
  advance(now);
  for (const Acknowledgement& one : all) records_.prefetch(one.first);
  for (const Acknowledgement& one : all) {
    if (const ShareError error = check_ownership(member, one)) return error;
  }
  const LockId renewal_id = new_lock_id();
  Lock renewal;
  uint64_t accepted = 0;
  auto lock = locks_.end();
  for (const Acknowledgement& one : all) {
    const auto count = static_cast<size_t>(one.last.value() - one.first.value()) + 1;
    for (UnfinishedRecord& record : records_.from(one.first).first(count)) {
      ENSURE(record.state == RecordState::acquired);
      if (lock == locks_.end() || lock->first != record.lock) {
        lock = locks_.find(record.lock);
        ENSURE(lock != locks_.end() && lock->second.deadline);  // Only a delivered record can be acknowledged.
      }
      renewal.grace = std::max(renewal.grace, lock->second.grace);
      if (--lock->second.held == 0) lock = locks_.erase(lock);
      switch (type_at(one, record.offset)) {
        case AcknowledgeType::accept:
          ++accepted;
          [[fallthrough]];
        case AcknowledgeType::gap:
          finish(record, now.wall_ms);
          break;
        case AcknowledgeType::release:
          counters_.released.add();
          release_record(record, ReleaseReason::failed, now.wall_ms);
          break;
        case AcknowledgeType::reject:
          fail(record, Failure::rejected, now.wall_ms);
          break;
        case AcknowledgeType::renew:
          lock_record(renewal_id, renewal, record);
          break;
      }
    }
  }
  counters_.accepted.add(accepted);
  if (renewal.held != 0) {
    renewal.member = member;
    start_lock(renewal, now);
    locks_.emplace(renewal_id, std::move(renewal));
  }
  records_.erase_finished();
  return {};
}

}  // namespace millrace::queues
