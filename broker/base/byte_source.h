#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "broker/base/result.h"

namespace millrace {

// Bytes that can be read at a position and do not change while they are referenced, such as a log segment's file. If
// native_fd() is known, the network sends with sendfile; otherwise it reads. Thread-safe.
class ByteSource {
 public:
  virtual ~ByteSource() = default;
  // Reads up to into.size() bytes at `position`. Returns fewer only at the end of the source.
  virtual Result<size_t> read_at(uint64_t position, std::span<std::byte> into) const = 0;
  // Fails with not_cached if reading that range would wait for the disk, and this thread must not; see io::ReadScope.
  virtual Status expect_cached(uint64_t /*position*/, uint64_t /*size*/) const { return ok(); }
  // The file descriptor; -1 if there is none (simulated files).
  virtual int native_fd() const { return -1; }
  virtual void note_read_error() const {}  // Call it if a read fails, so that the source's owner can find out.
};

// `size` bytes of `source` from `position`. They exist as long as the range does.
struct SourceRange {
  std::shared_ptr<const ByteSource> source;
  uint64_t position = 0;
  size_t size = 0;

  Status expect_cached() const { return source->expect_cached(position, size); }
};

}  // namespace millrace
