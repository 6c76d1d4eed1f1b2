#include "broker/storage/log/log_test_support.h"

namespace millrace::storage {
namespace {

TEST_F(LogTest, the_newest_time_is_found_without_a_walk_through_the_segment) {
  config_.index_interval_bytes = 4096;
  std::vector<Timestamp> times;
  const Timestamp now = clock_.wall_ms();
  for (int i = 0; i < 4000; ++i) {
    times.push_back(now + i - Timestamp{i % 7} * 3);
    append({.values = {std::string(400, 'x')}, .time = times.back()});
  }
  for (const size_t below : {4000u, 3999u, 3990u, 2000u, 13u, 1u}) {
    const auto newest = std::max_element(times.begin(), times.begin() + static_cast<ptrdiff_t>(below));
    const uint64_t before = disk_.read_bytes();
    const auto found = log().find_max_timestamp(Offset(static_cast<int64_t>(below))).value();
    ASSERT_TRUE(found) << below;
    EXPECT_EQ(found->timestamp, *newest);
    EXPECT_EQ(found->offset.value(), newest - times.begin());
    EXPECT_LT(disk_.read_bytes() - before, 64u << 10) << below;
  }
}

}  // namespace
}  // namespace millrace::storage
