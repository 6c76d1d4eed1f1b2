#include "broker/app/node/open_files.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

namespace millrace::app {
namespace {

TEST(OpenFiles, the_soft_limit_becomes_the_hard_one) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit low = before;
  low.rlim_cur = 256;
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &low), 0);
  const auto raised = raise_open_files_limit();
  rlimit now{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &now), 0);
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  ASSERT_TRUE(raised.has_value()) << raised.error().to_string();
  EXPECT_EQ(raised->before, 256u);
  EXPECT_EQ(raised->hard, before.rlim_max);
  EXPECT_EQ(raised->now, now.rlim_cur);
  EXPECT_EQ(now.rlim_cur, before.rlim_max);
}

TEST(OpenFiles, connections_leave_enough_for_eight_replication_threads_and_twenty_other_brokers) {
  const OpenFilesShares shares = share_open_files(4'096, 1'000);
  EXPECT_GT(4'096 - shares.files - static_cast<size_t>(shares.connections), 150u + 2 * 8 * 20);
}

TEST(OpenFiles, by_default_the_files_follow_the_limit) {
  EXPECT_EQ(share_open_files(4'096, 0).files, 1'000u);
  EXPECT_EQ(share_open_files(65'536, 0).files, 8'192u);
  EXPECT_EQ(share_open_files(UINT64_MAX, 0).files, 65'536u);
}

TEST(OpenFiles, connections_leave_enough_for_files) {
  for (const uint64_t limit : {64ul, 160ul, 400ul, 1'024ul, 4'096ul, 1'048'576ul}) {
    const OpenFilesShares shares = share_open_files(limit, 1'000);
    EXPECT_GE(shares.files, std::min<uint64_t>(1'000, limit / 5)) << limit;
    EXPECT_GE(static_cast<uint64_t>(shares.connections), limit / 5) << limit;
    EXPECT_LT(shares.files + static_cast<uint64_t>(shares.connections), limit);
  }
  EXPECT_EQ(share_open_files(1'048'576, 1'000).files, 1'000u);
  EXPECT_EQ(share_open_files(UINT64_MAX, 1'000).connections, INT32_MAX) << "no limit";
}

}  // namespace
}  // namespace millrace::app
