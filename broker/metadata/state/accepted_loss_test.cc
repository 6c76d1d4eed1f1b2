#include "broker/metadata/state/accepted_loss.h"

#include <map>

#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

using std::chrono::seconds;

// Brokers 0, 1 and 2 lose their disks, with most of the votes. The cluster goes on with the metadata log of broker 3.
struct AcceptedLossTest : testing::Test {
  TestCluster cluster{5};
  std::vector<BrokerId> lost = brokers({0, 1, 2});  // as the owner names them

  void begin_controller(const std::string& recovery, std::vector<int> voters = {3}) {
    cluster.quorum = {.voters = {}, .recovery = recovery, .lost = lost};
    for (const int id : voters) cluster.quorum.voters.push_back({BrokerId{id}, true});
    cluster.state.liveness = Liveness(cluster.now.monotonic);
    cluster.state.ticked_at.reset();
    std::vector<machine::Record> records;
    add_accepted_loss(records, cluster.image(), cluster.quorum);
    (void)cluster.run(Decision<Unit>{.records = std::move(records), .reply = {}, .also = {}});
  }
  void tell_voters(std::vector<int> ids) {
    SetVoters command;
    for (const int id : ids) command.voters.push_back({BrokerId{id}, cluster.uuid(), {}});
    ASSERT_TRUE(cluster(command));
  }
  void lose() {
    tell_voters({0, 1, 2, 3, 4});
    cluster.pass(seconds(100));
    begin_controller("first");
    tell_voters({3});
    cluster(Tick{});
    cluster(Tick{});
  }
  Result<RegisterBrokerReply> start_empty(int id) {
    RegisterBroker registration = cluster.registration(id);
    registration.directory_id = cluster.uuid();
    registration.empty_directory = registration.clean_start = true;
    return cluster(registration);
  }
  // Its logs were closed cleanly, or its machine stayed up.
  void start_whole(int id) {
    RegisterBroker registration = cluster.registration(id);
    registration.clean_start = true;
    registration.previous_epoch = cluster.epoch(id);
    ASSERT_TRUE(cluster(registration));
    cluster.beat(id);
  }
  void return_empty(int id) {
    cluster.pass(seconds(3));
    for (const int each : {3, 4}) {
      if (!cluster.image().find_broker(BrokerId{each})->fenced) cluster.beat(each);
    }
    ASSERT_TRUE(start_empty(id));
    cluster.beat(id);
  }
  BrokerId leader(const std::string& topic) { return cluster.partition(topic).leader; }
  // Each serving broker reports the end of its log, for this many seconds. Brokers without an entry are away.
  void report(const std::map<int, int64_t>& ends, int for_seconds = 1) {
    for (int i = 0; i < for_seconds; ++i) {
      cluster.pass(seconds(1));
      for (const auto& [id, end] : ends) {
        cluster.tell_log_ends(id, LeaderEpoch{end == 0 ? -1 : 0}, Offset{end});
      }
      cluster(Tick{});
    }
  }
  Status elect_unclean(const std::string& topic) {
    const PartitionName name{topic, PartitionIndex{0}};
    return cluster(ElectLeaders{.kind = ElectionKind::unclean, .partitions = {{name}}}).partitions.at(0).second;
  }
};

TEST_F(AcceptedLossTest, who_kept_its_data_leads_as_soon_as_it_is_back) {
  cluster.place("a", {{0, 1, 3}});
  cluster.place("b", {{4, 2}});
  lose();
  start_whole(3);
  EXPECT_EQ(leader("a"), BrokerId{3}) << "not one that only the old log says is alive";
  EXPECT_EQ(cluster.partition("a").isr, brokers({3}));
  cluster(Tick{});
  start_whole(4);
  EXPECT_EQ(leader("b"), BrokerId{4});
}

TEST_F(AcceptedLossTest, producer_ids_that_the_lost_log_gave_out_are_not_given_out_again) {
  const int64_t before = cluster(AllocateProducerIds{BrokerId{3}})->first.value();
  lose();
  start_whole(3);
  EXPECT_GT(cluster(AllocateProducerIds{BrokerId{3}})->first.value(), before + 1'000'000'000'000);
}

TEST_F(AcceptedLossTest, the_last_copy_on_a_lost_disk_is_replaced_by_the_longest_log_that_is_left) {
  cluster.place("a", {{0, 3, 4}});
  ASSERT_TRUE(cluster.set_isr("a", {0}));
  lose();
  start_whole(3);
  return_empty(0);
  report({{0, 0}, {3, 50}}, 100);
  EXPECT_EQ(leader("a"), kNoBroker) << "broker 4 may have more, however long its restart takes";
  start_whole(4);
  report({{0, 0}, {3, 50}, {4, 80}});
  EXPECT_EQ(leader("a"), BrokerId{4});
}

TEST_F(AcceptedLossTest, an_unclean_start_waits_for_all_that_may_have_their_data) {
  cluster.place("a", {{3, 4}});
  ASSERT_TRUE(cluster.set_isr("a", {3}));
  lose();
  cluster.start(3, false);
  cluster.beat(3);
  report({{3, 50}}, 100);
  EXPECT_EQ(leader("a"), kNoBroker);
  start_whole(4);
  report({{3, 50}, {4, 80}});
  EXPECT_EQ(leader("a"), BrokerId{4});
}

