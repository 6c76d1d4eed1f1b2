#include "broker/storage/batch/intact_batches.h"

#include "broker/base/crc32c.h"
#include "broker/protocol/batch_header.h"

namespace millrace::storage {

IntactBatches find_intact(BytesView batches, Offset first) {
  IntactBatches found{.end = first};
  while (found.bytes < batches.size()) {
    const BytesView rest = batches.subspan(found.bytes);
    const auto damaged = [&](const char* reason) {
      found.reason = reason;
      return found;
    };
    if (rest.size() < protocol::kBatchHeaderBytes) return damaged("the bytes end inside a batch header");
    const protocol::BatchHeader header = protocol::BatchHeader::decode(rest.data());
    if (!header.is_plausible() || header.total_bytes() > rest.size()) return damaged("not a record batch");
    if (header.base_offset != found.end) return damaged("the base offset does not continue the log");
    const BytesView covered = rest.first(header.total_bytes()).subspan(protocol::kAttributesAt);
    if (crc32c(covered) != header.crc) return damaged("the checksum of a batch is wrong");
    found.bytes += header.total_bytes();
    found.end = header.next_offset();
  }
  return found;
}

}  // namespace millrace::storage
