// Tests a log during temporary shortages of file descriptors and disk space.

#include <algorithm>

#include "broker/io/sim/sim_random.h"
#include "broker/storage/log/log_test_support.h"

namespace millrace::storage {
namespace {

constexpr uint64_t kEnough = io::sim::SimFileSystem::kNever;

class LogShortage : public LogTest {
 protected:
  LogShortage() { config_.segment_bytes_max = 1000; }
  void fill(int batches) {
    for (int i = 0; i < batches; ++i) append(BatchSpec{.values = {std::string(200, 'x')}});
  }
  void end_shortage() {
    disk_.leave_descriptors(kEnough);
    disk_.leave_free(kEnough);
  }
};

TEST_F(LogShortage, a_flush_that_cannot_open_a_file_is_put_off_and_heals) {
  for (uint64_t opens = 0; opens < 8; ++opens) {
    fresh_disk(opens + 1);
    open();
    fill(7);
    crash();  // closes all files
    fill(1);
    const Offset end = log().log_end();
    disk_.leave_descriptors(opens);
    if (const Status outcome = flush(); !outcome) {
      EXPECT_EQ(outcome.error().code, Errc::no_descriptors);
      EXPECT_EQ(log().flush_due(), clock_.now() + kFlushAgainAfter);
      EXPECT_LT(log().flushed_offset(), end);
    }
    ASSERT_FALSE(log().is_offline()) << opens;
    end_shortage();
    ASSERT_TRUE(flush()) << opens;
    EXPECT_EQ(log().flushed_offset(), end);
    lose_power();
    EXPECT_EQ(all().size(), 8u);
  }
}

TEST_F(LogShortage, a_log_is_cut_without_room_for_its_checkpoint) {
  for (int epoch : {1, 2, 3}) {
    ASSERT_TRUE(log().append_as_leader(make_batch({.values = {"a", "b"}}), LeaderEpoch(epoch)));
  }
  ASSERT_TRUE(flush());
  disk_.set_capacity(1);  // others take the space that the truncation frees
  ASSERT_TRUE(log().truncate_to(Offset(4)));
  recovery_point_ = log().flushed_offset();
  EXPECT_EQ(log().latest_epoch(), LeaderEpoch(2));
  disk_.set_capacity(kEnough);
  ASSERT_TRUE(log().append_as_leader(make_batch({.values = {"c"}}), LeaderEpoch(5)));
  crash();
  EXPECT_EQ(log().epoch_at(Offset(4)), LeaderEpoch(5)) << "the checkpoint still says 3";
  ASSERT_TRUE(flush());
  lose_power();
  EXPECT_EQ(log().end_offset_for_epoch(LeaderEpoch(4)).epoch, LeaderEpoch(2));
  EXPECT_EQ(log().log_end(), Offset(5));
}

TEST_F(LogShortage, a_segment_that_is_begun_in_vain_does_not_end_the_log) {
  for (uint64_t opens = 0; opens < 8; ++opens) {
    fresh_disk(opens + 1);
    open();
    fill(2);
    crash();
    disk_.leave_descriptors(opens);
    const Status begun = log().begin_segment();
    end_shortage();
    fill(1);  // at the former end of the log, if begin_segment() failed
    const Offset end = log().log_end();
    EXPECT_EQ(end, Offset(3));
    close_and_reopen();
    EXPECT_EQ(log().log_end(), end) << opens;
    EXPECT_EQ(all().size(), 3u) << opens << (begun ? "" : ", failed");
  }
}

TEST_F(LogShortage, segments_of_an_unfinished_truncation_do_not_come_back_behind_newer_records) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    fresh_disk(seed);
    open();
    fill(7);  // in segments that start at 0, 3 and 6
    ASSERT_TRUE(flush());
    disk_.leave_descriptors(0);
    ASSERT_FALSE(log().truncate_to(Offset(2)));
    end_shortage();
    recovery_point_ = log().flushed_offset();
    crash();
    ASSERT_EQ(log().log_end(), Offset(3));
    fill(3);
    lose_power();
    ASSERT_LE(log().log_end(), Offset(6)) << seed;
  }
}

