#pragma once

#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "broker/queues/response_batches.h"
#include "broker/queues/share_partition.h"

namespace millrace::queues {

using Offsets = std::vector<int64_t>;

inline Offsets offsets_from(int64_t first, int64_t below) {
  Offsets all;
  for (; first < below; ++first) all.push_back(first);
  return all;
}

struct TestRecord {
  std::optional<std::string> key{};
  std::optional<std::string> due{};  // the header "due"
  std::string value = "value";
};

class TestLog final : public RecordSource {
 public:
  TestLog() { epochs.assign(LeaderEpoch(0), Offset(0)); }

  void append(const std::vector<TestRecord>& records, Timestamp time, protocol::RecordBatchBuilder builder) {
    for (const TestRecord& one : records) {
      std::vector<protocol::RecordHeader> headers;
      if (one.due) headers.push_back({as_bytes("due"), as_bytes(*one.due)});
      builder.add(time, one.key ? std::optional(as_bytes(*one.key)) : std::nullopt, as_bytes(one.value), headers);
    }
    Bytes batch = builder.build();
    protocol::set_base_offset(batch.mutable_data(), end);
    protocol::set_leader_epoch(batch.mutable_data(), epochs.latest());
    end = end.next(static_cast<int64_t>(records.size()));
    batches[end] = batch;
  }

  // Leaves only `kept` of the batch that has `offset`.
  void compact(int64_t offset, const Offsets& kept) {
    std::vector<AcquiredRange> ranges;
    for (const int64_t one : kept) ranges.push_back({Offset(one), Offset(one)});
    BatchReader reader(*this, false);
    ASSERT_TRUE(*reader.seek(Offset(offset)));
    ResponseBatches part;
    ASSERT_TRUE(part.add_part(reader.batch(), ranges));
    batches[reader.header().next_offset()] = part.build();
  }

  void elect(int32_t epoch, int64_t log_end) {
    end = Offset(log_end);
    batches.erase(batches.upper_bound(end), batches.end());
    epochs.assign(LeaderEpoch(epoch), end);
  }

  Result<LogBounds> bounds(bool committed) override {
    return LogBounds{start, committed ? std::min(end, stable) : end, end};
  }
  Result<LogRead> read(Offset from, size_t bytes_max, bool committed) override {
    if (from < start) return Errc::offset_out_of_range;
    if (from >= unreadable) return Errc::io;
    const Offset below = std::min(bounds(committed)->readable, unreadable);
    std::string bytes;
    for (auto at = batches.upper_bound(from); at != batches.end() && at->first <= below; ++at) {
      if (!bytes.empty() && bytes.size() + at->second.size() > bytes_max) break;
      bytes += at->second.text();
    }
    return LogRead{Bytes::copy_of(bytes), committed ? aborted : std::vector<storage::AbortedTransaction>()};
  }
  Result<storage::EpochEndOffset> end_of(LeaderEpoch epoch) override { return epochs.end_offset(epoch, end); }
  LeaderEpoch epoch_at(Offset offset) override { return epochs.at(offset); }

  std::map<Offset, Bytes> batches;  // by the offset that follows
  Offset start{0}, end{0}, stable{INT64_MAX}, unreadable{INT64_MAX};
  storage::LeaderEpochs epochs;
  std::vector<storage::AbortedTransaction> aborted;
};

// A share partition with its log and its stored state.
class ShareTest : public testing::Test {
 protected:
  using Type = AcknowledgeType;
  using Code = protocol::ErrorCode;

  ShareTest() { load(); }

  void produce(const std::vector<TestRecord>& records,
               protocol::RecordBatchBuilder builder = protocol::RecordBatchBuilder()) {
    log_.append(records, now_.wall_ms, std::move(builder));
  }
  void produce(size_t count) { produce(std::vector<TestRecord>(count)); }
  void pass(int64_t ms) { now_ = {now_.monotonic + std::chrono::milliseconds(ms), now_.wall_ms + ms}; }

  void store() {
    const StoredState changes = share_->take_changes();
    head_ = changes.head;
    for (const coordinator::SharePage& page : changes.pages) {
      pages_[page.index] = page.data;
      if (page.data.empty()) pages_.erase(page.index);
    }
  }
  void load() {
    StoredState stored{head_};
    for (const auto& [index, data] : pages_) stored.pages.push_back({index, data});
    ASSERT_TRUE(share_.emplace(log_, config_, counters_, cached_bytes_, 7).load(stored, now_).has_value());
  }
  void fail_over() {
    store();
    load();
  }

  // Fetches as a client does, and checks that each acquired offset comes with its record.
  Offsets fetch(const std::string& member, FetchBudget budget) {
    last_ = *share_->acquire(member, budget, INT64_MAX, now_);
    if (last_.lock != 0) share_->deliver(last_.lock, now_);
    Offsets acquired, sent;
    for (const AcquiredRange& range : last_.ranges) {
      for (Offset at = range.first; at <= range.last; at = at.next()) acquired.push_back(at.value());
    }
    const std::vector<protocol::Record> records = *protocol::read_batches(last_.batches);
    for (const protocol::Record& record : records) sent.push_back(record.offset.value());
    EXPECT_EQ(std::adjacent_find(sent.begin(), sent.end(), std::greater_equal<>()), sent.end());
    EXPECT_TRUE(std::is_sorted(acquired.begin(), acquired.end()) &&
                std::includes(sent.begin(), sent.end(), acquired.begin(), acquired.end()));
    return acquired;
  }
  Offsets fetch(const std::string& member = "a", int64_t records = 500) {
    return fetch(member, {records, 1 << 20, false});
  }

  Code acknowledge(const Offsets& offsets, Type type = Type::accept, const std::string& member = "a") {
    std::vector<Acknowledgement> all;
    for (const int64_t one : offsets) all.push_back({Offset(one), Offset(one), {static_cast<int8_t>(type)}});
    return share_->acknowledge(member, all, now_).code;
  }
  ShareGauges gauges() const {
    ShareGauges all;
    share_->add_to(all);
    return all;
  }

  TestLog log_;
  const std::shared_ptr<ShareConfig> config_ = std::make_shared<ShareConfig>();
  ShareCounters counters_;
  std::atomic<int64_t> cached_bytes_{0};
  Now now_{TimePoint(), 1'800'000'000'000};
  coordinator::ShareHead head_{.end = Offset(0)};
  std::map<int64_t, Bytes> pages_;
  std::optional<SharePartition> share_;
  Acquired last_;
};

}  // namespace millrace::queues
