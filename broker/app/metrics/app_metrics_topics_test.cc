#include "broker/app/metrics/app_metrics_topics.h"

#include <gtest/gtest.h>

namespace millrace::app {
namespace {

class TopicTotalsTest : public testing::Test {
 protected:
  static PartitionRow replica(const char* topic, int32_t partition, uint64_t written, uint64_t size = 0) {
    return {.id = {topic, PartitionIndex{partition}},
            .summary = {.bytes = size, .traffic = {.written_bytes = written}}};
  }
  // Returns each row as "topic received/size".
  std::string update(const std::vector<PartitionRow>& replicas, size_t topics_max = 10) {
    std::string text;
    for (const TopicRow& row : totals_.update(replicas, topics_max)) {
      text += (text.empty() ? "" : ", ") + row.topic + " " + std::to_string(row.received_bytes) + "/" +
              std::to_string(row.log_bytes);
    }
    return text;
  }

  TopicTotals totals_;
};

TEST_F(TopicTotalsTest, the_replicas_of_a_topic_add_up) {
  const std::vector<PartitionRow> replicas{replica("a", 0, 10, 1), replica("b", 0, 5, 7), replica("a", 1, 20, 2)};
  EXPECT_EQ(update(replicas), "a 30/3, b 5/7");
  EXPECT_EQ(update(replicas), "a 30/3, b 5/7");
}

TEST_F(TopicTotalsTest, traffic_does_not_fall_when_a_replica_leaves_or_is_reopened) {
  update({replica("a", 0, 10, 1), replica("a", 1, 20, 2)});
  EXPECT_EQ(update({replica("a", 0, 11, 1)}), "a 31/1");
  EXPECT_EQ(update({replica("a", 0, 4, 1), replica("a", 1, 25, 2)}), "a 60/3");
}

TEST_F(TopicTotalsTest, a_topic_without_replicas_is_forgotten) {
  update({replica("a", 0, 10)});
  EXPECT_EQ(update({}), "");
  EXPECT_EQ(update({replica("a", 0, 3)}), "a 3/0");
}

TEST_F(TopicTotalsTest, topics_beyond_the_limit_share_a_row_until_they_are_much_busier) {
  EXPECT_EQ(update({replica("a", 0, 10), replica("b", 0, 100), replica("c", 0, 1, 4)}, 1), "b 100/0, (other) 11/4");
  EXPECT_EQ(update({replica("a", 0, 150), replica("b", 0, 100), replica("c", 0, 1, 4)}, 1), "b 100/0, (other) 151/4");
  EXPECT_EQ(update({replica("a", 0, 300), replica("b", 0, 102), replica("c", 0, 1, 4)}, 1), "a 300/0, (other) 153/4");
}

TEST_F(TopicTotalsTest, a_limit_of_zero_leaves_only_the_sum) {
  EXPECT_EQ(update({replica("a", 0, 10, 1), replica("b", 0, 5, 2)}, 0), "(other) 15/3");
}

}  // namespace
}  // namespace millrace::app
