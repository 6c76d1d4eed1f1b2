#include <gmock/gmock.h>

#include "broker/tiering/tiering_test_support.h"

namespace millrace::tiering {
namespace {

class RemoteReaderTest : public TieringTest {
 protected:
  int64_t search(std::optional<Timestamp> time, int64_t from = 0) {
    int64_t found = -2;
    storage_->reader().search(
        {remote(), Offset{from}, remote().end(), time}, TimePoint::max(),
        [&](const TimeSearchResult& result) { found = result->value_or(storage::TimestampOffset()).offset.value(); });
    pass(seconds(1));
    return found;
  }
};

TEST_F(RemoteReaderTest, the_first_record_takes_three_round_trips_and_the_others_are_read_ahead_once) {
  upload(13);
  bucket_.faults = {.latency_min = seconds(1), .latency_max = seconds(1)};
  produce(4);
  pass(seconds(10));
  const uint64_t gets = bucket_.requests(Operation::get);
  const TimePoint began = machine_.clock.now();
  ASSERT_TRUE(read_remote(remote(), Offset{0}));
  EXPECT_EQ(machine_.clock.now() - began, seconds(3));
  EXPECT_EQ(history(), values(0, 16));
  EXPECT_LE(machine_.clock.now() - began, seconds(6));
  EXPECT_EQ(bucket_.requests(Operation::get) - gets, 2U + 16);
}

// Only the pages that the read needs exist.
TEST_F(RemoteReaderTest, a_million_objects_need_no_request_at_the_start_and_three_for_a_read) {
  upload(17);
  RemoteLog log = remote();
  Bytes& stored = bucket_.objects.at("c/" + manifest_key(log.id, log.manifest));
  Manifest manifest = *decode_section<Manifest>(stored.view(), log.manifest);
  while (manifest.pages.size() < 1'000'000 / Context().page_objects) {
    const Offset base = manifest.pages.back().span.end;
    manifest.pages.push_back({.id = {0, manifest.pages.size()}, .span = {.base = base, .end = base.next(1000)}});
  }
  const Offset last = manifest.pages.back().span.end;
  manifest.objects = {{.span = {.base = last, .end = last.next()}, .blocks = {{.end = last.next()}}}};
  log.all.end = last.next();
  stored = encode_section(manifest, log.manifest);
  EXPECT_LT(stored.size(), 256U << 10);
  const uint64_t gets = bucket_.requests(Operation::get);
  static_values_.erase("millrace.tiering.sweep.interval.ms");
  restart();
  pass(seconds(5));
  EXPECT_EQ(bucket_.requests(Operation::get), gets);
  ASSERT_TRUE(read_remote(log, Offset{5}));
  EXPECT_EQ(bucket_.requests(Operation::get), gets + 3);
}

TEST_F(RemoteReaderTest, more_partitions_than_the_cache_holds_all_advance) {
  for (int32_t i = 0; i < 20; ++i) produce(21, i);
  pass(seconds(10));
  static_values_["millrace.tiering.cache.bytes"] = "1000";
  start_tiering();
  bucket_.faults = {.latency_min = seconds(2), .latency_max = seconds(2)};
  std::vector<Offset> positions(20);
  for (int round = 0; round < 120; ++round, pass(milliseconds(500))) {
    for (int32_t i = 0; i < 20; ++i) {
      Offset& at = positions[static_cast<size_t>(i)];
      if (const Result<RemoteRead> got = try_read(remote(i), at)) at = got->end;
    }
    ASSERT_LE(counted_.cache_bytes.value(), 1000);
  }
  EXPECT_THAT(positions, testing::Each(testing::AllOf(testing::Ge(Offset{3}), testing::Le(Offset{7}))));
}

TEST_F(RemoteReaderTest, a_wrong_offset_in_an_object_is_not_served_and_the_object_is_named) {
  upload(9);
  const std::string key = keys(".records")[0];
  std::byte& offset = bucket_.objects[key].mutable_data()[bucket_.objects[key].size() - 250 + 7];
  offset ^= std::byte{1};
  EXPECT_EQ(history(), values(0, 3));
  EXPECT_EQ(read_remote(remote(), Offset{3}).error().code, Errc::io);
  EXPECT_THAT(storage_->problem(), testing::HasSubstr(key));
  offset ^= std::byte{1};
  EXPECT_EQ(history(), values(0, 8));
  EXPECT_EQ(storage_->problem(), "");
}

TEST_F(RemoteReaderTest, searches_by_time_ignore_deleted_records) {
  produce(1);
  produce(1, 0, kStart + 900);
  produce(7);
  produce(1, 0, kStart + 500);
  upload(31);
  EXPECT_EQ(search(0), 0);
  EXPECT_EQ(search(kStart + 30), 1);
  EXPECT_EQ(search(kStart + 30, 2), 9);
  EXPECT_EQ(search(kStart + 30, 10), 30);
  EXPECT_EQ(search(kStart + 901), -1);
  EXPECT_EQ(search(std::nullopt), 1);
  EXPECT_EQ(search(std::nullopt, 2), 9);
  EXPECT_EQ(search(std::nullopt, 10), 39);
}

TEST_F(RemoteReaderTest, a_consumer_that_never_finishes_its_block_does_not_keep_others_out) {
  upload(9);
  static_values_["millrace.tiering.cache.bytes"] = "250";
  start_tiering();
  bool has_read = false;
  for (int round = 0; round < 10 && !has_read; ++round, pass(milliseconds(500))) {
    const bool holds_block = storage_->reader().read(remote(), Offset{0}, {.below = Offset{8}}).has_value();
    EXPECT_TRUE(holds_block || round != 1);
    has_read = try_read(remote(), Offset{5}).has_value();
  }
  EXPECT_TRUE(has_read);
}

}  // namespace
}  // namespace millrace::tiering
