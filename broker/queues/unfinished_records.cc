#include "broker/queues/unfinished_records.h"

#include <algorithm>
#include <array>
#include <bit>

#include "broker/base/ensure.h"
#include "broker/protocol/varint.h"
#include "broker/queues/prefetch.h"

namespace millrace::queues {

namespace {

constexpr int kBlockShift = 6;

int64_t block_number(Offset offset) { return offset.value() >> kBlockShift; }
unsigned place_in_block(Offset offset) { return static_cast<unsigned>(offset.value()) % (1U << kBlockShift); }
uint64_t bit_in_block(Offset offset) { return uint64_t{1} << place_in_block(offset); }

bool is_plain(const UnfinishedRecord& record) { return record.deliveries == 0 && record.failure == Failure::none; }

// Joins ascending records to runs, and encodes them.
class PageWriter {
 public:
  struct Fields {
    uint8_t deliveries = 0;
    Failure failure = Failure::none;
    Timestamp due = 0;
    friend bool operator==(const Fields&, const Fields&) = default;
  };

  explicit PageWriter(Offset base) : written_(base), first_(base), end_(base) {}

  void add(Offset first, int64_t count, Fields fields) {
    if (first != end_ || fields != fields_) {
      end_run();
      first_ = first;
      fields_ = fields;
    }
    end_ = first.next(count);
  }

  Bytes finish() {
    end_run();
    return Bytes::copy_of(BytesView(bytes_).first(size_));
  }

 private:
  static constexpr size_t kRunBytesMax = 4 * 2 + protocol::kVarlongBytesMax;  // only the time exceeds two bytes

  // The value is not negative.
  static std::byte* put(std::byte* at, int64_t value) {
    uint64_t bits = static_cast<uint64_t>(value) << 1;
    for (; bits >= 0x80; bits >>= 7) *at++ = static_cast<std::byte>(bits | 0x80);
    *at = static_cast<std::byte>(bits);
    return at + 1;
  }

  void end_run() {
    if (first_ == end_) return;
    ENSURE(size_ + kRunBytesMax <= bytes_.size());
    std::byte* at = put(&bytes_[size_], first_.value() - written_.value());
    at = put(at, end_.value() - first_.value());
    at = put(at, fields_.deliveries);
    at = put(at, static_cast<int64_t>(fields_.failure));
    at = put(at, fields_.due);
    size_ = static_cast<size_t>(at - bytes_.data());
    written_ = end_;
  }

