#include "broker/replication/refused_batches.h"

#include <algorithm>

#include "broker/storage/producers/producer_state.h"
#include "broker/storage/producers/sequence_order.h"

namespace millrace::replication {

// First removes entries without further use: too old ones, those of an earlier producer epoch, and those whose batch
// the log has received in another way. A log that started over at its leader's log start may have had the batch too,
// because it does not know earlier producers.
std::vector<RefusedBatches::Refused>::iterator RefusedBatches::find(const protocol::BatchHeader& batch, const Told& log,
                                                                    TimePoint now) {
  std::erase_if(refused_, [&](const Refused& one) {
    if (now - one.at >= kKept) return true;
    if (one.producer != batch.producer_id) return false;
    // A transaction may reuse the sequences of an aborted one, and librdkafka counts a batch as delivered once a later
    // one is.
    const bool may_be_reused = batch.has(protocol::kTransactionalBit) && log.next && *log.next != kNoSequence &&
                               storage::precedes(one.first, *log.next);
    const bool may_have_been = log.next ? *log.next != one.first && !may_be_reused : log.log_start > one.log_end;
    return one.epoch < batch.producer_epoch || may_have_been;
  });
  return std::find_if(refused_.begin(), refused_.end(), [&](const Refused& one) {
    return one.producer == batch.producer_id && one.epoch == batch.producer_epoch;
  });
}

void RefusedBatches::add(const protocol::BatchHeader& refused, Errc reason, const Told& log, TimePoint now) {
  if (!storage::is_idempotent(refused)) return;
  const auto earlier = find(refused, log, now);
  if (earlier != refused_.end()) {
    const bool follows_a_gap = !log.next || storage::precedes(*log.next, refused.base_sequence);
    if (follows_a_gap && storage::precedes(earlier->first, refused.base_sequence)) return;
    refused_.erase(earlier);
  }
  if (refused_.size() == kProducersMax) refused_.erase(refused_.begin());
  refused_.push_back({refused.producer_id, refused.producer_epoch, refused.base_sequence, reason, now, log.log_end});
}

std::optional<Errc> RefusedBatches::reason_before(const protocol::BatchHeader& batch, const Told& log, TimePoint now) {
  if (!storage::is_idempotent(batch)) return std::nullopt;
  const auto earlier = find(batch, log, now);
  if (earlier == refused_.end()) return std::nullopt;
  if (!storage::precedes(earlier->first, batch.base_sequence)) {
    earlier->newest.reset();
    if (earlier->first == batch.base_sequence) refused_.erase(earlier);  // the producer sent the refused batch again
    return std::nullopt;
  }
  if (earlier->newest && !storage::precedes(*earlier->newest, batch.base_sequence)) {
    refused_.erase(earlier);
    return std::nullopt;
  }
  earlier->newest = batch.base_sequence;
  return earlier->reason;
}

}  // namespace millrace::replication
