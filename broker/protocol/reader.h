#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/endian.h"
#include "broker/base/result.h"
#include "broker/base/uuid.h"
#include "broker/protocol/records.h"

namespace millrace::protocol {

// Decodes Kafka's primitive types from a frame. After the first error the reader stays failed: later reads return zeros
// and empty values, and status() has the cause. So generated code needs no check after each field. Before it allocates,
// the reader checks every length and count against the remaining bytes, and the decoded size against the message's
// budget. `bytes` and `records` are slices of the frame and cost nothing. Not thread-safe.
class Reader {
 public:
  // Budget for the memory of decoded structures: array elements by their size in memory, and texts. An empty element
  // may take one byte on the wire but a hundred in memory. The budget is proportional to the frame, between the two
  // limits. Real clients need at most a factor of 8; the most expensive requests are lists of topics with very short
  // names.
  static constexpr size_t kDecodedPerByteMax = 16;
  static constexpr size_t kDecodedBytesMin = 128 << 10;  // allowed for every frame, however small
  static constexpr size_t kDecodedBytesMax = 64 << 20;   // the maximum for any frame

  explicit Reader(const Bytes& frame)
      : frame_(frame),
        at_(frame.data()),
        end_(frame.data() + frame.size()),
        budget_(std::clamp(frame.size() * kDecodedPerByteMax, kDecodedBytesMin, kDecodedBytesMax)) {}

  size_t remaining() const { return static_cast<size_t>(end_ - at_); }
  bool at_end() const { return at_ == end_; }
  bool ok() const { return error_ == nullptr; }
  void fail(const char* why);
  // malformed, with cause and position
  Status status() const;

  bool boolean() { return int8() != 0; }
  int8_t int8() { return fixed<int8_t>(); }
  int16_t int16() { return fixed<int16_t>(); }
  uint16_t uint16() { return fixed<uint16_t>(); }
  int32_t int32() { return fixed<int32_t>(); }
  uint32_t uint32() { return fixed<uint32_t>(); }
  int64_t int64() { return fixed<int64_t>(); }
  double float64();
  Uuid uuid();
  uint32_t unsigned_varint();

  // `compact`: flexible versions store an unsigned varint of length + 1 instead of a fixed-width length.
  std::string string(bool compact);  // null is an error
  std::optional<std::string> nullable_string(bool compact);
  Bytes bytes(bool compact);
  std::optional<Bytes> nullable_bytes(bool compact);
  Records records(bool compact);  // may be null
  // Reads the number of elements of an array, each of which will use `element_bytes` of memory. Returns -1 for null
  // where allowed.
  int32_t array_count(bool compact, bool nullable, size_t element_bytes);
  // Memory counted for the values read so far.
  size_t decoded_bytes() const { return decoded_; }

  // Tagged fields: for (uint32_t n = unsigned_varint(); next_tag(n, tag, end);) { read or skip_to(end);
  // finish_tag(end); }
  struct TagEnd {
    const std::byte* at = nullptr;
  };
  bool next_tag(uint32_t& left, uint32_t& tag, TagEnd& tag_end);
  void skip_to(TagEnd tag_end) { at_ = ok() ? tag_end.at : at_; }
  void finish_tag(TagEnd tag_end);  // fails unless the field used its whole size
  void skip_tags();

  Bytes raw(size_t size);  // a slice of the frame

 private:
  template <class Int>
  Int fixed() {
    if (remaining() < sizeof(Int)) {
      fail("ends within a number");
      return 0;
    }
    const Int value = load_big_endian<Int>(at_);
    at_ += sizeof(Int);
    return value;
  }
  uint64_t varint_bits(int bytes_max);
  int64_t string_length(bool compact);
  int64_t bytes_length(bool compact);
  bool take_memory(size_t bytes);

  const Bytes& frame_;
  const std::byte* at_;
  const std::byte* end_;
  const char* error_ = nullptr;
  size_t error_at_ = 0;
  const size_t budget_;
  size_t decoded_ = 0;
};

// Read an element of a primitive array, by type.
inline void read_element(Reader& reader, bool, int8_t& out) { out = reader.int8(); }
inline void read_element(Reader& reader, bool, int16_t& out) { out = reader.int16(); }
inline void read_element(Reader& reader, bool, int32_t& out) { out = reader.int32(); }
inline void read_element(Reader& reader, bool, int64_t& out) { out = reader.int64(); }
inline void read_element(Reader& reader, bool compact, std::string& out) { out = reader.string(compact); }
inline void read_element(Reader& reader, bool compact, Bytes& out) { out = reader.bytes(compact); }
inline void read_element(Reader& reader, bool, Uuid& out) { out = reader.uuid(); }

template <class T>
void read_elements(Reader& reader, bool compact, int32_t count, std::vector<T>& out) {
  out.reserve(static_cast<size_t>(count));  // within the budget
  for (int32_t i = 0; i < count && reader.ok(); ++i) read_element(reader, compact, out.emplace_back());
}
template <class T>
void read_array(Reader& reader, bool compact, std::vector<T>& out) {
  out.clear();
  read_elements(reader, compact, reader.array_count(compact, false, sizeof(T)), out);
}
template <class T>
void read_array(Reader& reader, bool compact, bool nullable, std::optional<std::vector<T>>& out) {
  const int32_t count = reader.array_count(compact, nullable, sizeof(T));
  out.reset();
  if (count >= 0) read_elements(reader, compact, count, out.emplace());
}
template <class T>
void read_structs(Reader& reader, int16_t version, int32_t count, std::vector<T>& out) {
  out.reserve(static_cast<size_t>(count));  // within the budget
  for (int32_t i = 0; i < count && reader.ok(); ++i) out.emplace_back().read(reader, version);
}
template <class T>
void read_struct_array(Reader& reader, bool compact, int16_t version, std::vector<T>& out) {
  out.clear();
  read_structs(reader, version, reader.array_count(compact, false, sizeof(T)), out);
}
template <class T>
void read_struct_array(Reader& reader, bool compact, bool nullable, int16_t version,
                       std::optional<std::vector<T>>& out) {
  const int32_t count = reader.array_count(compact, nullable, sizeof(T));
  out.reset();
  if (count >= 0) read_structs(reader, version, count, out.emplace());
}

// Decodes a whole message. Ignores bytes after the last field, as Kafka does: librdkafka 2.16 sends three of them when
// it requests the metadata of all topics (version 13).
template <class T>
Result<T> decode_whole(const Bytes& body, int16_t version) {
  Reader reader(body);
  T message;
  message.read(reader, version);
  TRY(reader.status());
  return message;
}

}  // namespace millrace::protocol
