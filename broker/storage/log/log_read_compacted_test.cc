#include "broker/storage/compaction/log_cleaner_test_support.h"

namespace millrace::storage {
namespace {

// Tests reads of a compacted log by clients. Some clients request the same offset for ever if an answer has no new
// record.
class LogReadCompacted : public CleanerTest {
 protected:
  Result<ReadInfo> fetch(int64_t from, size_t copied_bytes_max = SIZE_MAX) {
    return log().read(Offset(from), {.below = below_.value_or(log().log_end()),
                                     .bytes_max = 1,
                                     .at_least_one = true,
                                     .copied_bytes_max = copied_bytes_max,
                                     .skips_to_record = true});
  }
  // Returns the first record at or after `from` in the answer; -1: there is none.
  int64_t first_record(int64_t from, size_t copied_bytes_max = SIZE_MAX) {
    const auto info = fetch(from, copied_bytes_max);
    if (!info) return -2;
    EXPECT_TRUE(info->has_record);
    const Bytes bytes = bytes_of(*info);
    const auto decoded = protocol::read_batch(bytes);
    if (!decoded) return -3;
    for (const protocol::Record& record : *decoded) {
      if (record.offset.value() >= from) return record.offset.value();
    }
    return -1;
  }
  void expect_each_read_finds_the_next_record() {
    const Records left = records();
    for (int64_t from = 0; from <= left.rbegin()->first; ++from) {
      ASSERT_EQ(first_record(from), left.lower_bound(from)->first) << from;
      ASSERT_EQ(first_record(from, 0), left.lower_bound(from)->first) << from << ", as a range of the file";
    }
    for (int64_t from = left.rbegin()->first; from >= 0; --from) {
      ASSERT_EQ(first_record(from), left.lower_bound(from)->first) << from << ", backwards";
    }
  }
  std::optional<Offset> below_;
};

TEST_F(LogReadCompacted, each_answer_has_a_record_that_the_client_asks_for) {
  for (const auto codec : {protocol::Codec::none, protocol::Codec::lz4}) {
    fresh_disk(1);
    appended_.clear();
    for (int i = 0; i < 60; ++i) {
      const std::string name = std::to_string(i);
      // Every seventh batch keeps its middle record. The others lose all records.
      put({{"a", name}, {i % 7 == 0 ? "stays-" + name : "b", name}, {"c", name}}, {.codec = codec});
      if (i == 30) put({{"idempotent", name}}, {.producer = 7, .sequence = 0});
      if (i == 31) put({{"idempotent", name}}, {.producer = 7, .sequence = 1});
    }
    roll();
    clean();
    ASSERT_GT(files_ending(".log").size(), 2u);
    expect_each_read_finds_the_next_record();
    close_and_reopen();
    expect_each_read_finds_the_next_record();
  }
}

TEST_F(LogReadCompacted, a_client_that_reads_to_the_end_gets_there_when_no_record_follows) {
  put({{"a", "1"}, {"b", "1"}});
  put({{"c", "1"}});
  const int64_t end = log().log_end().value();
  for (int i = 0; i < 40; ++i) put({{"gone", std::to_string(i)}});
  below_ = log().log_end();
  put({{"gone", "at last"}});
  roll();
  clean();
  for (int64_t from = end; from < below_->value(); ++from) {
    const auto info = fetch(from);
    ASSERT_TRUE(info);
    const Bytes bytes = bytes_of(*info);
    ASSERT_GE(bytes.size(), protocol::kBatchHeaderBytes) << from;
    const auto header = protocol::BatchHeader::decode(bytes.data());
    EXPECT_EQ(header.record_count, 0);
    EXPECT_FALSE(info->has_record);
    EXPECT_GT(header.next_offset(), Offset(from)) << "its position moves on";
    EXPECT_LE(header.next_offset(), *below_) << "what is not committed stays unseen";
  }
}

TEST_F(LogReadCompacted, records_that_come_behind_a_gap_are_found_from_within_it) {
  put({{"a", "1"}});
  for (int i = 0; i < 40; ++i) put({{"b", std::to_string(i)}});
  put({{"b", std::nullopt}});
  roll();
  clean();
  clock_.advance(std::chrono::seconds(2));
  put({{"c", "1"}});
  roll();
  clean();
  clean();
  expect_each_read_finds_the_next_record();
  const int64_t next = log().log_end().value();
  put({{"d", "1"}});
  EXPECT_EQ(first_record(next), next);
  expect_each_read_finds_the_next_record();
}

// A read may fail, because another replica has the records. It may not skip any of them.
TEST_F(LogReadCompacted, no_flipped_bit_of_a_header_hides_a_record) {
  for (int i = 0; i < 9; ++i) put({{"a", std::to_string(i)}, {i % 3 == 0 ? "b" + std::to_string(i) : "c", "1"}});
  roll();
  const Offset end = log().log_end();
  put({{"d", "1"}});
  clean();
  std::vector<uint64_t> headers;
  uint64_t position = 0;
  for_each_batch([&](const protocol::BatchHeader& header, const Bytes&) {
    if (header.base_offset < end) headers.push_back(position);
    position += header.total_bytes();
  });
  const Records left = records();
  const std::string file = files_ending(".log").front();
  int failures = 0;
  for (const uint64_t header : headers) {
    for (uint64_t bit = 8 * header; bit < 8 * (header + protocol::kBatchHeaderBytes); ++bit) {
      disk_.flip_bit(file, bit);
      close_and_reopen();
      for (int64_t from = 0; from <= left.rbegin()->first; ++from) {
        const int64_t found = first_record(from);
        const bool has_failed = found == -2;
        failures += has_failed ? 1 : 0;
        EXPECT_TRUE(has_failed || found == left.lower_bound(from)->first) << from << ", bit " << bit;
      }
      disk_.flip_bit(file, bit);
    }
  }
  EXPECT_GT(failures, 0);
}

TEST_F(LogReadCompacted, a_batch_that_claims_the_offsets_of_later_ones_is_damage) {
  for (int i = 0; i < 20; ++i) put({{i % 7 == 3 ? "stays-" + std::to_string(i) : "a", std::to_string(i)}});
  roll();
  clean();
  for (int i = 0; i < 100; ++i) put({{"b", std::to_string(i)}});
  std::vector<protocol::BatchHeader> batches;
  for_each_batch([&](const protocol::BatchHeader& header, const Bytes&) { batches.push_back(header); });
  ASSERT_EQ(batches[0].record_count, 0) << "so that a read looks further";
  const std::string file = files_ending(".log").front();
  for (uint64_t bit = 0; bit < 32; ++bit) {
    const uint64_t at = uint64_t{8} * (batches[0].total_bytes() + protocol::kLastOffsetDeltaAt) + bit;
    disk_.flip_bit(file, at);
    EXPECT_FALSE(fetch(0)) << "bit " << bit << " of " << batches[1].last_offset_delta;
    disk_.flip_bit(file, at);
  }
}

TEST_F(LogReadCompacted, others_get_each_batch) {
  for (int i = 0; i < 60; ++i) put({{"a", std::to_string(i)}});
  roll();
  clean();
  for_each_batch([next = Offset(0)](const protocol::BatchHeader& header, const Bytes&) mutable {
    EXPECT_EQ(header.base_offset, next);
    next = header.next_offset();
  });
}

}  // namespace
}  // namespace millrace::storage