TEST_F(AcceptedLossTest, lost_brokers_are_waited_for_a_while_only) {
  cluster.place("a", {{0, 1, 3}});
  ASSERT_TRUE(cluster.set_isr("a", {0, 1}));
  lose();
  start_whole(3);
  report({{3, 50}});
  EXPECT_EQ(leader("a"), kNoBroker) << "the owner may have named one that has its data";
  report({{3, 50}}, 30);
  EXPECT_EQ(leader("a"), BrokerId{3});
}

TEST_F(AcceptedLossTest, unclean_elections_are_off_until_all_are_back) {
  cluster.static_config = {{"unclean.leader.election.enable", "true"}};
  lost = brokers({0});
  cluster.place("a", {{0, 1, 3}});
  ASSERT_TRUE(cluster.set_isr("a", {0, 1}));
  lose();
  return_empty(0);
  report({{0, 0}}, 100);
  EXPECT_EQ(leader("a"), kNoBroker) << "brokers 1 and 3 may have records";
  for (const int id : {1, 2, 3, 4}) start_whole(id);
  EXPECT_EQ(leader("a"), BrokerId{1});
  cluster(Tick{});
  EXPECT_FALSE(accepted_loss(cluster.image()).is_open());
  cluster.fence(1);
  EXPECT_NE(leader("a"), kNoBroker);
  begin_controller("first");
  EXPECT_EQ(cluster.records_made, 0u) << "the same loss does not begin again";
}

TEST_F(AcceptedLossTest, a_remaining_broker_that_stops_again_is_waited_for) {
  cluster.static_config = {{"unclean.leader.election.enable", "true"}};
  cluster.place("a", {{0, 3}});
  cluster.place("b", {{0, 3, 4}});
  for (const char* topic : {"a", "b"}) ASSERT_TRUE(cluster.set_isr(topic, {0}));
  lose();
  for (const int id : {3, 4}) start_whole(id);
  cluster.fence(4);
  return_empty(0);
  cluster.fence(3);
  report({{0, 0}}, 100);
  EXPECT_EQ(leader("a"), kNoBroker);
  start_whole(3);
  report({{0, 0}, {3, 50}}, 100);
  EXPECT_EQ(leader("a"), BrokerId{3});
  EXPECT_EQ(leader("b"), kNoBroker) << "broker 4 may have more";
  start_whole(4);
  report({{0, 0}, {3, 50}, {4, 80}});
  EXPECT_EQ(leader("b"), BrokerId{4});
}

TEST_F(AcceptedLossTest, a_replica_that_was_being_added_may_have_the_most_records) {
  cluster.place("a", {{0}});
  const PartitionName name{"a", PartitionIndex{0}};
  ASSERT_TRUE(cluster(AlterReassignments{.partitions = {{name, brokers({3})}}}).partitions.at(0).second);
  lose();
  return_empty(0);
  report({{0, 0}}, 100);
  EXPECT_EQ(leader("a"), kNoBroker);
  start_whole(3);
  report({{0, 0}, {3, 50}});
  EXPECT_EQ(leader("a"), BrokerId{3});
}

TEST_F(AcceptedLossTest, a_repeated_recovery_still_accepts_the_loss_of_brokers_that_have_not_returned) {
  cluster.place("a", {{0}});
  lose();
  lost = brokers({4});
  begin_controller("second");
  const AcceptedLoss loss = accepted_loss(cluster.image());
  EXPECT_TRUE(loss.has_lost(*cluster.image().find_broker(BrokerId{0})));
  EXPECT_TRUE(loss.has_lost(*cluster.image().find_broker(BrokerId{4})));
  EXPECT_FALSE(loss.has_lost(*cluster.image().find_broker(BrokerId{3})));
}

TEST_F(AcceptedLossTest, an_unclean_election_can_take_a_replica_that_was_being_added) {
  cluster.place("a", {{4}});
  const PartitionName name{"a", PartitionIndex{0}};
  ASSERT_TRUE(cluster(AlterReassignments{.partitions = {{name, brokers({3})}}}).partitions.at(0).second);
  lose();
  cluster.start(4, false);
  cluster.fence(4);
  start_whole(3);
  EXPECT_EQ(TestCluster::code(elect_unclean("a")), Errc::eligible_leaders_not_available);
  cluster(Tick{});
  report({{3, 50}}, 31);
  EXPECT_TRUE(elect_unclean("a"));
  EXPECT_EQ(leader("a"), BrokerId{3});
}

