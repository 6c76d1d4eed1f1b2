// Clusters that have lost the volumes of most voters, and go on with the metadata log of one broker.
#include "operator/plan/volumes/cluster_data_test_support.h"

namespace millrace::plan {
namespace {

TEST_F(ClusterData, lost_volumes_are_named_with_what_to_do) {
  lose(5, {0, 1, 2}, {0, 1, 2, 3, 4});
  EXPECT_EQ(ready().status, ConditionStatus::no);
  EXPECT_EQ(ready().reason, "VolumesLost");
  for (const char* part : {"data-orders-kafka-0, data-orders-kafka-1 and data-orders-kafka-2", "3 of 5 voters",
                           "millrace.dev/accept-loss"}) {
    EXPECT_NE(ready().message.find(part), std::string::npos) << ready().message;
  }
  EXPECT_EQ(disruptive(plan()), 0);
}

TEST_F(ClusterData, a_lost_minority_of_voters_is_no_reason_to_ask_anybody) {
  lose(5, {0, 1}, {0, 1, 2, 3, 4});
  EXPECT_NE(ready().reason, "VolumesLost") << "the others elect a controller in a moment";
  lose(5, {3, 4}, {0, 1, 2});
  EXPECT_NE(ready().reason, "VolumesLost");
}

TEST_F(ClusterData, goes_on_with_the_newest_log_once_its_owner_accepts_the_loss) {
  lose(2, {0}, {0});
  accept_loss();
  const std::string name = name_of_loss();
  EXPECT_EQ(steps().at(0), "apply ConfigMap shop/orders-kafka-config");
  const std::vector<std::string> hashes{seen_.pods[0].template_hash, seen_.pods[1].template_hash};
  seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  EXPECT_NE(recovery().find("millrace.metadata.log.recovery: 1@" + name + "\n"), std::string::npos) << recovery();
  EXPECT_NE(recovery().find("millrace.metadata.log.lost: \"0\""), std::string::npos) << recovery();
  EXPECT_NE(file().find(",1@orders-kafka-1."), std::string::npos) << "the others find it: " << file();
  EXPECT_EQ(steps(), (Words{"restart pod orders-kafka-1"})) << "brokers read it when they start";
  for (const int32_t id : {0, 1}) made_anew(id, "1@" + name + ":0");
  // After the recovery brokers are not told again, and another loss needs another name.
  settle();
  const KafkaFacts gone = seen_.kafka;
  seen_.kafka = {.is_reachable = true, .cluster_id = "c1", .brokers = {live_broker(0), live_broker(1)}, .voters = {1}};
  settle();
  EXPECT_NE(recovery().find("millrace.metadata.log.recovery"), std::string::npos) << "not all are there";
  for (PodFacts& pod : seen_.pods) pod.is_ready = true;
  settle();
  EXPECT_EQ(recovery().find("millrace.metadata.log.recovery"), std::string::npos) << recovery();
  seen_.kafka = gone;
  for (PodFacts& pod : seen_.pods) pod.is_ready = false;
  settle();
  EXPECT_EQ(recovery().find("millrace.metadata.log.recovery"), std::string::npos) << recovery();
  EXPECT_NE(file().find("millrace.metadata.log.create"), std::string::npos) << file();
  seen_.kept.logs = {{0, 0, 0}, {1, 120, 9}};
  EXPECT_NE(name_of_loss(), name);
  EXPECT_EQ(steps(), Words{});
}

TEST_F(ClusterData, the_broker_whose_log_is_kept_leads_before_others_are_restarted_and_follow) {
  lose(5, {0, 1, 2}, {0, 1, 2, 3, 4});
  accept_loss();
  const std::string from = "4@" + name_of_loss() + ":0,1,2";
  seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  EXPECT_EQ(steps(), (Words{"restart pod orders-kafka-4"}));
  made_anew(4, from);
  EXPECT_EQ(steps(), Words{}) << "its volume may turn out to be damaged";
  EXPECT_NE(blocked_by().find("waits for its restart until broker 4 "), std::string::npos) << blocked_by();
  // This pod was deleted earlier, so its broker has already set its log aside. It may restart as usual.
  made_anew(3, from);
  seen_.pods[3].template_hash = "older";
  EXPECT_EQ(steps(), (Words{"restart pod orders-kafka-3"}));
  made_anew(3, from);
  seen_.kafka = {.is_reachable = true, .cluster_id = "c1", .brokers = {live_broker(4)}, .voters = {4}};
  seen_.pods[4].is_ready = true;
  for (const int32_t id : {0, 1, 2}) {
    EXPECT_EQ(steps(), (Words{"restart pod " + desired::pod_name("orders", id)}));
    made_anew(id, from);
  }
  seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);  // without what only old pods needed
  EXPECT_EQ(steps(), Words{});
}

// Broker 3 restarted too early, and reports the log that it has set aside.
TEST_F(ClusterData, a_broker_that_was_to_follow_is_chosen_once_the_first_one_is_lost_as_well) {
  lose(5, {0, 1, 2}, {0, 1, 2, 3, 4});
  accept_loss();
  const std::string from = "4@" + name_of_loss() + ":0,1,2";
  seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  for (const int32_t id : {3, 4}) made_anew(id, from);
  lose_volumes({0, 1, 2, 4}, {0, 1, 2, 3, 4});
  seen_.kept.logs[3].is_aside = true;
  accept_loss();
  seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  EXPECT_NE(recovery().find("millrace.metadata.log.recovery: 3@"), std::string::npos) << recovery();
  EXPECT_EQ(steps(), (Words{"restart pod orders-kafka-3"}));
}

// The lost volumes came back, and their brokers were told to follow broker 4.
TEST_F(ClusterData, brokers_that_wait_for_the_log_of_a_lost_broker_elect_nobody) {
  lose(5, {0, 1, 2}, {0, 1, 2, 3, 4});
  accept_loss();
  settle();
  lose_volumes({4}, {0, 1, 2, 3, 4});
  EXPECT_NE(ready().reason, "VolumesLost");
  for (const size_t id : {0u, 1u, 2u, 3u}) seen_.kept.logs[id].is_aside = true;
  EXPECT_EQ(ready().reason, "VolumesLost");
  EXPECT_NE(ready().message.find("wait for the metadata log of broker 4. Do not restore"), std::string::npos)
      << ready().message;
  accept_loss();
  settle();
  EXPECT_NE(recovery().find("millrace.metadata.log.recovery: 3@"), std::string::npos) << recovery();
  EXPECT_NE(recovery().find("millrace.metadata.log.lost: \"4\""), std::string::npos) << "the others have data";
  lose_volumes({}, {0, 1, 2, 3, 4});
  for (const size_t id : {0u, 1u, 2u, 4u}) seen_.kept.logs[id].is_aside = true;
  EXPECT_NE(ready().reason, "VolumesLost") << "broker 3 is there and leads in a moment";
}

TEST_F(ClusterData, a_loss_that_was_accepted_and_then_undone_changes_no_log) {
  lose(3, {0, 1}, {0, 1, 2});
  accept_loss();
  seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  EXPECT_NE(recovery().find("millrace.metadata.log.recovery: 2@"), std::string::npos) << recovery();
  // The volumes come back before any broker has read about the recovery.
  seen_.kafka = {
      .is_reachable = true, .cluster_id = "c1", .brokers = {live_broker(0), live_broker(1)}, .voters = {0, 1, 2}};
  seen_.pods[0].is_ready = seen_.pods[1].is_ready = true;
  settle();
  EXPECT_EQ(recovery().find("millrace.metadata.log.recovery"), std::string::npos) << recovery();
}

// The container of the source restarted in its old pod, and read the changed file.
TEST_F(ClusterData, a_source_that_leads_alone_from_its_old_pod_has_carried_the_recovery_out) {
  lose(3, {0, 1}, {0, 1, 2});
  accept_loss();
  seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  const std::string before = recovery();
  ASSERT_NE(before.find("millrace.metadata.log.recovery: 2@"), std::string::npos) << before;
  seen_.kafka = {.is_reachable = true, .cluster_id = "c1", .brokers = {live_broker(2)}, .voters = {2}};
  seen_.pods[2].is_ready = true;
  settle();
  EXPECT_EQ(recovery(), before) << "the others have yet to follow it";
}

TEST_F(ClusterData, only_pods_that_are_made_for_the_recovery_read_about_it) {
  lose(3, {0, 1}, {0, 1, 2});
  const auto arguments = [this] {
    return seen_.owned.back().json()["spec"]["template"]["spec"]["containers"][0]["args"].dump();
  };
  ASSERT_EQ(arguments().find("recovery"), std::string::npos) << arguments();
  accept_loss();
  settle();
  for (const std::string_view name : {desired::kConfigFile, desired::kOptionalFile}) {
    EXPECT_EQ(file(name).find("metadata.log.recovery"), std::string::npos)
        << "a broker that restarts in its old pod would set its log aside: " << file(name);
  }
  EXPECT_NE(recovery().find("millrace.metadata.log.recovery: 2@"), std::string::npos) << arguments();
}

// A pod of the first recovery that read about the second one would set its metadata log aside before the source leads.
TEST_F(ClusterData, pods_of_an_earlier_recovery_are_told_nothing_of_the_next_one) {
  lose(3, {0, 1}, {0, 1, 2});
  const std::string from = "2@" + name_of_loss() + ":0,1";
  const std::string first = desired::recovery_file(from);
  accept_loss();
  settle();
  ASSERT_NE(file(first + ".optional").find("millrace.metadata.log.recovery: 2@"), std::string::npos);
  seen_.kafka = {.is_reachable = true,
                 .cluster_id = "c1",
                 .brokers = {live_broker(0), live_broker(1), live_broker(2)},
                 .voters = {0, 1, 2}};
  for (const int32_t id : {0, 1, 2}) {
    made_anew(id, from);
    seen_.pods.at(static_cast<size_t>(id)).is_ready = true;
  }
  settle();
  lose_volumes({1, 2}, {0, 1, 2});
  accept_loss();
  settle();
  EXPECT_NE(recovery().find("millrace.metadata.log.recovery: 0@"), std::string::npos) << recovery();
  EXPECT_TRUE(has_file(first)) << "their containers still name it";
  EXPECT_EQ(file(first) + file(first + ".optional"), "");
  std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "ConfigMap"; });
  settle();
  EXPECT_TRUE(has_file(first)) << "also after the ConfigMap was deleted";
}

