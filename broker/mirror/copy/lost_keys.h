#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>

#include "broker/protocol/record_batch.h"

namespace millrace::mirror {

// Finds a key that lives on in a copy although the source has deleted it. Compaction drops a record only for a later
// one with the same key. So if the source has dropped a record and the copy has no later one, the copy has missed a
// tombstone or the marker of a transaction. This holds whatever the settings of the source have been. Pure.
//
// If there are too many keys, it looks only at a range of their hashes, and the log must be read again for the next.
class LostKeys {
 public:
  static constexpr size_t kKeysMax = 250'000;

  explicit LostKeys(uint64_t first_hash = 0, size_t keys_max = kKeysMax) : first_(first_hash), keys_max_(keys_max) {}

  // Call these in the order of the copy's log. `producer` is that of a transaction, or kNoProducerId.
  void add(const protocol::Record& record, ProducerId producer, bool is_dropped);
  void end_transaction(ProducerId producer, bool commits);

  // If so, the records that the source has not dropped need not be added.
  bool is_empty() const { return dropped_.empty() && waiting_.empty(); }
  // At the end of the log: returns the offset of a record that the copy should not have, if there is one.
  std::optional<Offset> finish();
  std::optional<uint64_t> next_hash() const;  // the beginning of the next range; nothing after the last

 private:
  enum class Fate : uint8_t { open, committed, aborted };
  struct Change {
    uint64_t hash = 0;
    Offset offset;
    bool is_dropped = false;
    std::shared_ptr<Fate> fate;  // null outside of transactions
  };

  void apply(const Change& change);
  void apply_decided();

  const uint64_t first_;
  uint64_t last_ = UINT64_MAX;
  const size_t keys_max_;
  std::unordered_map<uint64_t, Offset> dropped_;  // without a later record so far
  std::deque<Change> waiting_;                    // behind the first record of an open transaction
  std::map<ProducerId, std::shared_ptr<Fate>> open_;
  std::optional<Offset> undecided_;  // a record that could not wait any longer
};

}  // namespace millrace::mirror
