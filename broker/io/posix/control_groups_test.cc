#include "broker/io/posix/control_groups.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <unistd.h>

namespace millrace::io::posix {
namespace {

class ControlGroupsTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(root_); }
  void put(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << '\n';
  }
  void put_v1_quota(const std::string& group, const std::string& quota) const {
    put("/sys/fs/cgroup/cpu" + group + "/cpu.cfs_quota_us", quota);
    put("/sys/fs/cgroup/cpu" + group + "/cpu.cfs_period_us", "100000");
  }
  double cpus() const { return cpu_limit(root_).transform(&CpuLimit::cpus).value_or(0); }

  const std::string root_ = testing::TempDir() + "/control_groups_test." + std::to_string(::getpid());
};

TEST_F(ControlGroupsTest, a_container_has_the_limits_of_the_top_group_that_it_sees) {
  put("/proc/self/cgroup", "0::/");
  put("/sys/fs/cgroup/cpu.max", "250000 100000");
  put("/sys/fs/cgroup/memory.max", "1048576");
  EXPECT_EQ(cpus(), 2.5);
  EXPECT_EQ(memory_limit_bytes(root_), 1048576U);
}

TEST_F(ControlGroupsTest, a_service_has_the_lowest_limits_of_its_group_and_those_above_it) {
  put("/proc/self/cgroup", "0::/a.slice/b.slice/c.service");
  put("/sys/fs/cgroup/a.slice/cpu.max", "800000 100000");
  put("/sys/fs/cgroup/a.slice/memory.max", "4096");
  put("/sys/fs/cgroup/a.slice/b.slice/cpu.max", "150000 50000");
  put("/sys/fs/cgroup/a.slice/b.slice/memory.max", "8192");
  put("/sys/fs/cgroup/a.slice/b.slice/c.service/cpu.max", "max 100000");
  put("/sys/fs/cgroup/a.slice/b.slice/c.service/memory.max", "max");
  EXPECT_EQ(cpus(), 3);
  EXPECT_EQ(cpu_limit(root_).value_or(CpuLimit{}).statistics, root_ + "/sys/fs/cgroup/a.slice/b.slice/cpu.stat");
  EXPECT_EQ(memory_limit_bytes(root_), 4096U);
}

TEST_F(ControlGroupsTest, each_controller_of_version_1_has_its_own_path) {
  put("/proc/self/cgroup", "5:cpuset:/other\n4:memory:/small\n3:cpu,cpuacct:/slow\n0::/");
  put_v1_quota("", "-1");
  put_v1_quota("/slow", "50000");
  put_v1_quota("/other", "10000");
  put("/sys/fs/cgroup/memory/small/memory.limit_in_bytes", "4096");
  EXPECT_EQ(cpus(), 0.5);
  EXPECT_EQ(memory_limit_bytes(root_), 4096U);
}

TEST_F(ControlGroupsTest, a_container_of_version_1_may_be_told_a_path_that_it_does_not_see) {
  put("/proc/self/cgroup", "3:cpu,cpuacct:/docker/0123");
  put_v1_quota("", "400000");
  EXPECT_EQ(cpus(), 4);
}

TEST_F(ControlGroupsTest, a_process_may_have_no_limits) {
  EXPECT_FALSE(cpu_limit(root_));
  put("/proc/self/cgroup", "1:cpu:/\n0::/");
  put_v1_quota("", "-1");
  put("/sys/fs/cgroup/cpu.max", "max 100000");
  EXPECT_FALSE(cpu_limit(root_));
  EXPECT_FALSE(memory_limit_bytes(root_));
}

}  // namespace
}  // namespace millrace::io::posix
