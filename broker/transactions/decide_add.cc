#include <algorithm>

#include "broker/machine/log_writer.h"
#include "broker/transactions/decisions.h"

namespace millrace::transactions {
namespace {

using protocol::ErrorCode;

bool has(const Transaction& transaction, const std::pair<std::string, PartitionIndex>& partition) {
  const auto topic = transaction.partitions.find(partition.first);
  return topic != transaction.partitions.end() && topic->second.contains(partition.second);
}

// For all partitions of the command.
TransactionDecision<PartitionsReply> answer(const AddPartitionsCommand& command, ErrorCode error,
                                            Next next = Next::answer) {
  return just(PartitionsReply(command.partitions.size(), error), next);
}

// The size of the largest record that can end the transaction: an end fills fields that are left out until then.
size_t bytes_of_end(const std::string& id, Transaction transaction) {
  transaction.last_epoch = transaction.epoch;
  transaction.next_producer = transaction.producer;
  transaction.client_version = kRaisesEpoch;
  transaction.is_in_doubt = true;
  const machine::Record record = transaction_record(id, transaction);
  return record.key->size() + record.value->size() + machine::LogWriter::kRecordOverheadMax;
}

}  // namespace

TransactionDecision<PartitionsReply> decide_add(const Transactions& state, const AddPartitionsCommand& command,
                                                machine::Now now, size_t bytes_max) {
  const Transaction* const known = state.find(command.id);
  if (known == nullptr) return answer(command, ErrorCode::invalid_producer_id_mapping);
  // Checked before the producer, because the client may have its next id or epoch already.
  if (is_prepared(known->state)) return answer(command, ErrorCode::concurrent_transactions, Next::wait_for_markers);
  if (known->producer != command.producer)
    return answer(command, error_for_other_producer(*known, command.producer, command.epoch));
  if (known->epoch != command.epoch) return answer(command, ErrorCode::producer_fenced);
  const bool is_open = known->state == TransactionState::ongoing;
  if (is_open && std::all_of(command.partitions.begin(), command.partitions.end(),
                             [&](const auto& partition) { return has(*known, partition); })) {
    return answer(command, ErrorCode::none);
  }
  Transaction next = *known;
  next.state = TransactionState::ongoing;
  next.updated_at = now.wall_ms;
  next.client_version = command.raises_epoch ? kRaisesEpoch : int16_t{0};
  if (!is_open) next.started_at = now.wall_ms;
  for (const auto& [topic, partition] : command.partitions) next.partitions[topic].insert(partition);
  if (bytes_of_end(command.id, next) > bytes_max) return answer(command, ErrorCode::unknown_server_error);
  return change_to(command.id, next, PartitionsReply(command.partitions.size(), ErrorCode::none));
}

TransactionDecision<PartitionsReply> decide_verify(const Transactions& state, const AddPartitionsCommand& command) {
  const Transaction* const known = state.find(command.id);
  if (known == nullptr) return answer(command, ErrorCode::invalid_producer_id_mapping);
  if (known->producer != command.producer)
    return answer(command, error_for_other_producer(*known, command.producer, command.epoch));
  if (known->epoch != command.epoch) return answer(command, ErrorCode::producer_fenced);
  if (is_prepared(known->state)) return answer(command, ErrorCode::concurrent_transactions);
  PartitionsReply reply;
  for (const auto& partition : command.partitions) {
    reply.push_back(has(*known, partition) ? ErrorCode::none : ErrorCode::transaction_abortable);
  }
  return just(std::move(reply));
}

}  // namespace millrace::transactions