// Operations of leaders and followers. Each may run out of descriptors or space.
class LogShortageFuzz : public LogShortage {
 protected:
  void run(uint64_t seed) {
    fresh_disk(seed);
    random_ = std::make_unique<io::sim::SimRandom>(seed);
    records_.clear();
    before_cut_.clear();
    start_ = flushed_ = 0;
    open();
    for (int step = 0; step < 120; ++step) {
      if (below(3) == 0) disk_.leave_descriptors(below(8));
      if (below(6) == 0) disk_.leave_free(below(600));
      one_step();
      ASSERT_FALSE(log().is_offline()) << "step " << step;
      ASSERT_EQ(log().log_end().value(), end()) << "step " << step;
      if (below(2) == 0) end_shortage();
      if (below(12) == 0) restart();
      if (HasFatalFailure()) return;
    }
    end_shortage();
    ASSERT_TRUE(log().truncate_to(log().log_end()));  // repeats a failed truncation
    ASSERT_TRUE(flush());
    flushed_ = end();
    compare();
    lose_power();
    compare();
  }

 private:
  int64_t end() const { return start_ + static_cast<int64_t>(records_.size()); }
  uint64_t below(uint64_t bound) { return random_->below(bound); }
  void one_step() {
    switch (below(8)) {
      default: {
        const std::string value = std::to_string(below(1'000'000)) + std::string(below(300), '.');
        if (!try_append(BatchSpec{.values = {value}})) return;
        records_.push_back(value);
        before_cut_.clear();
        return;
      }
      case 4:
        if (flush()) flushed_ = end();
        return;
      case 5:
        return cut();
      case 6:
        if (below(4) != 0) return;
        if (log().start_over(Offset(end() + 5))) {
          start_ = flushed_ = log().log_start().value();
          records_.clear();
        }
        return lost_some();
      case 7:
        static_cast<void>(static_cast<bool>(log().enforce_retention(log().log_end())));
        return;
    }
  }
  void cut() {
    const int64_t to = start_ + static_cast<int64_t>(below(records_.size() + 1));
    if (log().truncate_to(Offset(to))) {
      ASSERT_EQ(log().log_end().value(), to);
      before_cut_.clear();
    } else {
      if (before_cut_.empty()) before_cut_ = records_;
      ASSERT_GE(log().log_end().value(), to);
    }
    lost_some();
  }
  // After a truncation that a shortage interrupted, the log is shorter.
  void lost_some() {
    if (log().log_start().value() != start_) {  // started over, but not durable yet
      start_ = log().log_start().value();
      records_.clear();
    }
    ASSERT_LE(log().log_end().value(), end());
    records_.resize(static_cast<size_t>(log().log_end().value() - start_));
    flushed_ = std::min(flushed_, end());
    recovery_point_ = log().flushed_offset();  // the caller writes it before the next append
    log_start_ = log().log_start();
  }
  void restart() {
    end_shortage();
    log_start_ = log().log_start();
    if (below(2) == 0) {
      crash();
      ASSERT_EQ(log().log_end().value(), end());
    } else {
      lose_power();
      if (!before_cut_.empty()) records_ = std::exchange(before_cut_, {});
      ASSERT_GE(log().log_end().value(), flushed_);
      ASSERT_LE(log().log_end().value(), end());
      records_.resize(static_cast<size_t>(log().log_end().value() - start_));
    }
    compare();
  }
  void compare() {
    ASSERT_FALSE(log().damaged_at());
    const Values values = all();
    ASSERT_EQ(values.size(), records_.size());
    for (const auto& [offset, value] : values) ASSERT_EQ(value, records_[static_cast<size_t>(offset - start_)]);
  }

  std::unique_ptr<io::sim::SimRandom> random_;
  std::vector<std::string> records_;     // from start_ on
  std::vector<std::string> before_cut_;  // after a failed truncation, a power loss may bring these back
  int64_t start_ = 0;
  int64_t flushed_ = 0;
};

TEST_F(LogShortageFuzz, nothing_is_lost_and_the_log_stays_online) {
  const uint64_t seeds = seeds_to_run(300);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    run(seed);
    ASSERT_FALSE(HasFailure()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace millrace::storage
