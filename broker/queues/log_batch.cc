#include "broker/queues/log_batch.h"

#include <algorithm>
#include <utility>

#include "broker/protocol/varint.h"

namespace millrace::queues {

Result<BytesView> LogBatch::records() {
  if (header_.codec() == 0) return bytes().subspan(protocol::kBatchHeaderBytes);
  if (!decompressed_) {
    TRY_ASSIGN(decompressed_, protocol::records_of(header_, bytes_));
  }
  return decompressed_->view();
}

size_t LogBatch::memory_bytes() const {
  return 2 * sizeof(LogBatch) + bytes_.size() + decompressed_bytes() +
         static_cast<size_t>(header_.record_count) * sizeof(Position);
}

bool LogBatch::build_index(BytesView all) {
  std::vector<Position> index;
  index.reserve(std::min(static_cast<size_t>(header_.record_count), all.size()) + 1);
  int32_t previous_delta = -1;
  for (size_t next = 0; next < all.size();) {
    Position& position = index.emplace_back(Position{.begin = static_cast<uint32_t>(next)});
    int32_t size = 0;
    if (!protocol::read_varint(all, next, size) || size <= 0 || static_cast<size_t>(size) > all.size() - next)
      return false;
    size_t at = next + 1;  // behind the attributes
    int64_t timestamp = 0;
    next += static_cast<size_t>(size);
    const BytesView so_far = all.first(next);
    if (!protocol::read_varlong(so_far, at, timestamp) || !protocol::read_varint(so_far, at, position.offset_delta) ||
        !protocol::read_varint(so_far, at, position.key_bytes) || std::cmp_greater(position.key_bytes, next - at)) {
      return false;
    }
    if (position.offset_delta <= previous_delta || position.offset_delta > header_.last_offset_delta) return false;
    previous_delta = position.offset_delta;
    position.key_begin = static_cast<uint32_t>(at);
  }
  index.push_back({INT32_MAX, static_cast<uint32_t>(all.size())});
  index_ = std::move(index);
  return true;
}

Result<std::span<const LogBatch::Position>> LogBatch::positions() {
  TRY_ASSIGN(const BytesView all, records());
  if (index_.empty() && !build_index(all)) return Error{Errc::corrupt, "a record batch has a malformed record"};
  return std::span<const Position>(index_).first(index_.size() - 1);
}

const LogBatch::Position* LogBatch::position_of(Offset offset) const {
  const int64_t delta = std::max<int64_t>(offset.value() - header_.base_offset.value(), 0);
  const Position* const latest = &index_[std::min(static_cast<size_t>(delta), index_.size() - 1)];
  if (latest->offset_delta == delta) return latest;
  return std::partition_point(index_.data(), latest, [&](const Position& one) { return one.offset_delta < delta; });
}

void LogBatch::share_memory(std::vector<Bytes>& owners) const {
  owners.push_back(bytes_);
  if (decompressed_) owners.push_back(*decompressed_);
}

}  // namespace millrace::queues
