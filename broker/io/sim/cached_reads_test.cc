#include "broker/io/cached_reads.h"

#include <array>
#include <atomic>
#include <latch>

#include <gtest/gtest.h>

#include "broker/io/disk_threads.h"
#include "broker/io/sim/sim_file_system.h"

namespace millrace::io::sim {
namespace {

class CachedReadsTest : public testing::Test {
 protected:
  CachedReadsTest() {
    EXPECT_TRUE(write_file_atomically(fs_, "/log", std::string(10'000, 'x')));
    file_ = fs_.open("/log", OpenMode::read).value();
    fs_.evict();
    fs_.on_disk_read([this](const std::string&) { waits_.push_back(Mutex::is_any_held()); });
  }
  Result<size_t> read_both_ends() {
    const MutexLock lock(mutex_);
    std::array<std::byte, 10> bytes{};
    TRY(file_->read_at(0, bytes));
    return file_->read_at(9'990, bytes);
  }

  SimFileSystem fs_;
  std::unique_ptr<File> file_;
  Mutex mutex_;
  std::vector<bool> waits_;  // for each read from the disk: whether it has held the lock
};

TEST_F(CachedReadsTest, the_lock_is_free_while_the_disk_is_read) {
  EXPECT_EQ(wait_unlocked([this] { return read_both_ends(); }).value_or(0), 10U);
  EXPECT_EQ(waits_, std::vector({false, false}));
}

TEST_F(CachedReadsTest, a_caller_that_must_not_wait_gets_the_miss) {
  const Result<size_t> read = if_cached([this] { return wait_unlocked([this] { return read_both_ends(); }); });
  EXPECT_EQ(read.error().code, Errc::not_cached);
  EXPECT_TRUE(waits_.empty());
}

TEST_F(CachedReadsTest, a_result_that_has_ignored_a_miss_is_discarded) {
  EXPECT_EQ(wait_unlocked([this]() -> Result<size_t> { return read_both_ends().value_or(0); }).value_or(0), 10U);
}

TEST_F(CachedReadsTest, an_operation_ends_although_the_cache_keeps_nothing) {
  const auto read = [this] {
    fs_.evict();
    return read_both_ends();
  };
  EXPECT_EQ(wait_unlocked(read).value_or(0), 10U);
  EXPECT_EQ(waits_, std::vector({false, true, true}));
}

TEST(DiskThreadPoolTest, a_slow_task_holds_up_no_other_and_none_begins_after_the_stop) {
  DiskThreadPool pool(2);
  std::latch both(3);
  std::atomic<int> ended{0};
  for (int i = 0; i < 2; ++i) {
    pool.post(DiskThreads::Queue::requests, [&] {
      both.arrive_and_wait();
      ++ended;
    });
  }
  both.arrive_and_wait();
  pool.stop();
  pool.post(DiskThreads::Queue::requests, [&] { ++ended; });
  EXPECT_EQ(ended, 2);
}

TEST(DiskThreadPoolTest, long_work_of_one_kind_leaves_threads_for_requests) {
  constexpr int kLongTasks = 10;
  DiskThreadPool pool(4);
  std::latch served(1), ended(kLongTasks);
  std::atomic<int> running{0};
  for (int i = 0; i < kLongTasks; ++i) {
    pool.post(DiskThreads::Queue::coordinators, [&] {
      EXPECT_EQ(++running, 1);
      served.wait();
      --running;
      ended.count_down();
    });
  }
  pool.post(DiskThreads::Queue::requests, [&] { served.count_down(); });
  ended.wait();
  pool.stop();
}

TEST(DiskThreadPoolTest, it_is_full_while_too_many_tasks_wait) {
  DiskThreadPool pool(0);
  for (size_t i = 1; i < DiskThreadPool::kWaitingMax; ++i) pool.post(DiskThreads::Queue::requests, [] {});
  EXPECT_FALSE(pool.is_full());
  pool.post(DiskThreads::Queue::requests, [] {});
  EXPECT_TRUE(pool.is_full());
}

}  // namespace
}  // namespace millrace::io::sim
