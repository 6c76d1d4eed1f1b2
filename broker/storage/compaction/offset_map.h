#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/strong_id.h"

namespace millrace::storage {

// The newest offset of each key, in a table of bounded size. An entry takes 24 bytes, of which 16 are a hash of the
// key. Two keys with the same hash would count as one, and compaction would lose a record. The hash is therefore a
// 128-bit SipHash-2-4 with a random key for each map, so that clients cannot construct collisions; among 2^24 keys the
// probability of one is below 2^-80. Not thread-safe.
class OffsetMap {
 public:
  using HashKey = std::array<uint64_t, 2>;
  static constexpr size_t kEntryBytes = 24;

  // Allocates the table at once: at most `bytes_max`, and no more than `keys_expected` need.
  OffsetMap(size_t bytes_max, uint64_t keys_expected, HashKey hash_key);

  // Returns false, without storing the key, if the table is full. The offsets of one key must ascend.
  bool put(BytesView key, Offset offset);
  Offset find(BytesView key) const;  // kNoOffset if the key is missing
  size_t size() const { return size_; }
  size_t capacity() const { return capacity_; }
  size_t size_bytes() const { return slots_.size() * kEntryBytes; }

 private:
  struct Slot {
    uint64_t high = 0;
    uint64_t low = 0;
    int64_t offset_after = 0;  // 0: free
  };
  static_assert(sizeof(Slot) == kEntryBytes);
  size_t slot_of(BytesView key, Slot& hash) const;  // the key's slot, or the free slot for it

  const HashKey hash_key_;
  std::vector<Slot> slots_;
  size_t capacity_;
  size_t size_ = 0;
};

// SipHash-2-4 with a 128-bit result.
std::array<uint64_t, 2> sip_hash_128(BytesView bytes, const std::array<uint64_t, 2>& key);

}  // namespace millrace::storage
