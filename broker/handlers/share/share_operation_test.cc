#include "broker/handlers/records/data_plane_test_support.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/features.h"
#include "broker/protocol/frame.h"
#include "broker/protocol/messages/produce.h"
#include "broker/protocol/messages/share_fetch.h"
#include "broker/queues/host/queues.h"
#include "broker/queues/host/state_messages.h"
#include "broker/queues/share_partition.h"

namespace millrace::server::testing {
namespace {

// This broker leads the topics. The fixture plays the groups' coordinator, which accepts every write and stores none.
class ShareOperationTest : public DataPlaneTest, private PeerChannel {
 protected:
  using Code = protocol::ErrorCode;
  using Type = queues::AcknowledgeType;
  using Seconds = std::chrono::seconds;
  using Response = protocol::ShareFetchResponse;
  static constexpr int64_t kNothing = -1;

  struct Member {
    std::string id;
    std::string group = "g";
    int32_t epoch = 0;
  };

  ShareOperationTest() {
    record(metadata::FeatureRecord{std::string(metadata::kVersionFeature), metadata::kShareGroupsLevel});
    create(std::string(metadata::kOffsetsTopic), 1, kOther);
    jobs_ = create("jobs");
    append("jobs", {"job"});
    services_.queues = &queues_.emplace(services_, *loop_, static_cast<PeerChannel&>(*this));
  }
  ~ShareOperationTest() override {
    purgatory_.shut_down();
    queues_->stop();
    loop_->stop();
  }

  void configure(const std::string& group, const std::string& name, const std::string& value) {
    record(metadata::ConfigRecord{.resource_type = 32, .resource = group, .name = name, .value = value});
    publish();
  }
  Uuid create_for_letters(const std::string& topic) {
    return create(topic, 1, kSelf, {{"errors.deadletterqueue.group.enable", "true"}});
  }
  void elect(int32_t epoch) {
    metadata::PartitionImage state = replication::testing::led_by(kSelf, LeaderEpoch(epoch));
    state.partition_epoch = epoch;
    record(metadata::PartitionChangeRecord{jobs_, PartitionIndex(0), state});
    publish();
  }
  int64_t records_in(const std::string& topic) { return partition(topic)->offsets()->log_end.value(); }
  void pass(Duration time) { scheduler_.run_for(time); }

  // Returns the offset of the one record that the member gets.
  int64_t fetch(Member& member, const Uuid& topic) {
    const Response::PartitionData answer = exchange(member, topic, std::nullopt);
    return answer.acquired_records.empty() ? kNothing : answer.acquired_records.front().first_offset;
  }
  Code acknowledge(Member& member, const Uuid& topic, int64_t offset, Type type = Type::accept) {
    return static_cast<Code>(exchange(member, topic, std::pair(offset, type)).acknowledge_error_code);
  }
  // Lets a member of the group reject what it finds in the topic, and waits for the dead letters.
  void reject_all(const std::string& group, const Uuid& topic) {
    Member member{"rejecter", group};
    for (int64_t offset = fetch(member, topic); offset != kNothing; offset = fetch(member, topic))
      ASSERT_EQ(acknowledge(member, topic, offset, Type::reject), Code::none);
    pass(Seconds(2));
  }
  int64_t waiting_letters() {
    int64_t count = 0;
    for (const auto& row : queues_->metrics().rows) count += row.gauges.dead;
    return count;
  }

  Uuid jobs_;
  Member holder_{"holder"}, other_{"other"};
  TimePoint coordinator_back_at_{};  // until then, it is not available
  int state_requests_ = 0;

