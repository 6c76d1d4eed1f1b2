#include "broker/storage/compaction/log_cleaner_test_support.h"

namespace millrace::storage {
namespace {

using protocol::BatchHeader;

class Tombstones : public CleanerTest {};

TEST_F(Tombstones, keeps_a_tombstone_until_its_horizon_and_then_lets_it_go) {
  put({{"a", "1"}, {"b", "1"}});
  put({{"a", std::nullopt}});
  roll();
  clean();
  EXPECT_EQ(records_of("a"), (Records{{2, {"a", std::nullopt}}}));
  bool has_horizon = false;
  for_each_batch([&](const BatchHeader& header, const Bytes&) {
    if (header.has(protocol::kDeleteHorizonBit)) {
      has_horizon = true;
      EXPECT_EQ(header.base_timestamp, clock_.wall_ms() + 1000);
    }
  });
  EXPECT_TRUE(has_horizon);
  clock_.advance(std::chrono::milliseconds(999));
  roll();
  clean();
  EXPECT_EQ(records_of("a").size(), 1u) << "delete.retention.ms has not passed";
  clock_.advance(std::chrono::milliseconds(1));
  roll();
  clean();
  EXPECT_EQ(records_of("a").size(), 0u);
  EXPECT_EQ(records_of("b").size(), 1u);
}

TEST_F(Tombstones, keeps_a_tombstone_that_some_replica_may_lack) {
  put({{"a", std::nullopt}});
  replicated_to_ = Offset(0);
  for (int pass = 0; pass < 2; ++pass) {
    roll();
    clean();
    clock_.advance(std::chrono::hours(1));
  }
  EXPECT_EQ(records_of("a").size(), 1u);
  replicated_to_ = Offset(1);
  roll();
  clean();
  EXPECT_EQ(records_of("a").size(), 0u);
}

TEST_F(Tombstones, a_tombstone_keeps_its_own_time_when_a_horizon_is_set) {
  put({{"a", std::nullopt}, {"b", "1"}}, {.times = {clock_.wall_ms() - 50, clock_.wall_ms() - 20}});
  roll();
  clean();
  EXPECT_EQ(log().find_by_timestamp(clock_.wall_ms() - 60, log().log_end()).value()->timestamp, clock_.wall_ms() - 50);
  EXPECT_EQ(log().find_by_timestamp(clock_.wall_ms() - 40, log().log_end()).value()->timestamp, clock_.wall_ms() - 20);
}

}  // namespace
}  // namespace millrace::storage
