#include "broker/protocol/messages/metadata.h"

#include <gtest/gtest.h>

#include "broker/control/controller_proxy.h"
#include "broker/handlers/admin/admin_test_support.h"
#include "broker/handlers/admin/cluster_answer.h"
#include "broker/handlers/admin/failovers.h"
#include "broker/protocol/messages/describe_cluster.h"
#include "broker/protocol/messages/describe_topic_partitions.h"
#include "broker/server/purgatory.h"

namespace millrace::server::handlers {
namespace {

using protocol::DescribeClusterRequest;
using protocol::DescribeTopicPartitionsRequest;
using protocol::MetadataRequest;
using protocol::MetadataResponse;

struct MetadataTest : AdminTest {
  static MetadataRequest named(std::vector<std::string> names) {
    MetadataRequest request;
    request.topics.emplace();
    for (std::string& name : names) request.topics->emplace_back().name = std::move(name);
    return request;
  }
  static MetadataRequest all() {
    MetadataRequest request;
    request.topics.reset();
    return request;
  }
  MetadataResponse ask(const MetadataRequest& request, int16_t version) {
    return call(&run_metadata, request, version);
  }
  // Returns "name/error" for each topic.
  static std::string told(const MetadataResponse& response) {
    std::string words;
    for (const auto& topic : response.topics) {
      words += topic.name.value_or("(null)") + "/" + std::to_string(topic.error_code) + " ";
    }
    return words;
  }
};

struct FailoverMetadataTest : MetadataTest {
  FailoverMetadataTest() {
    services.failovers = &failovers;
    services.purgatory = &purgatory;
    add_broker(1);
    create("t", 2, 2);
    failovers.note_broken(*images.load(), BrokerId{1}, clock.now());
    waiting = start(&run_metadata, all(), 12);
    scheduler.run_for(Failovers::kWaitMax / 2);
    EXPECT_TRUE(waiting->frames.empty());
  }

