#include "broker/control/partition_meter.h"

#include <set>

#include <gtest/gtest.h>

namespace millrace::control {
namespace {

class PartitionMeterTest : public testing::Test {
 protected:
  // The partition is written at that many bytes per second.
  metadata::PartitionLoad after(int duration, uint64_t rate) {
    for (int passed = 0; passed < duration; passed += 5) {
      now_ += std::chrono::seconds(5);
      replica_.traffic.written_bytes += 5 * rate;
      meter_.measure(now_, std::span(&replica_, 1), {});
    }
    const std::vector<metadata::PartitionLoad> loads = meter_.take();
    return loads.empty() ? metadata::PartitionLoad() : loads.front();
  }

  PartitionMeter meter_;
  TimePoint now_{std::chrono::hours(1)};
  PartitionMeter::Replica replica_{Uuid::from_random(1, 2), PartitionIndex{0}, true, 700, {}};
};

TEST_F(PartitionMeterTest, a_rate_is_right_at_once_and_follows_a_change_within_minutes) {
  EXPECT_EQ(after(5, 1'000).measured_seconds, 0U);
  EXPECT_EQ(after(5, 1'000).written_bytes, 1'000U);
  EXPECT_EQ(after(1'000, 1'000).measured_seconds, metadata::kMeasuredFullySeconds);
  EXPECT_EQ(after(60, 0).written_bytes, 500U);
  EXPECT_EQ(meter_.log_bytes(), 700U);
}

TEST_F(PartitionMeterTest, a_broker_with_many_replicas_can_repeat_the_loads_of_those_with_clients) {
  after(10, 1'000);
  EXPECT_FALSE(meter_.repeat_busy());
  std::vector<PartitionMeter::Replica> all(3 * metadata::kPartitionLoadsPerHeartbeatMax, replica_);
  for (size_t i = 0; i < all.size(); ++i) all[i].partition = PartitionIndex{static_cast<int32_t>(i)};
  meter_.measure(now_ += std::chrono::seconds(5), all, {});
  all[7].traffic.writes += 100;
  meter_.measure(now_ += std::chrono::seconds(5), all, {});
  ASSERT_TRUE(meter_.repeat_busy());
  const std::vector<metadata::PartitionLoad> busy = meter_.take();
  ASSERT_EQ(busy.size(), 1U);
  EXPECT_EQ(busy[0].partition, PartitionIndex{7});
  EXPECT_EQ(meter_.take().size(), metadata::kPartitionLoadsPerHeartbeatMax);
}

TEST_F(PartitionMeterTest, measuring_begins_again_with_a_new_leadership_or_a_new_log) {
  after(100, 1'000);
  replica_.leads = false;
  EXPECT_EQ(after(5, 0), metadata::PartitionLoad());
  replica_.leads = true;
  EXPECT_EQ(after(10, 50).written_bytes, 50U);
  replica_.traffic = {};
  EXPECT_EQ(after(10, 1).written_bytes, 1U);
}

TEST_F(PartitionMeterTest, partitions_share_the_requests_that_carry_several_of_them) {
  std::vector<PartitionMeter::Replica> all(8, replica_);
  for (size_t i = 0; i < all.size(); ++i) all[i].partition = PartitionIndex{static_cast<int32_t>(i)};
  meter_.measure(now_, all, {.produces = 5, .fetches = 5});
  for (PartitionMeter::Replica& replica : all) replica.traffic.writes = replica.traffic.reads = 640;
  // Each Produce request has all partitions. Fetch requests have one, or return nothing.
  meter_.measure(now_ + std::chrono::minutes(1), all, {.produces = 645, .fetches = 10'000});
  const metadata::PartitionLoad load = meter_.take().at(0);
  EXPECT_EQ(load.writes, 150U);
  EXPECT_EQ(load.reads, 640U);
}

TEST_F(PartitionMeterTest, reads_count_also_from_a_follower) {
  for (const bool leads : {true, false}) {
    replica_.leads = leads;
    after(5, 0);
    replica_.traffic.read_bytes += 1'500;
    ++replica_.traffic.reads;
    const metadata::PartitionLoad load = after(5, 0);
    EXPECT_EQ(load.read_bytes, 300U);
    EXPECT_GT(load.reads, 0U);
    EXPECT_EQ(load.measured_seconds, leads ? 5U : 0U);
  }
}

TEST_F(PartitionMeterTest, the_requests_of_a_coordinator_count_for_its_partitions_that_are_in_use) {
  std::vector<PartitionMeter::Replica> all(5, replica_);
  for (size_t i = 0; i < all.size(); ++i) all[i].partition = PartitionIndex{static_cast<int32_t>(i)};
  all[0].coordinator = all[1].coordinator = all[2].coordinator = PartitionMeter::Coordinator::groups;
  all[2].size_bytes = 0;
  all[3].coordinator = PartitionMeter::Coordinator::transactions;
  meter_.measure(now_, all, {});
  all[0].traffic.writes = 8;
  meter_.measure(now_ + std::chrono::minutes(1), all, {.of_groups = 1'000, .of_transactions = 70});
  std::vector<uint32_t> requests;
  for (const metadata::PartitionLoad& load : meter_.take()) requests.push_back(load.reads);
  EXPECT_EQ(requests, (std::vector<uint32_t>{900, 100, 0, 70, 0}));
}

TEST_F(PartitionMeterTest, every_partition_gets_its_turn_in_small_portions_however_rare_heartbeats_are) {
  std::vector<PartitionMeter::Replica> all(20'000, replica_);
  for (size_t i = 0; i < all.size(); ++i) all[i].partition = PartitionIndex{static_cast<int32_t>(i)};
  std::set<PartitionIndex> reported;
  for (int heartbeat = 0; heartbeat < 20; ++heartbeat) {
    if (heartbeat % 5 == 0) meter_.measure(now_ += std::chrono::seconds(5), all, {});
    const std::vector<metadata::PartitionLoad> portion = meter_.take();
    EXPECT_LE(portion.size(), metadata::kPartitionLoadsPerHeartbeatMax);
    for (const metadata::PartitionLoad& load : portion) reported.insert(load.partition);
  }
  EXPECT_EQ(reported.size(), all.size());
}

}  // namespace
}  // namespace millrace::control
