#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/groups/share_state.h"

namespace millrace::queues {

using LockId = uint32_t;

enum class RecordState : uint8_t {
  unread,      // loaded from the coordinator, but not yet read from the log again
  behind_key,  // an earlier record of its key is unfinished
  delayed,
  backing_off,
  available,
  acquired,
  dead,  // its dead letter has yet to be written; Kafka's "Archiving"
  finished,
};

// Why a record is not delivered again. The values are stored.
enum class Failure : uint8_t { none = 0, rejected = 1, exhausted = 2 };

struct UnfinishedRecord {
  Offset offset;
  uint64_t key = 0;  // a hash; 0: the record has no place in an order
  Offset next_of_key = kNoOffset;
  Timestamp due = 0;
  LockId lock = 0;         // while it is acquired
  uint8_t deliveries = 0;  // that have ended
  Failure failure = Failure::none;
  RecordState state = RecordState::unread;  // changed only by UnfinishedRecords
};

// The unfinished records of a share partition, by offset, and their stored form. Finished records stay in the table
// until erase_finished(). Pointers, references and spans of records stay valid until that function, append() or load()
// is called. Not thread-safe.
//
// A page consists of runs of equal records. A run is five varints: its distance from the end of the previous run or the
// start of the page, its length, the deliveries, the failure, and the end of the back-off or 0.
class UnfinishedRecords {
 public:
  static constexpr int64_t kPageOffsets = 1024;

  UnfinishedRecord& append(Offset offset);                      // behind all others, as unread
  void set_state(UnfinishedRecord& record, RecordState state);  // `finished` is final
  void note_change(const UnfinishedRecord& record);             // it is new, or a stored field has changed
  void erase_finished();                                        // once they are a third of the table

  UnfinishedRecord* find(Offset offset);            // null unless it is unfinished
  UnfinishedRecord* first_available();              // may be null
  std::span<UnfinishedRecord> from(Offset offset);  // includes finished ones
  void prefetch(Offset offset);                     // into the processor's cache
  Offset first_or(Offset fallback) const { return first_ == all_.size() ? fallback : all_[first_].offset; }
  int64_t count(RecordState state) const { return counts_[static_cast<size_t>(state)]; }
  int64_t size() const { return static_cast<int64_t>(all_.size()) - count(RecordState::finished); }

  // Appends the page's records below `end`. Error: malformed.
  Status load(const coordinator::SharePage& page, Offset end);
  bool has_changes() const { return !changed_pages_.empty(); }
  std::vector<coordinator::SharePage> take_changes();

 private:
  static constexpr size_t kWordBits = 64;

  // The index of 64 aligned offsets, of which all_ has at least one. Order by key finishes scattered records, and this
  // finds a record or the runs of a page without visiting other records.
  struct Block {
    int64_t number = 0;       // the offsets divided by 64
    uint64_t present = 0;     // a bit for each offset that is in all_
    uint64_t unfinished = 0;  // those of them that are not finished
    uint32_t first = 0;       // the position of its records in all_
    bool is_plain = true;     // none has a delivery count or a failure to store

    size_t position_of(Offset offset) const;  // of the first record from that offset on
  };

  std::span<Block> blocks_from(Offset offset);
  void note_page(Offset offset);
  Bytes encode(int64_t page);

  std::vector<UnfinishedRecord> all_;
  std::vector<Block> blocks_;
  size_t first_ = 0;                 // all records before it are finished
  std::vector<uint64_t> available_;  // a bit for each element of all_
  size_t first_word_ = 0;            // all words before it are 0
  std::array<int64_t, static_cast<size_t>(RecordState::finished) + 1> counts_{};
  std::set<int64_t> changed_pages_;
  int64_t last_changed_page_ = -1;
};

}  // namespace millrace::queues
