#include "broker/storage/batch/record_walk.h"

#include <algorithm>
#include <memory>
#include <string>

namespace millrace::storage {

namespace {

constexpr int kVarint32BytesMax = 5, kVarint64BytesMax = 10;
constexpr size_t kDecompressedPieceBytes = size_t{64} << 10;

// The pieces of uncompressed records, which have only the first one.
struct NoPieces {
  static BytesView next() { return {}; }
  static const Error* failure() { return nullptr; }
};

class DecompressedPieces {
 public:
  explicit DecompressedPieces(protocol::Decompressor& source) : source_(&source) {}

  BytesView next() {  // empty at the end
    if (source_ == nullptr) return {};
    const Result<size_t> got = source_->read({piece_.get(), kDecompressedPieceBytes});
    if (got && *got != 0) return {piece_.get(), *got};
    if (!got) failure_ = got.error();
    source_ = nullptr;
    return {};
  }
  const Error* failure() const { return failure_ ? &*failure_ : nullptr; }

 private:
  protocol::Decompressor* source_;
  std::unique_ptr<std::byte[]> piece_ = std::make_unique_for_overwrite<std::byte[]>(kDecompressedPieceBytes);
  std::optional<Error> failure_;
};

// A cursor over record bytes, which may come in pieces. It becomes bad, and stays so, if a read passes the end or a
// number does not end. Without pieces and with all calls inlined, it fits in registers.
template <class Pieces>
class Cursor {
 public:
  explicit Cursor(BytesView bytes) : at_(bytes.data()), end_(at_ + bytes.size()), end_position_(end_ - at_) {}
  explicit Cursor(protocol::Decompressor& source) : pieces_(source) {}

  [[gnu::always_inline]] int64_t zigzag(int bytes_max) {
    uint64_t value = 0;
    for (int i = 0; i < bytes_max && (at_ < end_ || next_piece()); ++i) {
      const auto byte = static_cast<uint8_t>(*at_++);
      value |= static_cast<uint64_t>(byte & 0x7f) << (7 * i);
      if (byte < 0x80) return static_cast<int64_t>(value >> 1) ^ -static_cast<int64_t>(value & 1);
    }
    good_ = false;
    return 0;
  }
  [[gnu::always_inline]] int64_t zigzag32() { return zigzag(kVarint32BytesMax); }
  [[gnu::always_inline]] int64_t zigzag64() { return zigzag(kVarint64BytesMax); }
  [[gnu::always_inline]] void skip(int64_t size) {
    if (size < 0) good_ = false;
    while (good_ && size > end_ - at_) {
      size -= end_ - at_;
      at_ = end_;
      good_ = next_piece();
    }
    if (good_) at_ += size;
  }
  [[gnu::always_inline]] bool skip_nullable() {  // a length, -1 for null, and that many bytes; false: null
    const int64_t size = zigzag32();
    if (size != -1) skip(size);
    return size != -1;
  }
  bool good() const { return good_; }
  bool at_end() { return at_ == end_ && !next_piece(); }
  int64_t position() const { return end_position_ - (end_ - at_); }
  const Error* failure() const { return pieces_.failure(); }  // of the decompression

 private:
  bool next_piece() {
    const BytesView piece = pieces_.next();
    if (piece.empty()) return false;
    at_ = piece.data();
    end_ = at_ + piece.size();
    end_position_ += end_ - at_;
    return true;
  }

