#include "broker/transactions/transaction.h"

#include <utility>

namespace millrace::transactions {

std::string_view to_string(TransactionState state) {
  switch (state) {
    case TransactionState::empty:
      return "Empty";
    case TransactionState::ongoing:
      return "Ongoing";
    case TransactionState::prepare_commit:
      return "PrepareCommit";
    case TransactionState::prepare_abort:
      return "PrepareAbort";
    case TransactionState::complete_commit:
      return "CompleteCommit";
    case TransactionState::complete_abort:
      return "CompleteAbort";
  }
  return "";
}

Transaction prepared(Transaction transaction, Ending how, Timestamp now_ms) {
  if (transaction.state != TransactionState::ongoing) transaction.started_at = now_ms;
  transaction.state = how.commits ? TransactionState::prepare_commit : TransactionState::prepare_abort;
  transaction.updated_at = now_ms;
  transaction.client_version = how.raises_epoch ? kRaisesEpoch : int16_t{0};
  if (!how.raises_epoch) return transaction;
  if (needs_producer_id(transaction)) transaction.next_producer = how.next_producer;
  transaction.is_in_doubt = false;  // Any later doubt applies to the next id.
  transaction.last_epoch = std::exchange(transaction.epoch, transaction.epoch.next());
  return transaction;
}

Transaction completed(Transaction transaction, Timestamp now_ms) {
  transaction.state = transaction.state == TransactionState::prepare_commit ? TransactionState::complete_commit
                                                                            : TransactionState::complete_abort;
  transaction.updated_at = now_ms;
  transaction.partitions.clear();
  if (transaction.next_producer != kNoProducerId) {
    transaction.previous_producer = std::exchange(transaction.producer, transaction.next_producer);
    transaction.next_producer = kNoProducerId;
    transaction.epoch = ProducerEpoch{0};
  }
  return transaction;
}

}  // namespace millrace::transactions
