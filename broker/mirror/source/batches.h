#pragma once

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/protocol/batch_header.h"

// Record batches in a response of the source, which is not trusted.
namespace millrace::mirror {

// Returns the batches at the beginning of `records` that are whole and below `high_watermark`. Their offsets and leader
// epochs ascend, and no epoch is above `epoch_max`, unless that is kNoLeaderEpoch. It does not verify checksums.
// Errors: corrupt, or unsupported_version for a format before version 2.
Result<Bytes> whole_batches(const Bytes& records, Offset high_watermark, LeaderEpoch epoch_max);

// `batches` begins with the whole batch. Error: corrupt.
Status check_checksum(const protocol::BatchHeader& header, BytesView batches);

// Whether compaction has removed records of the batch, or has rewritten it.
inline bool is_cleaned(const protocol::BatchHeader& header) {
  return header.record_count <= header.last_offset_delta || header.has(protocol::kDeleteHorizonBit);
}

// Whether two batches with records and with common offsets can be the same batch before and after compaction.
bool differ_by_compaction(const protocol::BatchHeader& a, const protocol::BatchHeader& b);

}  // namespace millrace::mirror
