#pragma once

#include "broker/base/result.h"
#include "broker/protocol/batch_header.h"
#include "broker/storage/batch/record_walk.h"

namespace millrace::storage {

// Returns the first record with a timestamp at or after `time` and an offset at or after `from`. Errors: invalid_record
// (the payload contradicts the header or cannot be decompressed), unsupported_compression, message_too_large (more than
// protocol::kDecompressedBytesMax).
Result<std::optional<RecordAt>> find_in_batch(const protocol::BatchHeader& header, const Bytes& batch, Timestamp time,
                                              Offset from);

}  // namespace millrace::storage
