#pragma once

#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/base/ensure.h"
#include "broker/base/strong_id.h"
#include "broker/queues/prefetch.h"

namespace millrace::queues {

// The newest unfinished offset of each key. Keys are hashes other than 0. With order by key, most records enter and
// leave this table, so it uses linear probing instead of an allocation for each. Not thread-safe.
class KeyTable {
 public:
  // Returns the key's previous offset, or kNoOffset.
  Offset put(uint64_t key, Offset offset) {
    if (2 * size_ >= slots_.size()) resize(slots_.empty() ? kFirstSlots : 2 * slots_.size());
    Slot& slot = slots_[slot_of(key)];
    if (slot.key == 0) ++size_;
    return std::exchange(slot, {key, offset}).offset;
  }

  // `offset` must be the key's newest one.
  void erase(uint64_t key, Offset offset) {
    size_t hole = slot_of(key);
    ENSURE(slots_[hole].key == key && slots_[hole].offset == offset);
    for (size_t at = wrapped(hole + 1); slots_[at].key != 0; at = wrapped(at + 1)) {
      if (wrapped(at - home_of(slots_[at].key)) < wrapped(at - hole)) continue;
      slots_[hole] = slots_[at];
      hole = at;
    }
    slots_[hole] = {};
    --size_;
    if (slots_.size() > kKeptSlots && 8 * size_ < slots_.size()) resize(slots_.size() / 2);
  }

  void prefetch(uint64_t key) const {
    if (!slots_.empty()) prefetch_memory(&slots_[home_of(key)]);
  }

  size_t size() const { return size_; }

 private:
  static constexpr size_t kFirstSlots = 16, kKeptSlots = 4096;

  struct Slot {
    uint64_t key = 0;
    Offset offset = kNoOffset;
  };

  size_t wrapped(size_t index) const { return index & (slots_.size() - 1); }
  size_t home_of(uint64_t key) const { return key >> (64 - std::countr_zero(slots_.size())); }

  size_t slot_of(uint64_t key) const {
    size_t at = home_of(key);
    while (slots_[at].key != 0 && slots_[at].key != key) at = wrapped(at + 1);
    return at;
  }

  void resize(size_t count) {
    const std::vector<Slot> before = std::exchange(slots_, std::vector<Slot>(count));
    for (const Slot& slot : before) {
      if (slot.key != 0) slots_[slot_of(slot.key)] = slot;
    }
  }

  std::vector<Slot> slots_;  // a power of two
  size_t size_ = 0;
};

}  // namespace millrace::queues
