#pragma once

#include <optional>
#include <string>

#include "broker/base/result.h"
#include "broker/machine/record.h"
#include "broker/transactions/transaction.h"

namespace millrace::transactions {

inline constexpr size_t kIdBytesMax = INT16_MAX;  // limit of a text in a record

// Encode and decode the records of __transaction_state in Kafka's own format, so that other tools can read them.
//
//   key    int16 0, then the transactional id
//   value  int16 version, then the transaction; none: the id was removed
//
// Values are written in version 1, and read in versions 0 and 1. Transaction::last_epoch is a tagged field (8192) that
// other readers skip.
machine::Record transaction_record(const std::string& id, const Transaction& transaction);
machine::Record transaction_tombstone(const std::string& id);

struct TransactionRecord {
  std::string id;
  std::optional<Transaction> value;  // none: tombstone
};

// Errors: malformed, or unsupported_version.
Result<TransactionRecord> read_transaction_record(const machine::Record& record);

}  // namespace millrace::transactions
