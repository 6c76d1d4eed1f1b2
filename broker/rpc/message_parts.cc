#include "broker/rpc/message_parts.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "broker/base/endian.h"

namespace millrace::rpc {
namespace {

// A part is Protobuf's tag of field 15, its length as a varint of five bytes, the size of the whole frame, and bytes.
constexpr char kPartTag = 15 << 3 | 2;
constexpr size_t kLengthBytes = 5, kTotalAt = 1 + kLengthBytes, kHeadBytes = kTotalAt + sizeof(uint32_t);

std::string head_of(size_t part_bytes, size_t total) {
  std::string head(kHeadBytes, kPartTag);
  const size_t length = sizeof(uint32_t) + part_bytes;
  for (size_t i = 0; i < kLengthBytes; ++i)
    head[1 + i] = static_cast<char>((length >> (7 * i) & 0x7f) | (i + 1 < kLengthBytes ? 0x80 : 0));
  store_big_endian(reinterpret_cast<std::byte*>(head.data()) + kTotalAt, static_cast<uint32_t>(total));
  return head;
}

}  // namespace

// Only acknowledgements make room for more frames, so a slow link cannot accept many bytes in a second.
size_t PartWriter::part_bytes(size_t frame_bytes, TimePoint now) {
  constexpr Duration kSecond = std::chrono::seconds(1);
  if (now - second_began_ >= kSecond) {
    earlier_bytes_ = now - second_began_ < 2 * kSecond ? bytes_ : 0;
    bytes_ = 0;
    second_began_ = now;
  }
  const size_t part = std::max(kPartBytesMin, std::max(bytes_, earlier_bytes_) / kPartsPerSecond);
  bytes_ += std::min(frame_bytes, kPartsPerSecond * kPartBytesMin);  // One huge batch proves no speed.
  return part;
}

std::vector<Frame> PartWriter::split(Frame frame, size_t part_bytes) {
  const size_t total = frame.size();
  frame.tail.insert(frame.tail.begin(), Bytes::copy_of(as_bytes(frame.head)));
  std::vector<Frame> parts;
  size_t done = 0;
  for (const Bytes& piece : frame.tail) {
    for (size_t at = 0; at < piece.size();) {
      if (done % part_bytes == 0)
        parts.push_back({.head = head_of(std::min(part_bytes, total - done), total), .tail = {}});
      const size_t size = std::min(piece.size() - at, part_bytes - done % part_bytes);
      parts.back().tail.push_back(piece.slice(at, size));
      at += size;
      done += size;
    }
  }
  return parts;
}

Result<std::optional<Bytes>> PartReader::add(Bytes frame) {
  if (frame.size() <= kHeadBytes || frame.data()[0] != std::byte{kPartTag}) {
    if (!parts_.empty()) return Error{Errc::malformed, "a message between the parts of another one"};
    return std::optional(std::move(frame));
  }
  const auto total = load_big_endian<uint32_t>(frame.data() + kTotalAt);
  if (parts_.empty()) total_ = total;
  parts_.push_back(frame.slice(kHeadBytes, frame.size() - kHeadBytes));
  bytes_ += parts_.back().size();
  if (total != total_ || total > INT32_MAX || bytes_ > total)
    return Error{Errc::malformed, "the parts of a message do not fit together"};
  if (bytes_ < total) return std::optional<Bytes>();
  Bytes whole = Bytes::uninitialized(std::exchange(bytes_, 0));
  std::byte* at = whole.mutable_data();
  for (const Bytes& part : std::exchange(parts_, {})) at = std::copy_n(part.data(), part.size(), at);
  return std::optional(std::move(whole));
}

}  // namespace millrace::rpc