  Offset written_, first_, end_;  // the end of the previous run, and the bounds of the current one
  Fields fields_;
  size_t size_ = 0;
  std::array<std::byte, UnfinishedRecords::kPageOffsets * kRunBytesMax> bytes_;
};

// A record is never finished before it has been read, or while an earlier record of its key is unfinished. One that has
// failed is never delivered again.
bool is_valid_transition(RecordState from, RecordState to) {
  const bool is_waiting_for_time = from == RecordState::delayed || from == RecordState::backing_off;
  const bool is_deliverable = from == RecordState::available || from == RecordState::acquired;
  const bool is_unscheduled = from == RecordState::unread || from == RecordState::behind_key;
  switch (to) {
    case RecordState::unread:
      return false;
    case RecordState::behind_key:
      return from == RecordState::unread;
    case RecordState::delayed:
    case RecordState::backing_off:
    case RecordState::available:
      return is_unscheduled || is_waiting_for_time || is_deliverable;
    case RecordState::acquired:
      return is_deliverable;
    case RecordState::dead:
      return is_unscheduled || from == RecordState::acquired;
    case RecordState::finished:
      return is_waiting_for_time || is_deliverable || from == RecordState::dead;
  }
  return false;
}

}  // namespace

inline size_t UnfinishedRecords::Block::position_of(Offset offset) const {
  if (present == UINT64_MAX) return first + place_in_block(offset);
  return first + static_cast<size_t>(std::popcount(present & (bit_in_block(offset) - 1)));
}

inline std::span<UnfinishedRecords::Block> UnfinishedRecords::blocks_from(Offset offset) {
  const int64_t number = block_number(offset);
  if (blocks_.empty() || number > blocks_.back().number) return {};
  // The newest blocks usually have consecutive numbers.
  const auto tail =
      std::span(blocks_).last(std::min(blocks_.size(), static_cast<size_t>(blocks_.back().number - number) + 1));
  if (tail.front().number >= number) return tail;
  return {std::partition_point(tail.begin(), tail.end(), [&](const Block& one) { return one.number < number; }),
          tail.end()};
}

UnfinishedRecord& UnfinishedRecords::append(Offset offset) {
  ENSURE(all_.empty() || all_.back().offset < offset);
  if (all_.size() == available_.size() * kWordBits) available_.push_back(0);
  ++counts_[static_cast<size_t>(RecordState::unread)];
  if (blocks_.empty() || blocks_.back().number != block_number(offset)) {
    ENSURE(all_.size() <= UINT32_MAX - kWordBits);
    blocks_.push_back({.number = block_number(offset), .first = static_cast<uint32_t>(all_.size())});
  }
  blocks_.back().present |= bit_in_block(offset);
  blocks_.back().unfinished |= bit_in_block(offset);
  constexpr size_t kRecordsAhead = 16;
  prefetch_memory(all_.data() + std::min(all_.size() + kRecordsAhead, all_.capacity()));
  UnfinishedRecord& record = all_.emplace_back();
  record.offset = offset;
  return record;
}

void UnfinishedRecords::set_state(UnfinishedRecord& record, RecordState state) {
  ENSURE(is_valid_transition(record.state, state));
  if ((record.state == RecordState::available) != (state == RecordState::available)) {
    const auto index = static_cast<size_t>(&record - all_.data());
    available_[index / kWordBits] ^= uint64_t{1} << (index % kWordBits);
    first_word_ = std::min(first_word_, index / kWordBits);
  }
  --counts_[static_cast<size_t>(record.state)];
  ++counts_[static_cast<size_t>(state)];
  record.state = state;
  if (state != RecordState::finished) return;
  blocks_from(record.offset).front().unfinished ^= bit_in_block(record.offset);
  note_page(record.offset);
  while (first_ < all_.size() && all_[first_].state == RecordState::finished) ++first_;
}

void UnfinishedRecords::note_change(const UnfinishedRecord& record) {
  if (!is_plain(record)) blocks_from(record.offset).front().is_plain = false;
  note_page(record.offset);
}

inline void UnfinishedRecords::note_page(Offset offset) {
  const int64_t page = offset.value() / kPageOffsets;
  if (page == last_changed_page_) return;
  changed_pages_.insert(page);
  last_changed_page_ = page;
}

void UnfinishedRecords::erase_finished() {
  if (count(RecordState::finished) <= size() / 2) return;
  available_.assign((static_cast<size_t>(size()) + kWordBits - 1) / kWordBits, 0);
  size_t kept = 0;
  std::erase_if(blocks_, [](const Block& block) { return block.unfinished == 0; });
  for (Block& block : blocks_) {
    const auto records = std::span(all_).subspan(block.first, static_cast<size_t>(std::popcount(block.present)));
    block.first = static_cast<uint32_t>(kept);
    block.present = block.unfinished;
    for (const UnfinishedRecord& record : records) {
      if (record.state == RecordState::available) available_[kept / kWordBits] |= uint64_t{1} << (kept % kWordBits);
      if (record.state != RecordState::finished) all_[kept++] = record;
    }
  }
  ENSURE(static_cast<int64_t>(kept) == size());
  all_.resize(kept);
  if (all_.capacity() > 4 * all_.size() + kPageOffsets) all_.shrink_to_fit();
  if (blocks_.capacity() > 4 * blocks_.size() + kWordBits) blocks_.shrink_to_fit();
  counts_[static_cast<size_t>(RecordState::finished)] = 0;
  first_ = first_word_ = 0;
}

std::span<UnfinishedRecord> UnfinishedRecords::from(Offset offset) {
  const auto blocks = blocks_from(offset);
  if (blocks.empty()) return {};
  const size_t position = blocks[0].number == block_number(offset) ? blocks[0].position_of(offset) : blocks[0].first;
  return std::span(all_).subspan(std::max(position, first_));
}

UnfinishedRecord* UnfinishedRecords::find(Offset offset) {
  const auto blocks = blocks_from(offset);
  if (blocks.empty() || blocks[0].number != block_number(offset)) return nullptr;
  return (blocks[0].unfinished & bit_in_block(offset)) == 0 ? nullptr : &all_[blocks[0].position_of(offset)];
}

void UnfinishedRecords::prefetch(Offset offset) {
  const UnfinishedRecord* const record = find(offset);
  if (record == nullptr) return;
  prefetch_memory(&record->offset);
  prefetch_memory(&record->state);  // It may be in the next cache line.
}

UnfinishedRecord* UnfinishedRecords::first_available() {
  if (count(RecordState::available) == 0) return nullptr;
  while (first_word_ + 1 < available_.size() && available_[first_word_] == 0) ++first_word_;
  const size_t index = first_word_ * kWordBits + static_cast<size_t>(std::countr_zero(available_[first_word_]));
  ENSURE(index < all_.size() && all_[index].state == RecordState::available);
  return &all_[index];
}

Status UnfinishedRecords::load(const coordinator::SharePage& page, Offset end) {
  if (page.index < 0 || page.index >= INT64_MAX / kPageOffsets) return Errc::malformed;
  const Offset base(page.index * kPageOffsets);
  if (!all_.empty() && all_.back().offset >= base) return Errc::malformed;
  size_t at = 0;
  const auto read = [&](int64_t& value, int64_t max) {
    return protocol::read_varlong(page.data.view(), at, value) && value >= 0 && value <= max;
  };
  for (int64_t used = 0; at < page.data.size();) {
    int64_t distance = 0, length = 0, deliveries = 0, failure = 0, due = 0;
    if (!read(distance, kPageOffsets - used) || !read(length, kPageOffsets - used - distance) ||
        !read(deliveries, INT8_MAX) || !read(failure, static_cast<int64_t>(Failure::exhausted)) ||
        !read(due, INT64_MAX)) {
      return Errc::malformed;
    }
    for (used += distance; length > 0; --length, ++used) {
      if (base.next(used) >= end) {
        note_page(base);  // Otherwise the rest of the page would apply to the records that get these offsets.
        return ok();
      }
      UnfinishedRecord& record = append(base.next(used));
      record.deliveries = static_cast<uint8_t>(deliveries);
      record.failure = static_cast<Failure>(failure);
      record.due = due;
      blocks_.back().is_plain &= is_plain(record);
    }
  }
  return ok();
}

Bytes UnfinishedRecords::encode(int64_t page) {
  const Offset base(page * kPageOffsets);
  PageWriter writer(base);
  for (const Block& block : blocks_from(base)) {
    const Offset block_base(block.number << kBlockShift);
    if (block_base >= base.next(kPageOffsets)) break;
    for (uint64_t left = block.unfinished; left != 0;) {
      const int place = std::countr_zero(left);
      const Offset offset = block_base.next(place);
      if (block.is_plain) {
        writer.add(offset, std::countr_one(left >> place), {});
        left &= left + bit_in_block(offset);  // The carry clears the run.
      } else {
        const UnfinishedRecord& record = all_[block.position_of(offset)];
        // A delay is not stored, because the next leader finds it in the log.
        writer.add(offset, 1, {record.deliveries, record.failure, record.deliveries == 0 ? 0 : record.due});
        left &= left - 1;
      }
    }
  }
  return writer.finish();
}

std::vector<coordinator::SharePage> UnfinishedRecords::take_changes() {
  std::vector<coordinator::SharePage> pages;
  pages.reserve(changed_pages_.size());
  for (const int64_t page : changed_pages_) pages.push_back({page, encode(page)});
  changed_pages_.clear();
  last_changed_page_ = -1;
  return pages;
}

}  // namespace millrace::queues
