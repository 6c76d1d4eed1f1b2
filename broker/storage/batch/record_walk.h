#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/protocol/compression.h"
#include "broker/storage/batch/schema_rule.h"

namespace millrace::storage {

// Facts about the records of a batch.
struct RecordFacts {
  int32_t count = 0;
  Timestamp timestamp_min = kNoTimestamp;
  Timestamp timestamp_max = kNoTimestamp;
  int32_t keyless = 0;    // records without a key
  int64_t bytes_max = 0;  // of the largest record, without its length field
};

// Parses uncompressed records and checks them: lengths match the bytes, offset deltas count from 0, and there are
// exactly `count` records. Error: invalid_record, with the index of the record.
Result<RecordFacts> walk_records(BytesView records, int32_t count, Timestamp base_timestamp,
                                 SchemaRule* schemas = nullptr);
// The same for compressed records, with only a small piece decompressed at a time. Also returns the codec's errors.
Result<RecordFacts> walk_records(protocol::Decompressor& records, int32_t count, Timestamp base_timestamp,
                                 SchemaRule* schemas = nullptr);

// The first record with timestamp >= `time` and offset delta >= `delta_min`.
struct RecordAt {
  int32_t offset_delta = 0;
  Timestamp timestamp = kNoTimestamp;
};
Result<std::optional<RecordAt>> find_record(BytesView records, int32_t count, Timestamp base_timestamp, Timestamp time,
                                            int32_t delta_min);

// Returns the indexes of at most `max` bad records in a refused batch: those for which `is_bad` is true, and the first
// unreadable one.
struct RecordSeen {
  Timestamp timestamp = kNoTimestamp;
  bool has_key = false;
};
std::vector<int32_t> find_bad_records(BytesView records, int32_t count, Timestamp base_timestamp, size_t max,
                                      const std::function<bool(const RecordSeen&)>& is_bad);
std::vector<int32_t> find_bad_records(protocol::Decompressor& records, int32_t count, Timestamp base_timestamp,
                                      size_t max, const std::function<bool(const RecordSeen&)>& is_bad);

}  // namespace millrace::storage
