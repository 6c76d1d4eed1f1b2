// Requests, limits and outages. tests/connect/brokers_test.py runs the reader against real brokers.

#include "operator/connect/kafka/facts.h"

#include <atomic>
#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_file_system.h"
#include "broker/io/sim/sim_random.h"
#include "broker/kafka_client/client_test_support.h"
#include "broker/kafka_client/records/records_test_support.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/offset_fetch.h"
#include "operator/connect/kafka/used_topics.h"
#include "operator/desired/desired_test_support.h"
#include "operator/desired/names.h"
#include "operator/local/store.h"

namespace millrace::kafka_connect {
namespace {

// One broker with the topic "t", which has the offsets 100 to 999. No group has committed any.
class ConnectFacts : public kafka_client::ClientTest {
 protected:
  ConnectFacts() {
    serve_groups();
    serve_topic();
    group_.cluster = desired::cluster("{replicas: 1}");
    group_.names = {"g", "g-configs", "g-offsets", "g-status"};
    const kube::Json ports{{group_.cluster->listeners.front().name, broker_.port()}};
    kube::Json pod =
        kube::Json::parse(R"({"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "shop", "name": "b-0"}})");
    pod["metadata"]["labels"] = desired::selector("orders");
    pod["metadata"]["annotations"]["millrace.dev/local-ports"] = ports.dump();
    pod = store_->apply(kube::Object(pod), "test")->json();
    pod["status"] = kube::Json::parse(R"({"conditions": [{"type": "Ready", "status": "True"}]})");
    EXPECT_TRUE(store_->update_status(kube::Object(pod)));
    for (int i = 0; i < 200; ++i) sinks_.push_back({std::to_string(i), true, {{"topics", "t"}}});
  }

  void serve_groups() {
    broker_.serve(protocol::ApiKey::api_versions, 0, 3);
    broker_.on<protocol::FindCoordinatorRequest>([this](const auto& request, int16_t) {
      ++requests_;
      protocol::FindCoordinatorResponse response;
      for (const std::string& key : request.coordinator_keys) response.coordinators.emplace_back().key = key;
      return response;
    });
    broker_.on<protocol::OffsetFetchRequest>([this](const auto& request, int16_t) {
      ++requests_;
      protocol::OffsetFetchResponse response;
      for (const auto& group : request.groups) {
        auto& answer = response.groups.emplace_back();
        answer.group_id = group.group_id;
        if (committed_ < 0) continue;
        answer.topics.emplace_back().name = "t";
        answer.topics.back().partitions.emplace_back().committed_offset = committed_;
      }
      return response;
    });
  }
  void serve_topic() {
    broker_.on<protocol::MetadataRequest>([this](const protocol::MetadataRequest& request, int16_t) {
      ++requests_;
      if (request.topics) {
        for (const auto& topic : *request.topics) {
          if (topic.name == "t") is_topic_asked_for_ = true;
        }
      }
      protocol::MetadataResponse response;
      response.brokers.emplace_back().host = "127.0.0.1";
      response.brokers.back().port = broker_.port();
      response.topics.emplace_back().name = "t";
      for (int32_t i = 0; i < partitions_; ++i) response.topics.back().partitions.emplace_back().partition_index = i;
      return response;
    });
    broker_.on<protocol::ListOffsetsRequest>([this](const auto& request, int16_t) {
      ++requests_;
      protocol::ListOffsetsResponse response;
      response.topics.emplace_back().name = "t";
      const bool is_end = request.topics.front().partitions.front().timestamp == -1;
      response.topics.back().partitions.emplace_back().offset = is_end ? 1000 : 100;
      return response;
    });
  }
  KafkaFacts after(int seconds) {
    clock_.advance(std::chrono::seconds(seconds));
    return reader_(group_, sinks_);
  }

  std::atomic<int> requests_ = 0;
  std::atomic<int32_t> partitions_ = 1;  // The broker answers only for the first.
  std::atomic<int64_t> committed_ = -1;
  std::atomic<bool> is_topic_asked_for_ = false;
  admin::ScriptedBroker broker_;
  io::sim::SimFileSystem fs_;
  io::sim::SimRandom random_{1};
  const std::unique_ptr<local::Store> store_ =
      std::move(*local::Store::open({.directory = "/state", .fs = &fs_, .clock = &clock_, .random = &random_}));
  const KafkaReader reader_ = kafka_reader(*store_, {.network = &network_, .loop = loop_.get(), .clock = &clock_});
  Group group_;
  std::vector<ConnectorUse> sinks_;
};