TEST_F(ClusterData, begins_anew_when_nothing_is_left_and_its_owner_says_so) {
  lose(1, {0}, {});
  EXPECT_EQ(ready().reason, "VolumesLost");
  EXPECT_NE(file().find(kNoNewLog), std::string::npos) << file();
  accept_loss();
  settle();
  EXPECT_EQ(file().find("millrace.metadata.log"), std::string::npos) << file();
  seen_.kafka = {.is_reachable = true, .cluster_id = "c1", .brokers = {live_broker(0)}, .voters = {0}};
  settle();
  EXPECT_NE(file().find(kNoNewLog), std::string::npos) << "there is a log again";
  seen_.kafka = {.error = "connection refused"};
  settle();
  EXPECT_NE(file().find(kNoNewLog), std::string::npos);
  std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "ConfigMap"; });
  settle();
  EXPECT_NE(file().find(kNoNewLog), std::string::npos) << "even after the ConfigMap was deleted";
}

TEST_F(ClusterData, a_loss_can_be_accepted_only_when_all_brokers_have_said_what_they_have) {
  lose(5, {0, 1, 2}, {0, 1, 2, 3, 4});
  seen_.kept.logs.pop_back();
  EXPECT_EQ(ready().reason, "VolumesLost");
  EXPECT_EQ(ready().message.find("accept-loss"), std::string::npos) << ready().message;
  EXPECT_NE(ready().message.find("have not answered yet"), std::string::npos) << ready().message;
}

TEST_F(ClusterData, nobody_is_said_to_have_lost_everything_who_has_not_answered_yet) {
  lose(3, {0, 1}, {0, 1, 2});
  seen_.kept.logs.pop_back();
  seen_.kept.voters.clear();
  EXPECT_NE(ready().reason, "VolumesLost");
}

}  // namespace
}  // namespace millrace::plan
