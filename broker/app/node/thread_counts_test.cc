#include "broker/app/node/thread_counts.h"

#include <gtest/gtest.h>

namespace millrace::app {
namespace {

TEST(ThreadCounts, they_follow_the_cpus_within_the_limits_of_their_properties) {
  EXPECT_EQ(threads_for(0.1), (ThreadCounts{.network = 1, .replication = 1}));
  EXPECT_EQ(threads_for(2), (ThreadCounts{.network = 2, .replication = 1}));
  EXPECT_EQ(threads_for(2.5), (ThreadCounts{.network = 3, .replication = 1}));
  EXPECT_EQ(threads_for(32), (ThreadCounts{.network = 32, .replication = 24}));
  EXPECT_EQ(threads_for(384), (ThreadCounts{.network = 256, .replication = 32}));
}

TEST(ThreadCounts, a_small_container_on_a_large_node_has_few_arenas) {
  constexpr uint64_t kGiB = 1 << 30;
  EXPECT_EQ(malloc_arenas_for(64, kGiB / 8), 2);
  EXPECT_EQ(malloc_arenas_for(64, kGiB), 4);
  EXPECT_EQ(malloc_arenas_for(64, 100 * kGiB), 64);
  EXPECT_EQ(malloc_arenas_for(0.5, 100 * kGiB), 2);
}

}  // namespace
}  // namespace millrace::app
