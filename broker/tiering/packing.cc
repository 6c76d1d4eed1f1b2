#include "broker/tiering/packing.h"

#include <algorithm>

#include "broker/base/crc32c.h"
#include "broker/protocol/batch_header.h"
#include "broker/storage/batch/intact_batches.h"
#include "broker/storage/log/leader_epochs.h"

namespace millrace::tiering {
namespace {

using protocol::BatchHeader;

constexpr size_t kBlockBytesMax = 1 << 20;  // what clients fetch from one partition by default

// Multiplies two polynomials modulo that of CRC-32C. The highest bit is the coefficient of x^0.
uint32_t multiply(uint32_t a, uint32_t b) {
  constexpr uint32_t kPolynomial = 0x82F63B78;
  uint32_t product = 0;
  for (; a != 0; a <<= 1) {
    if ((a >> 31) != 0) product ^= b;
    b = (b >> 1) ^ ((b & 1) != 0 ? kPolynomial : 0);
  }
  return product;
}

Error damaged_segment(Offset at, const char* reason) {
  return {Errc::corrupt, "the local log is corrupt at offset " + std::to_string(at.value()) + ": " + reason +
                             "; if no other replica has these records, delete them with DeleteRecords"};
}

Result<BytesView> read_front(const SourceRange& file, size_t size, Bytes& buffer) {
  size = std::min(size, file.size);
  if (buffer.size() < size) buffer = Bytes::uninitialized(size);
  TRY_ASSIGN(const size_t got, file.source->read_at(file.position, {buffer.mutable_data(), size}));
  return buffer.view().first(got);
}

// Returns the intact batches at the front of the range that fit `bytes_max`, but at least one.
Result<BytesView> read_batches(const storage::SealedRange& range, size_t bytes_max, Bytes& buffer) {
  TRY_ASSIGN(BytesView bytes, read_front(range.file, bytes_max, buffer));
  if (bytes.size() >= protocol::kBatchHeaderBytes) {
    const BatchHeader first = BatchHeader::decode(bytes.data());
    if (first.is_plausible() && first.total_bytes() > bytes.size() && first.total_bytes() <= range.file.size) {
      if (first.total_bytes() > objects::kObjectBytesMax)
        return Error{Errc::message_too_large, "a record batch is larger than 128 MiB"};
      TRY_ASSIGN(bytes, read_front(range.file, first.total_bytes(), buffer));
    }
  }
  const storage::IntactBatches intact = storage::find_intact(bytes, range.base);
  if (intact.bytes == 0) return damaged_segment(range.base, intact.reason);
  return bytes.first(intact.bytes);
}

Status add_block(ObjectEntry& entry, BytesView batches, const storage::LeaderEpochs& epochs,
                 storage::SealedRange& range) {
  Block block{.bytes = static_cast<uint32_t>(batches.size()), .crc = crc32c(batches)};
  while (!batches.empty()) {
    const BatchHeader header = BatchHeader::decode(batches.data());
    const LeaderEpoch expected = epochs.at(header.base_offset);
    if (expected != kNoLeaderEpoch && expected != header.leader_epoch)
      return damaged_segment(range.base, "the leader epoch of a batch is wrong");
    if (header.record_count != 0) block.max_timestamp = std::max(block.max_timestamp, header.max_timestamp);
    range.base = block.end = header.next_offset();
    batches = batches.subspan(header.total_bytes());
  }
  ENSURE(block.bytes != 0 && block.bytes <= range.file.size);
  range.file.position += block.bytes;
  range.file.size -= block.bytes;
  entry.blocks.push_back(block);
  entry.span.end = block.end;
  entry.span.bytes += block.bytes;
  entry.span.max_timestamp = std::max(entry.span.max_timestamp, block.max_timestamp);
  entry.last_epoch = epochs.at(block.end.previous());
  return ok();
}

// Sets the positions of the sections in `entry`. Only the last object of a segment has a history.
Bytes encode_head(ObjectEntry& entry, const storage::SealedRange& range) {
  AbortedList overlapping = range.aborted;
  std::erase_if(overlapping,
                [&](const auto& one) { return one.last < entry.span.base || one.first >= entry.span.end; });
  const Bytes aborted = overlapping.empty() ? Bytes() : encode_section(overlapping, entry.id);
  const Bytes history = entry.span.end == range.end ? encode_section(range.history, entry.id) : Bytes();
  entry.aborted_at = static_cast<uint32_t>(encode_section(entry, entry.id).size());
  entry.history_at = entry.aborted_at + static_cast<uint32_t>(aborted.size());
  entry.blocks_at = entry.history_at + static_cast<uint32_t>(history.size());
  return Bytes::copy_of(
      std::string(encode_section(entry, entry.id).text()).append(aborted.text()).append(history.text()));
}

}  // namespace

uint32_t combine_crc32c(uint32_t first, uint32_t second, uint64_t second_bytes) {
  for (uint32_t shift = 1U << 23; second_bytes != 0; second_bytes >>= 1) {  // x^8 shifts by one byte
    if ((second_bytes & 1) != 0) first = multiply(first, shift);
    shift = multiply(shift, shift);
  }
  return first ^ second;
}

Result<PackedObject> pack_object(storage::SealedRange& range, const ObjectName& name, size_t bytes_max,
                                 Timestamp now_ms) {
  TRY_ASSIGN(const storage::LeaderEpochs epochs, storage::LeaderEpochs::parse(range.history.epochs));
  const Offset base = name.base;
  PackedObject packed{.entry = {.id = name.id, .span = {.base = base}, .previous = name.previous},
                      .content = {.tail = range.file}};
  ObjectEntry& entry = packed.entry;
  Bytes buffer;
  do {
    TRY_ASSIGN(const BytesView batches, read_batches(range, std::min(kBlockBytesMax, bytes_max / 4), buffer));
    if (!entry.blocks.empty() && entry.span.bytes + batches.size() > bytes_max) break;
    TRY(add_block(entry, batches, epochs, range));
  } while (range.base < range.end);
  if (range.base > range.end || entry.blocks.front().end <= base)
    return damaged_segment(base, "the segment has other offsets than expected");
  entry.span.ages_from = entry.span.max_timestamp >= 0 ? entry.span.max_timestamp : now_ms;

  objects::Content& content = packed.content;
  content.head = encode_head(entry, range);
  content.tail.size = static_cast<size_t>(entry.span.bytes);
  if (content.size() > objects::kObjectBytesMax)
    return Error{Errc::message_too_large, "an object would be larger than 128 MiB"};
  ENSURE(content.head.size() == entry.blocks_at && content.size() == entry.block_position(entry.blocks.size()));
  content.crc32c = crc32c(content.head.view());
  for (const Block& block : entry.blocks) content.crc32c = combine_crc32c(content.crc32c, block.crc, block.bytes);
  return packed;
}

io::Task<Result<PackedObject>> pack_object(const Context& context, storage::SealedRange& range, ObjectName name,
                                           size_t bytes_max, Timestamp now_ms) {
  auto [packed, rest] = co_await context.on_disk_thread([=]() mutable {
    Result<PackedObject> object = pack_object(range, name, bytes_max, now_ms);
    return std::pair(std::move(object), std::move(range));
  });
  range = std::move(rest);
  co_return std::move(packed);
}

Result<Bytes> take_batches(storage::SealedRange& range, size_t bytes_max) {
  TRY_ASSIGN(const storage::LeaderEpochs epochs, storage::LeaderEpochs::parse(range.history.epochs));
  Bytes buffer;
  ObjectEntry unused;
  TRY_ASSIGN(const BytesView batches, read_batches(range, bytes_max, buffer));
  TRY(add_block(unused, batches, epochs, range));
  return buffer.slice(0, batches.size());
}

Result<PackedObject> pack_batches(ObjectEntry entry, BytesView batches, size_t object_bytes, AbortedList aborted,
                                  const std::optional<storage::LogHistory>& history) {
  // The base can lie inside a batch that compaction has split. Every block must end after the base.
  while (!batches.empty()) {
    const BatchHeader first = BatchHeader::decode(batches.data());
    if (first.next_offset() > entry.span.base) break;
    batches = batches.subspan(first.total_bytes());
  }
  if (batches.empty()) return Error{Errc::corrupt, "the batches end before the first offset of their object"};
  const size_t block_bytes = std::min(kBlockBytesMax, std::max(object_bytes, batches.size()) / 4);
  const LeaderEpoch last_epoch = entry.last_epoch;
  storage::SealedRange range{.file = {.size = batches.size()},
                             .aborted = std::move(aborted),
                             .history = history.value_or(storage::LogHistory())};
  for (size_t from = 0, to = 0; from < batches.size(); from = to) {
    const auto next_end = [&] { return to + BatchHeader::decode(batches.data() + to).total_bytes(); };
    while (to < batches.size() && (to == from || next_end() - from <= block_bytes)) to = next_end();
    TRY(add_block(entry, batches.subspan(from, to - from), {}, range));
  }
  entry.last_epoch = last_epoch;
  range.end = history ? entry.span.end : kNoOffset;
  const Bytes head = encode_head(entry, range);
  if (head.size() + batches.size() > objects::kObjectBytesMax)
    return Error{Errc::message_too_large, "an object would be larger than 128 MiB"};
  ENSURE(head.size() == entry.blocks_at && batches.size() == entry.span.bytes);
  Bytes whole = Bytes::uninitialized(head.size() + batches.size());
  std::copy(batches.begin(), batches.end(), std::copy_n(head.data(), head.size(), whole.mutable_data()));
  return PackedObject{std::move(entry), objects::content_of(std::move(whole))};
}

}  // namespace millrace::tiering
