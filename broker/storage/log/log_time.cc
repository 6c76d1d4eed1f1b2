#include <algorithm>

#include "broker/storage/batch/batch_records.h"
#include "broker/storage/log/log_state.h"

namespace millrace::storage {

// Returns the record for which a batch was selected. Returns nothing if the batch's header promised a later timestamp
// than its records have.
Result<std::optional<TimestampOffset>> Log::State::record_in(Segment& segment, const Segment::Location& location,
                                                             Timestamp time, Offset from, Offset below) {
  TRY_ASSIGN(const auto verified,
             segment.verify(location.position, location.position + location.bytes, location.base_offset));
  if (verified.end == location.position) {
    return Error{Errc::corrupt,
                 segment.path() + " at byte " + std::to_string(location.position) + ": " + verified.reason};
  }
  TRY_ASSIGN(const auto file, segment.file());
  Bytes bytes = Bytes::uninitialized(static_cast<size_t>(location.bytes));
  TRY_ASSIGN(const size_t got, file->read_at(location.position, std::span(bytes.mutable_data(), bytes.size())));
  if (got != bytes.size()) return Error{Errc::io, segment.path() + " is shorter than expected"};
  const protocol::BatchHeader header = protocol::BatchHeader::decode(bytes.data());
  TRY_ASSIGN(const auto record, find_in_batch(header, bytes, time, from));
  if (!record) return std::optional<TimestampOffset>();
  const Offset offset = header.base_offset.next(record->offset_delta);
  if (offset >= below) return std::optional<TimestampOffset>();
  return std::optional(TimestampOffset{record->timestamp, offset, epochs.at(offset)});
}

Result<std::optional<TimestampOffset>> Log::find_by_timestamp(Timestamp time, Offset below) {
  State& state = *state_;
  for (size_t i = state.segment_of(state.log_start); i < state.segments.size(); ++i) {
    Segment& segment = *state.segments[i];
    if (segment.base() >= below) break;
    Offset from = std::max(state.log_start, segment.base());
    while (true) {
      TRY_ASSIGN(const auto location, segment.locate_time(time, from));
      if (!location) break;
      if (location->base_offset >= below) return std::optional<TimestampOffset>();
      TRY_ASSIGN(auto record, state.record_in(segment, *location, time, from, below));
      if (record) return record;
      // The record with the largest timestamp of that batch lies before the log start.
      from = location->next_offset;
    }
  }
  return std::optional<TimestampOffset>();
}

Result<std::optional<TimestampOffset>> Log::find_max_timestamp(Offset below) {
  State& state = *state_;
  std::optional<TimestampOffset> newest;
  // Starts with the newest segment. The largest timestamp of each segment is known without reading the segment.
  for (size_t i = state.segments.size(); i-- > state.segment_of(state.log_start);) {
    Segment& segment = *state.segments[i];
    if (segment.is_empty() || segment.base() >= below) continue;
    TRY_ASSIGN(const Timestamp largest, segment.max_timestamp());
    if (largest == kNoTimestamp || (newest && largest < newest->timestamp)) continue;
    const Offset from = std::max(state.log_start, segment.base());
    TRY_ASSIGN(const Segment::Newest found, segment.newest_between(from, below));
    if (found.time == kNoTimestamp || (newest && found.time < newest->timestamp)) continue;
    TRY_ASSIGN(const Segment::Location location, segment.locate(found.offset));
    TRY_ASSIGN(const auto record, state.record_in(segment, location, found.time, from, below));
    if (record) newest = record;
  }
  return newest;
}

}  // namespace millrace::storage
