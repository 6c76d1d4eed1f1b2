#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

struct BrokersTest : testing::Test {
  TestCluster cluster{3};
  void make(std::vector<int> replicas) {
    ENSURE(cluster.create({.name = "t", .assignments = {{PartitionIndex{0}, brokers(replicas)}}}).has_value());
  }
  void make_second() {
    ENSURE(cluster.create({.name = "u", .assignments = {{PartitionIndex{0}, brokers({2, 1})}}}).has_value());
  }
  const PartitionImage& partition() { return *cluster.image().find_partition("t", PartitionIndex{0}); }
};

TEST_F(BrokersTest, a_registration_gets_its_offset_as_epoch_and_the_broker_serves_once_it_has_caught_up) {
  const RegisterBroker registration = cluster.registration(9, "r");
  const auto reply = cluster(registration);
  const BrokerImage* broker = cluster.image().find_broker(BrokerId{9});
  ASSERT_NE(broker, nullptr);
  EXPECT_EQ(broker->epoch, reply->epoch);
  EXPECT_EQ(broker->epoch, cluster.image().applied.value());
  EXPECT_TRUE(broker->fenced);
  EXPECT_EQ(broker->rack, "r");
  EXPECT_EQ(broker->endpoint("PLAINTEXT")->host, "host9");
  EXPECT_EQ(broker->endpoint("OTHER"), nullptr);
  EXPECT_EQ(cluster(registration)->epoch, reply->epoch) << "a retry";
  EXPECT_EQ(cluster.records_made, 0u);
  EXPECT_FALSE(cluster.beat(9).is_fenced);
}

TEST_F(BrokersTest, a_rack_that_is_told_while_the_broker_runs_counts_also_after_its_restart) {
  const auto rack = [&] { return cluster.image().find_broker(BrokerId{1})->rack; };
  const auto tell = [&](std::string broker) {
    AlterConfigs command;
    command.resources.push_back({{static_cast<int8_t>(ConfigResourceType::broker), std::move(broker)},
                                 {{.name = "broker.rack", .operation = 0, .value = "zone-a"}}});
    return cluster(command).resources.at(0).second;
  };
  EXPECT_EQ(TestCluster::code(tell("")), Errc::invalid_config) << "not all brokers are in one";
  EXPECT_TRUE(tell("1"));
  EXPECT_EQ(rack(), "zone-a");
  RegisterBroker again = cluster.registration(1);
  ASSERT_TRUE(cluster(again).has_value());
  EXPECT_EQ(rack(), "zone-a");
}

TEST_F(BrokersTest, an_address_that_is_told_while_the_broker_runs_counts_until_it_starts_again) {
  const auto host = [&] { return cluster.image().find_broker(BrokerId{1})->endpoint("PLAINTEXT")->host; };
  const auto tell = [&](std::string broker, std::string value) {
    AlterConfigs command;
    command.resources.push_back({{static_cast<int8_t>(ConfigResourceType::broker), std::move(broker)},
                                 {{.name = "advertised.listeners", .operation = 0, .value = std::move(value)}}});
    return cluster(command).resources.at(0).second;
  };
  for (const char* mistake : {"PLAINTEXT", "OTHER://a:1", "PLAINTEXT://0.0.0.0:1", "PLAINTEXT://a:0"}) {
    EXPECT_EQ(TestCluster::code(tell("1", mistake)), Errc::invalid_config) << mistake;
  }
  EXPECT_EQ(TestCluster::code(tell("", "PLAINTEXT://a:1")), Errc::invalid_config) << "no two brokers have one";
  EXPECT_EQ(host(), "host1");
  EXPECT_TRUE(tell("1", "PLAINTEXT://balancer:1"));
  EXPECT_EQ(host(), "balancer");
  const RegisterBroker again = cluster.registration(1);
  const auto reply = cluster(again);
  ASSERT_TRUE(reply.has_value());
  EXPECT_EQ(reply->epoch, cluster.image().find_broker(BrokerId{1})->epoch);
  EXPECT_EQ(host(), "host1");
  EXPECT_TRUE(cluster.image().broker_config.empty());
}

