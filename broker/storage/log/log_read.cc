#include <algorithm>
#include <array>
#include <limits>

#include "broker/io/cached_reads.h"
#include "broker/storage/log/log_state.h"
#include "broker/storage/logger.h"

namespace millrace::storage {

namespace {

// Reads up to this size are copied to memory. A copy is cheaper than sending from a descriptor, and a connection can
// then send the answers for many partitions in one call. The checksum costs at most 2 us, and many clients do not
// verify it.
constexpr size_t kCopyBytesMax = size_t{16} * 1024;

// Maximum number of batches that a read skips to find a record. It reads their headers under the partition's mutex. The
// next read continues there.
constexpr int kPassedOverMax = 10'000;

Result<protocol::BatchHeader> first_header(const ReadInfo& read) {
  std::array<std::byte, protocol::kBatchHeaderBytes> copied;
  if (const auto* bytes = std::get_if<Bytes>(&read.data)) return protocol::BatchHeader::decode(bytes->data());
  const SourceRange& range = std::get<SourceRange>(read.data);
  TRY_ASSIGN(const size_t got, range.source->read_at(range.position, copied));
  if (got != copied.size()) return Error{Errc::io, "a segment is shorter than expected"};
  return protocol::BatchHeader::decode(copied.data());
}

// Returns whether the header alone shows that the batch has a record at or after `from`.
bool surely_reaches(const protocol::BatchHeader& header, Offset from) {
  const bool is_complete = header.record_count == int64_t{header.last_offset_delta} + 1;  // not compacted
  return header.record_count != 0 && (header.base_offset >= from || is_complete);
}

// Returns whether the header has a number of offsets that leaves none for the batches behind it. Only the checksum of
// the whole batch, which BatchScanner does not read here, covers that number.
bool claims_too_much(const Segment& segment, const BatchScanner& at) {
  const Offset next = at.header().next_offset();
  return next > segment.end() || (next == segment.end() && at.end_position() < segment.size());
}

}  // namespace

Result<Bytes> load(const ReadInfo& read) {
  if (const Bytes* bytes = std::get_if<Bytes>(&read.data)) return *bytes;
  const SourceRange& range = std::get<SourceRange>(read.data);
  if (range.size == 0) return Bytes();
  Bytes bytes = Bytes::uninitialized(range.size);
  TRY_ASSIGN(const size_t got, range.source->read_at(range.position, {bytes.mutable_data(), bytes.size()}));
  if (got != range.size) return Error{Errc::io, "a segment is shorter than expected"};
  return bytes;
}

Result<Log::State::Start> Log::State::locate(Offset offset) {
  if (hints != nullptr) {
    if (const PositionHints::Hint* hint = hints->find(offset)) {
      Segment& segment = *segments[segment_of(offset)];
      if (segment.base() == hint->segment_base && hint->position < segment.size()) {
        return Start{&segment, hint->position, offset};
      }
    }
  }
  Segment& segment = *segments[segment_of(offset)];
  if (offset >= segment.end()) {
    return Error{Errc::corrupt, name() + " has lost the records from offset " + std::to_string(segment.end().value())};
  }
  TRY_ASSIGN(const Segment::Location location, segment.locate(offset));
  return Start{&segment, location.position, location.base_offset};
}

Result<bool> Log::State::reaches(Segment& segment, const BatchScanner& at, Offset from) {
  // Compaction leaves only the header of a batch without records. Anything else is damage, which a read reports.
  if (at.header().record_count == 0) return at.header().total_bytes() != protocol::kBatchHeaderBytes;
  if (surely_reaches(at.header(), from)) return true;
  constexpr Timestamp kAny = std::numeric_limits<Timestamp>::min();
  const Segment::Location location{at.position(), at.header().base_offset, at.header().total_bytes(),
                                   at.header().next_offset()};
  TRY_ASSIGN(const auto record, record_in(segment, location, kAny, from, location.next_offset));
  return record.has_value();
}

// Skips batches without records from `from` on, which compaction leaves. Some clients repeat the same fetch for ever if
// an answer has no record for them.
Result<Log::State::Start> Log::State::locate_record(const Start& first, Offset from, Offset below, bool& found) {
  if (hints == nullptr) hints = std::make_unique<PositionHints>();
  PositionHints::Gap& gap = hints->gap();
  Start start = first;
  if (gap.from <= from && from < gap.to && gap.to < below) {
    TRY_ASSIGN(start, locate(gap.to));
  } else {
    gap = {from, first.base_offset};
  }
  int passed = 0;
  for (size_t i = segment_of(start.base_offset); i < segments.size() && segments[i]->base() < below; ++i) {
    Segment& segment = *segments[i];
    if (segment.is_empty()) continue;
    TRY_ASSIGN(const auto file, segment.file());
    const bool is_first = start.segment == &segment;
    BatchScanner scanner(*file, is_first ? start.position : 0, segment.size(),
                         is_first ? start.base_offset : segment.base(), BatchScanner::kSmallChunkBytes);
    while (true) {
      TRY_ASSIGN(const BatchScanner::Found next, scanner.next(Verify::header));
      if (next == BatchScanner::Found::end) break;
      // A read of the damaged batch itself reports the damage.
      const bool is_batch = next == BatchScanner::Found::batch;
      const bool is_damaged = !is_batch || claims_too_much(segment, scanner);
      if (!is_damaged && scanner.header().next_offset() > below) return start;
      start = {&segment, scanner.position(), is_batch ? scanner.header().base_offset : scanner.expected_offset()};
      if (!is_damaged) gap.to = std::max(gap.to, start.base_offset);
      found = is_damaged || ++passed == kPassedOverMax;
      if (!found) {
        TRY_ASSIGN(found, reaches(segment, scanner, from));
      }
      if (found) return start;
    }
  }
  return start;
}

void Log::distrust(Offset at) {
  Segment& segment = *state_->segments[state_->segment_of(at)];
  if (at < segment.base() || at >= segment.end()) return;
  const io::WaitsForDisk waits;  // The damage must be noted now.
  const auto location = segment.locate(at);
  // If the headers are damaged too, the position is unknown. Then distrusts the whole segment.
  if (segment.distrust(location ? location->position : 0)) state_->metrics.corrupt_batches.add();
}

IntactBatches Log::find_right_epochs(BytesView batches, Offset first) const {
  return state_->find_right_epochs(batches, first);
}

IntactBatches Log::State::find_right_epochs(BytesView batches, Offset first) const {
  IntactBatches right{.end = first};
  while (right.bytes < batches.size()) {
    const protocol::BatchHeader header = protocol::BatchHeader::decode(batches.data() + right.bytes);
    const LeaderEpoch epoch = epochs.at(header.base_offset);
    if (epoch != kNoLeaderEpoch && epoch != header.leader_epoch) {
      right.reason = "the leader epoch of a batch is wrong";
      break;
    }
    right.bytes += header.total_bytes();
    right.end = header.next_offset();
  }
  return right;
}

Result<ReadInfo> Log::read(Offset from, const ReadLimits& limits) {
  State& state = *state_;
  if (from < state.log_start || from > state.end()) {
    return Error{Errc::offset_out_of_range, state.name() + " holds offsets " + std::to_string(state.log_start.value()) +
                                                " to " + std::to_string(state.end().value()) + ", not " +
                                                std::to_string(from.value())};
  }
  const Offset below = std::min(limits.below, state.end());
  if (from >= below || (limits.bytes_max == 0 && !limits.at_least_one)) return ReadInfo{Bytes()};

  TRY_ASSIGN(State::Start start, state.locate(from));
  TRY_ASSIGN(ReadInfo read, state.read_at(start, below, limits));
  // Only compaction leaves batches without records. Without it, the batches in a range of the file are not read.
  const bool may_lack_records =
      state.options.config->compact || state.cleaned_to > state.log_start || std::holds_alternative<Bytes>(read.data);
  if (limits.skips_to_record && may_lack_records && read.size_bytes() != 0) {
    TRY_ASSIGN(const protocol::BatchHeader header, first_header(read));
    if (!surely_reaches(header, from)) {
      bool found = false;
      TRY_ASSIGN(start, state.locate_record(start, from, below, found));
      TRY_ASSIGN(read, state.read_at(start, below, limits));
      read.has_record = found;
    }
  }
  const SourceRange* const range = std::get_if<SourceRange>(&read.data);
  if (range != nullptr && limits.copied_bytes_max == SIZE_MAX) TRY(range->expect_cached());
  state.metrics.read_bytes.add(read.size_bytes());
  return read;
}

Result<ReadInfo> Log::State::read_at(const Start& start, Offset below, const ReadLimits& limits) {
  Segment& segment = *start.segment;
  // Ends before a batch that contains `below`: it is not readable yet.
  uint64_t end = segment.size();
  if (below < segment.end()) {
    TRY_ASSIGN(const Start limit, locate(below));
    end = limit.position;
  }
  if (end <= start.position) return ReadInfo{Bytes()};
  const bool next_segment_too = below > segment.end();
  uint64_t stop = end;
  if (end - start.position > limits.bytes_max) {
    TRY_ASSIGN(stop, segment.boundary_before(start.position, start.base_offset, start.position + limits.bytes_max));
    if (stop <= start.position) {
      if (!limits.at_least_one) return ReadInfo{.data = Bytes(), .more = true};
      TRY_ASSIGN(stop, segment.end_of_batch(start.position, start.base_offset));
    }
    stop = std::min(stop, end);
  }
  TRY_ASSIGN(const std::shared_ptr<io::File> file, segment.file());
  // A range of the file is read without the log, which learns of an error only if it reads the range itself.
  if (file->had_read_error()) segment.forget_verified();
  Bytes bytes;  // stays empty if the answer is a range of the file
  Segment::Verified verified;
  if (stop - start.position <= std::min(kCopyBytesMax, limits.copied_bytes_max)) {
    bytes = Bytes::uninitialized(static_cast<size_t>(stop - start.position));
    TRY_ASSIGN(const size_t got, file->read_at(start.position, std::span(bytes.mutable_data(), bytes.size())));
    if (got != bytes.size()) return Error{Errc::io, segment.path() + " is shorter than expected"};
    IntactBatches intact = find_intact(bytes.view(), start.base_offset);
    const IntactBatches right = find_right_epochs(bytes.view().first(intact.bytes), start.base_offset);
    if (right.bytes < intact.bytes) intact = right;
    verified = {start.position + intact.bytes, intact.reason};
    bytes = bytes.slice(0, intact.bytes);
  } else {
    TRY_ASSIGN(verified, segment.verify(start.position, stop, start.base_offset));
  }
  if (verified.end < stop) {
    if (segment.distrust(verified.end)) {
      metrics.corrupt_batches.add();
      kLog.error("found a corrupt record batch, which clients cannot read",
                 {{"file", segment.path()}, {"byte", verified.end}, {"reason", verified.reason}});
    }
    if (verified.end <= start.position) {
      return Error{Errc::corrupt, segment.path() + " at byte " + std::to_string(verified.end) + ": " + verified.reason};
    }
    stop = verified.end;
  }

  const size_t size = static_cast<size_t>(stop - start.position);
  const bool more = stop < end || next_segment_too;
  if (bytes.empty()) return ReadInfo{SourceRange{file, start.position, size}, more, start.base_offset};
  return ReadInfo{std::move(bytes), more, start.base_offset};
}

}  // namespace millrace::storage