  Failovers failovers;
  Purgatory purgatory{clock};
  std::shared_ptr<Sink> waiting;
};

TEST_F(FailoverMetadataTest, the_response_has_the_new_leaders_and_still_lists_the_crashed_broker) {
  fence(1);
  purgatory.wake(watch_key(&failovers));
  scheduler.run_for(std::chrono::milliseconds(1));
  const MetadataResponse response = reply<MetadataResponse>(*waiting, 12).value();
  for (const auto& partition : response.topics.at(0).partitions) EXPECT_EQ(partition.leader_id, 0);
  EXPECT_EQ(response.brokers.size(), 2U);
  scheduler.run_for(Failovers::kListedFor);
  EXPECT_EQ(ask(all(), 12).brokers.size(), 1U);
}

TEST_F(FailoverMetadataTest, a_request_for_the_brokers_alone_does_not_get_the_crashed_one) {
  fence(1);
  scheduler.run_for(Failovers::kWaitMax);
  EXPECT_EQ(ask(named({}), 12).brokers.size(), 1U);
}

TEST_F(FailoverMetadataTest, librdkafka_gets_the_fenced_broker_until_it_has_given_up_its_requests) {
  fence(1);
  scheduler.run_for(std::chrono::seconds(5));
  EXPECT_EQ(ask(named({"t"}), 12).brokers.size(), 1U);
  software = "confluent-kafka-python";
  EXPECT_EQ(ask(named({"t"}), 12).brokers.size(), 2U);
  EXPECT_EQ(ask(all(), 12).brokers.size(), 1U);
  scheduler.run_for(std::chrono::seconds(5));
  EXPECT_EQ(ask(named({"t"}), 12).brokers.size(), 1U) << "a call to all brokers would wait for it";
}

TEST_F(FailoverMetadataTest, a_client_that_notices_the_crash_before_this_broker_gets_the_new_leaders) {
  scheduler.run_for(Failovers::kRepeatAfter);
  const auto early = start(&run_metadata, named({"t"}), 12);
  scheduler.run_for(Failovers::kGrace / 2);
  failovers.note_broken(*images.load(), BrokerId{1}, clock.now());
  scheduler.run_for(Failovers::kGrace);
  ASSERT_TRUE(early->frames.empty());
  fence(1);
  purgatory.wake(watch_key(&failovers));
  scheduler.run_for(std::chrono::milliseconds(1));
  const MetadataResponse response = reply<MetadataResponse>(*early, 12).value();
  for (const auto& partition : response.topics.at(0).partitions) EXPECT_EQ(partition.leader_id, 0);
}

TEST_F(FailoverMetadataTest, without_a_crash_only_an_occasional_request_of_some_clients_waits_briefly) {
  scheduler.run_for(Failovers::kRepeatAfter);
  software = "apache-kafka-java";
  EXPECT_FALSE(start(&run_metadata, named({"t"}), 12)->frames.empty());
  software = "librdkafka";
  const auto first = start(&run_metadata, named({"t"}), 12);
  scheduler.run_for(2 * Failovers::kGrace);
  EXPECT_FALSE(first->frames.empty());
  EXPECT_FALSE(start(&run_metadata, named({"t"}), 12)->frames.empty());
}

TEST_F(FailoverMetadataTest, the_connection_reads_no_further_requests_meanwhile) {
  EXPECT_TRUE(waiting->is_held);
  scheduler.run_for(Failovers::kWaitMax);
  EXPECT_FALSE(waiting->is_held);
}

TEST_F(FailoverMetadataTest, a_connection_that_keeps_breaking_delays_responses_only_briefly) {
  scheduler.run_for(Failovers::kWaitMax);
  EXPECT_FALSE(waiting->frames.empty());
  failovers.note_broken(*images.load(), BrokerId{1}, clock.now());
  EXPECT_FALSE(start(&run_metadata, all(), 12)->frames.empty());
}

TEST_F(MetadataTest, all_topics_are_asked_for_by_an_empty_list_in_version_0_and_by_null_later) {
  create("a");
  create("b");
  EXPECT_EQ(told(ask(named({}), 0)), "a/0 b/0 ");
  for (int16_t version = 1; version <= 13; ++version) {
    EXPECT_EQ(told(ask(named({}), version)), "") << version;
    const MetadataResponse response = ask(all(), version);
    EXPECT_EQ(told(response), "a/0 b/0 ") << version;
    EXPECT_EQ(response.controller_id, 0) << version;
    if (version >= 2) {
      EXPECT_EQ(response.cluster_id, "the-cluster") << version;
    }
    if (version >= 10) {
      EXPECT_FALSE(response.topics[0].topic_id.is_zero()) << version;
    }
  }
}

TEST_F(MetadataTest, clients_keep_all_brokers_while_none_is_alive) {
  add_broker(1, "r1");
  fence(0);
  fence(1);
  const MetadataResponse response = ask(named({}), 13);
  EXPECT_EQ(response.brokers.size(), 2u);
  EXPECT_EQ(response.controller_id, -1);
}

TEST_F(MetadataTest, brokers_are_told_as_the_clients_listener_reaches_them) {
  add_broker(1, "r1");
  fence(0);
  const MetadataResponse response = ask(named({}), 13);
  ASSERT_EQ(response.brokers.size(), 1u);
  EXPECT_EQ(response.brokers[0].node_id, 1);
  EXPECT_EQ(response.brokers[0].host, "host1");
  EXPECT_EQ(response.brokers[0].port, 9092);
  EXPECT_EQ(response.brokers[0].rack, "r1");
  EXPECT_EQ(response.controller_id, 1) << "any live broker";
  listener = "OTHER";
  EXPECT_TRUE(ask(named({}), 13).brokers.empty());
}

TEST_F(MetadataTest, a_missing_topic_is_created_and_answered_at_once) {
  const MetadataResponse response = ask(named({"new", "new"}), 9);
  EXPECT_EQ(told(response), "new/0 ");
  ASSERT_EQ(response.topics[0].partitions.size(), 1u);
  EXPECT_EQ(response.topics[0].partitions[0].leader_id, 0);
  EXPECT_EQ(told(ask(named({"old"}), 0)), "old/0 ") << "before version 4 the flag is as if set";
}

TEST_F(MetadataTest, the_answer_of_a_creation_waits_for_the_log) {
  log.inline_commit = false;
  const auto sink = start(&run_metadata, named({"new"}), 9);
  EXPECT_FALSE(reply<MetadataResponse>(*sink, 9));
  log.commit_all();
  EXPECT_EQ(told(*reply<MetadataResponse>(*sink, 9)), "new/0 ");
}

TEST_F(MetadataTest, no_topic_is_created_unless_the_client_and_the_broker_allow_it) {
  MetadataRequest request = named({"new"});
  request.allow_auto_topic_creation = false;
  EXPECT_EQ(told(ask(request, 4)), "new/3 ");
  cluster.static_config = {{"auto.create.topics.enable", "false"}};
  EXPECT_EQ(told(ask(named({"new"}), 4)), "new/3 ");
  EXPECT_EQ(images.load()->find_topic("new"), nullptr);
}

TEST_F(MetadataTest, a_creation_that_fails_says_why) {
  EXPECT_EQ(told(ask(named({"not allowed"}), 9)), "not allowed/17 ");
  create("a.b");
  EXPECT_EQ(told(ask(named({"a_b"}), 9)), "a_b/17 ");
  cluster.static_config = {{"default.replication.factor", "3"}};
  EXPECT_EQ(told(ask(named({"new"}), 9)), "new/38 ");
  log.broken = true;
  cluster.static_config.clear();
  EXPECT_EQ(told(ask(named({"new"}), 9)), "new/56 ") << "a full disk";
}

TEST_F(MetadataTest, without_a_controller_clients_are_told_to_come_back_for_the_topic_and_get_the_others) {
  create("there");
  control::ControllerClient client({.loop = loop.get(), .clock = &clock, .leader = [] { return kNoBroker; }});
  control::ControllerProxy nobody(nullptr, client);
  services.controller = &nobody;
  const auto sink = start(&run_metadata, named({"there", "new"}), 9);
  scheduler.run_for(std::chrono::seconds(1));
  const auto response = reply<MetadataResponse>(*sink, 9);
  ASSERT_TRUE(response) << "what the client sent behind this request waits, too";
  EXPECT_EQ(told(*response), "there/0 new/5 ");
}

TEST_F(MetadataTest, asking_for_the_offsets_topic_makes_it_as_configured) {
  cluster.static_config = {{"offsets.topic.num.partitions", "3"}};
  const MetadataResponse response = ask(named({"__consumer_offsets"}), 9);
  EXPECT_EQ(told(response), "__consumer_offsets/0 ");
  EXPECT_TRUE(response.topics[0].is_internal);
  EXPECT_EQ(response.topics[0].partitions.size(), 3u);
}

TEST_F(MetadataTest, topics_are_found_by_id_from_version_12_on) {
  const Uuid id = create("t");
  MetadataRequest request = named({"ignored"});
  auto& by_id = request.topics->emplace_back();
  by_id.name.reset();
  by_id.topic_id = id;
  auto& unknown = request.topics->emplace_back();
  unknown.name.reset();
  unknown.topic_id = cluster.uuid();
  EXPECT_EQ(told(ask(request, 12)), "t/0 (null)/100 ");
  EXPECT_EQ(ask(request, 12).topics[1].topic_id, unknown.topic_id);
  EXPECT_EQ(images.load()->find_topic("ignored"), nullptr);
  EXPECT_EQ(told(ask(request, 11)), "ignored/42 /42 /42 ");
}

TEST_F(MetadataTest, a_partition_without_a_usable_leader_says_so) {
  add_broker(1);
  create("t", 1, 2);
  fence(0);
  fence(1);
  const auto partition = ask(all(), 13).topics[0].partitions[0];
  EXPECT_EQ(partition.error_code, 5);
  EXPECT_EQ(partition.leader_id, -1);
  EXPECT_EQ(partition.replica_nodes.size(), 2u);
  EXPECT_EQ(partition.offline_replicas.size(), 2u);
  EXPECT_EQ(partition.leader_epoch, 2);
}

TEST_F(MetadataTest, a_leader_that_the_listener_does_not_reach_is_its_own_error_from_version_6_on) {
  create("t");
  listener = "OTHER";
  EXPECT_EQ(ask(all(), 6).topics[0].partitions[0].error_code, 72);
  EXPECT_EQ(ask(all(), 5).topics[0].partitions[0].error_code, 5);
}

TEST_F(MetadataTest, version_0_leaves_dead_replicas_out_and_reports_them_missing) {
  add_broker(1);
  create("t", 1, 2);
  const int32_t leader = images.load()->find_partition("t", PartitionIndex{0})->leader.value();
  fence(1 - leader);
  const auto partition = ask(named({"t"}), 0).topics[0].partitions[0];
  EXPECT_EQ(partition.error_code, 9);
  EXPECT_EQ(partition.replica_nodes, std::vector<int32_t>{leader});
  EXPECT_EQ(ask(named({"t"}), 1).topics[0].partitions[0].replica_nodes.size(), 2u);
}

TEST_F(MetadataTest, authorized_operations_are_told_when_asked_for) {
  create("t");
  MetadataRequest request = all();
  EXPECT_EQ(ask(request, 8).cluster_authorized_operations, INT32_MIN);
  EXPECT_EQ(ask(request, 8).topics[0].topic_authorized_operations, INT32_MIN);
  request.include_cluster_authorized_operations = true;
  request.include_topic_authorized_operations = true;
  EXPECT_EQ(ask(request, 8).cluster_authorized_operations, 0b1111110100000);
  EXPECT_EQ(ask(request, 8).topics[0].topic_authorized_operations, 0b110111111000);
}

struct DescribeClusterTest : AdminTest {};

TEST_F(DescribeClusterTest, tells_brokers_and_fenced_ones_when_asked) {
  add_broker(1);
  fence(1);
  DescribeClusterRequest request;
  for (int16_t version = 0; version <= 2; ++version) {
    const auto response = call(&run_describe_cluster, request, version);
    EXPECT_EQ(response.error_code, 0);
    EXPECT_EQ(response.cluster_id, "the-cluster");
    EXPECT_EQ(response.controller_id, 0);
    ASSERT_EQ(response.brokers.size(), 1u);
    EXPECT_EQ(response.brokers[0].host, "host0");
    EXPECT_EQ(response.cluster_authorized_operations, INT32_MIN);
  }
  request.include_fenced_brokers = true;
  request.include_cluster_authorized_operations = true;
  const auto response = call(&run_describe_cluster, request, 2);
  ASSERT_EQ(response.brokers.size(), 2u);
  EXPECT_TRUE(response.brokers[1].is_fenced);
  EXPECT_EQ(response.cluster_authorized_operations, 0b1'1111'1010'0000);  // CREATE, and ALTER to IDEMPOTENT_WRITE
}

TEST_F(DescribeClusterTest, controllers_are_another_listeners_and_other_types_are_unknown) {
  DescribeClusterRequest request;
  request.endpoint_type = 2;
  EXPECT_EQ(call(&run_describe_cluster, request, 1).error_code, 114);
  request.endpoint_type = 3;
  EXPECT_EQ(call(&run_describe_cluster, request, 2).error_code, 115);
}

struct DescribeTopicPartitionsTest : AdminTest {
  std::string page(DescribeTopicPartitionsRequest& request) {
    const auto response = call(&run_describe_topic_partitions, request, 0);
    std::string words;
    for (const auto& topic : response.topics) {
      words += *topic.name + "/" + std::to_string(topic.error_code) + ":";
      for (const auto& partition : topic.partitions) words += std::to_string(partition.partition_index);
      words += " ";
    }
    request.cursor.reset();
    if (response.next_cursor) {
      auto& cursor = request.cursor.emplace();
      cursor.topic_name = response.next_cursor->topic_name;
      cursor.partition_index = response.next_cursor->partition_index;
      words += "-> " + cursor.topic_name + "-" + std::to_string(cursor.partition_index);
    }
    return words;
  }
};

TEST_F(DescribeTopicPartitionsTest, pages_through_all_topics_in_order_of_name) {
  create("b", 3);
  create("a", 2);
  create("c", 1);
  DescribeTopicPartitionsRequest request;
  EXPECT_EQ(page(request), "a/0:01 b/0:012 c/0:0 ");
  request.response_partition_limit = 2;
  EXPECT_EQ(page(request), "a/0:01 -> b-0");
  EXPECT_EQ(page(request), "b/0:01 -> b-2");
  EXPECT_EQ(page(request), "b/0:2 c/0:0 ");
}

TEST_F(DescribeTopicPartitionsTest, named_topics_are_sorted_and_unknown_ones_reported) {
  create("b");
  DescribeTopicPartitionsRequest request;
  for (const char* name : {"x", "b", "not allowed"}) request.topics.emplace_back().name = name;
  EXPECT_EQ(page(request), "b/0:0 not allowed/17: x/3: ");
  EXPECT_EQ(images.load()->find_topic("x"), nullptr) << "nothing is created";
}

TEST_F(DescribeTopicPartitionsTest, who_may_lead_though_not_in_sync_is_named) {
  add_broker(1);
  cluster.static_config = {{"min.insync.replicas", "2"}};
  create("t", 1, 2);
  fence(1);
  const auto partition =
      call(&run_describe_topic_partitions, DescribeTopicPartitionsRequest{}, 0).topics[0].partitions[0];
  EXPECT_EQ(partition.isr_nodes, std::vector<int32_t>{0});
  EXPECT_EQ(partition.eligible_leader_replicas, std::vector<int32_t>{1});
  EXPECT_EQ(partition.last_known_elr, std::vector<int32_t>());
}

TEST_F(DescribeTopicPartitionsTest, one_reply_holds_at_most_2000_partitions) {
  create("big", 2500);
  DescribeTopicPartitionsRequest request;
  request.response_partition_limit = 1'000'000;
  EXPECT_EQ(call(&run_describe_topic_partitions, request, 0).topics[0].partitions.size(), 2000u);
  request.response_partition_limit = -1;
  EXPECT_EQ(call(&run_describe_topic_partitions, request, 0).topics[0].partitions.size(), 1u);
}

TEST_F(DescribeTopicPartitionsTest, a_cursor_in_a_topic_that_the_request_lacks_is_refused) {
  DescribeTopicPartitionsRequest request;
  request.topics.emplace_back().name = "t";
  request.cursor.emplace().topic_name = "u";
  EXPECT_EQ(call(&run_describe_topic_partitions, request, 0).topics.at(0).error_code, 42);
}

TEST_F(DescribeTopicPartitionsTest, a_cursor_before_the_first_partition_is_refused) {
  DescribeTopicPartitionsRequest request;
  request.topics.emplace_back().name = "t";
  auto& cursor = request.cursor.emplace();
  cursor.topic_name = "t";
  cursor.partition_index = -1;
  EXPECT_EQ(call(&run_describe_topic_partitions, request, 0).topics[0].error_code, 42);
}

}  // namespace
}  // namespace millrace::server::handlers
