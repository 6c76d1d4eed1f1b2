#pragma once

#include <optional>
#include <span>

#include "broker/protocol/record_batch.h"
#include "broker/queues/record_source.h"

namespace millrace::queues {

// Offsets from `first` to `last` that are in the same delivery.
struct AcquiredRange {
  Offset first;
  Offset last;
  int16_t delivery_count = 0;
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

// Finds the batches of ascending offsets, for one fetch. Not thread-safe.
class BatchReader {
 public:
  // The bytes that one fetch may read and decompress before it lets other requests run.
  static constexpr size_t kWorkBytesMax = 2 << 20;

  BatchReader(RecordSource& log, bool committed) : log_(log), committed_(committed) {}

  // Moves to the first batch that ends behind `offset`; false: there is none. If that takes a read, it covers at least
  // `ahead_bytes`. Errors: those of RecordSource::read().
  Result<bool> seek(Offset offset, size_t ahead_bytes = 0);
  bool is_exhausted() const { return work_bytes_ >= kWorkBytesMax; }

  // The rest is about the current batch.
  const protocol::BatchHeader& header() const { return header_; }
  Bytes bytes() const { return read_.slice(position_, header_.total_bytes()); }
  bool is_for_consumers() const;  // it has records, and is neither a marker nor aborted
  Result<BytesView> records();    // uncompressed; valid until the next batch
  // Returns an uncompressed batch with only the records in `ranges`, like one that compaction has left. Returns the
  // original if that is smaller.
  Bytes reduced_to(std::span<const AcquiredRange> ranges);

 private:
  bool advance_to(Offset offset);

  RecordSource& log_;
  const bool committed_;
  Bytes read_;
  std::optional<storage::AbortedIndex> aborted_;
  size_t position_ = 0;
  protocol::BatchHeader header_;
  std::optional<Bytes> records_;
  size_t work_bytes_ = 0;
};

}  // namespace millrace::queues
