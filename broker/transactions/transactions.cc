#include "broker/transactions/transactions.h"

#include "broker/transactions/transaction_records.h"

namespace millrace::transactions {
namespace {

// Producers of transactions that an external coordinator ends (two-phase commit) ask for this timeout.
constexpr int32_t kNoTimeout = INT32_MAX;

std::vector<std::string> until(const std::set<std::pair<Timestamp, std::string>>& times, Timestamp last, size_t max) {
  std::vector<std::string> ids;
  for (const auto& [time, id] : times) {
    if (time > last || ids.size() == max) break;
    ids.push_back(id);
  }
  return ids;
}

}  // namespace

void Transactions::apply(Offset, const machine::Record& record) {
  ++changes_;
  Result<TransactionRecord> read = read_transaction_record(record);
  if (!read) {
    ++unreadable_;
    return;
  }
  // A record that only stores a doubt is no change, so that the end of a transaction goes on.
  if (unrecorded_doubts_.erase(read->id) != 0 && read->value == *find(read->id)) return;
  erase(read->id);
  if (!read->value) return;
  if (const auto place = place_of(*read->value)) place->first->emplace(place->second, read->id);
  entries_.emplace(std::move(read->id), Entry{std::move(*read->value), changes_});
}

void Transactions::doubt_epochs() {
  for (auto& [id, entry] : entries_) {
    if (!entry.transaction.is_in_doubt) unrecorded_doubts_.insert(id);
    entry.transaction.is_in_doubt = true;
  }
}

void Transactions::erase(std::string_view id) {
  const auto at = entries_.find(id);
  if (at == entries_.end()) return;
  if (const auto place = place_of(at->second.transaction)) place->first->erase({place->second, at->first});
  entries_.erase(at);
}

std::optional<std::pair<Transactions::Times*, Timestamp>> Transactions::place_of(const Transaction& transaction) {
  if (is_prepared(transaction.state)) return std::nullopt;
  if (transaction.state != TransactionState::ongoing) return std::pair(&unused_, transaction.updated_at);
  if (transaction.timeout_ms == kNoTimeout) return std::nullopt;
  return std::pair(&timeouts_, transaction.started_at + transaction.timeout_ms);
}

const Transaction* Transactions::find(std::string_view id) const {
  const auto at = entries_.find(id);
  return at == entries_.end() ? nullptr : &at->second.transaction;
}

std::vector<std::string> Transactions::timed_out(Timestamp now_ms, size_t max) const {
  return until(timeouts_, now_ms, max);
}

std::vector<std::string> Transactions::unused_since(Timestamp time_ms, size_t max) const {
  return until(unused_, time_ms, max);
}

}  // namespace millrace::transactions
