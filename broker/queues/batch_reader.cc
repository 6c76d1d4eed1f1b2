#include "broker/queues/batch_reader.h"

#include <algorithm>

namespace millrace::queues {

bool BatchReader::advance_to(Offset offset) {
  for (; position_ < read_.size(); position_ += header_.total_bytes()) {
    header_ = protocol::BatchHeader::decode(read_.data() + position_);
    if (header_.next_offset() > offset) return true;
    records_.reset();
  }
  return false;
}

Result<bool> BatchReader::seek(Offset offset, size_t ahead_bytes) {
  if (advance_to(offset)) return true;
  constexpr size_t kReadBytesMin = 4 << 10, kGrownBytesMax = 64 << 10;
  if (ahead_bytes == 0 && offset == header_.next_offset()) ahead_bytes = std::min(2 * read_.size(), kGrownBytesMax);
  TRY_ASSIGN(LogRead read, log_.read(offset, std::clamp(ahead_bytes, kReadBytesMin, kWorkBytesMax / 2), committed_));
  read_ = std::move(read.batches);
  aborted_.emplace(std::move(read.aborted));
  position_ = 0;
  work_bytes_ += std::max(read_.size(), kReadBytesMin);
  return advance_to(offset);
}

bool BatchReader::is_for_consumers() const {
  if (header_.record_count == 0 || header_.has(protocol::kControlBit)) return false;
  return !header_.has(protocol::kTransactionalBit) ||
         aborted_->find(header_.producer_id, header_.base_offset) == nullptr;
}

Result<BytesView> BatchReader::records() {
  if (!records_) {
    TRY_ASSIGN(records_, protocol::records_of(header_, bytes()));
    if (header_.codec() != 0) work_bytes_ += records_->size();
  }
  return records_->view();
}

Bytes BatchReader::reduced_to(std::span<const AcquiredRange> ranges) {
  const Result<BytesView> all = records();
  if (!all) return bytes();
  protocol::BatchHeader header = header_;
  header.attributes = static_cast<int16_t>(header.attributes & ~protocol::kCodecMask);
  header.record_count = 0;
  std::vector<std::byte> kept;
  const std::byte* begin = all->data();
  for (protocol::RecordCursor cursor(*all); !cursor.at_end() && !ranges.empty();) {
    const Result<protocol::RecordView> record = cursor.next();
    if (!record) return bytes();
    const std::byte* const end = record->headers.data() + record->headers.size();
    const Offset offset = header.base_offset.next(record->offset_delta);
    while (!ranges.empty() && ranges.front().last < offset) ranges = ranges.subspan(1);
    if (!ranges.empty() && ranges.front().first <= offset) {
      if (kept.size() + static_cast<size_t>(end - begin) > header_.total_bytes()) return bytes();
      kept.insert(kept.end(), begin, end);
      ++header.record_count;
    }
    begin = end;
  }
  return protocol::encode_batch(header, kept);
}

}  // namespace millrace::queues