TEST_F(BrokersTest, a_known_id_with_another_data_directory_and_a_known_directory_under_another_id_are_refused) {
  RegisterBroker foreign = cluster.registration(1);
  foreign.directory_id = cluster.uuid();
  EXPECT_EQ(TestCluster::code(cluster(foreign)), Errc::cluster_mismatch);
  RegisterBroker renamed = cluster.registration(1);
  renamed.id = BrokerId{8};
  EXPECT_EQ(TestCluster::code(cluster(renamed)), Errc::cluster_mismatch);
  RegisterBroker negative = cluster.registration(1);
  negative.id = BrokerId{-1};
  negative.directory_id = cluster.uuid();
  EXPECT_EQ(TestCluster::code(cluster(negative)), Errc::invalid_argument);
}

struct LostDisksTest : BrokersTest {
  // Broker `id` dies. One session later, a process with an empty data directory replaces it.
  RegisterBroker replacement(int id) {
    cluster.fence(id);
    cluster.pass(std::chrono::seconds(3));
    return newcomer(id);
  }
  RegisterBroker newcomer(int id) {
    RegisterBroker registration = cluster.registration(id);
    registration.directory_id = cluster.uuid();
    registration.empty_directory = true;
    registration.clean_start = true;  // an empty directory lacks nothing
    return registration;
  }
  const Uuid& directory(int id) { return cluster.image().find_broker(BrokerId{id})->directory_id; }
};

TEST_F(LostDisksTest, an_empty_directory_takes_the_place_of_one_that_has_nothing_that_others_lack) {
  cluster.static_config = {{"min.insync.replicas", "3"}};
  make({0, 1, 2});
  const RegisterBroker first = replacement(1);
  EXPECT_EQ(partition().elr, brokers({1}));
  ASSERT_TRUE(cluster(first));
  EXPECT_EQ(directory(1), first.directory_id);
  EXPECT_TRUE(cluster.image().find_broker(BrokerId{1})->fenced);
  EXPECT_EQ(partition().replicas, brokers({0, 1, 2})) << "it gets its replicas back from their leaders";
  EXPECT_EQ(partition().isr, brokers({0, 2}));
  EXPECT_TRUE(partition().elr.empty());
  EXPECT_TRUE(cluster(first)) << "a retry";

  RegisterBroker old = cluster.registration(1);
  EXPECT_EQ(TestCluster::code(cluster(old)), Errc::cluster_mismatch) << "the former directory is found again";
  cluster.pass(std::chrono::seconds(3));
  EXPECT_EQ(TestCluster::code(cluster(old)), Errc::cluster_mismatch) << "nor while the new one is away";
}

TEST_F(LostDisksTest, the_last_copy_of_a_partition_is_not_given_up_and_is_named) {
  make({0, 1});
  make_second();
  cluster.fence(2);
  const RegisterBroker registration = replacement(1);
  const std::string words = TestCluster::words(cluster(registration));
  EXPECT_NE(words.find("the last copy of u-0 is in data directory " + directory(1).to_string()), std::string::npos)
      << words;
  EXPECT_EQ(TestCluster::code(cluster(registration)), Errc::policy_violation);
  EXPECT_EQ(cluster.records_made, 0u);
  ASSERT_TRUE(cluster(DeleteTopics{{std::string("u")}}).topics.at(0));
  EXPECT_TRUE(cluster(registration));
}

TEST_F(LostDisksTest, a_directory_that_may_be_in_use_keeps_its_place) {
  EXPECT_EQ(TestCluster::code(cluster(newcomer(1))), Errc::in_use);
  cluster.start(1);  // fenced, but heard a moment ago
  EXPECT_EQ(TestCluster::code(cluster(newcomer(1))), Errc::in_use);
  const RegisterBroker registration = replacement(1);
  cluster.quorum = {{{BrokerId{0}, true}, {BrokerId{1}, true}, {BrokerId{2}, true}}};
  EXPECT_EQ(TestCluster::code(cluster(registration)), Errc::in_use) << "its vote is heard";
  cluster.quorum.voters[1].live = false;
  EXPECT_TRUE(cluster(registration));
}

