// Decisions that no client asks for: timeouts, doubts and expiry.

#include "broker/machine/log_writer.h"
#include "broker/transactions/decisions.h"

namespace millrace::transactions {
namespace {

// Tombstones of one step. They fit a batch of records, however long the ids are (KAFKA-13099).
constexpr size_t kExpiredIdsPerStep = 1'000;
constexpr size_t kExpiredBytesPerStep = 128 << 10;

}  // namespace

TransactionDecision<bool> decide_timeout(const Transactions& state, const std::string& id, machine::Now now,
                                         ProducerId unused) {
  const Transaction* const known = state.find(id);
  const bool is_overdue = known != nullptr && known->state == TransactionState::ongoing &&
                          known->started_at + known->timeout_ms <= now.wall_ms;
  if (!is_overdue) return just(false);
  if (needs_producer_id(*known) && unused == kNoProducerId) return just(false, Next::take_producer_id);
  return end_transaction(state, id, {.commits = false, .raises_epoch = true, .next_producer = unused}, now, true);
}

TransactionDecision<bool> decide_doubts(const Transactions& state, size_t bytes_max) {
  TransactionDecision<bool> decision;
  size_t bytes = 0;
  for (const std::string& id : state.unrecorded_doubts()) {
    machine::Record record = transaction_record(id, *state.find(id));
    bytes += record.key->size() + record.value->size() + machine::LogWriter::kRecordOverheadMax;
    if (bytes > bytes_max && !decision.records.empty()) break;
    decision.records.push_back(std::move(record));
  }
  decision.reply.reply = decision.records.size() < state.unrecorded_doubts().size();
  return decision;
}

TransactionDecision<ExpiryStep> decide_expiry(const Transactions& state, const TransactionConfig& config,
                                              machine::Now now) {
  TransactionDecision<ExpiryStep> decision;
  ExpiryStep& step = decision.reply.reply;
  size_t bytes = 0;
  for (const std::string& id : state.unused_since(now.earliest_ms() - config.id_expiration_ms, kExpiredIdsPerStep)) {
    if (bytes >= kExpiredBytesPerStep) break;
    decision.records.push_back(transaction_tombstone(id));
    bytes += decision.records.back().key->size();
  }
  step.ids = decision.records.size();
  step.more = step.ids == kExpiredIdsPerStep || bytes >= kExpiredBytesPerStep;
  return decision;
}

}  // namespace millrace::transactions
