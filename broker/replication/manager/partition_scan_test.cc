#include "broker/replication/manager/partition_scan.h"

#include "broker/replication/manager/partition_manager_test_support.h"

namespace millrace::replication::testing {
namespace {

struct PartitionScanTest : PartitionManagerTest {
  PartitionScan scan;
  Values visited(std::string_view again = "") {
    Values topics;
    scan.visit(manager_->all(), [&](const std::shared_ptr<Partition>& partition) {
      topics.push_back(partition->id().topic);
      return topics.back() == again;
    });
    return topics;
  }
};

TEST_F(PartitionScanTest, it_visits_what_has_changed_or_asked_for_another_visit) {
  create("a", 1);
  const Uuid second = create("b", 1);
  EXPECT_EQ(visited("a"), (Values{"a", "b"}));
  EXPECT_EQ(visited(), Values{"a"});
  EXPECT_EQ(visited(), Values{});
  append("b", {"1"});
  EXPECT_EQ(visited(), Values{"b"});
  configure("a", "retention.ms", "5000");
  EXPECT_EQ(visited(), Values{"a"});
  remove(second);
  EXPECT_TRUE(scan.has_changes(manager_->all()));
  EXPECT_FALSE(scan.has_changes(manager_->all()));
}

TEST_F(PartitionScanTest, a_change_of_one_partition_leaves_the_others_of_its_topic_alone) {
  const Uuid id = create("a", 3);
  visited();
  record(metadata::PartitionChangeRecord{.topic = id, .index = PartitionIndex{1}, .state = replicated()});
  publish();
  EXPECT_EQ(visited(), Values{"a"});
}

TEST_F(PartitionScanTest, the_checkpoint_of_high_watermarks_keeps_idle_partitions_and_follows_busy_ones) {
  create_replicated("busy");
  create_replicated("idle");
  append("idle", {"1"});
  for (int64_t end = 1; end <= 3; ++end) {
    append("busy", {"1"});
    scheduler_.run_for(std::chrono::seconds(6));
    EXPECT_EQ(*dir_->read_high_watermarks(), (storage::OffsetCheckpoint{{{"busy", PartitionIndex{0}}, Offset{end}},
                                                                        {{"idle", PartitionIndex{0}}, Offset{1}}}));
  }
}

TEST_F(PartitionScanTest, an_idle_broker_writes_no_checkpoint) {
  create_replicated("a");
  append("a", {"1"});
  scheduler_.run_for(std::chrono::minutes(3));
  const std::string path = "/data/log-start-offset-checkpoint";
  ASSERT_TRUE(machine_.fs.remove(path));
  scheduler_.run_for(std::chrono::minutes(1));
  EXPECT_FALSE(*machine_.fs.exists(path));
  append("a", {"2"});
  scheduler_.run_for(std::chrono::minutes(1));
  EXPECT_TRUE(*machine_.fs.exists(path));
}

}  // namespace
}  // namespace millrace::replication::testing
