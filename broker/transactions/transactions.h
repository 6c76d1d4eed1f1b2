#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/machine/record.h"
#include "broker/transactions/transaction.h"

namespace millrace::transactions {

// The state of all transactional ids whose records are in one partition of __transaction_state. Decisions (decisions.h)
// read it; only apply() changes it. Has value semantics; not thread-safe.
//
//   Transactions state;  for (record : log) state.apply(offset, record);
class Transactions {
 public:
  // A transactional id, with the number of its last record among all that this object has applied.
  struct Entry {
    Transaction transaction;
    uint64_t change = 0;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  // Cannot fail: counts unreadable or foreign records and ignores them.
  void apply(Offset offset, const machine::Record& record);

  const Transaction* find(std::string_view id) const;  // null: unknown
  const Entries& all() const { return entries_; }
  uint64_t changes() const { return changes_; }
  size_t unreadable_records() const { return unreadable_; }

  // Call it after the last apply() of a log that may have lost its end: partitions may then know later epochs of the
  // current producer ids than this state does.
  void doubt_epochs();
  // The ids in doubt whose last record does not say so.
  const std::set<std::string, std::less<>>& unrecorded_doubts() const { return unrecorded_doubts_; }

  // Return up to `max` ids, the longest due first. Their costs depend on the answer only.
  std::vector<std::string> timed_out(Timestamp now_ms, size_t max) const;
  // Those without an open transaction and without a record since `time_ms`.
  std::vector<std::string> unused_since(Timestamp time_ms, size_t max) const;

 private:
  using Times = std::set<std::pair<Timestamp, std::string>>;

  void erase(std::string_view id);
  // The index that lists the transaction, and its time there. None if the transaction waits for markers only.
  std::optional<std::pair<Times*, Timestamp>> place_of(const Transaction& transaction);

  Entries entries_;
  Times timeouts_;  // the end of each open transaction's timeout
  Times unused_;    // the time of the last record of each id without an open transaction
  std::set<std::string, std::less<>> unrecorded_doubts_;
  uint64_t changes_ = 0;
  size_t unreadable_ = 0;
};

}  // namespace millrace::transactions
