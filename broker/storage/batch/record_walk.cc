#include "broker/storage/batch/record_walk.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "broker/base/endian.h"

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
  // Returns the next bytes. They are copied to `spare` if they span pieces.
  [[gnu::always_inline]] const std::byte* take(int64_t size, std::byte* spare) {
    if (size <= end_ - at_) return std::exchange(at_, at_ + size);
    for (int64_t i = 0; i < size && good_; ++i) {
      good_ = at_ < end_ || next_piece();
      if (good_) spare[i] = *at_++;
    }
    return spare;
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

// Skips the key, the value and the headers of each record.
struct NoTags {
  [[gnu::always_inline]] static bool read_side(auto& cursor, RecordSide /*side*/) { return cursor.skip_nullable(); }
  [[gnu::always_inline]] static void read_header(auto& cursor) {
    cursor.skip(cursor.zigzag32());
    cursor.skip_nullable();
  }
  static void end_record(int32_t /*index*/) {}
};

// Also reads their schema tags. As in deserializers, the last header of a side replaces its prefix.
class TagReader {
 public:
  explicit TagReader(SchemaRule& rule) : rule_(rule) {
    for (const RecordSide side : {RecordSide::key, RecordSide::value}) of(side).is_covered = rule.covers(side);
  }

  [[gnu::always_inline]] bool read_side(auto& cursor, RecordSide side) {
    Side& one = of(side);
    if (!one.is_covered) return cursor.skip_nullable();
    one.is_present = read_tag(cursor, one.tag);
    return one.is_present;
  }
  [[gnu::always_inline]] void read_header(auto& cursor) {
    constexpr std::string_view kOfKey = "__key_schema_id", kOfValue = "__value_schema_id";
    const int64_t size = cursor.zigzag32();
    std::string_view name;
    if (size == std::ssize(kOfKey) || size == std::ssize(kOfValue)) {
      name = as_text({cursor.take(size, spare_.data()), static_cast<size_t>(size)});
    } else {
      cursor.skip(size);
    }
    if (name == kOfKey || name == kOfValue) {
      read_tag(cursor, of(name == kOfKey ? RecordSide::key : RecordSide::value).tag);
    } else {
      cursor.skip_nullable();
    }
  }
  [[gnu::always_inline]] void end_record(int32_t index) {
    report(RecordSide::key, index);
    report(RecordSide::value, index);
  }

 private:
  static constexpr int64_t kIdBytes = 5, kGuidBytes = 17;
  struct Side {
    bool is_covered = false, is_present = false;
    SchemaTag tag, previous{.id = INT64_MIN};
  };

  Side& of(RecordSide side) { return sides_[static_cast<size_t>(side)]; }
  [[gnu::always_inline]] bool read_tag(auto& cursor, SchemaTag& tag) {  // false: null
    const int64_t size = cursor.zigzag32();
    tag.id = SchemaTag::kNone;
    if (size == -1) return false;
    const int64_t taken = std::clamp<int64_t>(size, 0, kGuidBytes);
    const std::byte* const front = cursor.take(taken, spare_.data());
    if (taken >= kIdBytes && front[0] == std::byte{0}) {
      tag.id = load_big_endian<uint32_t>(front + 1);
    } else if (taken == kGuidBytes && front[0] == std::byte{1}) {
      tag.id = SchemaTag::kGuid;
      std::copy_n(front + 1, tag.guid.bytes.size(), tag.guid.bytes.begin());
    }
    cursor.skip(size - taken);
    return true;
  }
  [[gnu::always_inline]] void report(RecordSide side, int32_t index) {
    Side& one = of(side);
    if (!one.is_present) return;
    if (one.tag.id == one.previous.id && (one.tag.id != SchemaTag::kGuid || one.tag.guid == one.previous.guid)) return;
    one.previous = one.tag;
    rule_.see(side, one.tag, index);
  }

  SchemaRule& rule_;
  std::array<Side, 2> sides_;
  std::array<std::byte, kGuidBytes> spare_{};
};

// Reads one record and moves behind it. The cursor becomes bad if the record's lengths contradict each other.
template <class Tags = NoTags>
[[gnu::always_inline]] inline Record read_record(auto& cursor, Tags&& tags = {}) {
  const int64_t size = cursor.zigzag32();
  const int64_t start = cursor.position();
  cursor.skip(1);  // attributes
  Record record{cursor.zigzag64(), cursor.zigzag32(), false, size};
  record.has_key = tags.read_side(cursor, RecordSide::key);
  tags.read_side(cursor, RecordSide::value);
  const int64_t headers = cursor.zigzag32();
  if (headers < 0) cursor.skip(-1);
  for (int64_t i = 0; i < headers && cursor.good(); ++i) tags.read_header(cursor);
  if (cursor.position() - start != size) cursor.skip(-1);
  return record;
}

Error broken(int32_t index) {
  return {Errc::invalid_record, "record " + std::to_string(index) + " of the batch is malformed"};
}

Result<RecordFacts> walk(auto cursor, auto tags, int32_t count, Timestamp base_timestamp) {
  RecordFacts facts;
  for (int32_t i = 0; i < count; ++i) {
    const Record record = read_record(cursor, tags);
    if (cursor.failure()) return *cursor.failure();
    if (!cursor.good()) return broken(i);
    if (record.offset_delta != i) {
      return Error{Errc::invalid_record, "record " + std::to_string(i) + " of the batch has offset delta " +
                                             std::to_string(record.offset_delta)};
    }
    tags.end_record(i);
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

Result<RecordFacts> walk_records(BytesView records, int32_t count, Timestamp base_timestamp, SchemaRule* schemas) {
  if (schemas != nullptr) return walk(cursor_over(records), TagReader(*schemas), count, base_timestamp);
  return walk(cursor_over(records), NoTags{}, count, base_timestamp);
}

Result<RecordFacts> walk_records(protocol::Decompressor& records, int32_t count, Timestamp base_timestamp,
                                 SchemaRule* schemas) {
  if (schemas != nullptr) return walk(cursor_over(records), TagReader(*schemas), count, base_timestamp);
  return walk(cursor_over(records), NoTags{}, count, base_timestamp);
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
