#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>

#include "broker/base/crc32c.h"
#include "broker/objects/object_store.h"

namespace millrace::objects {

// A source in memory that counts what is read from it.
struct TextSource final : ByteSource {
  explicit TextSource(std::string all) : text(std::move(all)) {}
  Result<size_t> read_at(uint64_t position, std::span<std::byte> into) const override {
    if ((bytes_read += into.size()) > fails_after) return Errc::not_found;
    largest_read = std::max(largest_read.load(), into.size());
    return text.copy(reinterpret_cast<char*>(into.data()), into.size(), std::min<size_t>(position, text.size()));
  }

  std::string text;
  size_t fails_after = SIZE_MAX;  // in bytes read
  mutable std::atomic<size_t> bytes_read = 0, largest_read = 0;
};

// Returns "head" followed by all of the source but its first byte.
inline Content content_with_tail(const std::shared_ptr<TextSource>& source) {
  return {.head = Bytes::copy_of("head"),
          .tail = {source, 1, source->text.size() - 1},
          .crc32c = crc32c(as_bytes("head" + source->text.substr(1)))};
}

}  // namespace millrace::objects