TEST_F(LostDisksTest, of_a_set_whose_members_all_died_only_the_last_one_has_to_come_back_with_its_data) {
  make({1, 2});
  std::vector<machine::Record> records;
  for (const int id : {1, 2}) add(records, FenceBrokerRecord{BrokerId{id}, true, false, 1});
  (void)cluster.run(Decision<Unit>{.records = std::move(records), .reply = {}, .also = {}});
  cluster.pass(std::chrono::seconds(3));
  EXPECT_EQ(partition().isr, brokers({1, 2}));
  ASSERT_TRUE(cluster(newcomer(1)));
  EXPECT_EQ(partition().isr, brokers({2}));
  EXPECT_EQ(TestCluster::code(cluster(newcomer(2))), Errc::policy_violation);
}

TEST_F(BrokersTest, a_fenced_leader_hands_over_to_the_next_in_sync_replica) {
  make({0, 1, 2});
  cluster.fence(0);
  EXPECT_EQ(partition().leader, BrokerId{1});
  EXPECT_EQ(partition().leader_epoch, LeaderEpoch{1});
  EXPECT_EQ(partition().isr, brokers({1, 2}));
  EXPECT_EQ(partition().replicas, brokers({0, 1, 2}));
  cluster.fence(2);
  EXPECT_EQ(partition().leader, BrokerId{1});
  EXPECT_EQ(partition().leader_epoch, LeaderEpoch{1}) << "the leader stays";
  EXPECT_EQ(partition().isr, brokers({1}));
}

TEST_F(BrokersTest, the_last_in_sync_replica_is_remembered_and_leads_when_it_returns) {
  make({0, 1});
  cluster.fence(1);
  cluster.fence(0);
  EXPECT_EQ(partition().leader, kNoBroker);
  EXPECT_EQ(partition().isr, brokers({0}));
  cluster.fence(1, false);
  EXPECT_EQ(partition().leader, kNoBroker) << "1 was not in sync";
  cluster.fence(0, false);
  EXPECT_EQ(partition().leader, BrokerId{0});
}

TEST_F(BrokersTest, a_broker_that_starts_again_leads_what_waited_for_it_in_a_new_leader_epoch) {
  make({1});
  cluster.start(1);
  EXPECT_EQ(partition().leader, kNoBroker);
  cluster.beat(1);
  EXPECT_EQ(partition().leader, BrokerId{1});
  EXPECT_EQ(partition().leader_epoch, LeaderEpoch{2}) << "clients that read what it may have lost notice";
}

TEST_F(BrokersTest, a_broker_is_unregistered_when_it_holds_nothing_and_is_no_voter) {
  make({0, 1});
  EXPECT_EQ(TestCluster::words(cluster(UnregisterBroker{BrokerId{0}})),
            "broker 0 holds 1 replicas: decommission the broker first: policy violation");
  cluster.quorum = {{{BrokerId{2}, false}}};
  EXPECT_EQ(TestCluster::words(cluster(UnregisterBroker{BrokerId{2}})),
            "broker 2 is a member of the metadata quorum: remove it from the quorum first: policy violation");
  cluster.quorum = {};
  ASSERT_TRUE(cluster(SetVoters{{{BrokerId{2}, cluster.uuid(), {"host2", 9091}}}}));
  EXPECT_EQ(cluster.image().voters.front().rpc.port, 9091);
  EXPECT_EQ(TestCluster::code(cluster(UnregisterBroker{BrokerId{2}})), Errc::policy_violation);
  ASSERT_TRUE(cluster(SetVoters{}));
  EXPECT_TRUE(cluster(UnregisterBroker{BrokerId{2}}));
  EXPECT_EQ(cluster.image().find_broker(BrokerId{2}), nullptr);
  EXPECT_EQ(TestCluster::code(cluster(UnregisterBroker{BrokerId{2}})), Errc::broker_not_registered);
}

