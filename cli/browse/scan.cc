#include "cli/browse/scan.h"

#include <algorithm>

namespace millrace::browse {
namespace {

constexpr Duration kPageTime = std::chrono::seconds(2), kTailTime = std::chrono::milliseconds(500);
constexpr Duration kResponseTime = std::chrono::milliseconds(200);  // to use a response that comes late
constexpr size_t kPageBytesMax = size_t{64} << 20;
constexpr size_t kBytesBetweenClocks = size_t{16} << 10;
constexpr size_t kLineBytesMax = size_t{32} << 10;
constexpr size_t kFetchPartitionsMax = 128;
constexpr int64_t kResponseKibMax = 4000, kWindowKibMin = 64, kWindowKibMax = 1024;
constexpr int64_t kGrowth = 4;

// For each batch, the highest known timestamp at its start. A record counts as at least that new, because one late
// record would otherwise keep all newer records before it off the first pages.
std::vector<Timestamp> time_floors(const std::vector<Batch>& batches) {
  std::vector<Timestamp> floors;
  Timestamp highest = INT64_MIN;
  for (const Batch& batch : batches) {
    floors.push_back(highest);
    if (batch.bytes.size() < protocol::kBatchHeaderBytes) continue;
    const protocol::BatchHeader header = protocol::BatchHeader::decode(batch.bytes.data());
    if (header.has(protocol::kControlBit)) continue;
    if (header.base_timestamp <= header.max_timestamp) floors.back() = std::max(highest, header.base_timestamp);
    highest = std::max(highest, header.max_timestamp);
  }
  return floors;
}

class Scan {
 public:
  Scan(TopicSource& source, Registry* registry, const Query& query, Cursor& cursor, Notes& notes)
      : source_(source),
        query_(query),
        notes_(notes),
        is_backward_(cursor.order == Order::newest),
        decoder_(registry, query.topic, query.key_format, query.value_format) {
    for (Lane& lane : cursor.lanes) runners_.push_back({lane});
  }

  Result<Page> run() {
    const TimePoint end = source_.clock().now() + (query_.order == Order::tail ? kTailTime : kPageTime);
    do {
      const std::vector<Runner*> chosen = choose();
      if (chosen.empty()) break;
      TRY(fetch(chosen, end));
    } while (!is_spent(end));
    const int64_t horizon = lowest_rank();
    while (!matches_.empty() && matches_.rbegin()->first > horizon) displace_last();
    for (auto& [rank, match] : matches_) {
      if (match.is_undecided)
        notes_.add("A transaction is open, so the newest records may be aborted without being marked.");
      page_.rows.push_back(std::move(match.row));
    }
    return std::move(page_);
  }

 private:
  // A lane during this page.
  struct Runner {
    Lane& lane;
    int64_t matched = kNoRank;  // the rank of its last match; later ones get no lower rank
    bool rests = false;
  };
  struct Match {
    Runner* runner;
    Row row;
    bool is_undecided;
  };

  bool is_spent(TimePoint end) const { return page_.scanned_bytes >= kPageBytesMax || source_.clock().now() >= end; }
  bool has_room_for(int64_t rank) const { return matches_.size() < query_.limit || rank < matches_.rbegin()->first; }
  bool can_run(const Runner& runner) const {
    const Lane& lane = runner.lane;
    return !runner.rests && lane.low < lane.high && has_room_for(lane.rank) && !source_.has_failed(lane.partition);
  }

  int64_t lowest_rank() const {
    int64_t lowest = INT64_MAX;
    for (const Runner& runner : runners_) {
      if (can_run(runner)) lowest = std::min(lowest, runner.lane.rank);
    }
    return lowest;
  }

  TopicSource::Ask ask_for(const Lane& lane) const {
    int64_t from = lane.low;
    if (is_backward_) {
      const int64_t stable = source_.bounds(lane.partition).stable;  // no fetch crosses it
      from = std::max({lane.low, lane.high - lane.stride, stable < lane.high ? stable : 0});
    }
    return {lane.partition, from, static_cast<int32_t>(lane.fetch_kib << 10)};
  }

