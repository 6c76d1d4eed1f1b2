#include "broker/storage/disk/disk_probe.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_event_loop.h"
#include "broker/io/sim/sim_file_system.h"

namespace millrace::storage {
namespace {

class DiskProbeTest : public testing::Test {
 protected:
  DiskProbeTest() {
    EXPECT_TRUE(disk_.create_directories("/data"));
    probe_.start(*loop_);
  }

  io::sim::SimClock clock_;
  io::sim::SimFileSystem disk_;
  DiskProbe probe_{disk_, clock_, "/data"};
  io::sim::SimScheduler scheduler_{clock_, 1};
  std::unique_ptr<io::sim::SimEventLoop> loop_ = scheduler_.make_loop();
};

TEST_F(DiskProbeTest, it_waits_only_while_a_flush_is_under_way) {
  disk_.slow_down(clock_, {}, std::chrono::seconds(30));
  EXPECT_EQ(probe_.waiting_time(), Duration::zero());
  ASSERT_TRUE(scheduler_.step());
  EXPECT_EQ(probe_.waiting_time(), std::chrono::seconds(30));
  ASSERT_TRUE(scheduler_.step());
  EXPECT_EQ(probe_.waiting_time(), Duration::zero());
}

TEST_F(DiskProbeTest, a_failed_flush_counts_but_a_full_disk_does_not) {
  disk_.set_capacity(0);
  scheduler_.run_for(3 * DiskProbe::kPause);
  EXPECT_EQ(probe_.failures(), 0u);
  disk_.set_capacity(io::sim::SimFileSystem::kNever);
  disk_.fail_flushes(true);
  scheduler_.run_for(3 * DiskProbe::kPause);
  EXPECT_GE(probe_.failures(), 2u);
}

}  // namespace
}  // namespace millrace::storage
