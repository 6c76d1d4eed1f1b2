#include "broker/storage/record_walk.h"

#include <algorithm>
#include <memory>
#include <string>

namespace millrace::storage {

namespace {

constexpr int kVarint32BytesMax = 5, kVarint64BytesMax = 10;
constexpr size_t kDecompressedPieceBytes = size_t{64} << 10;

// A cursor over record bytes, which may come in pieces. It becomes bad, and stays so, if a read passes the end or a
// number does not end.
class Cursor {
 public:
  explicit Cursor(BytesView bytes) : begin_(bytes.data()), at_(begin_), end_(begin_ + bytes.size()) {}
  explicit Cursor(protocol::Decompressor& source)
      : source_(&source), piece_(std::make_unique_for_overwrite<std::byte[]>(kDecompressedPieceBytes)) {}

  int64_t zigzag(int bytes_max) {
    if (at_ < end_ && static_cast<uint8_t>(*at_) < 0x80) {  // nearly always
      const auto byte = static_cast<uint8_t>(*at_++);
      return static_cast<int64_t>(byte >> 1) ^ -static_cast<int64_t>(byte & 1);
    }
    uint64_t value = 0;
    for (int i = 0; i < bytes_max && (at_ < end_ || next_piece()); ++i) {
      const auto byte = static_cast<uint8_t>(*at_++);
      value |= static_cast<uint64_t>(byte & 0x7f) << (7 * i);
      if (byte < 0x80) return static_cast<int64_t>(value >> 1) ^ -static_cast<int64_t>(value & 1);
    }
    good_ = false;
    return 0;
  }
  int64_t zigzag32() { return zigzag(kVarint32BytesMax); }
  int64_t zigzag64() { return zigzag(kVarint64BytesMax); }
  void skip(int64_t size) {
    if (size < 0) good_ = false;
    while (good_ && size > end_ - at_) {
      size -= end_ - at_;
      at_ = end_;
      good_ = next_piece();
    }
    if (good_) at_ += size;
  }
  bool skip_nullable() {  // a length, -1 for null, and that many bytes; false: null
    const int64_t size = zigzag32();
    if (size != -1) skip(size);
    return size != -1;
  }
  bool good() const { return good_; }
  bool at_end() { return at_ == end_ && !next_piece(); }
  int64_t position() const { return before_ + (at_ - begin_); }
  const std::optional<Error>& failure() const { return failure_; }  // of the decompression

 private:
  bool next_piece() {
    if (source_ == nullptr) return false;
    const Result<size_t> got = source_->read({piece_.get(), kDecompressedPieceBytes});
    if (!got) failure_ = got.error();
    if (!got || *got == 0) {
      source_ = nullptr;
      return false;
    }
    before_ += end_ - begin_;
    begin_ = at_ = piece_.get();
    end_ = begin_ + *got;
    return true;
  }

  const std::byte* begin_ = nullptr;
  const std::byte* at_ = nullptr;
  const std::byte* end_ = nullptr;
  bool good_ = true;
  int64_t before_ = 0;  // bytes of earlier pieces
  protocol::Decompressor* source_ = nullptr;
  std::unique_ptr<std::byte[]> piece_;
  std::optional<Error> failure_;
};

struct Record {
  Timestamp timestamp_delta = 0;
  int64_t offset_delta = 0;
  bool has_key = false;
  int64_t bytes = 0;
};

// Reads one record and moves behind it. The cursor becomes bad if the record's lengths contradict each other.
Record read_record(Cursor& cursor) {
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

Result<RecordFacts> walk(Cursor& cursor, int32_t count, Timestamp base_timestamp) {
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
  Cursor cursor(records);
  return walk(cursor, count, base_timestamp);
}

Result<RecordFacts> walk_records(protocol::Decompressor& records, int32_t count, Timestamp base_timestamp) {
  Cursor cursor(records);
  return walk(cursor, count, base_timestamp);
}

Result<std::optional<RecordAt>> find_record(BytesView records, int32_t count, Timestamp base_timestamp, Timestamp time,
                                            int32_t delta_min) {
  Cursor cursor(records);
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

std::vector<int32_t> find_bad(Cursor& cursor, int32_t count, Timestamp base_timestamp, size_t max,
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
  Cursor cursor(records);
  return find_bad(cursor, count, base_timestamp, max, is_bad);
}

std::vector<int32_t> find_bad_records(protocol::Decompressor& records, int32_t count, Timestamp base_timestamp,
                                      size_t max, const std::function<bool(const RecordSeen&)>& is_bad) {
  Cursor cursor(records);
  return find_bad(cursor, count, base_timestamp, max, is_bad);
}

}  // namespace millrace::storage
