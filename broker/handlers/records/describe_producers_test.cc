#include "broker/protocol/messages/describe_producers.h"

#include <gtest/gtest.h>

#include "broker/handlers/records/data_plane_test_support.h"

namespace millrace::server::handlers {
namespace {

using protocol::DescribeProducersRequest;
using protocol::DescribeProducersResponse;
using replication::testing::BatchSpec;

class DescribeProducersTest : public testing::DataPlaneTest {
 protected:
  std::vector<DescribeProducersResponse::PartitionResponse> ask(const std::string& topic,
                                                                std::vector<int32_t> indexes) {
    DescribeProducersRequest request;
    request.topics.push_back({.name = topic, .partition_indexes = std::move(indexes)});
    return DataPlaneTest::send<DescribeProducersResponse>(&run_describe_producers, protocol::ApiKey::describe_producers,
                                                          0, true, request)
        .response()
        .topics.at(0)
        .partitions;
  }
};

TEST_F(DescribeProducersTest, each_idempotent_producer_is_described_by_its_last_batch) {
  create("t");
  append("t", {"without an id"});
  for (const int32_t sequence : {0, 2}) {
    const BatchSpec batch{.values = {"a", "b"},
                          .producer = ProducerId{7},
                          .producer_epoch = ProducerEpoch{1},
                          .first_sequence = Sequence{sequence}};
    ASSERT_TRUE(partition("t")->append(replication::testing::make_batch(batch), replication::Acks::leader));
  }
  const auto answers = ask("t", {0, 9});
  ASSERT_EQ(answers.size(), 2U);
  ASSERT_EQ(answers[0].active_producers.size(), 1U);
  EXPECT_EQ(answers[0].active_producers[0].producer_id, 7);
  EXPECT_EQ(answers[0].active_producers[0].producer_epoch, 1);
  EXPECT_EQ(answers[0].active_producers[0].last_sequence, 3);
  EXPECT_EQ(answers[0].active_producers[0].current_txn_start_offset, -1);
  EXPECT_EQ(answers[1].error_code, 3);
  EXPECT_EQ(ask("nothing", {0}).at(0).error_code, 3);
  EXPECT_EQ(ask("not valid", {0}).at(0).error_code, 17);
}

}  // namespace
}  // namespace millrace::server::handlers