 private:
  Response::PartitionData exchange(Member& member, const Uuid& topic, std::optional<std::pair<int64_t, Type>> result) {
    protocol::ShareFetchRequest request;
    request.group_id = member.group;
    request.member_id = member.id;
    request.share_session_epoch = member.epoch++;
    request.share_acquire_mode = 1;
    request.max_records = result ? 0 : 1;
    request.max_bytes = result ? 0 : 1 << 20;
    request.is_renew_ack = result && result->second == Type::renew;
    request.topics.emplace_back().topic_id = topic;
    auto& batches = request.topics.back().partitions.emplace_back().acknowledgement_batches;
    if (result) batches.push_back({result->first, result->first, {static_cast<int8_t>(result->second)}});
    const auto sent = send<Response>(&handlers::run_share_fetch, protocol::ApiKey::share_fetch, 2, true, request);
    EXPECT_TRUE(scheduler_.run_until([&] { return sent.is_answered(); }, Seconds(25)));
    Response response = sent.response();
    EXPECT_EQ(response.error_code, 0);
    for (auto& one : response.responses) {
      if (one.topic_id == topic) return std::move(one.partitions.at(0));
    }
    return {};
  }

  void call(BrokerId, Bytes frame, Duration, Done done) override {
    const protocol::RequestFrame head = *protocol::decode_request_frame(frame);
    const Bytes body = frame.slice(head.body_at, frame.size() - head.body_at);
    const auto api = static_cast<protocol::ApiKey>(head.api);
    protocol::Writer writer;
    protocol::begin_response(writer, api, head.version, 0);
    if (api == protocol::ApiKey::produce) {
      store_letters(*protocol::ProduceRequest::decode(body, head.version)).encode(writer, head.version);
    } else {
      coordinate(*protocol::AccessShareStateRequest::decode(body, head.version)).encode(writer, head.version);
    }
    loop_->post([done = std::move(done), reply = without_size(protocol::finish_frame(writer))] { done(reply); });
  }
  protocol::ProduceResponse store_letters(const protocol::ProduceRequest& request) {
    const auto& topic = request.topic_data.at(0);
    const Bytes batch = Bytes::copy_of(topic.partition_data.at(0).records.bytes().view());
    EXPECT_TRUE(partition(topic.name)->append(batch, replication::Acks::leader));
    protocol::ProduceResponse response;
    response.responses.emplace_back().partition_responses.emplace_back();
    return response;
  }
  protocol::AccessShareStateResponse coordinate(const protocol::AccessShareStateRequest& request) {
    ++state_requests_;
    const bool is_back = machine_.clock.now() >= coordinator_back_at_;
    const coordinator::ShareStateReply reply{
        .error = is_back ? coordinator::GroupErrc::none : coordinator::GroupErrc::coordinator_not_available,
        .head = {.end = Offset(0)}};
    protocol::AccessShareStateResponse response;
    response.results.assign(request.operations.size(), queues::to_message(reply));
    return response;
  }

