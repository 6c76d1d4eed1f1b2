#include "broker/queues/response_batches.h"

#include <algorithm>

#include "broker/base/crc32c.h"
#include "broker/base/endian.h"
#include "broker/queues/prefetch.h"

namespace millrace::queues {

namespace {

// Adapts the header of the original batch to the records that follow it.
void seal_part(std::span<std::byte> part, int32_t records) {
  const auto attributes = load_big_endian<int16_t>(&part[protocol::kAttributesAt]);
  store_big_endian(&part[protocol::kLengthAt], static_cast<int32_t>(part.size() - protocol::kLengthExcludes));
  store_big_endian(&part[protocol::kAttributesAt], static_cast<int16_t>(attributes & ~protocol::kCodecMask));
  store_big_endian(&part[protocol::kRecordCountAt], records);
  store_big_endian(&part[protocol::kCrcAt], crc32c(part.subspan(protocol::kAttributesAt)));
}

}  // namespace

void ResponseBatches::add(const LogBatch& batch) {
  pieces_.push_back(batch.bytes());
  size_ += batch.bytes().size();
}

bool ResponseBatches::add_part(LogBatch& batch, std::span<const AcquiredRange> ranges) {
  const Result<BytesView> all = batch.records();
  if (!all || !batch.positions()) return false;
  if (parts_.empty()) {
    constexpr size_t kUsualPieces = 640, kUsualParts = 128;  // for 500 records
    pieces_.reserve(kUsualPieces);
    parts_.reserve(kUsualParts);
  }
  const size_t pieces_before = pieces_.size();
  Part part{.begin = size_, .size = protocol::kBatchHeaderBytes};
  pieces_.push_back(batch.bytes().first(part.size));
  for (const AcquiredRange& range : ranges) {
    const LogBatch::Position* const first = batch.position_of(range.first);
    const LogBatch::Position* const end = batch.position_of(range.last.next());
    pieces_.push_back(all->subspan(first->begin, end->begin - first->begin));
    part.size += pieces_.back().size();
    part.records += static_cast<int32_t>(end - first);
  }
  if (part.size > batch.bytes().size()) {
    pieces_.resize(pieces_before);
    return false;
  }
  parts_.push_back(part);
  size_ += part.size;
  return true;
}

Bytes ResponseBatches::build() const {
  constexpr size_t kPiecesAhead = 8;
  Bytes all = Bytes::uninitialized(size_);
  std::byte* out = all.mutable_data();
  for (size_t i = 0; i < pieces_.size(); ++i) {
    const BytesView ahead = pieces_[std::min(i + kPiecesAhead, pieces_.size() - 1)];
    prefetch_memory(ahead.data());
    prefetch_memory(ahead.data() + ahead.size() / 2);
    prefetch_memory(ahead.data() + ahead.size());
    out = std::copy(pieces_[i].begin(), pieces_[i].end(), out);
  }
  for (const Part& part : parts_) seal_part({all.mutable_data() + part.begin, part.size}, part.records);
  return all;
}

}  // namespace millrace::queues
