#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>

#include "broker/base/byte_source.h"
#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"

namespace millrace::storage {

// Limits of a read from a log.
struct ReadLimits {
  Offset below;               // exclusive: the high watermark, the last stable offset or the log end
  size_t bytes_max = 0;       // total size of whole batches
  bool at_least_one = false;  // return the first batch even if it is larger than bytes_max (KIP-74)
  // A larger result is returned as a file range. Without a limit, the caller is going to load() the range.
  size_t copied_bytes_max = SIZE_MAX;
  bool skips_to_record = false;  // for clients: begin with the first batch that has a record at or after the offset
};

struct ReadInfo {
  // Whole batches; empty if no record lies below the limit. The first batch contains the requested offset. With
  // skips_to_record it may lie behind that offset, and it has no record only if no record follows. The data are either
  // copied bytes or a range of a segment file; the range stays readable while it is held, even if retention deletes the
  // segment.
  std::variant<Bytes, SourceRange> data;
  bool more = false;       // readable records follow, beyond the byte limit or the end of the segment
  Offset first{0};         // start of the first batch
  bool has_record = true;  // with skips_to_record; false: no record follows
  size_t size_bytes() const {
    return std::holds_alternative<Bytes>(data) ? std::get<Bytes>(data).size() : std::get<SourceRange>(data).size;
  }
};

// Records that a consumer has not consumed.
struct Backlog {
  uint64_t bytes = 0;               // of their batches
  Timestamp oldest = kNoTimestamp;  // of the first one; for a consumer in the middle of a batch that of the last one
};

// Loads the batches of `read` into memory. Error: io if the file has been truncated since.
Result<Bytes> load(const ReadInfo& read);

}  // namespace millrace::storage
