#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/queues/log_batch.h"

namespace millrace::queues {

// The record batches of one response. With order by key, they consist of hundreds of records that are scattered over
// memory. So it only notes where they are, and copies them at the end, when it can prefetch them. Not thread-safe.
class ResponseBatches {
 public:
  void add(const LogBatch& batch);
  // Adds an uncompressed batch with only the records in `ranges`, like one that compaction has left. Returns false
  // instead if that is larger than the original, or if the original is malformed.
  bool add_part(LogBatch& batch, std::span<const AcquiredRange> ranges);

  // Call it after adding a batch that may be destroyed before build().
  void retain(const LogBatch& batch) { batch.share_memory(owners_); }

  size_t size() const { return size_; }  // in bytes
  Bytes build() const;

 private:
  struct Part {
    size_t begin = 0, size = 0;  // in the result
    int32_t records = 0;
  };

  std::vector<Bytes> owners_;
  std::vector<BytesView> pieces_;
  std::vector<Part> parts_;
  size_t size_ = 0;
};

}  // namespace millrace::queues
