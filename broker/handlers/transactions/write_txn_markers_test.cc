#include "broker/protocol/messages/write_txn_markers.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/coordinator/offsets_log_test_support.h"
#include "broker/handlers/records/data_plane_test_support.h"
#include "broker/protocol/error_code.h"

namespace millrace::server::testing {
namespace {

using protocol::ErrorCode;
using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

struct WriteTxnMarkersTest : DataPlaneTest {
  static WriteTxnMarkersRequest marker(const std::string& topic, int16_t epoch = 1, int32_t coordinator_epoch = 5) {
    WriteTxnMarkersRequest request;
    request.markers.push_back({.producer_id = 7,
                               .producer_epoch = epoch,
                               .transaction_result = true,
                               .topics = {{.name = topic, .partition_indexes = {0}}},
                               .coordinator_epoch = coordinator_epoch,
                               .transaction_version = 0});
    return request;
  }
  Sent<WriteTxnMarkersResponse> write(const WriteTxnMarkersRequest& request) {
    return send<WriteTxnMarkersResponse>(&handlers::run_write_txn_markers, protocol::ApiKey::write_txn_markers, 1, true,
                                         request);
  }
  static ErrorCode code(const Sent<WriteTxnMarkersResponse>& sent) {
    return static_cast<ErrorCode>(sent.response().markers.at(0).topics.at(0).partitions.at(0).error_code);
  }
  ErrorCode code_of(const WriteTxnMarkersRequest& request) {
    const auto sent = write(request);
    flush();
    scheduler_.run_for({});
    return code(sent);
  }
};

TEST_F(WriteTxnMarkersTest, a_marker_is_written_and_then_acknowledged) {
  create("t");
  const Offset end = partition("t")->offsets()->log_end;
  EXPECT_EQ(code_of(marker("t")), ErrorCode::none);
  EXPECT_EQ(partition("t")->offsets()->log_end, end.next());
}

TEST_F(WriteTxnMarkersTest, an_unflushed_marker_is_answered_after_its_flush) {
  create("t", 1, kSelf, {{"flush.messages", "1"}});
  const auto sent = write(marker("t"));
  EXPECT_FALSE(sent.is_answered());
  flush();
  scheduler_.run_for({});
  EXPECT_EQ(code(sent), ErrorCode::none);
}

TEST_F(WriteTxnMarkersTest, a_marker_that_is_not_acknowledged_in_time_may_be_sent_again) {
  create("t", 1, kSelf, {{"flush.messages", "1"}});
  const auto sent = write(marker("t"));
  scheduler_.run_for(std::chrono::minutes(1));
  EXPECT_EQ(code(sent), ErrorCode::request_timed_out);
}

TEST_F(WriteTxnMarkersTest, each_partition_has_its_own_error) {
  create("t");
  create("elsewhere", 1, kOther);
  EXPECT_EQ(code_of(marker("nowhere")), ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(code_of(marker("elsewhere")), ErrorCode::not_leader_or_follower);
  ASSERT_EQ(code_of(marker("t", 3, 5)), ErrorCode::none);
  EXPECT_EQ(code_of(marker("t", 2, 5)), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(code_of(marker("t", 3, 4)), ErrorCode::transaction_coordinator_fenced);
}

TEST_F(WriteTxnMarkersTest, the_coordinator_of_groups_ends_transactions_in_its_own_way) {
  coordinator::TestTimers timers;
  coordinator::CoordinatorMetrics metrics;
  coordinator::GroupCoordinator groups({.clock = &machine_.clock,
                                        .timers = &timers,
                                        .metrics = &metrics,
                                        .config = {},
                                        .new_uuid = [this] { return random_.uuid(); },
                                        .on_failed = {}});
  services_.groups = &groups;
  const std::string topic(metadata::kOffsetsTopic);
  create(topic);
  groups.set_partitions(1);
  const Offset end = partition(topic)->offsets()->log_end;
  EXPECT_EQ(code_of(marker(topic)), ErrorCode::not_leader_or_follower) << "it does not know that it leads yet";
  const auto log = std::make_shared<coordinator::MemoryLog>();
  groups.begin_load(PartitionIndex{0});
  const auto waits = write(marker(topic));
  EXPECT_FALSE(waits.is_answered());
  groups.finish_load(PartitionIndex{0}, log->replay({}), log->end(), log);
  scheduler_.run_for({});
  EXPECT_EQ(code(waits), ErrorCode::none);
  EXPECT_EQ(partition(topic)->offsets()->log_end, end) << "this log has no markers";
  groups.stop();
}

}  // namespace
}  // namespace millrace::server::testing
