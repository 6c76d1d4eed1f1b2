#include "broker/handlers/records/failed_batches.h"

#include "broker/storage/producers/sequence_order.h"

namespace millrace::server {
namespace {

using protocol::ErrorCode;

// Only another attempt ends a refusal, so the batches behind a failed one need an error that producers retry.
Errc retriable_reason(ErrorCode code) {
  switch (code) {
    case ErrorCode::not_leader_or_follower:
      return Errc::not_leader;
    case ErrorCode::kafka_storage_error:
      return Errc::storage_offline;
    default:
      return Errc::not_enough_replicas;
  }
}

}  // namespace

bool FailedBatches::holds_back(ErrorCode code) {
  switch (code) {
    case ErrorCode::out_of_order_sequence_number:
    case ErrorCode::invalid_producer_epoch:
    case ErrorCode::invalid_txn_state:
    case ErrorCode::invalid_record:
    case ErrorCode::invalid_timestamp:
    case ErrorCode::topic_authorization_failed:
      return false;
    default:
      return true;
  }
}

replication::SendOrder FailedBatches::order_of(const Key& key, const protocol::BatchHeader& batch) const {
  const auto found = failed_.find(key);
  if (found == failed_.end()) return {};
  const Failed& failed = found->second;
  // The Java client renumbers its batches for a new epoch, and may send a fresh one before them.
  const bool is_later = batch.producer_epoch == failed.epoch ? storage::precedes(failed.sequence, batch.base_sequence)
                                                             : batch.base_sequence != Sequence(0);
  if (is_later) return {.earlier_failure = failed.reason};
  return {.earlier_failure = std::nullopt, .complete_in = failed.leader_epoch};
}

void FailedBatches::note_refused(const Key& key, const protocol::BatchHeader& batch, ErrorCode code,
                                 LeaderEpoch leader_epoch) {
  failed_.insert_or_assign(key,
                           Failed{batch.producer_epoch, batch.base_sequence, retriable_reason(code), leader_epoch});
}

void FailedBatches::note_uncommitted(const Key& key, const protocol::BatchHeader& batch, ErrorCode code) {
  failed_.try_emplace(key, Failed{batch.producer_epoch, batch.base_sequence, retriable_reason(code), LeaderEpoch(0)});
}

}  // namespace millrace::server
