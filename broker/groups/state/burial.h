#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "broker/machine/record.h"

namespace millrace::coordinator {

// A step with this many tombstones fits a batch of records, however long the names are.
inline constexpr size_t kTombstonesPerStep = 2'000;
inline constexpr size_t kTombstoneBytesPerStep = 128 << 10;

// Collects the tombstones of one step of a decision.
class Burial {
 public:
  explicit Burial(std::vector<machine::Record>& records) : records_(records) {}
  bool is_full() const { return records_.size() >= kTombstonesPerStep || bytes_ >= kTombstoneBytesPerStep; }
  void add(machine::Record tombstone) {
    bytes_ += tombstone.key->size() + (tombstone.value ? tombstone.value->size() : 0);
    records_.push_back(std::move(tombstone));
  }

 private:
  std::vector<machine::Record>& records_;
  size_t bytes_ = 0;
};

}  // namespace millrace::coordinator
