#include <algorithm>
#include <limits>

#include "broker/storage/segment/segment.h"

namespace millrace::storage {

using Found = BatchScanner::Found;

namespace {
// A segment that is larger than this without one index entry has lost its index.
constexpr uint64_t kUnindexedBytesMax = 1u << 20;
}  // namespace

Status Segment::adopt_sealed(Offset end) {
  TRY_ASSIGN(const std::shared_ptr<io::File> file, log_.place().fs.open(path(), io::OpenMode::read));
  TRY_ASSIGN(const uint64_t size, file->size());
  adopt_sealed(end, size);
  return ok();
}

void Segment::adopt_sealed(Offset end, uint64_t size) {
  size_ = size;
  end_ = end;
  indexes_checked_ = max_timestamp_known_ = false;
  indexes_flushed_ = true;
}

Status Segment::adopt_active() {
  // Does not use the cache: a start that opens ten thousand logs must not leave their files open.
  TRY_ASSIGN(const std::shared_ptr<io::File> file, log_.place().fs.open(path(), io::OpenMode::read));
  TRY_ASSIGN(size_, file->size());
  if (size_ == 0) return clear_indexes();
  end_ = Offset(std::numeric_limits<int64_t>::max());
  indexes_checked_ = false;
  TRY(check_indexes());
  TRY_ASSIGN(const auto newest, times_.last());
  if (newest) {
    max_timestamp_ = newest->timestamp;
    max_timestamp_offset_ = newest->offset;
  }
  TRY_ASSIGN(BatchScanner scanner, scanner_for(*file, end_));
  while (true) {
    TRY_ASSIGN(const Found found, scanner.next(Verify::header));
    if (found == Found::damage) {
      return Error{Errc::corrupt, path() + " at byte " + std::to_string(scanner.position()) + ": " + scanner.reason()};
    }
    if (found == Found::end) break;
    if (scanner.header().record_count != 0 && scanner.header().max_timestamp > max_timestamp_) {
      max_timestamp_ = scanner.header().max_timestamp;
      max_timestamp_offset_ = scanner.header().last_offset();
    }
    if (scanner.position() == 0) first_timestamp_ = scanner.header().max_timestamp;
  }
  if (first_timestamp_ == kNoTimestamp) {
    BatchScanner first(*file, 0, size_, base_, protocol::kBatchHeaderBytes);
    TRY_ASSIGN(const Found found, first.next(Verify::header));
    if (found == Found::batch) first_timestamp_ = first.header().max_timestamp;
  }
  end_ = scanner.expected_offset();
  max_timestamp_known_ = true;
  indexes_flushed_ = !offsets_.has_pending() && !times_.has_pending();  // false if just rebuilt
  offsets_.close();
  times_.close();
  return ok();
}

Status Segment::check_indexes() {
  if (indexes_checked_) return ok();
  if (!indexes_lost_) {
    TRY_ASSIGN(const bool good, are_indexes_good());
    indexes_checked_ = good;
    indexes_lost_ = !good;
  }
  if (!indexes_lost_) return ok();
  Status rebuilt = rebuild_indexes();
  indexes_lost_ = !rebuilt;
  if (!rebuilt) indexes_checked_ = max_timestamp_known_ = false;  // a partial index is worse than none
  return rebuilt;
}

Result<bool> Segment::are_indexes_good() {
  TRY_ASSIGN(const uint64_t offset_entries, offsets_.count());
  TRY_ASSIGN(const uint64_t time_entries, times_.count());
  // Sealing writes the largest timestamp. So if the time index is empty, it was lost, or no record has a timestamp.
  bool good = is_empty() || (time_entries != 0 && (size_ <= kUnindexedBytesMax || offset_entries != 0));
  if (good && offset_entries != 0) {
    TRY_ASSIGN(const auto last, offsets_.last());
    TRY_ASSIGN(const auto first, offsets_.find_position(0));
    good = last->position != 0 && last->position < size_ && last->last_offset >= base_ && last->last_offset < end_ &&
           !first;
  }
  if (good && time_entries != 0) {
    TRY_ASSIGN(const auto last, times_.last());
    // A tail of zeros would make retention delete the segment at once.
    good = last->timestamp > 0 && last->offset >= base_ && last->offset < end_;
  }
  return good;
}

Status Segment::rebuild_indexes() {
  const uint64_t size = size_;
  const Offset end = end_;
  const auto verified = verified_;
  TRY_ASSIGN(const auto file, log_.open());
  TRY(file->expect_cached(0, size));
  TRY(clear_indexes());
  BatchScanner scanner(*file, 0, size, base_, BatchScanner::kLargeChunkBytes);
  size_ = 0;
  Status outcome = ok();
  while (true) {
    auto found = scanner.next(Verify::header);
    if (found && *found == Found::damage) {
      const auto more = scanner.skip_damage(end);
      if (more && *more) {
        bytes_since_index_ = std::numeric_limits<uint32_t>::max();  // adds an index entry after the damage
        continue;
      }
      if (!more) found = more.error();
    }
    if (!found || *found != Found::batch) {
      if (!found) outcome = std::move(found).error();
      break;
    }
    size_ = scanner.position();
    add_batch(scanner.header(), static_cast<int32_t>(BatchScanner::kSmallChunkBytes));
  }
  size_ = size;
  end_ = end;
  verified_ = verified;
  TRY(outcome);
  return finish_times();
}

Result<Segment::Recovery> Segment::recover(Offset keep_below, bool rewrites, int32_t index_interval,
                                           const std::function<void(const protocol::BatchHeader&)>& seen,
                                           const std::function<Status(bool is_incomplete)>& may_cut) {
  Recovery result;
  TRY_ASSIGN(const std::shared_ptr<io::File> file, log_.place().fs.open(path(), io::OpenMode::read_write));
  TRY_ASSIGN(const uint64_t file_size, file->size());
  TRY(clear_indexes());
  verified_.clear();
  size_ = 0;
  end_ = base_;
  BatchScanner scanner(*file, 0, file_size, base_, BatchScanner::kLargeChunkBytes);
  while (true) {
    TRY_ASSIGN(const Found found, scanner.next(Verify::crc));
    if (found == Found::end) break;
    if (found == Found::batch) {
      size_ = scanner.position();
      add_batch(scanner.header(), index_interval);
      seen(scanner.header());
      if (rewrites && scanner.header().base_offset >= keep_below) TRY(rewrite_batch(*file, scanner));
      continue;
    }
    if (result.reason.empty()) {
      result.reason = "byte " + std::to_string(scanner.position()) + ": " + scanner.reason();
      result.damaged_at = scanner.expected_offset();
    }
    const uint64_t damaged_at = scanner.position();
    const bool is_incomplete = scanner.is_incomplete();
    TRY_ASSIGN(const bool flushed_data_follows, scanner.skip_damage(keep_below));
    if (!flushed_data_follows) {
      TRY(may_cut(is_incomplete));
      result.cut_bytes = file_size - damaged_at;
      size_ = damaged_at;
      break;
    }
    result.damaged_bytes += scanner.end_position() - damaged_at;
    bytes_since_index_ =
        std::numeric_limits<uint32_t>::max();  // adds an index entry after the damage, so that reads can skip it
  }
  if (result.cut_bytes != 0) {
    // Makes the truncation durable at once: the removed bytes must not come back after the next append.
    TRY(file->truncate(size_));
    TRY(file->flush());
  }
  // On a full disk, the newest index entries stay in memory, as after appends.
  if (Status sealed = seal(); !sealed && sealed.error().code != Errc::disk_full) return std::move(sealed).error();
  offsets_.close();
  times_.close();
  return result;
}

Status Segment::truncate_to(Offset to) {
  if (to >= end_) return ok();
  uint64_t position = 0;
  Offset new_end = base_;
  if (to > base_) {
    TRY_ASSIGN(const Location location, locate(to));
    position = location.position;
    new_end = location.base_offset;
  }
  TRY_ASSIGN(const auto file, log_.create());
  TRY(file->truncate(position));
  if (Status flushed = file->flush(); !flushed) {
    // Not reported as a shortage, even if the disk is full: the kernel may have dropped the pages.
    return Error{Errc::io, std::move(flushed).error().context};
  }
  size_ = position;
  end_ = new_end;
  std::erase_if(damaged_, [&](uint64_t at) { return at >= position; });
  std::erase_if(verified_, [&](const auto& range) { return range.first >= position; });
  if (!verified_.empty()) verified_.back().second = std::min(verified_.back().second, position);
  if (is_empty()) first_timestamp_ = kNoTimestamp;
  indexes_flushed_ = false;
  if (const Status cut = truncate_indexes(); !cut) {
    indexes_lost_ = true;
    indexes_checked_ = max_timestamp_known_ = false;
  }
  return ok();
}

Status Segment::truncate_indexes() {
  if (is_empty()) return clear_indexes();
  TRY(offsets_.truncate_to(size_));
  TRY(times_.truncate_to(end_));
  Timestamp newest = kNoTimestamp;
  Offset newest_offset = kNoOffset;
  TRY_ASSIGN(const auto last_time, times_.last());
  if (last_time) {
    newest = last_time->timestamp;
    newest_offset = last_time->offset;
  }
  TRY_ASSIGN(const auto last_entry, offsets_.last());
  TRY(for_each_header(last_entry ? last_entry->last_offset : base_, [&](const protocol::BatchHeader& header) {
    if (header.record_count != 0 && header.max_timestamp > newest) {
      newest = header.max_timestamp;
      newest_offset = header.last_offset();
    }
  }));
  max_timestamp_ = newest;
  max_timestamp_offset_ = newest_offset;
  max_timestamp_known_ = true;
  bytes_since_index_ = 0;
  return ok();
}

}  // namespace millrace::storage
