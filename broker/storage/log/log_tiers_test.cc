#include "broker/storage/log/log_test_support.h"

namespace millrace::storage {
namespace {

// Each batch is a segment of its own.
class LogTiers : public LogTest {
 protected:
  void fill(int32_t batches) {
    config_.tier = {.id = Uuid::from_random(3, 4), .local_retention_bytes = 0, .segment_bytes = 1, .uploads = true};
    for (int32_t i = 0; i < batches; ++i) {
      ASSERT_TRUE(log().append_as_leader(make_batch({.values = {"v"}, .producer = 7, .epoch = 0, .sequence = i}),
                                         LeaderEpoch{i}));
    }
  }
  std::pair<int64_t, int64_t> starts() { return {log().log_start().value(), log().local_start().value()}; }
  using Starts = std::pair<int64_t, int64_t>;
};

TEST_F(LogTiers, only_uploaded_and_flushed_segments_are_evicted_and_their_epochs_stay) {
  fill(5);
  EXPECT_EQ(log().evict(Offset{3})->segments, 0U);
  ASSERT_TRUE(flush());
  EXPECT_EQ(log().evict(Offset{3})->segments, 3U);
  recovery_point_ = Offset{0};
  crash();
  EXPECT_EQ(starts(), Starts(0, 3));
  EXPECT_EQ(log().epoch_at(Offset{1}), LeaderEpoch{1});
}

TEST_F(LogTiers, deleted_segments_do_not_count_as_evicted_although_the_checkpoint_lags) {
  fill(5);
  ASSERT_TRUE(flush() && log().evict(Offset{1}) && log().advance_log_start(Offset{2}));
  crash();
  EXPECT_EQ(starts(), Starts(2, 2));
  ASSERT_TRUE(flush() && log().evict(Offset{4}));
  crash();
  EXPECT_EQ(starts(), Starts(2, 4));
}

TEST_F(LogTiers, records_of_an_earlier_tier_are_gone) {
  fill(5);
  ASSERT_TRUE(flush() && log().evict(Offset{3}));
  config_.tier.id = Uuid::from_random(5, 6);
  log().set_config(config_);
  EXPECT_EQ(starts(), Starts(3, 3));
  crash();
  EXPECT_EQ(starts(), Starts(3, 3));
}

TEST_F(LogTiers, a_lost_snapshot_is_computed_again) {
  fill(5);
  const LogHistory history = *log().history_at(Offset{3});
  ASSERT_TRUE(disk_.remove(path("00000000000000000003.snapshot")));
  disk_.flip_bit(path("00000000000000000002.snapshot"), 100);
  EXPECT_TRUE(*log().history_at(Offset{3}) == history);
}

TEST_F(LogTiers, a_failure_during_an_eviction_or_a_skip_never_advances_the_log_start) {
  fill(7);
  const LogHistory history = *log().history_at(Offset{6});
  int skipped = 0;
  for (uint64_t seed = 0; seed < 600; ++seed) {
    SCOPED_TRACE(seed);
    fresh_disk(seed);
    fill(3);
    ASSERT_TRUE(flush());
    if (seed % 2 == 0) disk_.die_at_call(seed / 10);
    if (seed % 2 == 1) disk_.fail_call(seed / 10, Errc::disk_full);
    const bool is_done = log().evict(Offset{1}) && log().skip_to(Offset{0}, Offset{6}, history);
    disk_.fail_call(1'000'000);
    lose_power();
    ASSERT_EQ(log().log_start(), Offset{0});
    if (!is_done && log().log_end() <= Offset{3}) continue;
    ++skipped;
    ASSERT_EQ(log().local_start(), Offset{6});
    ASSERT_EQ(log().epoch_at(Offset{4}), LeaderEpoch{4});
    ASSERT_EQ(log().next_sequence(ProducerId{7}, ProducerEpoch{0}), Sequence{6});
  }
  EXPECT_GT(skipped, 0);
  EXPECT_LT(skipped, 600);
}

}  // namespace
}  // namespace millrace::storage
