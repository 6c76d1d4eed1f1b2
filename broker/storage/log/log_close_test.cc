// Tests of the files that a clean stop writes.

#include "broker/storage/log/log_test_support.h"

namespace millrace::storage {
namespace {

class LogCloseTest : public LogTest {
 protected:
  void append_as(int64_t producer, int32_t sequence) {
    append({.values = {"x"}, .producer = producer, .epoch = 0, .sequence = sequence});
  }
  std::string epochs() { return io::read_small_file(disk_, path("leader-epoch-checkpoint")).value(); }
};

TEST_F(LogCloseTest, a_log_that_was_idle_since_its_start_writes_nothing_even_after_an_election) {
  for (int64_t producer = 1; producer <= 20; ++producer) append_as(producer * 7919, 0);
  close_and_reopen();
  ASSERT_TRUE(log().assign_epoch_start(kEpoch.next(), log().log_end()));
  const uint64_t before = disk_.calls();
  ASSERT_TRUE(flush());
  ASSERT_TRUE(log().close_cleanly());
  EXPECT_EQ(disk_.calls(), before);
  log_.reset();
  disk_.lose_power();
  EXPECT_EQ(open(true).producers().size(), 20u);
  EXPECT_EQ(log().latest_epoch(), kEpoch);
}

TEST_F(LogCloseTest, an_epoch_that_was_flushed_without_records_is_stored_with_its_first_record) {
  append({"a"});
  ASSERT_TRUE(log().assign_epoch_start(kEpoch.next(), log().log_end()));
  ASSERT_TRUE(flush());
  EXPECT_EQ(epochs(), "0\n1\n3 0\n");
  ASSERT_TRUE(log().append_as_leader(make_batch({.values = {"b"}}), kEpoch.next()));
  ASSERT_TRUE(flush());
  EXPECT_EQ(lose_power().epoch_at(Offset(1)), kEpoch.next());
}

TEST_F(LogCloseTest, a_repeated_close_writes_the_snapshot_again_whose_flush_has_failed) {
  const std::string snapshot = path("00000000000000000002.snapshot");
  for (uint64_t skip = 0; skip < 10; ++skip) {
    fresh_disk(skip);
    append_as(1, 0);
    close_and_reopen();
    append_as(1, 1);
    ASSERT_TRUE(flush());
    disk_.fail_call(skip, Errc::disk_full);
    if (log().close_cleanly()) continue;
    ASSERT_TRUE(log().close_cleanly());
    const std::string written = io::read_small_file(disk_, snapshot).value();
    log_.reset();
    disk_.lose_power();
    EXPECT_EQ(io::read_small_file(disk_, snapshot).value(), written) << skip;
  }
}

TEST_F(LogCloseTest, a_damaged_snapshot_is_written_again) {
  append_as(1, 0);
  close_and_reopen();
  const std::string snapshot = path("00000000000000000001.snapshot");
  const std::string intact = io::read_small_file(disk_, snapshot).value();
  disk_.flip_bit(snapshot, 100);
  close_and_reopen();
  EXPECT_EQ(io::read_small_file(disk_, snapshot).value(), intact);
}

}  // namespace
}  // namespace millrace::storage