TEST_F(BrokersTest, a_registration_of_a_foreign_cluster_or_a_replaced_process_is_refused) {
  ASSERT_TRUE(cluster.run(decide_initialization(cluster.image(), "ours")));
  RegisterBroker registration = cluster.registration(1);
  registration.cluster_id = "theirs";
  EXPECT_EQ(TestCluster::words(cluster(registration)),
            "the data directory of broker 1 belongs to cluster theirs, not ours: belongs to another cluster or node");
  registration.cluster_id = "ours";
  ASSERT_TRUE(cluster(registration));
  const RegisterBroker newer = cluster.registration(1);
  ASSERT_TRUE(cluster(newer));
  EXPECT_EQ(TestCluster::words(cluster(registration)), "broker 1: replaced by another process");
  EXPECT_EQ(cluster.image().find_broker(BrokerId{1})->incarnation, newer.incarnation);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(cluster(cluster.registration(1)));
  EXPECT_EQ(cluster.image().find_broker(BrokerId{1})->former_incarnations.size(), 4u) << "how many are remembered";
}

TEST_F(BrokersTest, a_broker_must_work_at_the_levels_that_the_cluster_does) {
  for (int id = 0; id < 3; ++id) {
    RegisterBroker registration = cluster.registration(id);
    registration.features = {{"f", {1, 3}}};
    ASSERT_TRUE(cluster(registration));
  }
  ASSERT_TRUE(cluster(UpdateFeatures{{{"f", 2}}}).features[0].second);
  RegisterBroker old = cluster.registration(3);
  EXPECT_EQ(TestCluster::words(cluster(old)),
            "broker 3 does not support f, which the cluster uses at level 2: unsupported version");
  old.features = {{"f", {0, 1}}};
  EXPECT_EQ(TestCluster::words(cluster(old)),
            "broker 3 supports f 0 to 1, but the cluster uses level 2: unsupported version");
  old.features = {{"f", {3, 4}}};
  EXPECT_EQ(TestCluster::code(cluster(old)), Errc::unsupported_version);
  old.features = {{"f", {2, 2}}};
  EXPECT_TRUE(cluster(old));
}

TEST_F(BrokersTest, a_crashed_member_leaves_the_in_sync_set_that_has_others_and_the_last_one_stays) {
  make({0, 1, 2});
  RegisterBroker crashed = cluster.registration(1);
  ASSERT_TRUE(cluster(crashed));
  EXPECT_EQ(partition().isr, brokers({0, 2}));
  EXPECT_EQ(partition().leader_epoch, LeaderEpoch{0});
  crashed = cluster.registration(0);
  ASSERT_TRUE(cluster(crashed));
  EXPECT_EQ(partition().isr, brokers({2}));
  EXPECT_EQ(partition().leader, BrokerId{2});
  crashed = cluster.registration(2);
  ASSERT_TRUE(cluster(crashed));
  EXPECT_EQ(partition().isr, brokers({2})) << "the last that was known to have everything";
  EXPECT_EQ(partition().leader, kNoBroker);
}

TEST_F(BrokersTest, both_members_of_a_dead_set_count_until_one_of_them_comes_back_from_a_crash) {
  cluster.static_config = {{"min.insync.replicas", "2"}};
  make({0, 1, 2});
  const auto restart = [&](int id, bool clean) {
    RegisterBroker again = cluster.registration(id);
    again.clean_start = clean;
    ASSERT_TRUE(cluster(again));
  };
  restart(1, true);
  restart(2, true);
  restart(0, true);
  EXPECT_EQ(partition().isr, brokers({0}));
  EXPECT_EQ(partition().elr, brokers({2})) << "left when fewer than two remained";
  restart(2, false);
  EXPECT_TRUE(partition().elr.empty());
  EXPECT_EQ(partition().last_known_elr, brokers({2}));
  restart(0, false);
  EXPECT_EQ(partition().isr, brokers({0}));
  cluster.fence(2, false);
  EXPECT_EQ(partition().leader, kNoBroker) << "2 may lack records";
  cluster.fence(0, false);
  EXPECT_EQ(partition().leader, kNoBroker) << "so may 0, and 1 may have the longest log";
}