  // The lane with the lowest rank, and others that fit the same request.
  std::vector<Runner*> choose() {
    const int64_t horizon = lowest_rank();
    std::vector<Runner*> ready, chosen;
    for (Runner& runner : runners_) {
      // What a lane reads beyond a match is in vain if the page ends before the other lanes get there.
      if (can_run(runner) && runner.matched <= horizon) ready.push_back(&runner);
    }
    std::ranges::stable_sort(ready, {}, [](const Runner* runner) { return runner->lane.rank; });
    int64_t kib = 0;
    for (Runner* const runner : ready) {
      if (!source_.fit_one_request(ask_for(ready.front()->lane), ask_for(runner->lane))) continue;
      kib += runner->lane.fetch_kib;
      if (kib > kResponseKibMax || chosen.size() == kFetchPartitionsMax) break;
      chosen.push_back(runner);
    }
    return chosen;
  }

  Status fetch(const std::vector<Runner*>& chosen, TimePoint end) {
    std::vector<TopicSource::Ask> asks;
    for (const Runner* const runner : chosen) asks.push_back(ask_for(runner->lane));
    reader_ = {};  // A large response needs its memory.
    TRY_ASSIGN(const auto answers, source_.fetch(asks));
    stop_at_ = std::max(end, source_.clock().now() + kResponseTime);
    bool has_batches = false;
    for (size_t i = 0; i < chosen.size() && !(has_batches && is_spent(stop_at_)); ++i) {
      const auto answer = answers.find(asks[i].partition);
      if (answer == answers.end()) continue;
      Lane& lane = chosen[i]->lane;
      const std::vector<Batch> batches = batches_of(answer->second, asks[i].offset);
      if (batches.empty()) {
        lane.fetch_kib = std::min(lane.fetch_kib * kGrowth, kFetchKibMax);
        continue;
      }
      has_batches = true;
      lane.silences = 0;
      if (can_run(*chosen[i])) read_window(*chosen[i], asks[i].offset, batches);
    }
    // Kafka may read tiered storage only for the first partition, so the response says nothing about the others.
    if (!has_batches && answers.contains(asks.front().partition))
      count_silence(chosen.front()->lane, asks.front().offset);
    return ok();
  }

  void count_silence(Lane& lane, int64_t from) {
    lane.silences = std::min(lane.silences + 1, kSilencesMax);
    if (lane.silences < kSilencesMax) return;
    note_skipped(lane, from, lane.high, "the leader sends no records for them");
    pass(lane, from, lane.high);
    lane.stride = std::min(lane.stride * kGrowth, kStrideMax);
  }

  void note_skipped(const Lane& lane, int64_t begin, int64_t end, std::string_view why) {
    const std::string first = std::to_string(begin), partition = " of partition " + std::to_string(lane.partition);
    notes_.add(sentence(end - begin == 1
                            ? "Offset " + first + partition + " was skipped"
                            : "Offsets " + first + " to " + std::to_string(end - 1) + partition + " were skipped",
                        why));
  }

  // Advances the lane beyond these offsets.
  void pass(Lane& lane, int64_t begin, int64_t end) const {
    (is_backward_ ? lane.high : lane.low) = std::clamp(is_backward_ ? begin : end, lane.low, lane.high);
  }

  // Plans a larger fetch, for a log that is as dense as these batches.
  void widen(Lane& lane, int64_t from, const std::vector<Batch>& batches) const {
    size_t bytes = 0, largest = 0;
    for (const Batch& batch : batches) {
      bytes += batch.bytes.size();
      largest = std::max(largest, batch.bytes.size());
    }
    const int64_t share = std::clamp(kResponseKibMax / std::ssize(runners_), kWindowKibMin, kWindowKibMax);
    const int64_t window_kib = std::min(lane.fetch_kib * kGrowth, share);
    const auto offsets = static_cast<double>(batches.back().end - std::min(from, batches.front().begin));
    const double stride = offsets * static_cast<double>(window_kib << 10) / static_cast<double>(bytes);
    lane.stride = static_cast<int64_t>(std::clamp(stride, 1.0, static_cast<double>(kStrideMax)));
    // The density varies, and a window may begin at the end of a batch.
    lane.fetch_kib = std::min(window_kib + window_kib / 8 + static_cast<int64_t>(largest >> 10), kFetchKibMax);
  }

