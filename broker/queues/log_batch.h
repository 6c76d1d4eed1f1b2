#pragma once

#include <optional>
#include <span>
#include <vector>

#include "broker/protocol/record_batch.h"
#include "broker/queues/prefetch.h"

namespace millrace::queues {

// Offsets from `first` to `last` that are in the same delivery.
struct AcquiredRange {
  Offset first;
  Offset last;
  int16_t delivery_count = 0;
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

// A verified batch of the log, which is decompressed and indexed on demand. The views that it returns are valid until
// it is destroyed, assigned or detached. Not thread-safe.
class LogBatch {
 public:
  // Where a record is in records().
  struct Position {
    int32_t offset_delta = 0;
    uint32_t begin = 0;
    uint32_t key_begin = 0;
    int32_t key_bytes = -1;  // negative: it has no key
  };

  LogBatch() = default;
  explicit LogBatch(Bytes bytes) : header_(protocol::BatchHeader::decode(bytes.data())), bytes_(std::move(bytes)) {}

  const protocol::BatchHeader& header() const { return header_; }
  BytesView bytes() const { return bytes_.view(); }
  Result<BytesView> records();  // uncompressed
  // Their offsets ascend, and lie within the batch. Errors include corrupt.
  Result<std::span<const Position>> positions();
  size_t decompressed_bytes() const { return decompressed_ ? decompressed_->size() : 0; }

  // The first record from `offset` on, or the end of the last one. positions() must have succeeded.
  const Position* position_of(Offset offset) const;
  void prefetch_position(Offset offset) const {
    const auto delta = static_cast<size_t>(offset.value() - header_.base_offset.value());
    if (delta < index_.size()) prefetch_memory(&index_[delta]);
  }
  void share_memory(std::vector<Bytes>& owners) const;  // keeps bytes() and records() valid

  // memory_bytes() is exact only once the batch is decompressed and detached from the block that it was read in.
  bool is_decompressed() const { return header_.codec() == 0 || decompressed_; }
  size_t memory_bytes() const;
  void detach() { bytes_ = Bytes::copy_of(bytes_.view()); }  // from such a block

 private:
  bool build_index(BytesView all);

  protocol::BatchHeader header_;
  Bytes bytes_;
  std::optional<Bytes> decompressed_;
  std::vector<Position> index_;  // of each record, and of the end
};

}  // namespace millrace::queues
