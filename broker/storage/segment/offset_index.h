#pragma once

#include "broker/base/clock.h"
#include "broker/storage/segment/index_file.h"

namespace millrace::storage {

// Maps offsets to file positions of batches in a segment, with about one entry per index.interval.bytes. An entry has
// Kafka's format: int32 last offset of the batch relative to the segment's base, int32 position of the batch.
class OffsetIndex : public IndexFile {
 public:
  static constexpr size_t kEntryBytes = 8;
  struct Entry {
    Offset last_offset;  // of the batch at `position`
    uint64_t position = 0;
  };

  OffsetIndex(const SegmentPlace& place, Offset base, SegmentStage stage = SegmentStage::live)
      : IndexFile(place, base, stage == SegmentStage::live ? kOffsetIndexSuffix : kCleanedOffsetIndexSuffix,
                  kEntryBytes),
        base_(base) {}

  Status append(Offset last_offset, uint64_t position);
  // Returns the last entry whose batch ends at or before `offset`. Nothing: search from the beginning of the file.
  Result<std::optional<Entry>> find(Offset offset);
  Result<std::optional<Entry>> find_position(uint64_t position);  // the last entry at or before `position`
  Result<std::optional<Entry>> last();
  // Drops the entries of batches at or after `position`.
  Status truncate_to(uint64_t position);

 private:
  Result<std::optional<Entry>> at_end_of(uint64_t prefix);
  Entry decode(const std::byte* at) const;

  const Offset base_;
};

// Maps timestamps to offsets: each entry has the largest timestamp so far and the offset of its record. An entry has
// Kafka's format: int64 timestamp, int32 last offset of the record's batch relative to the segment's base.
class TimeIndex : public IndexFile {
 public:
  static constexpr size_t kEntryBytes = 12;
  struct Entry {
    Timestamp timestamp = kNoTimestamp;
    Offset offset;  // all records before this offset's batch are older
  };

  TimeIndex(const SegmentPlace& place, Offset base, SegmentStage stage = SegmentStage::live)
      : IndexFile(place, base, stage == SegmentStage::live ? kTimeIndexSuffix : kCleanedTimeIndexSuffix, kEntryBytes),
        base_(base) {}

  // Does nothing unless `timestamp` is later than the last entry's.
  Status append(Timestamp timestamp, Offset offset);
  // Returns the last entry that is not later than `time`.
  Result<std::optional<Entry>> find(Timestamp time);
  Result<std::optional<Entry>> find_offset(Offset offset);  // the last entry at or before `offset`
  Result<std::optional<Entry>> last();                      // remembered, so that appends read nothing
  Status truncate_to(Offset end);                           // drops the entries at or after `end`
  Status truncate(uint64_t count);

 private:
  Result<std::optional<Entry>> at_end_of(uint64_t prefix);
  Entry decode(const std::byte* at) const;

  const Offset base_;
  std::optional<Entry> last_;
};

}  // namespace millrace::storage