  void read_window(Runner& runner, int64_t from, const std::vector<Batch>& batches) {
    Lane& lane = runner.lane;
    const int64_t width = lane.high - from, missing = lane.high - batches.back().end;
    if (is_backward_ && missing > 0) {
      widen(lane, from, batches);
      lane.stride = std::min({lane.stride, missing, width / 2});
      return;
    }
    const bool is_gap = batches.front().begin >= lane.high;
    const std::vector<Timestamp> floors = is_backward_ ? time_floors(batches) : std::vector<Timestamp>();
    for (size_t i = 0; i < batches.size(); ++i) {
      const Batch& batch = batches[is_backward_ ? batches.size() - 1 - i : i];
      if (batch.begin >= lane.high || batch.end <= lane.low) continue;
      if (is_backward_) time_floor_ = floors[batches.size() - 1 - i];
      if (!read_batch(runner, batch) || is_spent(stop_at_)) return;
    }
    pass(lane, from, batches.back().end);
    widen(lane, from, batches);
    if (is_gap) lane.stride = std::min(width, kStrideMax / kGrowth) * kGrowth;
  }

  // These two return whether the lane goes on.
  bool read_batch(Runner& runner, const Batch& batch) {
    const Status opened = reader_.open(batch);
    page_.scanned_bytes += reader_.bytes();
    if (!opened) {
      note_skipped(runner.lane, batch.begin, batch.end, opened.error().context);
    } else if (!reader_.read(is_backward_, [&](const Record& record) { return read_record(runner, record); })) {
      return false;
    }
    pass(runner.lane, batch.begin, batch.end);
    return true;
  }

  bool read_record(Runner& runner, const Record& record) {
    Lane& lane = runner.lane;
    if (record.offset < lane.low || record.offset >= lane.high) return true;
    ++page_.scanned_records;
    lane.rank = std::max(runner.matched, is_backward_ ? ~std::max(record.timestamp, time_floor_) : record.timestamp);
    if (!query_.filter || query_.filter(record.view, decoder_, notes_)) {
      if (!has_room_for(lane.rank)) {
        rest_at(runner, record.offset, lane.rank);
        return false;
      }
      if (matches_.size() == query_.limit) displace_last();
      runner.matched = lane.rank;
      Row row = query_.detail == Detail::line ? make_line_row(lane.partition, record, decoder_, kLineBytesMax)
                                              : make_row(lane.partition, record, decoder_, kPreview);
      matches_.emplace(lane.rank,
                       Match{&runner, std::move(row), record.offset >= source_.bounds(lane.partition).stable});
    }
    pass(lane, record.offset, record.offset + 1);
    // The clock is slower than the search of a small record. With a schema, however, any record can take long.
    unclocked_bytes_ +=
        1 + record.view.key.value_or(BytesView()).size() + record.view.value.value_or(BytesView()).size();
    if (!decoder_.has_met_schema() && unclocked_bytes_ < kBytesBetweenClocks) return true;
    unclocked_bytes_ = 0;
    return source_.clock().now() < stop_at_;
  }

  void rest_at(Runner& runner, int64_t offset, int64_t rank) const {
    (is_backward_ ? runner.lane.high : runner.lane.low) = is_backward_ ? offset + 1 : offset;
    runner.lane.rank = rank;
    runner.rests = true;
  }

  void displace_last() {
    const auto last = std::prev(matches_.end());
    rest_at(*last->second.runner, last->second.row.offset, last->first);
    matches_.erase(last);
  }

  TopicSource& source_;
  const Query& query_;
  Notes& notes_;
  const bool is_backward_;
  Decoder decoder_;
  BatchReader reader_;
  std::vector<Runner> runners_;
  std::multimap<int64_t, Match> matches_;  // by rank, and then in the order of their arrival
  TimePoint stop_at_;                      // for the current response
  Timestamp time_floor_ = INT64_MIN;       // of the current batch
  size_t unclocked_bytes_ = 0;
  Page page_;
};

}  // namespace

Result<Page> scan(TopicSource& source, Registry* registry, const Query& query, Cursor& cursor, Notes& notes) {
  return Scan(source, registry, query, cursor, notes).run();
}

}  // namespace millrace::browse
