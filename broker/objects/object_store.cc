#include "broker/objects/object_store.h"

#include <algorithm>
#include <utility>

#include "broker/base/crc32c.h"

namespace millrace::objects {

Content content_of(Bytes bytes) {
  const uint32_t crc = crc32c(bytes.view());
  return {.head = std::move(bytes), .crc32c = crc};
}

Status for_each_chunk(const Content& content, const std::function<Status(BytesView)>& consume) {
  const size_t head_size = content.head.size(), total = content.size();
  Bytes buffer = Bytes::uninitialized(std::min(total - head_size, kChunkBytesMax));
  uint32_t crc = 0;
  size_t offset = 0;
  do {
    BytesView chunk;
    if (offset < head_size) {
      chunk = content.head.view().subspan(offset, std::min(head_size - offset, kChunkBytesMax));
    } else if (offset < total) {
      const std::span into(buffer.mutable_data(), std::min(total - offset, buffer.size()));
      const Result<size_t> read = content.tail.source->read_at(content.tail.position + (offset - head_size), into);
      if (!read) {
        return Error{Errc::corrupt, "the data to upload cannot be read: " + std::string(to_string(read.error().code))};
      }
      if (*read != into.size()) return Error{Errc::corrupt, "the data to upload is shorter than expected"};
      chunk = into;
    }
    crc = crc32c(chunk, crc);
    offset += chunk.size();
    if (offset == total && crc != content.crc32c) {
      return Error{Errc::corrupt, "the data to upload does not match its checksum"};
    }
    if (!chunk.empty()) TRY(consume(chunk));
  } while (offset < total);
  return ok();
}

}  // namespace millrace::objects