  std::optional<queues::Queues> queues_;
};

TEST_F(ShareOperationTest, a_lock_outlasts_a_long_absence_of_the_coordinator) {
  ASSERT_EQ(fetch(holder_, jobs_), 0);
  coordinator_back_at_ = machine_.clock.now() + Seconds(60);
  EXPECT_EQ(acknowledge(holder_, jobs_, 0, Type::renew), Code::not_leader_or_follower);
  pass(Seconds(50));
  EXPECT_EQ(fetch(other_, jobs_), kNothing);
  EXPECT_EQ(acknowledge(holder_, jobs_, 0), Code::none);
}

TEST_F(ShareOperationTest, the_leader_stops_calling_an_absent_coordinator_once_the_members_are_silent) {
  ASSERT_EQ(fetch(holder_, jobs_), 0);
  coordinator_back_at_ = TimePoint::max();
  EXPECT_EQ(acknowledge(holder_, jobs_, 0, Type::renew), Code::not_leader_or_follower);
  pass(Seconds(170));
  state_requests_ = 0;
  pass(Seconds(10));
  EXPECT_EQ(state_requests_, 0);
}

TEST_F(ShareOperationTest, a_lock_outlasts_several_leader_epochs_of_this_broker) {
  ASSERT_EQ(fetch(holder_, jobs_), 0);
  elect(5);
  pass(Seconds(2));
  EXPECT_EQ(fetch(other_, jobs_), kNothing);
  elect(9);
  EXPECT_EQ(acknowledge(holder_, jobs_, 0), Code::none);
}

TEST_F(ShareOperationTest, a_change_of_order_waits_for_a_lock_that_is_renewed) {
  ASSERT_EQ(fetch(holder_, jobs_), 0);
  append("jobs", {"next"});
  configure("g", "millrace.share.order", "key");
  for (int renewals = 0; renewals < 3; ++renewals) {
    pass(Seconds(20));
    ASSERT_EQ(acknowledge(holder_, jobs_, 0, Type::renew), Code::none);
    EXPECT_EQ(fetch(other_, jobs_), kNothing);
  }
  pass(Seconds(32));
  EXPECT_EQ(fetch(other_, jobs_), 0);
}

TEST_F(ShareOperationTest, a_lock_stands_still_while_its_member_waits_for_the_write_of_another_partition) {
  const Uuid slow = create("slow");
  ASSERT_EQ(fetch(holder_, jobs_), 0);
  append("jobs", {"next"});
  ASSERT_EQ(fetch(other_, jobs_), 1);
  append("slow", {"job"});
  ASSERT_EQ(fetch(holder_, slow), 0);
  pass(Seconds(20));
  coordinator_back_at_ = machine_.clock.now() + Seconds(9);
  ASSERT_EQ(acknowledge(holder_, slow, 0), Code::none);
  pass(Seconds(5));
  EXPECT_EQ(acknowledge(other_, jobs_, 1), Code::invalid_record_state) << "this member did not have to wait";
  EXPECT_EQ(acknowledge(holder_, jobs_, 0, Type::renew), Code::none);
  pass(Seconds(31));
  EXPECT_EQ(acknowledge(holder_, jobs_, 0), Code::invalid_record_state) << "the lock runs again";
}

TEST_F(ShareOperationTest, dead_letters_follow_a_chain_of_groups_but_wait_where_it_would_become_a_loop) {
  const std::vector<Uuid> topics{create_for_letters("dlq.1"), create_for_letters("dlq.2"), create_for_letters("dlq.3")};
  create_for_letters("dlq.4");
  configure("a", "errors.deadletterqueue.topic.name", "dlq.2");
  configure("b", "errors.deadletterqueue.topic.name", "dlq.3");
  configure("b", "errors.deadletterqueue.copy.record.enable", "true");
  configure("c", "errors.deadletterqueue.topic.name", "dlq.1");
  append("dlq.1", {"job"});
  reject_all("a", topics[0]);
  reject_all("b", topics[1]);
  reject_all("c", topics[2]);
  EXPECT_EQ(records_in("dlq.3"), 1);
  EXPECT_EQ(records_in("dlq.1"), 1);
  EXPECT_EQ(waiting_letters(), 1);
  configure("c", "errors.deadletterqueue.topic.name", "dlq.4");
  pass(Seconds(3));
  EXPECT_EQ(records_in("dlq.4"), 1);
  EXPECT_EQ(waiting_letters(), 0);
}

TEST_F(ShareOperationTest, dead_letters_wait_while_the_operator_holds_them_back) {
  create_for_letters("dlq.theirs.millrace-refused");
  create_for_letters("dlq.ours");
  configure("g", "errors.deadletterqueue.topic.name", "dlq.theirs.millrace-refused");
  reject_all("g", jobs_);
  EXPECT_EQ(records_in("dlq.theirs.millrace-refused"), 0);
  configure("g", "errors.deadletterqueue.topic.name", "dlq.ours");
  pass(Seconds(3));
  EXPECT_EQ(records_in("dlq.ours"), 1);
}

}  // namespace
}  // namespace millrace::server::testing
