#include <set>

#include "broker/storage/log/log_test_support.h"

namespace millrace::storage {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

class LogRetention : public LogTest {
 protected:
  LogRetention() { config_.segment_bytes_max = 1000; }
  void fill(int batches) {
    for (int i = 0; i < batches; ++i) append({.values = {std::string(200, 'x')}, .time = clock_.wall_ms()});
  }
  Log::RetentionWork enforce() { return log().enforce_retention(log().log_end()).value(); }
  size_t segment_files() {
    size_t count = 0;
    for (const std::string& file : disk_.files()) count += file.ends_with(".log");
    return count;
  }
};

TEST_F(LogRetention, segments_roll_by_size_and_are_named_by_their_base_offset) {
  fill(9);  // three batches fit into a segment
  EXPECT_TRUE(exists("00000000000000000000.log"));
  EXPECT_TRUE(exists("00000000000000000003.log"));
  EXPECT_TRUE(exists("00000000000000000006.log"));
  EXPECT_EQ(segment_files(), 3u);
}

TEST_F(LogRetention, segments_roll_by_the_time_of_their_records) {
  config_.segment_ms_max = 10'000;
  fill(1);
  clock_.advance(milliseconds(10'000));
  fill(1);
  EXPECT_EQ(segment_files(), 1u);
  clock_.advance(milliseconds(1));
  fill(1);
  EXPECT_EQ(segment_files(), 2u);
  // Background work rolls a segment that gets no records.
  clock_.advance(milliseconds(10'001));
  enforce();
  EXPECT_EQ(segment_files(), 3u);
  EXPECT_TRUE(exists("00000000000000000003.log"));
}

TEST_F(LogRetention, jitter_rolls_segments_early_by_different_times_within_its_limit) {
  config_.segment_bytes_max = 1 << 20;
  config_.segment_ms_max = 10'000;
  config_.segment_jitter_ms = 5000;
  std::set<int> ages;
  for (size_t segments = 1; segments <= 20; ++segments) {
    fill(1);
    int age = 0;
    for (; segment_files() == segments && age < 20'000; age += 500) {
      clock_.advance(milliseconds(500));
      if (segments % 2 == 0) {
        fill(1);
      } else {
        enforce();
      }
    }
    ages.insert(age);
  }
  EXPECT_GT(*ages.begin(), 5000);
  EXPECT_LE(*ages.rbegin(), 10'500);
  EXPECT_GE(ages.size(), 5u);
}

TEST_F(LogRetention, records_with_old_times_begin_no_more_segments_than_others) {
  config_.retention_ms = -1;
  config_.segment_bytes_max = 1 << 20;
  for (int check = 0; check < 50; ++check) {
    append({.values = {"seconds instead of milliseconds"}, .time = clock_.wall_ms() / 1000});
    clock_.advance(std::chrono::minutes(5));
    enforce();
  }
  EXPECT_EQ(segment_files(), 1u);
  clock_.advance(milliseconds(config_.segment_ms_max));
  enforce();
  EXPECT_EQ(segment_files(), 2u) << "it is as old as a segment gets";
  crash();
  for (int check = 0; check < 10; ++check) enforce();
  EXPECT_LE(segment_files(), 3u) << "one more for a start";
}

TEST_F(LogRetention, a_segment_from_before_a_start_rolls_when_it_is_due) {
  config_.retention_ms = -1;
  fill(1);
  clock_.advance(milliseconds(config_.segment_ms_max - 1000));
  crash();
  enforce();
  EXPECT_EQ(segment_files(), 1u);
  clock_.advance(milliseconds(1001));
  enforce();
  EXPECT_EQ(segment_files(), 2u);
}

TEST_F(LogRetention, old_segments_go_and_the_log_starts_later) {
  config_.retention_ms = 3'600'000;
  fill(6);
  clock_.advance(hours(2));
  fill(6);
  const auto work = enforce();
  EXPECT_EQ(work.segments, 2u);
  EXPECT_EQ(log().log_start(), Offset(6));
  for (const std::string& file : work.delete_paths) EXPECT_TRUE(file.ends_with(".deleted")) << file;
  EXPECT_FALSE(exists("00000000000000000000.log"));
  EXPECT_TRUE(exists("00000000000000000000.log.deleted"));
  crash();
  EXPECT_FALSE(exists("00000000000000000000.log.deleted"));
  EXPECT_EQ(log().log_start(), Offset(6));
  EXPECT_EQ(all().size(), 6u);
}

TEST_F(LogRetention, when_all_is_old_an_empty_segment_keeps_the_place) {
  config_.retention_ms = 1000;
  fill(5);
  clock_.advance(hours(1));
  enforce();
  EXPECT_EQ(log().log_start(), Offset(5));
  EXPECT_EQ(log().size_bytes(), 0u);
  for (const bool clean : {true, false}) {
    if (clean) {
      ASSERT_TRUE(flush() && log().close_cleanly());
    }
    open(clean);
    EXPECT_EQ(log().log_end(), Offset(5));
  }
  EXPECT_EQ(append({"next"}).first_offset, Offset(5));
}

TEST_F(LogRetention, records_above_the_limit_stay_however_old) {
  config_.retention_ms = 1000;
  fill(9);
  clock_.advance(hours(1));
  EXPECT_EQ(log().enforce_retention(Offset(5)).value().segments, 1u);
  EXPECT_EQ(log().log_start(), Offset(3));
}

TEST_F(LogRetention, a_limit_of_no_bytes_empties_the_log) {
  config_.retention_bytes = 0;
  fill(8);
  log().enforce_retention(Offset(7)).value();
  EXPECT_EQ(log().log_start(), Offset(6)) << "what is not committed stays";
  enforce();
  EXPECT_EQ(log().size_bytes(), 0u);
  EXPECT_EQ(log().log_start(), Offset(8));
  EXPECT_EQ(append({"next"}).first_offset, Offset(8));
}

TEST_F(LogRetention, size_is_kept_at_or_above_the_limit) {
  config_.retention_bytes = 2000;
  fill(30);
  enforce();
  EXPECT_GE(log().size_bytes(), 2000u);
  EXPECT_LT(log().size_bytes(), 3000u);
  config_.retention_ms = -1;
  config_.delete_old = false;
  log().set_config(config_);
  fill(30);
  clock_.advance(hours(100'000));
  EXPECT_EQ(enforce().segments, 0u);
}

TEST_F(LogRetention, delete_records_moves_the_start_and_removes_whole_segments) {
  fill(9);
  EXPECT_EQ(log().advance_log_start(Offset(7)).value().segments, 2u);
  EXPECT_EQ(log().log_start(), Offset(7));
  EXPECT_EQ(all().size(), 2u);
  EXPECT_EQ(log().advance_log_start(Offset(3)).value().segments, 0u);  // never decreases
  EXPECT_EQ(log().advance_log_start(Offset(10)).error().code, Errc::offset_out_of_range);
  log_start_ = Offset(7);
  crash();
  EXPECT_EQ(all().size(), 2u);
}

TEST_F(LogRetention, truncation_drops_the_end_of_log_epochs_and_producers) {
  for (int i = 0; i < 9; ++i) {
    ASSERT_TRUE(log().append_as_leader(
        make_batch({.values = {std::string(200, 'x')}, .producer = 4, .epoch = 0, .sequence = i}), LeaderEpoch(i / 4)));
  }
  ASSERT_TRUE(flush());
  ASSERT_TRUE(log().truncate_to(Offset(5)));
  EXPECT_EQ(log().log_end(), Offset(5));
  EXPECT_EQ(log().latest_epoch(), LeaderEpoch(1));
  EXPECT_EQ(log().flushed_offset(), Offset(5));
  lose_power();
  EXPECT_EQ(log().log_end(), Offset(5));
  EXPECT_EQ(log().latest_epoch(), LeaderEpoch(1));
  const auto next = make_batch({.values = {"y"}, .producer = 4, .epoch = 0, .sequence = 5});
  EXPECT_EQ(log().append_as_leader(next, LeaderEpoch(2)).value().first_offset, Offset(5));
  ASSERT_TRUE(log().truncate_to(Offset(0)));
  EXPECT_EQ(log().log_end(), Offset(0));
  EXPECT_EQ(append({"anew"}).first_offset, Offset(0));
  ASSERT_TRUE(log().start_over(Offset(70)));
  EXPECT_EQ(append({"there"}).first_offset, Offset(70));
  log_start_ = Offset(70);
  crash();
  EXPECT_EQ(all(), (Values{{70, "there"}}));
}

TEST_F(LogRetention, flushes_cover_what_was_appended_before_they_began) {
  config_.flush_messages = 3;
  config_.flush_ms = 500;
  EXPECT_FALSE(log().flush_due());
  EXPECT_FALSE(append({"a"}).flush_before_ack);
  EXPECT_EQ(log().flush_due().value() - clock_.now(), milliseconds(500));
  EXPECT_TRUE(append({"b", "c"}).flush_before_ack);
  FlushPlan first = log().begin_flush();
  EXPECT_EQ(first.up_to, Offset(3));
  EXPECT_FALSE(append({"d"}).flush_before_ack);
  log().end_flush(first, run_flush(disk_, first));
  EXPECT_EQ(log().flushed_offset(), Offset(3));
  FlushPlan second = log().begin_flush();
  log().end_flush(second, run_flush(disk_, second));
  EXPECT_EQ(log().flushed_offset(), Offset(4));
  EXPECT_TRUE(log().begin_flush().empty());
  EXPECT_FALSE(log().flush_due());
}

// For example, a leader is deposed and told where to truncate during its first flush.
TEST_F(LogRetention, a_flush_that_began_before_a_truncation_does_not_bring_leader_epochs_back) {
  append({"a"});
  ASSERT_TRUE(flush());
  ASSERT_TRUE(log().append_as_leader(make_batch({.values = {"b"}}), kEpoch.next()));
  FlushPlan plan = log().begin_flush();
  ASSERT_TRUE(log().truncate_to(Offset(1)));
  log().end_flush(plan, run_flush(disk_, plan));
  EXPECT_EQ(io::read_small_file(disk_, path("leader-epoch-checkpoint")).value(), "0\n1\n3 0\n");
}

TEST_F(LogRetention, a_log_that_starts_over_takes_records_of_older_epochs_than_it_had) {
  append({"a"});
  ASSERT_TRUE(log().start_over(Offset(70)));
  Bytes older = with_field(make_batch({.values = {"b"}}), protocol::kBaseOffsetAt, int64_t{70});
  older = with_field(older, protocol::kLeaderEpochAt, kEpoch.value() - 1);
  const auto appended = log().append_as_follower(older);
  EXPECT_TRUE(appended) << appended.error().to_string();
}

TEST_F(LogRetention, a_flush_that_began_before_a_truncation_promises_nothing) {
  fill(4);
  FlushPlan plan = log().begin_flush();
  ASSERT_TRUE(log().truncate_to(Offset(1)));
  fill(3);
  log().end_flush(plan, run_flush(disk_, plan));
  EXPECT_EQ(log().flushed_offset(), Offset(0));
}

}  // namespace
}  // namespace millrace::storage
