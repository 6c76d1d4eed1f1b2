#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/byte_source.h"
#include "broker/base/result.h"
#include "broker/io/file_system.h"
#include "broker/protocol/batch_header.h"
#include "broker/protocol/end_marker.h"

namespace millrace::storage {

enum class Verify : uint8_t { header, crc };

// Iterates over the batches of a segment file and reads one chunk at a time. Not thread-safe; the file outlives it.
class BatchScanner {
 public:
  enum class Found : uint8_t { batch, end, damage };
  static constexpr size_t kSmallChunkBytes = 4096;        // to find one batch
  static constexpr size_t kLargeChunkBytes = 256 * 1024;  // to read everything

  // Reads the batches in [from, end) of `file`. The first one must start at offset `expected`.
  BatchScanner(const ByteSource& file, uint64_t from, uint64_t end, Offset expected, size_t chunk_bytes)
      : file_(file),
        from_(from),
        position_(from),
        next_(from),
        end_(end),
        expected_(expected),
        chunk_bytes_(chunk_bytes) {}

  // Steps to the next batch. On `damage` the scanner stays: the bytes at position() are no batch that continues the
  // log, or (Verify::crc) the checksum is wrong; reason() tells which.
  Result<Found> next(Verify verify);

  const protocol::BatchHeader& header() const { return header_; }
  uint64_t position() const { return position_; }       // start of the current batch
  uint64_t end_position() const { return next_; }       // end of the current batch
  Offset expected_offset() const { return expected_; }  // the offset after the current batch
  const char* reason() const { return reason_; }
  bool is_incomplete() const { return is_incomplete_; }  // the damage is that the file ends inside a batch
  // Returns the marker of the current batch if it is a control batch that ends a transaction.
  Result<std::optional<protocol::EndMarker>> end_marker();

  // Call after `damage`. Continues at the next intact batch that may belong to this log: its offsets start at
  // `expected` or later and end below `below`. Returns false if there is none.
  Result<bool> skip_damage(Offset below);

 private:
  Result<BytesView> window(uint64_t position, size_t size);  // shorter at the end of the file
  Result<bool> crc_matches(uint64_t position, const protocol::BatchHeader& header);

  const ByteSource& file_;
  const uint64_t from_;
  uint64_t chunks_ = 0;  // read so far
  uint64_t position_;
  uint64_t next_;
  const uint64_t end_;
  Offset expected_;
  const size_t chunk_bytes_;
  protocol::BatchHeader header_;
  const char* reason_ = "";
  bool is_incomplete_ = false;
  std::vector<std::byte> chunk_;
  uint64_t chunk_at_ = 0;
  size_t chunk_size_ = 0;
};

// Writes the batch that `at` has found to its place again, with the same bytes. After a failed flush, the kernel may
// hold pages that the disk lacks and count them as written: a later flush then succeeds without writing them. Pages
// that are written again are flushed for certain. A crash on the way changes nothing.
Status rewrite_batch(io::File& file, const BatchScanner& at);

}  // namespace millrace::storage
