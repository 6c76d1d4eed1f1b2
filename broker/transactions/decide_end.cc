#include <algorithm>

#include "broker/transactions/decisions.h"

namespace millrace::transactions {
namespace {

using protocol::ErrorCode;

TransactionDecision<ProducerReply> refuse(ErrorCode error, Next next = Next::answer) {
  return just(ProducerReply{.error = error}, next);
}

// The client has missed the answer to its EndTxn, and repeats it.
TransactionDecision<ProducerReply> repeat(const Transaction& now) {
  return just(ProducerReply{.producer = now.producer, .epoch = now.epoch});
}

bool has_ended(const Transaction& transaction, bool commits) {
  return transaction.state == (commits ? TransactionState::complete_commit : TransactionState::complete_abort);
}

// EndTxn 4 and earlier: the epoch stays. A repeated request looks like the first one.
TransactionDecision<ProducerReply> end_with_same_epoch(const Transactions& state, const EndCommand& command,
                                                       machine::Now now) {
  const Transaction& known = *state.find(command.id);
  if (known.producer != command.producer)
    return refuse(error_for_other_producer(known, command.producer, command.epoch));
  if (known.epoch != command.epoch) return refuse(ErrorCode::producer_fenced);
  if (is_prepared(known.state)) return refuse(ErrorCode::concurrent_transactions, Next::wait_for_markers);
  if (has_ended(known, command.commits)) return repeat(known);
  if (known.state != TransactionState::ongoing) return refuse(ErrorCode::invalid_txn_state);
  return end_transaction(state, command.id, {.commits = command.commits}, now,
                         ProducerReply{.producer = known.producer, .epoch = known.epoch});
}

// EndTxn 5: the epoch rises with each end. So a repeated request has the epoch before the current one.
TransactionDecision<ProducerReply> end_with_next_epoch(const Transactions& state, const EndCommand& command,
                                                       machine::Now now, ProducerId unused) {
  const Transaction& known = *state.find(command.id);
  // Checked before the producer, because the client may have its next id or epoch already (KAFKA-18464).
  if (is_prepared(known.state)) return refuse(ErrorCode::concurrent_transactions, Next::wait_for_markers);
  if (known.producer != command.producer && !was_just_replaced(known, command.producer, command.epoch))
    return refuse(error_for_other_producer(known, command.producer, command.epoch));
  const bool is_current = known.producer == command.producer && known.epoch == command.epoch;
  const bool is_complete =
      known.state == TransactionState::complete_commit || known.state == TransactionState::complete_abort;
  if (!is_current) {
    // The epoch also rises when a successor takes over, whose older client then keeps it at its own ends.
    const bool has_ended_itself =
        was_just_replaced(known, command.producer, command.epoch) && known.client_version >= kRaisesEpoch;
    const bool is_repeat = is_complete && has_ended_itself;
    if (!is_repeat) return refuse(ErrorCode::producer_fenced);
    return has_ended(known, command.commits) ? repeat(known) : refuse(ErrorCode::invalid_txn_state);
  }
  // Clients abort a transaction without partitions if they tried to write and nothing arrived. Its epoch must rise like
  // any other, because a write may still be on its way.
  if (command.commits && known.state != TransactionState::ongoing) return refuse(ErrorCode::invalid_txn_state);
  const bool rotates = needs_producer_id(known);
  if (rotates && unused == kNoProducerId) return refuse(ErrorCode::none, Next::take_producer_id);
  const ProducerReply reply = rotates ? ProducerReply{.producer = unused, .epoch = ProducerEpoch{0}}
                                      : ProducerReply{.producer = known.producer, .epoch = known.epoch.next()};
  return end_transaction(state, command.id, {.commits = command.commits, .raises_epoch = true, .next_producer = unused},
                         now, reply);
}

}  // namespace

TransactionDecision<ProducerReply> decide_end(const Transactions& state, const EndCommand& command, machine::Now now,
                                              ProducerId unused, const HasYielded& has_yielded) {
  const Transaction* const known = state.find(command.id);
  if (known == nullptr) return refuse(ErrorCode::invalid_producer_id_mapping);
  const bool is_open =
      known->state == TransactionState::ongoing && known->producer == command.producer && known->epoch == command.epoch;
  // A standby acknowledges nothing, not even the commit of records that it took while it was the primary.
  const auto has_lost = [&](const auto& each) { return has_yielded(each.first, known->started_at); };
  if (command.commits && is_open && has_yielded && std::ranges::any_of(known->partitions, has_lost))
    return refuse(command.raises_epoch ? ErrorCode::transaction_abortable : ErrorCode::invalid_txn_state);
  return command.raises_epoch ? end_with_next_epoch(state, command, now, unused)
                              : end_with_same_epoch(state, command, now);
}

TransactionDecision<Unit> decide_complete(const Transactions& state, const std::string& id, uint64_t change,
                                          machine::Now now) {
  const auto at = state.all().find(id);
  if (at == state.all().end() || at->second.change != change) return just(Unit{});
  return change_to(id, completed(at->second.transaction, now.wall_ms), Unit{});
}

}  // namespace millrace::transactions
