#include "tests/sim/truth.h"

#include <algorithm>
#include <cstdlib>

#include "broker/protocol/batch_header.h"
#include "broker/protocol/record_batch.h"
#include "broker/storage/batch/intact_batches.h"

namespace millrace::sim {

std::string to_string(const Place& place) { return place.first + "-" + std::to_string(place.second); }

StoredRange stored_in(const Bytes& batches, int64_t from, bool is_compacted) {
  StoredRange range{.records = {}, .end = from};
  if (batches.size() < protocol::kBatchHeaderBytes) return range;
  const Offset first = protocol::BatchHeader::decode(batches.data()).base_offset;
  if (first.value() > from && !is_compacted) return range;  // damaged
  const storage::IntactBatches intact = storage::find_intact(batches.view(), first);
  for (size_t at = 0; at < intact.bytes;) {
    const auto header = protocol::BatchHeader::decode(batches.data() + at);
    const size_t size = header.total_bytes();
    protocol::RecordCursor records(
        batches.view().subspan(at + protocol::kBatchHeaderBytes, size - protocol::kBatchHeaderBytes));
    while (!records.at_end()) {
      const auto record = records.next();
      ENSURE(record);
      const auto headers = protocol::read_headers(*record);
      // The brokers' own tombstones have no header.
      const BytesView name = record->value ? *record->value : headers->empty() ? BytesView() : headers->front().name;
      range.records.push_back({header.base_offset.next(record->offset_delta).value(), std::string(as_text(name)),
                               header.leader_epoch.value(), header.base_timestamp + record->timestamp_delta});
    }
    range.end = header.next_offset().value();
    at += size;
  }
  return range;
}

Value Value::parse(const std::string& text) {
  char* rest = nullptr;
  Value value;
  value.producer = std::strtoll(text.c_str(), &rest, 10);
  value.number = std::strtoll(*rest == ':' ? rest + 1 : rest, nullptr, 10);
  return value;
}

std::string Value::due_header(Timestamp written) const {
  if (delay_ms() > 0) return std::to_string(written + delay_ms());
  return number % 101 == 7 ? "tomorrow" : "";
}

bool History::lacks(int64_t offset, int32_t in_epoch) const {
  if (in_epoch > epoch) return false;  // a later leader replaced uncommitted records
  if (offset >= end) return in_epoch < epoch;
  const auto next = epochs.upper_bound(offset);
  return next != epochs.begin() && std::prev(next)->second != in_epoch;  // before the first epoch: retention took it
}

Truth::GivenUp Truth::begin_anew(const Place& place, History history) {
  GivenUp given_up{.from = history.end};
  std::erase_if(values_[place], [&](const auto& entry) {
    const Stored& stored = entry.second;
    if (!history.lacks(stored.offset, stored.epoch)) return false;
    given_up.from = std::min(given_up.from, stored.offset);
    const Value value = Value::parse(stored.value);
    offsets_.erase({place, value});
    given_up.acknowledged += acked_.erase({place, value});
    const auto newest = newest_.find({place, value.key()});
    // Compaction may have removed older records of the key in favour of this one. The next record counts.
    if (newest != newest_.end() && newest->second.first == stored.offset) newest->second = {history.end - 1, Value()};
    return true;
  });
  for (auto at = newest_.lower_bound({place, ""}); at != newest_.end() && at->first.first == place; ++at) {
    if (at->second.first >= history.end) at->second = {history.end - 1, Value()};  // from an earlier history
  }
  histories_[place].push_back(std::move(history));
  return given_up;
}

// Only the newest history counts. It may contain records that an earlier one had given up.
bool Truth::is_given_up(const Place& place, int64_t offset, int32_t epoch) const {
  const auto found = histories_.find(place);
  return found != histories_.end() && found->second.back().lacks(offset, epoch);
}

size_t Truth::histories(const Place& place) const {
  const auto found = histories_.find(place);
  return found == histories_.end() ? 0 : found->second.size();
}

void Truth::note(const Place& place, const Stored& stored, const std::string& where) {
  const auto& [offset, value, epoch, time] = stored;
  if (is_given_up(place, offset, epoch)) return;
  const auto [at, is_new] = values_[place].try_emplace(offset, stored);
  if (!is_new && at->second.value == value) return;  // clients see most records many times
  const std::string here = to_string(place) + " offset " + std::to_string(offset);
  if (!is_new) {
    return trace_.violation("one value per offset", where + ": " + here + " was " + at->second.value + ", is " + value);
  }
  const Value parsed = Value::parse(value);
  auto& newest = newest_[{place, parsed.key()}];
  newest = std::max(newest, {offset, parsed});
  const int64_t from = known_from_[place];
  const auto [mine, is_first] = offsets_.try_emplace({place, parsed}, offset);
  if (!is_first && std::min(mine->second, offset) < from) {
    trace_.count("batches that came again after their producer was forgotten");
    mine->second = std::max(mine->second, offset);
  } else if (!is_first) {
    return trace_.violation("no duplicates",
                            where + ": " + here + " holds " + value + ", as does " + std::to_string(mine->second));
  }
  const auto same = [&](const auto& entry) {
    return entry.first.first == place && entry.first.second.producer == parsed.producer && entry.second >= from;
  };
  const auto next = std::next(mine);
  if (offset < from) return;
  const bool after = next != offsets_.end() && same(*next) && next->second < offset;
  const bool before = mine != offsets_.begin() && same(*std::prev(mine)) && std::prev(mine)->second > offset;
  if (after || before) {
    const auto& other = after ? *next : *std::prev(mine);
    trace_.violation("order per producer", where + ": " + here + " holds " + value + ", but " +
                                               other.first.second.to_string() + " is at " +
                                               std::to_string(other.second));
  }
}

const Stored* Truth::find(const Place& place, const Value& value) const {
  const auto found = offsets_.find({place, value});
  return found == offsets_.end() ? nullptr : &values_.at(place).at(found->second);
}

Timestamp Truth::newest_between(const Place& place, int64_t from, int64_t below) const {
  Timestamp newest = kNoTimestamp;
  const auto known = values_.find(place);
  if (known == values_.end()) return newest;
  for (auto at = known->second.lower_bound(from); at != known->second.end() && at->first < below; ++at) {
    newest = std::max(newest, at->second.time);
  }
  return newest;
}

void Truth::started_over(const Place& place, int64_t at) {
  int64_t& from = known_from_[place];
  from = std::max(from, at);
}

bool Truth::may_be_forgotten(const Place& place, const Value& value) const {
  const auto at = offsets_.find({place, value});
  const auto from = known_from_.find(place);
  return at != offsets_.end() && from != known_from_.end() && at->second < from->second;
}

void Truth::acknowledged(const Place& place, const Stored& stored) {
  ++acked_count_;
  if (is_given_up(place, stored.offset, stored.epoch)) return;
  acked_[{place, Value::parse(stored.value)}] = stored.offset;
  note(place, stored, "acknowledgement");
}

void Truth::expect_all_acknowledged_in(const Place& place, const std::map<int64_t, Stored>& content, int64_t from,
                                       const std::string& where) {
  for (auto at = acked_.lower_bound({place, {INT64_MIN, INT64_MIN}}); at != acked_.end() && at->first.first == place;
       ++at) {
    if (at->second < from) continue;
    const auto found = content.find(at->second);
    if (found != content.end() && found->second.value == at->first.second.to_string()) continue;
    return trace_.violation("no acknowledged record is lost", where + ": " + to_string(place) + " offset " +
                                                                  std::to_string(at->second) + " lacks " +
                                                                  at->first.second.to_string());
  }
}

void Truth::expect_newest_in(const Place& place, const std::map<std::string, int64_t>& newest, Deleted deleted,
                             const std::string& where) {
  for (auto at = newest_.lower_bound({place, ""}); at != newest_.end() && at->first.first == place; ++at) {
    const auto& [offset, value] = at->second;
    if (value == Value()) continue;  // given up
    const auto found = newest.find(at->first.second);
    if (found != newest.end() && found->second == offset) continue;
    const bool is_gone = found == newest.end();
    if (value.deletes() && (deleted == Deleted::may_be_old || (is_gone && deleted == Deleted::may_be_gone))) continue;
    trace_.violation("compaction keeps the newest record of each key",
                     where + ": " + to_string(place) + " has " +
                         (is_gone ? "nothing" : "offset " + std::to_string(found->second)) +
                         " of the key whose newest record is " + value.to_string() + " at " + std::to_string(offset));
  }
}

}  // namespace millrace::sim