TEST_F(ConnectFacts, many_sinks_share_their_requests_and_connections) {
  sinks_[1].config["consumer.override.auto.offset.reset"] = "latest";
  sinks_[2].config["consumer.override.group.id"] = "${dir:/s:k}";
  const KafkaFacts facts = after(0);
  ASSERT_EQ(facts.lags.size(), 199u);
  EXPECT_EQ(facts.lags.at("0"), 900);
  EXPECT_EQ(facts.lags.at("1"), 0);
  EXPECT_EQ(after(1).lags, facts.lags);
  EXPECT_EQ(requests_, 6);
  const int connections = broker_.connections();
  after(10);
  EXPECT_EQ(requests_, 12);
  EXPECT_EQ(broker_.connections(), connections);
}

TEST_F(ConnectFacts, a_team_learns_nothing_about_topics_outside_its_prefixes) {
  group_.connect.name_space = "team";
  group_.cluster->namespace_prefixes = {{"team", {"team.", "g"}}};
  committed_ = 400;
  // RE2 has no lookahead, so this pattern rules out no topic.
  sinks_ = {ConnectorUse{"team.sink", true, {{"topics.regex", "team[.](?!dlq).*"}}, false, {"t"}}};
  EXPECT_TRUE(after(0).lags.empty());
  EXPECT_FALSE(is_topic_asked_for_);
  group_.cluster->namespace_prefixes.front().prefixes.emplace_back("t");
  EXPECT_EQ(after(10).lags["team.sink"], 600);
  EXPECT_TRUE(is_topic_asked_for_);
}

TEST_F(ConnectFacts, a_lag_of_only_some_partitions_is_unknown) {
  partitions_ = 2;
  EXPECT_TRUE(after(0).has_checked_topics);
  EXPECT_TRUE(after(0).lags.empty());
}

TEST_F(ConnectFacts, facts_outlast_a_short_outage_but_not_a_long_one) {
  after(0);
  broker_.answer_nothing();
  clock_.advance_with_each_reading(std::chrono::seconds(1));
  const KafkaFacts kept = after(10), lost = after(60);
  EXPECT_TRUE(kept.has_checked_topics);
  EXPECT_EQ(kept.lags.size(), 200u);
  EXPECT_FALSE(lost.has_checked_topics);
  EXPECT_TRUE(lost.lags.empty());
}

TEST_F(ConnectFacts, a_stopped_loop_ends_a_reading_although_no_time_passes) {
  after(0);
  loop_->stop();
  EXPECT_FALSE(after(100).has_checked_topics);
  EXPECT_FALSE(after(100).has_checked_topics);  // with new connections
}

using ConnectUsedTopics = kafka_client::ClientTest;

TEST_F(ConnectUsedTopics, they_follow_the_status_topic_within_their_limit) {
  std::atomic<int64_t> asked = -1;
  kafka_client::FakeTopic topic({0}), shorter({0});
  topic.on_fetch([&](int32_t, Offset offset, auto&) { asked = offset.value(); });
  const auto write = [&](const std::string& key, bool is_tombstone = false) {
    const std::optional<BytesView> value = is_tombstone ? std::nullopt : std::optional(as_bytes(key));
    topic.append(0, protocol::RecordBatchBuilder().add(0, as_bytes(key), value).build());
  };
  UsedTopics used;
  const auto read = [&](const kafka_client::FakeTopic& from) {
    kafka_client::Cluster& brokers = cluster(from.bootstrap());
    EXPECT_TRUE(used.catch_up(brokers, brokers.view(std::nullopt)->topics.front()).value());
    return used.by_connector();
  };
  for (const char* const key : {"status-topic-b:connector-x:connector-y", "status-topic-a:connector-x:connector-y",
                                "status-topic-<b>:connector-c", "status-topic-:connector-", "status-task-c-0"}) {
    write(key);
  }
  EXPECT_EQ(read(topic), (UsedTopics::ByConnector{{"x:connector-y", {"a", "b"}}}));
  write("status-topic-a:connector-x:connector-y", true);
  for (int i = 0; i < 150; ++i) write("status-topic-" + std::to_string(i) + ":connector-wide");
  EXPECT_EQ(read(topic).at("x:connector-y"), std::vector<std::string>{"b"});
  EXPECT_EQ(read(topic).at("wide").size(), UsedTopics::kOfConnectorMax);
  EXPECT_EQ(asked, 5);
  EXPECT_TRUE(read(shorter).empty());
}

}  // namespace
}  // namespace millrace::kafka_connect
