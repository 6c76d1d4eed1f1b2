#include "broker/replication/refused_batches.h"

#include <algorithm>

#include "broker/storage/producers/producer_state.h"
#include "broker/storage/producers/sequence_order.h"

namespace millrace::replication {
namespace {

constexpr Duration kRetriedWithin = std::chrono::seconds(10);  // By default, producers back off for at most 1 s.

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

}  // namespace

// First removes entries without further use: too old ones, those of an earlier producer epoch, and those whose batches
// the log has received in another way.
RefusedBatches::Place RefusedBatches::find(const protocol::BatchHeader& batch, Next next, TimePoint now) {
  if (dropped_at_ && now - *dropped_at_ >= kKept) dropped_at_.reset();
  std::erase_if(refused_, [&](const Refused& one) {
    return now - one.at >= kKept || (one.producer == batch.producer_id && one.epoch < batch.producer_epoch);
  });
  const auto found = std::find_if(refused_.begin(), refused_.end(), [&](const Refused& one) {
    return one.producer == batch.producer_id && one.epoch == batch.producer_epoch;
  });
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
// Reused sequences have a limit of their own, because no gap reveals that one of them is missing.
void RefusedBatches::insert(const Refused& refused) {
  const auto competes = [&](const Refused& one) { return one.is_reused == refused.is_reused; };
  if (std::count_if(refused_.begin(), refused_.end(), competes) == kProducersMax) {
    const auto oldest = std::find_if(refused_.begin(), refused_.end(), [&](const Refused& one) {
      return competes(one) && (one.is_reused || !one.newest || refused.at - one.at >= kRetriedWithin);
    });
    if (oldest == refused_.end()) return note_dropped(refused.at);
    note_dropped(oldest->at);
    refused_.erase(oldest);
  }
  refused_.push_back(refused);
}

void RefusedBatches::extend(Place earlier, Sequence later, TimePoint now) {
  if (storage::precedes(earlier->last, later)) earlier->last = later;
  earlier->at = now;
  std::rotate(earlier, earlier + 1, refused_.end());
}

void RefusedBatches::note_dropped(TimePoint refused_at) {
  dropped_at_ = std::max(dropped_at_.value_or(refused_at), refused_at);
}

void RefusedBatches::add(const protocol::BatchHeader& refused, Errc reason, Next next, TimePoint now) {
  if (!storage::is_idempotent(refused)) return;
  const Sequence sequence = refused.base_sequence;
  if (const auto earlier = find(refused, next, now); earlier != refused_.end()) {
    // A batch that was held back before is now the producer's earliest one.
    if (may_follow_a_gap(sequence, next) && storage::precedes(earlier->newest.value_or(earlier->first), sequence)) {
      return extend(earlier, sequence, now);
    }
    refused_.erase(earlier);
  }
  insert({.producer = refused.producer_id,
          .epoch = refused.producer_epoch,
          .first = sequence,
          .last = sequence,
          .reason = reason,
          .at = now,
          .is_reused = may_be_reused(refused, sequence, next)});
}

std::optional<Errc> RefusedBatches::reason_before(const protocol::BatchHeader& batch, Next next, TimePoint now) {
  if (!storage::is_idempotent(batch)) return std::nullopt;
  const Sequence sequence = batch.base_sequence;
  const auto earlier = find(batch, next, now);
  if (earlier == refused_.end()) {
    if (!dropped_at_ || !may_follow_a_gap(sequence, next)) return std::nullopt;
    insert({.producer = batch.producer_id,
            .epoch = batch.producer_epoch,
            .first = next.value_or(Sequence(sequence.value() - 1)),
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
  extend(earlier, sequence, now);
  return reason;
}

}  // namespace millrace::replication
