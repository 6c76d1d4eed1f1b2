#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/machine/decision.h"
#include "broker/transactions/commands.h"
#include "broker/transactions/transaction_config.h"
#include "broker/transactions/transaction_records.h"
#include "broker/transactions/transactions.h"

namespace millrace::transactions {

// A transaction whose end is decided. Its partitions need markers.
struct Decided {
  std::string id;
  uint64_t change = 0;  // of the record that decides it; see Transactions::Entry
  Transaction transaction;
};

// What follows once a decision is committed.
enum class Next {
  answer,            // send the reply
  wait_for_markers,  // decide again when the transaction's markers are written
  take_producer_id,  // decide again with an unused producer id
};
template <class Reply>
struct Outcome {
  Reply reply;  // for wait_for_markers: the reply after too long a wait
  Next next = Next::answer;
  std::optional<Decided> decided{};
};
template <class Reply>
using TransactionDecision = machine::Decision<Outcome<Reply>>;

// The rules of transactions. The functions read the state and have no side effects. `unused` is a producer id for
// Next::take_producer_id, or none. decide_<verb>.cc has each function.
TransactionDecision<ProducerReply> decide_init(const Transactions& state, const InitCommand& command, machine::Now now,
                                               ProducerId unused);
// Refuses partitions with which the record of the transaction's end would exceed `bytes_max`, counted as in LogWriter.
TransactionDecision<PartitionsReply> decide_add(const Transactions& state, const AddPartitionsCommand& command,
                                                machine::Now now, size_t bytes_max);
TransactionDecision<PartitionsReply> decide_verify(const Transactions& state, const AddPartitionsCommand& command);
TransactionDecision<ProducerReply> decide_end(const Transactions& state, const EndCommand& command, machine::Now now,
                                              ProducerId unused, const HasYielded& has_yielded = {});
TransactionDecision<TransactionDescription> decide_describe(const Transactions& state, const std::string& id);
TransactionDecision<FatesReply> decide_fates(const Transactions& state, const std::vector<SoughtTransaction>& sought);
TransactionDecision<ListReply> decide_list(const Transactions& state, const ListCommand& command, machine::Now now);
std::vector<std::string> unknown_states(const std::vector<std::string>& names);  // those that Kafka does not have

// Aborts the transaction if it has exceeded its timeout. The reply says so.
TransactionDecision<bool> decide_timeout(const Transactions& state, const std::string& id, machine::Now now,
                                         ProducerId unused);
// All partitions have their markers. Does nothing if the id has had another record since `change`.
TransactionDecision<Unit> decide_complete(const Transactions& state, const std::string& id, uint64_t change,
                                          machine::Now now);
// Records the doubt about some ids, in one batch of at most `bytes_max`. The reply says whether more ids wait for that.
TransactionDecision<bool> decide_doubts(const Transactions& state, size_t bytes_max);
// Removes ids that were unused for long, in steps that fit one batch of records.
struct ExpiryStep {
  size_t ids = 0;
  bool more = false;
};
TransactionDecision<ExpiryStep> decide_expiry(const Transactions& state, const TransactionConfig& config,
                                              machine::Now now);

// Shared by the decisions.
// The error for a request with another producer id than the current one.
inline protocol::ErrorCode error_for_other_producer(const Transaction& known, ProducerId producer,
                                                    ProducerEpoch epoch) {
  const bool was_replaced =
      producer != kNoProducerId && producer == known.previous_producer && epoch < kLastUsableEpoch;
  return was_replaced ? protocol::ErrorCode::producer_fenced : protocol::ErrorCode::invalid_producer_id_mapping;
}
template <class Reply>
TransactionDecision<Reply> just(Reply reply, Next next = Next::answer) {
  return {.records = {}, .reply = {.reply = std::move(reply), .next = next}, .also = {}};
}
template <class Reply>
TransactionDecision<Reply> change_to(const std::string& id, const Transaction& transaction, Reply reply) {
  return {.records = {transaction_record(id, transaction)}, .reply = {.reply = std::move(reply)}, .also = {}};
}
// Ends the current transaction of `id`, which may have no partitions.
template <class Reply>
TransactionDecision<Reply> end_transaction(const Transactions& state, const std::string& id, Ending how,
                                           machine::Now now, Reply reply) {
  const Transaction ended = prepared(*state.find(id), how, now.wall_ms);
  TransactionDecision<Reply> decision = change_to(id, ended, std::move(reply));
  decision.reply.decided = Decided{.id = id, .change = state.changes() + 1, .transaction = ended};
  return decision;
}

}  // namespace millrace::transactions
