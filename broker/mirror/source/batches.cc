#include "broker/mirror/source/batches.h"

#include <algorithm>
#include <string>

#include "broker/base/crc32c.h"

namespace millrace::mirror {

using protocol::BatchHeader;

Result<Bytes> whole_batches(const Bytes& records, Offset high_watermark, LeaderEpoch epoch_max) {
  size_t size = 0;
  Offset next{0};
  LeaderEpoch epoch = kNoLeaderEpoch;
  while (records.size() - size > protocol::kMagicAt) {
    const std::byte* const at = records.data() + size;
    const auto magic = static_cast<int8_t>(at[protocol::kMagicAt]);
    if (size == 0 && (magic == 0 || magic == 1)) {
      return Error{Errc::unsupported_version,
                   "its records have a format from before Kafka 0.11; wait until retention has deleted those"};
    }
    if (records.size() - size < protocol::kBatchHeaderBytes) break;
    const BatchHeader header = BatchHeader::decode(at);
    if (!header.is_plausible() && size == 0) return Error{Errc::corrupt, "the source sends an invalid batch"};
    if (!header.is_plausible() || header.total_bytes() > records.size() - size) break;
    // No checksum covers these two fields, so the earlier batch may be the wrong one.
    const bool is_epoch_wrong = (header.leader_epoch >= LeaderEpoch{0} && header.leader_epoch < epoch) ||
                                (epoch_max != kNoLeaderEpoch && header.leader_epoch > epoch_max);
    if (header.base_offset < next || is_epoch_wrong) {
      return Error{Errc::corrupt,
                   "the source sends batches whose offsets or leader epochs are out of order, at offset " +
                       std::to_string(header.base_offset.value())};
    }
    if (header.next_offset() > high_watermark) break;
    next = header.next_offset();
    epoch = std::max(epoch, header.leader_epoch);
    size += header.total_bytes();
  }
  return records.slice(0, size);
}

Status check_checksum(const BatchHeader& header, BytesView batches) {
  if (crc32c(batches.first(header.total_bytes()).subspan(protocol::kAttributesAt)) == header.crc) return ok();
  return Error{Errc::corrupt,
               "the source's batch at offset " + std::to_string(header.base_offset.value()) + " has a wrong checksum"};
}

bool differ_by_compaction(const BatchHeader& a, const BatchHeader& b) {
  // Millrace splits a batch that compaction would make too large.
  const bool is_split =
      a.last_offset_delta != b.last_offset_delta &&
      (a.base_offset <= b.base_offset ? a.next_offset() >= b.next_offset() : a.next_offset() <= b.next_offset());
  const bool has_same_offsets = a.base_offset == b.base_offset && a.last_offset_delta == b.last_offset_delta;
  return a.producer_id == b.producer_id && a.producer_epoch == b.producer_epoch &&
         (is_split || (has_same_offsets && (is_cleaned(a) || is_cleaned(b))));
}

}  // namespace millrace::mirror
