#pragma once

#include <span>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/protocol/batch_header.h"
#include "broker/storage/read_info.h"

namespace millrace::storage {

// A transaction that was aborted and has records in this log.
struct AbortedTransaction {
  ProducerId producer;
  Offset first;  // of its records here
  Offset last;   // of its end marker
  // Every transaction that ends later begins here or behind this offset. Ends a search early.
  Offset rest;
  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

// The aborted transactions of a log, by the offset of their markers. Consumers that read only committed data get them
// with the records, and skip the records. Costs 32 bytes each. Not thread-safe.
class AbortedTransactions {
 public:
  void add(const AbortedTransaction& one) { all_.push_back(one); }  // its marker follows those of all others
  void forget_before(Offset log_start);                             // their markers
  void clear() { all_.clear(); }
  bool empty() const { return all_.empty(); }
  const std::vector<AbortedTransaction>& all() const { return all_; }

  std::span<const AbortedTransaction> from(Offset marker) const;            // those that ended there or later
  std::vector<AbortedTransaction> between(Offset first, Offset end) const;  // those that overlap [first, end)
  // Returns those that have records among the batches of `read`, by their first offsets. kafkajs needs exactly these,
  // in this order: otherwise it delivers aborted records.
  Result<std::vector<AbortedTransaction>> in(const ReadInfo& read) const;

 private:
  std::vector<AbortedTransaction> all_;
};

// Finds the aborted transaction of a record in logarithmic time, however many transactions were open beside it.
class AbortedIndex {
 public:
  explicit AbortedIndex(std::vector<AbortedTransaction> transactions);
  // The transaction to which a record of the producer at `at` belongs; null: it was not aborted.
  const AbortedTransaction* find(ProducerId producer, Offset at) const;

 private:
  std::vector<AbortedTransaction> sorted_;  // by producer and marker
};

}  // namespace millrace::storage
