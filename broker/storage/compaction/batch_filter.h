#pragma once

#include <functional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/protocol/batch_header.h"
#include "broker/storage/compaction/offset_map.h"

namespace millrace::storage {

// The rule by which compaction keeps or drops the records of a batch.
struct FilterRule {
  const OffsetMap& newest;  // offset of the newest record of each key in the part that is being cleaned
  Offset below;             // records from this offset on stay unchanged
  Timestamp now_ms = 0;
  Timestamp latest_ms = now_ms;     // A tombstone's time counts from here. It is later if clocks disagree.
  int64_t delete_retention_ms = 0;  // how long a tombstone stays after compaction first met it
  size_t batch_bytes_max = 0;
  Offset replicated_to{INT64_MAX};  // tombstones and markers from here on stay: a replica may lack them
  bool is_aborted = false;          // the batch belongs to an aborted transaction: none of its records stays
  bool is_needed = false;           // the control batch must stay, such as the marker of a transaction that has records
};

// The result of filtering a batch.
struct FilteredBatch {
  enum class Kind : uint8_t { unchanged, rewritten, emptied } kind = Kind::unchanged;
  std::vector<Bytes> batches;  // if rewritten: usually one; more if one would exceed the size limit
  int64_t records_removed = 0;
  int64_t keyless = 0;  // the removed records without a key
};

// Filters the records of `batch`, which the caller has verified. A record stays if it is the newest of its key. A
// tombstone (a record without a value) also needs a delete horizon that has not passed: the time until which consumers
// can see it. The first compaction that meets the tombstone writes that time into the batch (KIP-534: attribute bit 6,
// in place of the base timestamp). The same holds for the marker of a transaction without records: a consumer that has
// begun to skip an aborted transaction must find its marker. Other control batches stay unchanged. Records without a
// key are dropped. Offsets, sequences, timestamps, codec and leader epoch stay. Errors: invalid_record (the records
// contradict the header), unsupported_compression, message_too_large.
Result<FilteredBatch> filter_batch(const protocol::BatchHeader& header, const Bytes& batch, const FilterRule& rule);

// Returns a batch without records that covers the offsets [first, last], so that the log has no gap. Kafka writes such
// batches to preserve the state of producers. The second form copies producer, epochs and sequences of `like`.
Bytes make_empty_batch(Offset first, Offset last, LeaderEpoch epoch);
Bytes make_empty_batch(const protocol::BatchHeader& like);
// Likewise for offsets whose records were deleted before a mirror could copy them; see ends_all_transactions().
Bytes make_deletion_batch(Offset first, Offset last, LeaderEpoch epoch);

}  // namespace millrace::storage