TEST_F(BrokersTest, an_eligible_replica_takes_the_place_of_a_last_one_that_crashed) {
  cluster.static_config = {{"min.insync.replicas", "2"}};
  make({0, 1});
  cluster.fence(1);
  EXPECT_EQ(partition().isr, brokers({0}));
  EXPECT_EQ(partition().elr, brokers({1}));
  RegisterBroker crashed = cluster.registration(0);
  ASSERT_TRUE(cluster(crashed));
  EXPECT_EQ(partition().isr, brokers({1})) << "it has everything committed, 0 may not";
  EXPECT_EQ(partition().last_known_elr, brokers({0}));
  cluster.fence(0, false);
  EXPECT_EQ(partition().leader, kNoBroker);
  cluster.fence(1, false);
  EXPECT_EQ(partition().leader, BrokerId{1});
}

TEST_F(BrokersTest, a_clean_start_counts_only_for_the_registration_it_ended) {
  make({0, 1});
  RegisterBroker again = cluster.registration(0);
  again.clean_start = true;
  again.previous_epoch = 77;  // a copy of an old data directory
  cluster.static_config = {{"min.insync.replicas", "2"}};
  ASSERT_TRUE(cluster(again));
  EXPECT_TRUE(partition().elr.empty()) << "treated as crashed";
  make_second();
  RegisterBroker clean = cluster.registration(1);
  clean.clean_start = true;
  clean.previous_epoch = cluster.image().find_broker(BrokerId{1})->epoch;
  ASSERT_TRUE(cluster(clean));
  EXPECT_EQ(cluster.image().find_partition("u", PartitionIndex{0})->elr, brokers({1}));
}

TEST_F(BrokersTest, a_registration_whose_answer_the_broker_did_not_live_to_see_takes_nothing_from_it) {
  cluster.static_config = {{"min.insync.replicas", "2"}};
  make({0, 1});
  const int64_t last = cluster.epoch(1);
  const auto start_again = [&] {
    RegisterBroker again = cluster.registration(1);
    again.clean_start = true;
    again.previous_epoch = last;  // its directory has this epoch until it learns another one
    return cluster(again).has_value();
  };
  ASSERT_TRUE(start_again());
  EXPECT_EQ(partition().elr, brokers({1}));
  ASSERT_TRUE(start_again());
  EXPECT_EQ(partition().elr, brokers({1}));
  cluster.fence(1, false);
  ASSERT_TRUE(start_again());
  EXPECT_TRUE(partition().elr.empty()) << "it was let in, and that directory is an old one";
}

TEST_F(BrokersTest, producer_ids_are_given_out_in_blocks_that_never_overlap) {
  const auto first = cluster(AllocateProducerIds{BrokerId{0}});
  const auto second = cluster(AllocateProducerIds{BrokerId{1}});
  EXPECT_EQ(first->first, ProducerId{0});
  EXPECT_EQ(first->count, 1000);
  EXPECT_EQ(second->first, ProducerId{1000});
  EXPECT_EQ(TestCluster::code(cluster(AllocateProducerIds{BrokerId{7}})), Errc::broker_not_registered);
  cluster.builder.apply(cluster.image().applied.next(), ProducerIdsRecord{BrokerId{0}, INT64_MAX - 10});
  EXPECT_EQ(TestCluster::code(cluster(AllocateProducerIds{BrokerId{0}})), Errc::overloaded);
}

TEST(Initialization, the_first_start_writes_the_cluster_id_and_another_id_is_refused) {
  TestCluster cluster;
  EXPECT_TRUE(cluster.run(decide_initialization(cluster.image(), "one", {{"f", {.min = 1, .max = 3}}})));
  EXPECT_EQ(cluster.image().features.at("f"), 3);
  EXPECT_EQ(cluster.image().cluster_id, "one");
  EXPECT_TRUE(cluster.run(decide_initialization(cluster.image(), "one")));
  EXPECT_EQ(cluster.records_made, 0u);
  EXPECT_EQ(TestCluster::code(cluster.run(decide_initialization(cluster.image(), "two"))), Errc::cluster_mismatch);
}

}  // namespace
}  // namespace millrace::metadata