TEST_F(AcceptedLossTest, an_unclean_election_takes_no_replica_before_all_have_told_what_they_have) {
  lost = brokers({0});
  cluster.place("a", {{0, 1, 3}});
  ASSERT_TRUE(cluster.set_isr("a", {0, 1}));
  lose();
  start_whole(3);
  return_empty(0);
  EXPECT_EQ(leader("a"), kNoBroker) << "broker 1 may return with everything";
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(TestCluster::code(elect_unclean("a")), Errc::eligible_leaders_not_available);
    cluster(Tick{});
  }
  report({{0, 0}, {3, 50}}, 31);
  EXPECT_EQ(leader("a"), kNoBroker);
  EXPECT_TRUE(elect_unclean("a"));
  EXPECT_EQ(leader("a"), BrokerId{3});
}

TEST_F(AcceptedLossTest, a_remaining_directory_with_last_copies_is_not_replaced_by_an_empty_one) {
  cluster.place("alone", {{4}});
  cluster.place("shared", {{3, 4}});
  cluster.place("behind", {{0, 3, 4}});
  ASSERT_TRUE(cluster.set_isr("behind", {0}));
  cluster.static_config = {{"min.insync.replicas", "2"}};
  cluster.place("led", {{0, 1, 4}});
  for (const int id : {0, 1}) cluster.fence(id);
  ASSERT_EQ(cluster.partition("led").elr, brokers({1}));
  lose();
  cluster.pass(seconds(3));
  const std::string refusal = TestCluster::words(start_empty(4));
  for (const char* topic : {"alone-0", "shared-0", "behind-0", "led-0"}) {
    EXPECT_NE(refusal.find(topic), std::string::npos) << refusal;
  }
  start_whole(4);
  for (const int id : {0, 1, 2}) return_empty(id);
}

TEST_F(AcceptedLossTest, partitions_that_only_lost_disks_had_begin_empty) {
  cluster.place("a", {{0}});
  cluster.place("b", {{1, 2}});
  lose();
  cluster(Tick{});
  start_whole(3);
  cluster.pass(seconds(3));
  cluster.beat(3);
  for (const int id : {0, 1, 2}) {
    ASSERT_TRUE(start_empty(id)) << id;
    cluster.beat(id);
  }
  EXPECT_EQ(leader("a"), BrokerId{0});
  cluster(Tick{});
  for (const int id : {1, 2}) cluster.tell_log_ends(id, LeaderEpoch{-1}, Offset{0});
  cluster(Tick{});
  EXPECT_NE(leader("b"), kNoBroker);
}

TEST_F(AcceptedLossTest, a_disk_that_is_lost_later_is_not_given_up) {
  cluster.place("a", {{0}});
  lose();
  cluster(Tick{});
  start_whole(3);
  cluster.pass(seconds(3));
  cluster.beat(3);
  ASSERT_TRUE(start_empty(0));
  cluster.beat(0);
  cluster.fence(0);
  cluster.pass(seconds(3));
  EXPECT_EQ(TestCluster::code(start_empty(0)), Errc::policy_violation);
}

TEST_F(AcceptedLossTest, a_process_that_follows_the_old_log_is_not_let_in) {
  lose();
  cluster(Tick{});
  EXPECT_TRUE(cluster.image().find_broker(BrokerId{4})->fenced);
  EXPECT_TRUE(cluster.beat(4).is_fenced);
  start_whole(4);
  EXPECT_FALSE(cluster.image().find_broker(BrokerId{4})->fenced);
}

TEST_F(AcceptedLossTest, a_loss_counts_once) {
  lose();
  start_whole(3);
  begin_controller("first");
  EXPECT_EQ(cluster.records_made, 0u);
  tell_voters({0, 3, 4});  // as if a crash came before the image had the voters
  begin_controller("first");
  EXPECT_EQ(cluster.records_made, 0u);
  begin_controller("", {3});
  EXPECT_EQ(cluster.records_made, 0u);
  begin_controller("second");
  EXPECT_EQ(cluster.records_made, 2u);
  tell_voters({3});
  begin_controller("third");
  EXPECT_EQ(cluster.records_made, 2u);
}

TEST_F(AcceptedLossTest, a_recovery_by_an_older_release_fences_nobody) {
  tell_voters({3});
  begin_controller("first");
  EXPECT_EQ(cluster.records_made, 0u);
  tell_voters({0, 3, 4});
  begin_controller("first", {0, 3, 4});
  EXPECT_EQ(cluster.records_made, 0u);
}

TEST_F(AcceptedLossTest, clients_cannot_change_the_entry) {
  lose();
  const int64_t first = accepted_loss(cluster.image()).first_epoch;
  EXPECT_GT(first, 0);
  const auto change = [&](int8_t operation) {
    return cluster(AlterConfigs{.resources = {{{4, ""}, {{std::string(kAcceptedLoss), operation, "9@x"}}}}})
        .resources.at(0)
        .second;
  };
  for (const int8_t operation : {int8_t{0}, int8_t{1}})
    EXPECT_EQ(TestCluster::code(change(operation)), Errc::invalid_config);
  AlterConfigs replacing{.resources = {{{4, ""}, {}}}};
  replacing.replace = true;
  EXPECT_TRUE(cluster(replacing).resources.at(0).second);
  EXPECT_EQ(accepted_loss(cluster.image()).first_epoch, first);
}

}  // namespace
}  // namespace millrace::metadata