  const std::byte* at_ = nullptr;
  const std::byte* end_ = nullptr;
  int64_t end_position_ = 0;  // of end_, counted over all pieces
  bool good_ = true;
  Pieces pieces_;
};

auto cursor_over(BytesView records) { return Cursor<NoPieces>(records); }
auto cursor_over(protocol::Decompressor& records) { return Cursor<DecompressedPieces>(records); }

struct Record {
  Timestamp timestamp_delta = 0;
  int64_t offset_delta = 0;
  bool has_key = false;
  int64_t bytes = 0;
};

// Reads one record and moves behind it. The cursor becomes bad if the record's lengths contradict each other.
[[gnu::always_inline]] inline Record read_record(auto& cursor) {
  const int64_t size = cursor.zigzag32();
  const int64_t start = cursor.position();
  cursor.skip(1);  // attributes
  Record record{cursor.zigzag64(), cursor.zigzag32(), false, size};
  record.has_key = cursor.skip_nullable();
  cursor.skip_nullable();  // value
  const int64_t headers = cursor.zigzag32();
  if (headers < 0) cursor.skip(-1);
  for (int64_t i = 0; i < headers && cursor.good(); ++i) {
    cursor.skip(cursor.zigzag32());  // key
    cursor.skip_nullable();          // value
  }
  if (cursor.position() - start != size) cursor.skip(-1);
  return record;
}

Error broken(int32_t index) {
  return {Errc::invalid_record, "record " + std::to_string(index) + " of the batch is malformed"};
}

Result<RecordFacts> walk(auto cursor, int32_t count, Timestamp base_timestamp) {
  RecordFacts facts;
  for (int32_t i = 0; i < count; ++i) {
    const Record record = read_record(cursor);
    if (cursor.failure()) return *cursor.failure();
    if (!cursor.good()) return broken(i);
    if (record.offset_delta != i) {
      return Error{Errc::invalid_record, "record " + std::to_string(i) + " of the batch has offset delta " +
                                             std::to_string(record.offset_delta)};
    }
    facts.bytes_max = std::max(facts.bytes_max, record.bytes);
    facts.keyless += !record.has_key;
    Timestamp timestamp;
    if (__builtin_add_overflow(base_timestamp, record.timestamp_delta, &timestamp)) return broken(i);
    facts.timestamp_min = i == 0 ? timestamp : std::min(facts.timestamp_min, timestamp);
    facts.timestamp_max = i == 0 ? timestamp : std::max(facts.timestamp_max, timestamp);
  }
  if (!cursor.at_end()) return Error{Errc::invalid_record, "bytes follow the last record of the batch"};
  if (cursor.failure()) return *cursor.failure();
  facts.count = count;
  return facts;
}

}  // namespace

Result<RecordFacts> walk_records(BytesView records, int32_t count, Timestamp base_timestamp) {
  return walk(cursor_over(records), count, base_timestamp);
}

Result<RecordFacts> walk_records(protocol::Decompressor& records, int32_t count, Timestamp base_timestamp) {
  return walk(cursor_over(records), count, base_timestamp);
}

Result<std::optional<RecordAt>> find_record(BytesView records, int32_t count, Timestamp base_timestamp, Timestamp time,
                                            int32_t delta_min) {
  auto cursor = cursor_over(records);
  for (int32_t i = 0; i < count; ++i) {
    const Record record = read_record(cursor);
    if (!cursor.good()) return broken(i);
    const Timestamp timestamp = base_timestamp + record.timestamp_delta;
    if (timestamp >= time && record.offset_delta >= delta_min) {
      return std::optional(RecordAt{static_cast<int32_t>(record.offset_delta), timestamp});
    }
  }
  return std::optional<RecordAt>();
}

namespace {

std::vector<int32_t> find_bad(auto& cursor, int32_t count, Timestamp base_timestamp, size_t max,
                              const std::function<bool(const RecordSeen&)>& is_bad) {
  std::vector<int32_t> found;
  for (int32_t i = 0; i < count && found.size() < max; ++i) {
    const Record record = read_record(cursor);
    RecordSeen seen{.timestamp = kNoTimestamp, .has_key = record.has_key};
    const bool is_readable = cursor.good() && record.offset_delta == i &&
                             !__builtin_add_overflow(base_timestamp, record.timestamp_delta, &seen.timestamp);
    if (!is_readable || is_bad(seen)) found.push_back(i);
    if (!is_readable) break;
  }
  return found;
}

}  // namespace

std::vector<int32_t> find_bad_records(BytesView records, int32_t count, Timestamp base_timestamp, size_t max,
                                      const std::function<bool(const RecordSeen&)>& is_bad) {
  auto cursor = cursor_over(records);
  return find_bad(cursor, count, base_timestamp, max, is_bad);
}

std::vector<int32_t> find_bad_records(protocol::Decompressor& records, int32_t count, Timestamp base_timestamp,
                                      size_t max, const std::function<bool(const RecordSeen&)>& is_bad) {
  auto cursor = cursor_over(records);
  return find_bad(cursor, count, base_timestamp, max, is_bad);
}

}  // namespace millrace::storage
