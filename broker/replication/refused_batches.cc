#include "broker/replication/refused_batches.h"

#include <algorithm>

#include "broker/storage/producers/producer_state.h"
#include "broker/storage/producers/sequence_order.h"

namespace millrace::replication {
namespace {

// By default, producers back off for at most 5 s, and a transaction that waits for room times out after 60 s.
constexpr Duration kRetriedWithin = std::chrono::seconds(30);

bool log_has(Sequence sequence, RefusedBatches::Next next) {
  return next && *next != kNoSequence && storage::precedes(sequence, *next);
}

// A transaction may reuse the sequences of an aborted one, and librdkafka counts a batch as delivered once a later one
// is.
bool may_be_reused(const protocol::BatchHeader& batch, Sequence sequence, RefusedBatches::Next next) {
  return batch.has(protocol::kTransactionalBit) && log_has(sequence, next);
}

bool may_follow_a_gap(Sequence sequence, RefusedBatches::Next next) {
  return next ? *next != kNoSequence && storage::precedes(*next, sequence) : sequence != Sequence(0);
}

// Only a second attempt ends a refusal. Without one, a producer that keeps its epoch would be refused forever.
Errc as_retriable(Errc reason) {
  const bool is_retriable = reason == Errc::not_leader || reason == Errc::unknown_topic_or_partition ||
                            reason == Errc::storage_offline || reason == Errc::io || is_shortage(reason);
  return is_retriable ? reason : Errc::not_enough_replicas;
}

}  // namespace

void DroppedRefusals::note(TimePoint refused_at, bool is_transactional) {
  any = std::max(any.value_or(refused_at), refused_at);
  if (is_transactional) transactional = std::max(transactional.value_or(refused_at), refused_at);
}

void RefusedBatches::remove_expired(TimePoint now) {
  if (dropped_.any && now - *dropped_.any >= kKept) dropped_.any.reset();
  if (dropped_.transactional && now - *dropped_.transactional >= kKept) dropped_.transactional.reset();
  std::erase_if(refused_, [&](const Refused& one) { return now - one.at >= kKept; });
}

// First removes entries without further use: too old ones, those of an earlier producer epoch, and those whose batches
// the log has received in another way. If the log does not know the producer, its entry moves to the new epoch instead:
// the Java client renumbers its batches in flight, and may send a fresh one before them.
RefusedBatches::Place RefusedBatches::find(const protocol::BatchHeader& batch, Next next, TimePoint now) {
  remove_expired(now);
  const auto is_current = [&](const Refused& one) {
    return one.producer == batch.producer_id && one.epoch == batch.producer_epoch;
  };
  const auto is_outdated = [&](const Refused& one) {
    return one.producer == batch.producer_id && one.epoch < batch.producer_epoch;
  };
  if (const auto old = std::find_if(refused_.begin(), refused_.end(), is_outdated);
      !next && old != refused_.end() && std::none_of(refused_.begin(), refused_.end(), is_current)) {
    old->epoch = batch.producer_epoch;
    old->first = old->last = Sequence(0);
    old->newest.reset();
  }
  std::erase_if(refused_, is_outdated);
  const auto found = std::find_if(refused_.begin(), refused_.end(), is_current);
  if (found == refused_.end() || !next || *next == found->first || may_be_reused(batch, found->first, next)) {
    return found;
  }
  if (log_has(found->first, next) && !log_has(found->last, next)) {
    found->first = *next;
    found->newest.reset();
    return found;
  }
  refused_.erase(found);
  return refused_.end();
}

// An entry that has just held back a batch must stay, or else the producer's second attempt would look like its first.
void RefusedBatches::insert(const Refused& refused) {
  if (refused_.size() == kProducersMax) {
    const auto oldest = std::find_if(refused_.begin(), refused_.end(), [&](const Refused& one) {
      return !one.newest || refused.at - one.at >= kRetriedWithin;
    });
    if (oldest == refused_.end()) return dropped_.note(refused.at, refused.is_transactional);
    dropped_.note(oldest->at, oldest->is_transactional);
    refused_.erase(oldest);
  }
  refused_.push_back(refused);
}

void RefusedBatches::extend(Place earlier, Sequence later, TimePoint now) {
  if (storage::precedes(earlier->last, later)) earlier->last = later;
  earlier->at = now;
  std::rotate(earlier, earlier + 1, refused_.end());
}

void RefusedBatches::add(const protocol::BatchHeader& refused, Errc reason, Next next, TimePoint now) {
  if (!storage::is_idempotent(refused)) return;
  const Sequence sequence = refused.base_sequence;
  const bool is_transactional = refused.has(protocol::kTransactionalBit);
  if (const auto earlier = find(refused, next, now); earlier != refused_.end()) {
    // A batch that was held back before is now the producer's earliest one.
    if (may_follow_a_gap(sequence, next) && storage::precedes(earlier->newest.value_or(earlier->first), sequence)) {
      earlier->is_transactional = is_transactional;
      return extend(earlier, sequence, now);
    }
    refused_.erase(earlier);
  }
  insert({.producer = refused.producer_id,
          .epoch = refused.producer_epoch,
          .first = sequence,
          .last = sequence,
          .reason = as_retriable(reason),
          .at = now,
          .is_transactional = is_transactional});
}

// Other clients never send such a batch again, so these entries linger. They must not fill the list, because a dropped
// refusal disturbs all producers of the partition.
void RefusedBatches::add_too_large(const protocol::BatchHeader& refused, Next next, TimePoint now) {
  remove_expired(now);
  if (!next && refused.record_count > 1 && refused_.size() < kProducersMax / 2) {
    add(refused, Errc::message_too_large, next, now);
  }
}

std::optional<Errc> RefusedBatches::reason_before(const protocol::BatchHeader& batch, Next next, bool follows_abort,
                                                  TimePoint now) {
  if (!storage::is_idempotent(batch)) return std::nullopt;
  const Sequence sequence = batch.base_sequence;
  const auto earlier = find(batch, next, now);
  if (earlier == refused_.end()) {
    const bool may_follow_reuse =
        dropped_.transactional && follows_abort && next == sequence && sequence != Sequence(0);
    if (!may_follow_reuse && !(dropped_.any && may_follow_a_gap(sequence, next))) return std::nullopt;
    insert({.producer = batch.producer_id,
            .epoch = batch.producer_epoch,
            .first = next && *next != sequence ? *next : Sequence(sequence.value() - 1),
            .last = sequence,
            .reason = Errc::not_enough_replicas,
            .at = now,
            .newest = sequence});
    return Errc::not_enough_replicas;
  }
  if (!storage::precedes(earlier->first, sequence)) {
    earlier->newest.reset();
    if (earlier->first == sequence) refused_.erase(earlier);  // the producer sent the refused batch again
    return std::nullopt;
  }
  if (earlier->newest && !storage::precedes(*earlier->newest, sequence)) {
    refused_.erase(earlier);
    return std::nullopt;
  }
  const Errc reason = earlier->reason;
  earlier->newest = sequence;
  if (may_be_reused(batch, sequence, next)) earlier->is_transactional = true;
  extend(earlier, sequence, now);
  return reason;
}

}  // namespace millrace::replication
