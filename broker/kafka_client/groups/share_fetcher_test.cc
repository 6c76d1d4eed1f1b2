#include "broker/kafka_client/groups/share_fetcher.h"

#include "broker/kafka_client/client_test_support.h"
#include "broker/kafka_client/groups/share_offsets.h"
#include "broker/kafka_client/wire_client_test_support.h"
#include "broker/protocol/messages/describe_share_group_offsets.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/metadata.h"
#include "broker/protocol/messages/share_acknowledge.h"
#include "broker/protocol/messages/share_group_heartbeat.h"

namespace millrace::kafka_client {
namespace {

using protocol::ErrorCode;

// Each fetch gets a batch with the offsets 2 to 6, and acquires the offsets 0 to 3 and 6 to 8.
class ShareFetcherTest : public ClientTest {
 protected:
  ShareFetcherTest() {
    broker_.on<protocol::FindCoordinatorRequest>([this](const auto&, int16_t) {
      return protocol::FindCoordinatorResponse{.host = "127.0.0.1", .port = broker_.port()};
    });
    broker_.on<protocol::MetadataRequest>([](const auto&, int16_t) {
      protocol::MetadataResponse response;
      response.topics.emplace_back().name = "t";
      response.topics.back().partitions.emplace_back().leader_id = 0;
      return response;
    });
    broker_.on<protocol::ShareGroupHeartbeatRequest>([this](const auto& request, int16_t) {
      protocol::ShareGroupHeartbeatResponse response;
      response.error_code = note("heartbeat", request.member_epoch);
      response.member_epoch = 7;
      response.assignment.emplace().topic_partitions.emplace_back().partitions = {0};
      return response;
    });
    broker_.on<protocol::ShareFetchRequest>([this](const auto& request, int16_t) {
      protocol::ShareFetchResponse response;
      response.error_code = note("fetch", request.share_session_epoch);
      response.acquisition_lock_timeout_ms = 30'000;
      protocol::RecordBatchBuilder builder;
      for (const char* value : {"2", "3", "4", "5", "6"}) builder.add(0, std::nullopt, as_bytes(value));
      const Bytes built = builder.build();
      std::vector<std::byte> batch(built.data(), built.data() + built.size());
      protocol::set_base_offset(batch.data(), Offset(2));
      auto& answer = response.responses.emplace_back().partitions.emplace_back();
      answer.records = Bytes::adopt(std::move(batch));
      answer.acquired_records = {{0, 3, 1}, {6, 8, 1}};
      return response;
    });
    broker_.on<protocol::ShareAcknowledgeRequest>([this](const protocol::ShareAcknowledgeRequest& request, int16_t) {
      protocol::ShareAcknowledgeResponse response;
      response.responses.emplace_back().partitions.emplace_back().error_code =
          note("acknowledge", request.share_session_epoch);
      for (const auto& run : request.topics.at(0).partitions.at(0).acknowledgement_batches) {
        note(std::to_string(run.first_offset).append("-").append(std::to_string(run.last_offset)),
             run.acknowledge_types[0]);
      }
      return response;
    });
    member_.emplace(cluster(broker_.bootstrap()), "g", "m", std::vector<std::string>{"t"});
    fetcher_.emplace(*cluster_, *member_);
    EXPECT_TRUE(member_->stay().has_value());
    EXPECT_EQ(take_requests(), "heartbeat:0 ");
  }

  // Returns the error for the response.
  int16_t note(const std::string& what, int32_t number) {
    const MutexLock lock(mutex_);
    requests_ += what + ":" + std::to_string(number) + " ";
    return static_cast<int16_t>(next_error_.exchange(ErrorCode::none));
  }
  std::string take_requests() {
    const MutexLock lock(mutex_);
    return std::exchange(requests_, {});
  }
  std::string read() {
    std::string values;
    const Status done = fetcher_->read(10, [&](const ReadRecord& record) { values += as_text(*record.value); });
    return done ? values : "failed";
  }

