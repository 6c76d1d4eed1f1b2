#pragma once

#include <optional>

#include "broker/queues/batch_cache.h"
#include "broker/queues/record_source.h"

namespace millrace::queues {

// Finds the batches of ascending offsets, for one fetch. Not thread-safe.
class BatchReader {
 public:
  // The bytes that one fetch may read and decompress before it lets other requests run.
  static constexpr size_t kWorkBytesMax = 2 << 20;

  // `log` and `cache` outlive the reader.
  BatchReader(RecordSource& log, bool committed, BatchCache* cache = nullptr)
      : log_(log), committed_(committed), cache_(cache) {}

  // Moves to the first batch that ends behind `offset`; false: there is none. If that takes a read, it covers at least
  // `ahead_bytes`. Errors: those of RecordSource::read().
  Result<bool> seek(Offset offset, size_t ahead_bytes = 0);
  size_t work_bytes() const { return work_bytes_ + last_read_.decompressed_bytes(); }
  bool is_exhausted() const { return work_bytes() >= kWorkBytesMax; }

  // The current batch. The references are valid until the next seek(), and until the cache drops the batch.
  LogBatch& batch() { return cached_ != nullptr ? *cached_ : last_read_; }
  const protocol::BatchHeader& header() { return batch().header(); }
  bool is_cached() const { return cached_ != nullptr; }
  bool is_for_consumers();  // the batch has records, and is neither a marker nor aborted
  void add_to_cache();      // adds such a batch to the cache

 private:
  bool advance_to(Offset offset);

  RecordSource& log_;
  const bool committed_;
  BatchCache* const cache_;
  Bytes read_;
  std::optional<storage::AbortedIndex> aborted_;
  size_t position_ = 0;  // behind last_read_
  LogBatch last_read_;
  LogBatch* cached_ = nullptr;
  size_t work_bytes_ = 0;
};

}  // namespace millrace::queues
