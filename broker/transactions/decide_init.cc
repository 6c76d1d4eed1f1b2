#include "broker/transactions/decisions.h"

namespace millrace::transactions {
namespace {

using protocol::ErrorCode;

// How the producer of an InitProducerId relates to the current one of its transactional id.
enum class Caller {
  unknown,  // without an id and epoch: replaces the current producer
  current,
  late,  // the current one, which has missed the answer with its newest epoch
  fenced,
};

Caller caller_of(const Transaction& now, const InitCommand& command) {
  if (command.producer == kNoProducerId) return Caller::unknown;
  if (command.producer == now.producer && command.epoch == now.epoch) return Caller::current;
  return was_just_replaced(now, command.producer, command.epoch) ? Caller::late : Caller::fenced;
}

ProducerReply no_producer(ErrorCode error) { return {.error = error}; }

// The producer's next epoch, after which it has no open transaction.
TransactionDecision<ProducerReply> next_epoch(const InitCommand& command, Transaction next, Caller caller,
                                              machine::Now now, ProducerId unused) {
  next.state = TransactionState::empty;
  next.timeout_ms = command.timeout_ms;
  next.updated_at = now.wall_ms;
  next.started_at = kNoTimestamp;
  if (caller != Caller::late) {
    next.last_epoch = caller == Caller::current ? next.epoch : kNoProducerEpoch;
    if (needs_producer_id(next)) {
      if (unused == kNoProducerId) return just(no_producer(ErrorCode::none), Next::take_producer_id);
      next.previous_producer = std::exchange(next.producer, unused);
      next.is_in_doubt = false;
      // For a new instance the epoch goes on, because clients take epoch 0 for a transactional id that was never used.
      if (next.epoch >= kLastUsableEpoch || caller == Caller::current) next.epoch = kNoProducerEpoch;
    }
    next.epoch = next.epoch.next();
  }
  return change_to(command.id, next, ProducerReply{.producer = next.producer, .epoch = next.epoch});
}

}  // namespace

TransactionDecision<ProducerReply> decide_init(const Transactions& state, const InitCommand& command, machine::Now now,
                                               ProducerId unused) {
  const Transaction* const known = state.find(command.id);
  if (known == nullptr) {
    if (unused == kNoProducerId) return just(no_producer(ErrorCode::none), Next::take_producer_id);
    return next_epoch(command, Transaction{.producer = unused}, Caller::unknown, now, kNoProducerId);
  }
  if (is_prepared(known->state)) return just(no_producer(ErrorCode::concurrent_transactions), Next::wait_for_markers);
  const Caller caller = caller_of(*known, command);
  if (caller == Caller::fenced) return just(no_producer(ErrorCode::producer_fenced));
  if (known->state != TransactionState::ongoing) return next_epoch(command, *known, caller, now, unused);
  // A late request of a producer that has begun its next transaction meanwhile. Its answer no longer counts.
  if (caller == Caller::late) return just(no_producer(ErrorCode::producer_fenced));
  // Aborts the transaction first. The epoch rises now, so that its producer can write no more, and once more afterwards
  // for a new producer.
  if (needs_producer_id(*known) && unused == kNoProducerId) {
    return just(no_producer(ErrorCode::none), Next::take_producer_id);
  }
  auto decision = end_transaction(state, command.id, {.commits = false, .raises_epoch = true, .next_producer = unused},
                                  now, no_producer(ErrorCode::concurrent_transactions));
  decision.reply.next = Next::wait_for_markers;
  return decision;
}

}  // namespace millrace::transactions
