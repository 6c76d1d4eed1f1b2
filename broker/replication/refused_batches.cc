#include "broker/replication/refused_batches.h"

#include <algorithm>

#include "broker/storage/producers/producer_state.h"

namespace millrace::replication {

namespace {

// Sequences wrap from INT32_MAX to 0. Of two sequences the later one is less than half the range ahead of the other.
bool is_behind(Sequence first, Sequence second) {
  constexpr uint32_t kModulus = uint32_t{1} << 31;
  const uint32_t ahead =
      (static_cast<uint32_t>(second.value()) - static_cast<uint32_t>(first.value())) & (kModulus - 1);
  return ahead != 0 && ahead < kModulus / 2;
}

}  // namespace

// First removes entries without further use: too old ones, those of an earlier producer epoch, and those whose batch
// the log has received in another way. A log that started over at its leader's log start may have had the batch too,
// because it does not know earlier producers.
std::vector<RefusedBatches::Refused>::iterator RefusedBatches::find(const protocol::BatchHeader& batch, const Told& log,
                                                                    TimePoint now) {
  std::erase_if(refused_, [&](const Refused& one) {
    if (now - one.at >= kKept) return true;
    if (one.producer != batch.producer_id) return false;
    const bool may_have_been = log.next ? *log.next != one.first : log.log_start > one.log_end;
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
    if (is_behind(earlier->first, refused.base_sequence)) return;
    refused_.erase(earlier);
  }
  if (refused_.size() == kProducersMax) refused_.erase(refused_.begin());
  refused_.push_back({refused.producer_id, refused.producer_epoch, refused.base_sequence, reason, now, log.log_end});
}

std::optional<Errc> RefusedBatches::reason_before(const protocol::BatchHeader& batch, const Told& log, TimePoint now) {
  if (!storage::is_idempotent(batch)) return std::nullopt;
  const auto earlier = find(batch, log, now);
  if (earlier == refused_.end()) return std::nullopt;
  if (!is_behind(earlier->first, batch.base_sequence)) {
    earlier->newest.reset();
    if (earlier->first == batch.base_sequence) refused_.erase(earlier);  // the producer sent the refused batch again
    return std::nullopt;
  }
  if (earlier->newest && !is_behind(*earlier->newest, batch.base_sequence)) {
    refused_.erase(earlier);
    return std::nullopt;
  }
  earlier->newest = batch.base_sequence;
  return earlier->reason;
}

}  // namespace millrace::replication
