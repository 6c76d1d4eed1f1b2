#include "broker/storage/disk/disk_reserve.h"

#include "broker/storage/log/log_test_support.h"

namespace millrace::storage {
namespace {

constexpr uint64_t kDisk = 1 << 20, kReserve = kDisk / DiskReserve::kShareMax;

class DiskReserveTest : public LogTest {
 protected:
  DiskReserveTest() {
    EXPECT_TRUE(disk_.create_directories("/data"));
    disk_.set_capacity(kDisk);
    start();
  }
  void start() {
    log_.reset();
    reserve_ = std::make_unique<DiskReserve>(disk_, "/data/reserve", uint64_t{1} << 40);
  }
  uint64_t free_bytes() { return disk_.disk_space("/").value().usable_bytes; }
  Status write(const std::string& name, size_t bytes) {
    return io::write_file_atomically(reserve_->files(), "/data/" + name, std::string(bytes, 'v'));
  }
  Log& open_log() {
    LogOptions with_reserve = options();
    with_reserve.reserve = reserve_.get();
    auto opened = Log::open(disk_, std::move(with_reserve));
    EXPECT_TRUE(opened) << opened.error().to_string();
    log_ = *std::move(opened);
    return *log_;
  }

  std::unique_ptr<DiskReserve> reserve_;
};

TEST_F(DiskReserveTest, it_takes_a_bounded_part_of_the_disk) {
  EXPECT_EQ(free_bytes(), kDisk - kReserve);
  EXPECT_TRUE(reserve_->is_whole());
}

TEST_F(DiskReserveTest, what_has_to_be_written_finds_space_on_a_full_disk_until_the_reserve_is_used) {
  disk_.leave_free(0);
  EXPECT_EQ(io::write_file_atomically(disk_, "/data/other", "x").error().code, Errc::disk_full);
  size_t written = 0;
  for (; write("vote-" + std::to_string(written), 1000); ++written) {
    EXPECT_FALSE(reserve_->is_whole());
    disk_.leave_free(0);  // another process takes released space that was not used
  }
  EXPECT_GE(written, 4u);
  EXPECT_EQ(reserve_->missing_bytes(), kReserve);
  EXPECT_EQ(io::read_small_file(disk_, "/data/vote-0").value(), std::string(1000, 'v'));
}

TEST_F(DiskReserveTest, a_file_that_is_replaced_again_and_again_uses_it_once) {
  disk_.leave_free(0);
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(write("vote", 1000)) << i;
  EXPECT_LT(reserve_->missing_bytes(), kReserve / 2);
}

TEST_F(DiskReserveTest, partitions_take_no_records_until_it_is_whole_again_and_go_on_serving_them) {
  open_log();
  append({"a"});
  disk_.leave_free(0);
  ASSERT_TRUE(write("vote", 1000));
  EXPECT_GT(free_bytes(), 1000u) << "there would be space";
  EXPECT_EQ(try_append({.values = {"b"}}).error().code, Errc::disk_full);
  EXPECT_EQ(log().append_as_follower(make_batch({.values = {"b"}})).error().code, Errc::disk_full);
  EXPECT_EQ(all(), Values({{0, "a"}}));
  EXPECT_EQ(metrics_.append_failures.value(), 1u) << "a follower that refuses need not hand over what it leads";

  disk_.leave_free(reserve_->needed_bytes() - 1);
  EXPECT_FALSE(reserve_->take_again()) << "the next write would break it again";
  disk_.leave_free(reserve_->needed_bytes());
  EXPECT_TRUE(reserve_->take_again());
  EXPECT_FALSE(reserve_->take_again()) << "told once";
  append({"b"});
}

TEST_F(DiskReserveTest, a_batch_that_was_written_before_the_disk_was_full_is_answered_again) {
  open_log();
  const BatchSpec sent{.values = {"a"}, .producer = 7, .epoch = 0, .sequence = 0};
  append(sent);
  disk_.leave_free(0);
  ASSERT_TRUE(write("vote", 1000));
  EXPECT_TRUE(append(sent).duplicate);
}

TEST_F(DiskReserveTest, a_start_goes_on_with_what_the_last_one_left) {
  disk_.leave_free(0);
  ASSERT_TRUE(write("vote", 1000));
  disk_.leave_free(0);
  const uint64_t missing = reserve_->missing_bytes();
  start();
  EXPECT_EQ(reserve_->missing_bytes(), missing);
  disk_.leave_free(reserve_->needed_bytes());
  start();
  EXPECT_TRUE(reserve_->is_whole());
}

TEST_F(DiskReserveTest, logs_open_and_close_on_a_full_disk_but_leave_half_of_it) {
  config_.index_interval_bytes = 1;
  open_log();
  for (int i = 0; i < 100; ++i) append({std::to_string(i)});
  disk_.leave_free(0);
  ASSERT_TRUE(log().close_cleanly());
  disk_.leave_free(0);
  open_log();  // rebuilds the indexes
  EXPECT_EQ(all().size(), 100u);
  while (!reserve_->is_low()) {
    ASSERT_TRUE(write("snapshot" + std::to_string(reserve_->missing_bytes()), 1000));
    disk_.leave_free(0);
  }
  const uint64_t missing = reserve_->missing_bytes();
  topic_id_ = Uuid::from_random(3, 4);
  LogOptions another = options();
  another.directory = "/data/u-0";
  another.reserve = reserve_.get();
  EXPECT_EQ(Log::open(disk_, another).error().code, Errc::disk_full);
  EXPECT_EQ(reserve_->missing_bytes(), missing);
}

TEST_F(DiskReserveTest, retention_frees_a_full_disk_also_where_a_log_has_one_segment) {
  config_.retention_ms = 1000;
  open_log();
  append({.values = {std::string(300'000, 'x')}, .time = clock_.wall_ms()});
  append({.values = {std::string(300'000, 'x')}, .time = clock_.wall_ms()});
  disk_.leave_free(0);
  clock_.advance(std::chrono::seconds(2));
  const auto work = log().enforce_retention(log().log_end());
  ASSERT_TRUE(work) << work.error().to_string();
  for (const std::string& path : work->delete_paths) EXPECT_TRUE(disk_.remove(path));
  EXPECT_TRUE(reserve_->take_again());
  append({"b"});
}

TEST_F(DiskReserveTest, without_a_size_there_is_none_and_an_earlier_one_is_removed) {
  reserve_ = std::make_unique<DiskReserve>(disk_, "/data/reserve", 0);
  EXPECT_FALSE(disk_.exists("/data/reserve").value());
  EXPECT_TRUE(reserve_->is_whole());
  EXPECT_FALSE(reserve_->is_low());
  disk_.leave_free(0);
  EXPECT_EQ(write("vote", 1000).error().code, Errc::disk_full);
  EXPECT_TRUE(reserve_->is_whole()) << "nothing would ever end it";
}

}  // namespace
}  // namespace millrace::storage