  Mutex mutex_;
  std::string requests_ GUARDED_BY(mutex_);
  std::atomic<ErrorCode> next_error_ = ErrorCode::none;
  admin::ScriptedBroker broker_;
  std::optional<ShareMember> member_;
  std::optional<ShareFetcher> fetcher_;
};

TEST_F(ShareFetcherTest, only_acquired_records_are_used_and_offsets_without_records_are_gaps) {
  EXPECT_EQ(read(), "236");
  EXPECT_EQ(fetcher_->acknowledge(Acknowledgement::reject), 0);
  EXPECT_EQ(take_requests(), "fetch:0 acknowledge:1 0-1:0 2-3:3 6-6:3 7-8:0 ");
}

TEST_F(ShareFetcherTest, locks_are_renewed_before_they_end) {
  EXPECT_EQ(read(), "236");
  EXPECT_TRUE(fetcher_->renew());
  EXPECT_EQ(take_requests(), "fetch:0 ");
  clock_.advance(std::chrono::seconds(10));
  EXPECT_TRUE(fetcher_->renew());
  EXPECT_EQ(take_requests(), "acknowledge:1 0-1:4 2-3:4 6-6:4 7-8:4 ");
}

TEST_F(ShareFetcherTest, refused_acknowledgements_are_counted) {
  EXPECT_EQ(read(), "236");
  next_error_ = ErrorCode::not_leader_or_follower;
  EXPECT_EQ(fetcher_->acknowledge(Acknowledgement::accept), 3);
}

TEST_F(ShareFetcherTest, a_lost_session_is_replaced_but_a_missing_permission_is_an_error) {
  EXPECT_EQ(read(), "236");
  next_error_ = ErrorCode::share_session_not_found;
  EXPECT_EQ(read(), "");
  EXPECT_EQ(fetcher_->empty_rounds(), 0);
  EXPECT_FALSE(fetcher_->renew());
  EXPECT_EQ(read(), "236");
  EXPECT_EQ(take_requests(), "fetch:0 fetch:1 fetch:0 ");
  next_error_ = ErrorCode::group_authorization_failed;
  EXPECT_EQ(read(), "failed");
}

TEST_F(ShareFetcherTest, the_member_follows_the_coordinator_and_joins_again_after_its_removal) {
  for (const ErrorCode error : {ErrorCode::not_coordinator, ErrorCode::unknown_member_id}) {
    next_error_ = error;
    EXPECT_TRUE(member_->stay().has_value());
  }
  EXPECT_EQ(take_requests(), "heartbeat:7 heartbeat:7 heartbeat:7 heartbeat:0 ");
}

using ShareOffsetsTest = ClientTest;

TEST_F(ShareOffsetsTest, a_coordinator_that_is_down_is_looked_up_again) {
  std::atomic<int> lookups = 0;
  admin::ScriptedBroker broker;
  broker.on<protocol::FindCoordinatorRequest>([&](const auto&, int16_t) {
    const bool has_moved = ++lookups > 3;
    return protocol::FindCoordinatorResponse{
        .node_id = has_moved ? 1 : 0, .host = "127.0.0.1", .port = has_moved ? broker.port() : 0};
  });
  broker.on<protocol::DescribeShareGroupOffsetsRequest>([](const auto&, int16_t) {
    protocol::DescribeShareGroupOffsetsResponse response;
    response.groups.emplace_back().topics.emplace_back().partitions.emplace_back().start_offset = 7;
    return response;
  });
  EXPECT_FALSE(share_offsets(cluster(broker.bootstrap()), "g", Outage::is_an_error).has_value());
  const Result<Positions> starts = share_start_offsets(*cluster_, "g");
  ASSERT_TRUE(starts.has_value()) << starts.error().to_string();
  EXPECT_EQ(starts->at({"", PartitionIndex(0)}), Offset(7));
}

}  // namespace
}  // namespace millrace::kafka_client
