#include "broker/queues/dead_letters.h"

#include <algorithm>
#include <array>
#include <string>

namespace millrace::queues {

namespace {

constexpr std::string_view kLetterHeaderPrefix = "__dlq.errors.";

// Finds the records of ascending offsets.
class RecordFinder {
 public:
  explicit RecordFinder(RecordSource& log) : reader_(log, /*committed=*/false) {}

  // The result is valid until the next call.
  Result<std::optional<protocol::RecordView>> find(Offset offset) {
    std::optional<protocol::RecordView> none;
    const Result<bool> found = reader_.seek(offset);
    if (!found && found.error().code == Errc::offset_out_of_range) return none;
    if (!found) return found.error();
    if (!*found) return Errc::would_block;  // A new leader's high watermark has not caught up.
    if (reader_.header().base_offset != base_) {
      TRY_ASSIGN(const BytesView records, reader_.batch().records());
      cursor_ = protocol::RecordCursor(records);
      base_ = reader_.header().base_offset;
    }
    for (protocol::RecordCursor ahead = cursor_; !ahead.at_end(); cursor_ = ahead) {
      TRY_ASSIGN(const protocol::RecordView record, ahead.next());
      if (base_.next(record.offset_delta) == offset) return std::optional(record);
      if (base_.next(record.offset_delta) > offset) break;
    }
    return none;
  }

  protocol::Codec codec() { return static_cast<protocol::Codec>(reader_.header().codec()); }  // of the last result
  bool is_exhausted() const { return reader_.is_exhausted(); }

 private:
  BatchReader reader_;
  protocol::RecordCursor cursor_{BytesView()};
  Offset base_ = kNoOffset;
};

size_t copy_bytes(const protocol::RecordView& record) {
  return record.key.value_or(BytesView()).size() + record.value.value_or(BytesView()).size() + record.headers.size();
}

void add_letter(protocol::RecordBatchBuilder& batch, const DeadRecord& dead, const protocol::RecordView& copy,
                const LetterOptions& options) {
  std::vector<protocol::RecordHeader> headers = *protocol::read_headers(copy);
  // A producer must not be able to pass its own headers off as the broker's.
  std::erase_if(headers, [](const auto& header) { return as_text(header.name).starts_with(kLetterHeaderPrefix); });
  std::array<std::pair<std::string, std::string>, 6> own{{
      {"topic", std::string(options.topic)},
      {"partition", std::to_string(options.partition.value())},
      {"offset", std::to_string(dead.offset.value())},
      {"group", std::string(options.group)},
      {"delivery.count", std::to_string(dead.deliveries)},
      {"message", dead.failure == Failure::rejected ? "Offset rejected by client."
                                                    : "Offset delivery count exceeded the threshold."},
  }};
  for (auto& [name, value] : own) {
    name.insert(0, kLetterHeaderPrefix);
    headers.push_back({as_bytes(name), as_bytes(value)});
  }
  batch.add(options.now, copy.key, copy.value, headers);
}

// The record may fit with the codec that its producer has used.
Letters build_large_letter(const DeadRecord& dead, const protocol::RecordView& copy, protocol::Codec codec,
                           const LetterOptions& options) {
  protocol::RecordBatchBuilder with_copy(codec), without_copy;
  add_letter(with_copy, dead, copy, options);
  if (Bytes batch = with_copy.build(); batch.size() <= options.batch_bytes_max) return {std::move(batch), 1};
  add_letter(without_copy, dead, {}, options);
  return {.batch = without_copy.build(), .count = 1, .lacks_large_copy = true};
}

}  // namespace

Result<Letters> build_letters(RecordSource& log, std::span<const DeadRecord> records, const LetterOptions& options) {
  constexpr size_t kOwnBytesMax = 280;  // of a letter, besides the copy and the two names
  constexpr size_t kSharedBatchBytesMax = 512 << 10;
  const size_t own_bytes = kOwnBytesMax + options.group.size() + options.topic.size();
  protocol::RecordBatchBuilder batch;
  RecordFinder finder(log);
  size_t count = 0;
  for (; count < records.size() && !finder.is_exhausted(); ++count) {
    protocol::RecordView copy;
    if (options.copies) {
      if (count > 0 && records[count].offset < records[count - 1].offset) break;
      const auto found = finder.find(records[count].offset);
      if (!found && count == 0) return found.error();
      if (!found) break;
      copy = found->value_or(copy);
      if (count == 0 && protocol::kBatchHeaderBytes + own_bytes + copy_bytes(copy) > options.batch_bytes_max)
        return build_large_letter(records[0], copy, finder.codec(), options);
    }
    if (count > 0 &&
        batch.size_bytes() + own_bytes + copy_bytes(copy) > std::min(options.batch_bytes_max, kSharedBatchBytesMax))
      break;
    add_letter(batch, records[count], copy, options);
  }
  return Letters{batch.build(), count};
}

}  // namespace millrace::queues
