#include "broker/protocol/messages/delete_records.h"

#include <gtest/gtest.h>

#include "broker/handlers/records/data_plane_test_support.h"
#include "broker/protocol/error_code.h"

namespace millrace::server::handlers {
namespace {

using protocol::DeleteRecordsRequest;
using protocol::DeleteRecordsResponse;
using protocol::ErrorCode;
using testing::Sent;

class DeleteRecordsTest : public testing::DataPlaneTest {
 protected:
  Sent<DeleteRecordsResponse> remove_before(const std::string& topic, int64_t offset, int16_t version = 2) {
    DeleteRecordsRequest request;
    request.timeout_ms = 1000;
    auto& asked = request.topics.emplace_back();
    asked.name = topic;
    asked.partitions.emplace_back().offset = offset;
    auto sent = DataPlaneTest::send<DeleteRecordsResponse>(&run_delete_records, protocol::ApiKey::delete_records,
                                                           version, version >= 2, request);
    scheduler_.run_for(std::chrono::milliseconds(1));
    return sent;
  }
  static auto answer(const Sent<DeleteRecordsResponse>& sent) { return sent.response().topics.at(0).partitions.at(0); }
  static ErrorCode code(const Sent<DeleteRecordsResponse>& sent) {
    return static_cast<ErrorCode>(answer(sent).error_code);
  }
  int64_t log_start(const std::string& topic) { return partition(topic)->offsets()->log_start.value(); }
};

TEST_F(DeleteRecordsTest, a_topic_begins_behind_what_was_deleted) {
  create("t");
  for (int i = 0; i < 10; ++i) append("t", {"a", "b"});
  const auto first = answer(remove_before("t", 13));
  EXPECT_EQ(static_cast<ErrorCode>(first.error_code), ErrorCode::none);
  EXPECT_EQ(first.low_watermark, 13);
  EXPECT_EQ(log_start("t"), 13);
  EXPECT_EQ(answer(remove_before("t", 5, 0)).low_watermark, 13) << "it never goes back";
  EXPECT_EQ(answer(remove_before("t", -1, 1)).low_watermark, 20) << "up to the high watermark";
  EXPECT_EQ(dir_->read_log_starts()->at({"t", PartitionIndex{0}}), Offset{20}) << "also after a restart";
}

TEST_F(DeleteRecordsTest, what_cannot_be_deleted_is_refused) {
  create("t");
  append("t", {"a"});
  create("elsewhere", 1, testing::kOther);
  create("state", 1, testing::kSelf, {{"cleanup.policy", "compact"}});
  create("__consumer_offsets");
  EXPECT_EQ(code(remove_before("t", 2)), ErrorCode::offset_out_of_range);
  EXPECT_EQ(code(remove_before("t", -2)), ErrorCode::offset_out_of_range);
  EXPECT_EQ(code(remove_before("nothing", 0)), ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(code(remove_before("elsewhere", 0)), ErrorCode::not_leader_or_follower);
  EXPECT_EQ(code(remove_before("state", 0)), ErrorCode::policy_violation);
  EXPECT_EQ(code(remove_before("__consumer_offsets", 0)), ErrorCode::invalid_topic_exception);
  EXPECT_EQ(answer(remove_before("t", 2)).low_watermark, -1);
  EXPECT_EQ(log_start("t"), 0);
}

TEST_F(DeleteRecordsTest, a_request_waits_for_the_disk_and_for_replicas_no_longer_than_its_time) {
  const Uuid id = create("t");
  append("t", {"a", "b"});
  metadata::PartitionImage state = replication::testing::led_by(testing::kSelf, LeaderEpoch{3});
  state.replicas = state.isr = {testing::kSelf, testing::kOther};
  state.partition_epoch = 1;
  record(metadata::PartitionChangeRecord{.topic = id, .index = PartitionIndex{0}, .state = state});
  publish();
  const auto sent = remove_before("t", 1);
  EXPECT_FALSE(sent.is_answered()) << "the other replica does not follow yet";
  scheduler_.run_for(std::chrono::milliseconds(1100));
  EXPECT_EQ(code(sent), ErrorCode::request_timed_out);
  EXPECT_EQ(log_start("t"), 1) << "and it is deleted all the same";
}

}  // namespace
}  // namespace millrace::server::handlers
