// Scaling up and down, the voters of the metadata quorum, and moves of replicas.

#include <array>
#include <random>

#include "tests/unit/sample.h"

#include "operator/desired/quorum.h"
#include "operator/plan/cluster_plan_test_support.h"
#include "operator/plan/standing.h"

namespace millrace::plan {
namespace {

Uuid directory_of(int32_t id) { return Uuid::from_random(1, static_cast<uint64_t>(id) + 1); }
QuorumMemberFacts member_of(int32_t id, bool is_caught_up) { return {id, directory_of(id).to_string(), is_caught_up}; }

class ClusterScale : public ClusterPlanTest {
 protected:
  ClusterScale() { have(4, 3); }
  // `count` brokers run, of which as many as possible vote. The specification asks for `wanted` brokers.
  void have(int32_t count, int32_t wanted) {
    have_brokers(count);
    spec()["replicas"] = wanted;
    seen_.kafka.voters.clear();
    seen_.quorum.emplace();
    for (int32_t id = 0; id < count; ++id) {
      metadata::BrokerReport& one = broker(id);
      one.counts.replicas = one.counts.in_sync = 9;
      one.directory_id = directory_of(id);
      one.rpc = {"h", 9091};
      const QuorumMemberFacts member = member_of(id, true);
      if (id < desired::voters_of(count)) {
        seen_.kafka.voters.push_back(id);
        seen_.quorum->voters.push_back(member);
      } else {
        seen_.quorum->observers.push_back(member);
      }
    }
    seen_.widest = WidestTopic{"payments", 3};
  }
  metadata::BrokerReport& broker(int32_t id) { return seen_.kafka.brokers.at(static_cast<size_t>(id)); }
  void drained(int32_t id) {
    broker(id).counts.replicas = broker(id).counts.in_sync = 0;
    broker(id).decommission = metadata::DecommissionProgress{};
  }
  void shrink_set(int32_t replicas) {
    Json set = seen_.owned.back().json();
    set["spec"]["replicas"] = replicas;
    seen_.owned.back() = kube::Object(set);
  }
  std::string blocked() {
    const Plan made = plan();
    return made.blocked_by.empty() ? "" : made.blocked_by[0].rule + ": " + made.blocked_by[0].message;
  }
  Condition progressing() { return plan().conditions.at(2); }
};

TEST_F(ClusterScale, a_broker_leaves_step_by_step) {
  EXPECT_EQ(steps(), Words{"decommission broker 3"});
  EXPECT_EQ(progressing().reason, "ScalingDown");
  EXPECT_EQ(ready().status, ConditionStatus::yes) << "it serves all the while";
  broker(3).decommission = metadata::DecommissionProgress{.partitions_left = 9, .moving = 2};
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(blocked(),
            "Decommission: broker 3 is leaving: 9 partitions still have a replica on it, 2 of them are moving");
  broker(3).decommission->remaining = std::chrono::seconds(33);
  EXPECT_EQ(blocked(),
            "Decommission: broker 3 is leaving: 9 partitions still have a replica on it, 2 of them are moving; about "
            "40 s left");
  broker(3).decommission = metadata::DecommissionProgress{
      .partitions_left = 9, .stuck = 2, .first_stuck = metadata::PartitionName{"payments", PartitionIndex{4}}};
  EXPECT_NE(blocked().find("no other broker can take payments-4 and 1 others"), std::string::npos) << blocked();
  drained(3);
  EXPECT_EQ(steps(), Words{"remove broker 3"});
  shrink_set(3);
  EXPECT_NE(blocked().find("broker 3 is stopping"), std::string::npos) << blocked();
  seen_.pods.pop_back();
  EXPECT_EQ(steps(), Words{}) << "its session has not ended";
  broker(3).fenced = true;
  EXPECT_EQ(steps(), Words{"unregister broker 3"});
  seen_.kafka.brokers.pop_back();
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(progressing().reason, "UpToDate");
}

TEST_F(ClusterScale, a_decommission_that_waits_names_the_broker_and_what_to_do) {
  for (int32_t id = 0; id < 4; ++id) broker(id).rack = id % 2 == 0 ? "a" : "b";
  const auto says = [&](const std::string& words) { return blocked().find(words) != std::string::npos; };
  broker(3).decommission = metadata::DecommissionProgress{.partitions_left = 9, .stuck = 9};
  broker(0).fenced = broker(1).fenced = true;
  EXPECT_TRUE(says(". It waits for broker 1 in rack b, which is down. Bring that broker back, or raise spec.replicas"))
      << blocked();
  broker(1).fenced = false;
  broker(1).load = {.disk_used_bytes = 89, .disk_free_bytes = 11};
  EXPECT_TRUE(says("It waits for disk space on broker 1 in rack b. Increase spec.storage.size")) << blocked();
  broker(3).decommission = metadata::DecommissionProgress{.partitions_left = 9, .moving = 9};
  seen_.kafka.now_ms = broker(0).state_since_ms = 1'000'000;
  EXPECT_TRUE(blocked().ends_with("9 of them are moving")) << blocked();
  seen_.kafka.now_ms += 61'000;
  EXPECT_TRUE(says("These moves may be waiting for broker 0 in rack a, which is down")) << blocked();
}

TEST_F(ClusterScale, only_the_number_of_pods_changes_when_one_is_removed) {
  drained(3);
  const Plan made = plan();
  const auto& removal = std::get<RemoveBroker>(made.steps.at(0));
  EXPECT_EQ(removal.set.number_at({"spec", "replicas"}), 3);
  EXPECT_EQ(desired::template_hash_of(removal.set), hash());
}

TEST_F(ClusterScale, a_broker_is_removed_only_when_the_controller_agrees) {
  drained(3);
  answer_ = {.refusals = {{.rule = "QuorumMajority", .partition = "", .words = "the quorum needs 2", .since_ms = 5}}};
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(blocked(), "QuorumMajority: pod orders-kafka-3 waits for its removal: the quorum needs 2");
  seen_.pods[3].is_ready = false;
  EXPECT_EQ(steps(), Words{"remove broker 3"}) << "one that is down takes nothing away";
}

TEST_F(ClusterScale, the_permit_of_a_removal_is_kept_until_the_broker_has_left) {
  drained(3);
  broker(3).permit = metadata::StopPermit{.holder = holder_};
  EXPECT_EQ(steps(), Words{"remove broker 3"}) << "an operator before this one was granted it";
  spec()["replicas"] = 4;
  EXPECT_EQ(steps(), (Words{"release the permit to stop broker 3", "cancel the decommission of broker 3"}));
}

TEST_F(ClusterScale, an_ephemeral_cluster_does_not_shrink_to_one_broker) {
  spec()["storage"] = {{"type", "ephemeral"}};
  seen_.owned = desired::objects_of(cluster(), defaults_, "c1");
  spec()["replicas"] = 1;
  EXPECT_NE(ready().message.find("empties its ephemeral disk"), std::string::npos) << ready().message;
}

TEST_F(ClusterScale, fewer_brokers_than_a_topic_has_replicas_is_refused_and_names_it) {
  spec()["replicas"] = 2;
  broker(3).decommission = metadata::DecommissionProgress{.partitions_left = 9};
  EXPECT_EQ(steps(), Words{"cancel the decommission of broker 3"}) << "what was begun is taken back";
  broker(3).decommission.reset();
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().reason, "CannotScaleDown");
  EXPECT_NE(ready().message.find("topic payments has 3 replicas"), std::string::npos) << ready().message;
  spec()["config"] = {{"auto.create.topics.enable", false}};
  EXPECT_EQ(steps(), (Words{"apply ConfigMap shop/orders-kafka-config", "apply StatefulSet shop/orders-kafka",
                            "restart pod orders-kafka-0"}))
      << "the rest is followed";
}

TEST_F(ClusterScale, the_offsets_of_groups_have_as_many_replicas_as_the_cluster_gives_them) {
  have(3, 3);
  seen_.offsets = OwnTopicFacts{.replicas = 1, .places = ReplicaPlaces{}};
  seen_.offsets->places->partitions = {{.replicas = {0}, .in_sync = {0}}};
  seen_.offsets->places->brokers = {{0, {}}, {1, {}}};
  EXPECT_EQ(steps(), Words{}) << "not before there are enough brokers";
  seen_.offsets->places->brokers[2] = {};
  EXPECT_EQ(steps(), Words{"change the replicas of topic __consumer_offsets"});
  spec()["config"]["offsets.topic.replication.factor"] = "1";
  EXPECT_EQ(own_topic_replicas(cluster(), kOffsetsTopic), 1);
}

TEST_F(ClusterScale, the_offsets_of_groups_give_way_only_when_the_cluster_may_become_smaller) {
  have(3, 1);
  ReplicaPlaces places{.brokers = {{0, {}}}, .partitions = {{.replicas = {0, 1, 2}, .in_sync = {0, 1, 2}}}};
  seen_.offsets = OwnTopicFacts{.replicas = 3, .places = places};
  EXPECT_EQ(steps(), Words{}) << "payments needs three brokers";
  EXPECT_EQ(ready().reason, "CannotScaleDown");
  seen_.widest = WidestTopic{"payments", 1};
  EXPECT_EQ(steps(), Words{"change the replicas of topic __consumer_offsets"});
  spec()["config"]["offsets.topic.replication.factor"] = "3";
  EXPECT_EQ(ready().reason, "CannotScaleDown") << "the specification wants both";
  spec()["config"].erase("offsets.topic.replication.factor");
  seen_.offsets = OwnTopicFacts{.replicas = 1, .places = {}};
  EXPECT_NE(steps(), Words{}) << "now brokers may leave";
}

TEST_F(ClusterScale, the_state_of_transactions_has_as_many_replicas_as_the_cluster_gives_it) {
  have(3, 1);
  seen_.widest = WidestTopic{"payments", 1};
  ReplicaPlaces places{.brokers = {{0, {}}}, .partitions = {{.replicas = {0, 1, 2}, .in_sync = {0, 1, 2}}}};
  seen_.transactions = OwnTopicFacts{.replicas = 3, .places = places};
  EXPECT_EQ(steps(), Words{"change the replicas of topic __transaction_state"});
  spec()["config"]["transaction.state.log.replication.factor"] = "3";
  EXPECT_EQ(ready().reason, "CannotScaleDown") << "the specification wants both";
}

TEST_F(ClusterScale, nobody_leaves_and_nobody_is_kept_while_it_cannot_be_said_who_may) {
  broker(3).decommission = metadata::DecommissionProgress{.partitions_left = 0};
  seen_.widest.reset();
  EXPECT_EQ(steps(), Words{});
  EXPECT_NE(blocked().find("it is unknown which replicas are on the brokers"), std::string::npos) << blocked();
  seen_.widest = WidestTopic{};
  seen_.kafka.no_controller = "no leader";
  EXPECT_EQ(steps(), Words{});
}

TEST_F(ClusterScale, editing_the_number_back_cancels_what_was_begun) {
  broker(3).decommission = metadata::DecommissionProgress{.partitions_left = 4, .moving = 1};
  spec()["replicas"] = 4;
  EXPECT_EQ(steps(), Words{"cancel the decommission of broker 3"});
  EXPECT_EQ(ready().status, ConditionStatus::yes);
}

TEST_F(ClusterScale, all_that_leave_stop_taking_replicas_at_once_and_go_one_after_the_other) {
  have(6, 4);
  EXPECT_EQ(steps(), (Words{"decommission broker 4", "decommission broker 5"}));
  drained(4);
  broker(5).decommission = metadata::DecommissionProgress{.partitions_left = 1, .moving = 1};
  EXPECT_EQ(steps(), Words{}) << "the highest first";
  drained(5);
  EXPECT_EQ(steps(), Words{"remove broker 4 from the metadata quorum"}) << "three voters are enough for four";
  seen_.kafka.voters = {0, 1, 2, 3};
  EXPECT_EQ(steps(), Words{"remove broker 3 from the metadata quorum"});
  seen_.kafka.voters = {0, 1, 2};
  EXPECT_EQ(steps(), Words{"remove broker 5"});
}

TEST_F(ClusterScale, a_restart_goes_before_a_removal_and_neither_joins_the_other) {
  drained(3);
  seen_.pods[0].template_hash = "old";
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-0"});
  seen_.pods[0] = pod(0);
  broker(0).permit = metadata::StopPermit{.holder = holder_};
  broker(0).counts.in_sync = 8;
  EXPECT_EQ(steps(), Words{"apply PodDisruptionBudget shop/orders-kafka"}) << "the one that was restarted is not back";
  EXPECT_NE(blocked().find("leaves when pod orders-kafka-0 is ready again"), std::string::npos) << blocked();
}

TEST_F(ClusterScale, claims_go_with_their_broker_when_they_are_to) {
  have(3, 3);
  spec()["storage"]["deleteClaim"] = true;
  seen_.claims = {{.name = "data-orders-kafka-3", .uid = "u3", .ordinal = 3, .cluster_id = "c1"}};
  EXPECT_EQ(steps(), Words{}) << "its broker did not leave, it may have all that is left of something";
  seen_.kafka.brokers.push_back({.id = BrokerId{3}, .decommission = metadata::DecommissionProgress{}});
  EXPECT_EQ(steps(), (Words{"mark claim data-orders-kafka-3", "unregister broker 3"}));
  seen_.claims[0].is_empty_handed = true;
  EXPECT_EQ(steps(), Words{"unregister broker 3"}) << "not before it has left";
  seen_.kafka.brokers.pop_back();
  EXPECT_EQ(steps(), Words{"delete claim data-orders-kafka-3"});
  spec()["storage"]["deleteClaim"] = false;
  EXPECT_EQ(steps(), Words{});
}

TEST_F(ClusterScale, later_steps_wait_only_for_a_mark_that_decides_whether_a_claim_may_be_deleted) {
  have(3, 3);
  spec()["storage"]["deleteClaim"] = true;
  const auto is_awaited = [&] {
    const Step first = plan().steps.at(0);
    EXPECT_TRUE(std::holds_alternative<MarkClaim>(first)) << to_string(first);
    return !is_independent(first);
  };
  seen_.claims = {{.name = "data-orders-kafka-2", .uid = "u2", .ordinal = 2, .size = "1Gi", .cluster_id = "c1"}};
  EXPECT_FALSE(is_awaited());
  seen_.claims[0].is_empty_handed = true;
  EXPECT_TRUE(is_awaited()) << "its broker is back, and would get data";
  seen_.claims = {{.name = "data-orders-kafka-3", .uid = "u3", .ordinal = 3, .cluster_id = "c1"}};
  seen_.kafka.brokers.push_back({.id = BrokerId{3}, .decommission = metadata::DecommissionProgress{}});
  EXPECT_TRUE(is_awaited()) << "only the registration shows that its broker has handed off all data";
}

TEST_F(ClusterScale, brokers_stay_whose_data_would_fill_the_disks_of_the_others) {
  have(4, 2);
  seen_.widest = WidestTopic{"payments", 2};
  seen_.offsets = OwnTopicFacts{.replicas = 2};
  constexpr uint64_t kGiB = uint64_t{1} << 30;
  for (metadata::BrokerReport& one : seen_.kafka.brokers) {
    seen_.kafka.log_bytes[one.id] = one.load.disk_used_bytes = 60 * kGiB;
    one.load.disk_free_bytes = 40 * kGiB;
  }
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().reason, "CannotScaleDown");
  for (const char* part : {"120.0 GiB would move", "60.0 GiB to each", "room for 30.0 GiB", "spec.storage.size"}) {
    EXPECT_NE(ready().message.find(part), std::string::npos) << ready().message;
  }
  for (metadata::BrokerReport& one : seen_.kafka.brokers) one.load.disk_free_bytes = 140 * kGiB;
  EXPECT_EQ(steps(), (Words{"decommission broker 2", "decommission broker 3"}));
}

TEST_F(ClusterScale, the_first_votes_are_given_when_all_who_are_to_vote_can) {
  have(3, 3);
  seen_.kafka.voters = {0};
  seen_.quorum->voters = {member_of(0, true)};
  seen_.quorum->observers = {member_of(1, true), member_of(2, true)};
  seen_.pods.pop_back();
  EXPECT_EQ(steps(), Words{}) << "of two voters none may be lost";
  seen_.pods.push_back(pod(2));
  EXPECT_EQ(steps(), Words{"add broker 1 to the metadata quorum"});
}

TEST_F(ClusterScale, one_broker_that_does_not_come_keeps_the_others_from_no_vote) {
  have(5, 5);
  seen_.kafka.voters = {0};
  seen_.quorum->voters = {member_of(0, true)};
  seen_.quorum->observers = {member_of(1, true), member_of(2, true), member_of(3, true), member_of(4, true)};
  seen_.pods.pop_back();
  EXPECT_EQ(steps(), Words{"add broker 1 to the metadata quorum"});
  seen_.kafka.voters = {0, 1};
  EXPECT_EQ(steps(), Words{"add broker 2 to the metadata quorum"});
  seen_.kafka.voters = {0, 1, 2};
  EXPECT_EQ(steps(), Words{}) << "four survive no more losses than three";
}

TEST_F(ClusterScale, a_broker_that_is_not_ready_gets_its_configuration_before_anybody_gets_a_vote) {
  have(3, 3);
  seen_.kafka.voters = {0};
  seen_.quorum->observers = {member_of(1, true), member_of(2, true)};
  seen_.pods[0].is_ready = false;
  EXPECT_EQ(steps(), Words{"add broker 1 to the metadata quorum"});
  seen_.pods[0].template_hash = "old";
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-0"}) << "the vote may be refused for the lack of it";
}

TEST_F(ClusterScale, voters_are_added_one_at_a_time_once_they_have_the_log) {
  have(5, 5);
  seen_.kafka.voters = {0, 1, 2};
  seen_.quorum->observers = {member_of(3, false), member_of(4, true)};
  EXPECT_EQ(steps(), Words{});
  EXPECT_NE(blocked().find("broker 3 becomes a voter of the metadata quorum when it has the whole metadata log"),
            std::string::npos);
  seen_.quorum->observers[0].is_caught_up = true;
  EXPECT_EQ(steps(), Words{"add broker 3 to the metadata quorum"});
  broker(3).directory_id = directory_of(99);
  EXPECT_EQ(steps(), Words{}) << "it has come back with an empty disk";
  seen_.kafka.voters = {0, 1, 2, 3};
  EXPECT_EQ(steps(), Words{"add broker 4 to the metadata quorum"});
  seen_.kafka.voters = {0, 1, 2, 3, 4};
  EXPECT_EQ(steps(), Words{});
  EXPECT_FALSE(needed_facts(cluster(), seen_).quorum);
}

TEST_F(ClusterScale, quorum_follows_replicas) {
  for (const auto& [replicas, voters] : {std::pair{1, 1}, {2, 1}, {3, 3}, {4, 3}, {5, 5}, {6, 5}, {100, 5}}) {
    EXPECT_EQ(desired::voters_of(replicas), voters) << replicas;
  }
}

TEST_F(ClusterScale, replicas_move_to_a_broker_that_has_far_fewer_until_all_is_even) {
  have(4, 4);
  broker(3).counts.replicas = broker(3).counts.in_sync = 0;
  answer_ = {.moves = 5, .moves_left = 2};
  EXPECT_EQ(plan_cluster(cluster(), seen_, defaults_).ask, (Question{Question::Kind::count_moves, 0}))
      << "it is said first, so that it is not forgotten";
  EXPECT_EQ(progressing().reason, "Rebalancing");
  object_["status"]["conditions"] = Json::array({{{"type", "Progressing"}, {"reason", "Rebalancing"}}});
  EXPECT_EQ(plan_cluster(cluster(), seen_, defaults_).ask, (Question{Question::Kind::rebalance, 0}));
  EXPECT_EQ(progressing().message, "replicas are moving to brokers that have fewer: 5 moves in progress, 2 to follow");
  answer_.moves_remaining = std::chrono::minutes(12);
  EXPECT_EQ(progressing().message,
            "replicas are moving to brokers that have fewer: 5 moves in progress, 2 to follow; about 12 min left");
  broker(3).counts.replicas = broker(3).counts.in_sync = 6;
  EXPECT_TRUE(plan_cluster(cluster(), seen_, defaults_).ask) << "it goes on although the worst is over";
  answer_ = {};
  EXPECT_EQ(progressing().reason, "UpToDate");
  object_.erase("status");
  EXPECT_FALSE(plan_cluster(cluster(), seen_, defaults_).ask) << "a small difference is none of ours";
  broker(3).counts.replicas = broker(3).counts.in_sync = 0;
  seen_.pods[1].is_ready = false;
  EXPECT_FALSE(plan_cluster(cluster(), seen_, defaults_).ask) << "not while anything else is to be done";
}

TEST(About, a_time_is_rounded_up_so_that_it_seldom_reads_differently) {
  using namespace std::chrono_literals;
  EXPECT_EQ(about(0s), "about 0 s");
  EXPECT_EQ(about(1ms), "about 10 s");
  EXPECT_EQ(about(100s), "about 100 s");
  EXPECT_EQ(about(101s), "about 2 min");
  EXPECT_EQ(about(100min), "about 100 min");
  EXPECT_EQ(about(101min), "about 2 h");
}

// Scales from four brokers to two or three. The plan never removes more than one broker, nor one with replicas or a
// vote.
TEST_F(ClusterScale, never_is_a_broker_taken_away_that_others_need) {
  const auto seen_with = [&](int32_t wanted) {
    have(4, wanted);
    return seen_;
  };
  const std::array seen = {seen_with(2), seen_with(3)};
  for (int mask = 0; mask < 1 << 13; mask += sample_step()) {
    if (((mask >> 3) & 3) == 2 || ((mask >> 8) & 3) == 2) continue;  // a broker that stays has no progress of leaving
    spec()["replicas"] = 2 + (mask & 1);
    seen_ = seen.at(static_cast<size_t>(mask & 1));
    seen_.widest = WidestTopic{"t", 1 + ((mask >> 1) & 3)};
    for (int id = 0; id < 2; ++id) {
      const int bits = mask >> (3 + 5 * id);
      const int32_t which = 2 + id;
      if (bits & 1) broker(which).decommission = metadata::DecommissionProgress{.partitions_left = (bits & 2) ? 3 : 0};
      if (bits & 4) seen_.pods[static_cast<size_t>(which)].template_hash = "old";
      if (bits & 8) seen_.pods[static_cast<size_t>(which)].is_deleting = true;
      if (bits & 16) broker(which).permit = metadata::StopPermit{.holder = holder_};
    }
    const Plan made = plan();
    ASSERT_LE(disruptive(made), 1) << mask;
    for (const Step& step : made.steps) {
      const auto* removal = std::get_if<RemoveBroker>(&step);
      if (removal == nullptr) continue;
      const metadata::BrokerReport& gone = broker(removal->broker);
      ASSERT_EQ(removal->broker, 3) << mask << ": the highest";
      ASSERT_TRUE(gone.decommission && gone.decommission->partitions_left == 0) << mask;
      ASSERT_GE(removal->set.number_at({"spec", "replicas"}), seen_.widest->replicas) << mask;
      ASSERT_FALSE(seen_.pods[2].is_deleting) << mask;
      ASSERT_EQ(std::count(seen_.kafka.voters.begin(), seen_.kafka.voters.end(), 3), 0) << mask;
    }
  }
}

TEST_F(ClusterScale, no_rebalance_begins_if_the_racks_allow_no_move) {
  have(4, 4);
  broker(3).counts.replicas = broker(3).counts.in_sync = 0;
  answer_ = {};
  EXPECT_EQ(progressing().reason, "UpToDate");
}

TEST_F(ClusterScale, a_scale_down_that_gives_up_a_zone_waits_until_the_user_accepts_that) {
  have(6, 3);
  for (int32_t id = 0; id < 6; ++id) broker(id).rack = std::string(1, "bbacac"[id]);
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().reason, "CannotScaleDown");
  EXPECT_TRUE(ready().needs_user);
  for (const char* part : {"rack c would have no broker left", "Set spec.replicas to 5 or higher",
                           "annotation millrace.dev/accept-zone-risk of the KafkaCluster to 3"}) {
    EXPECT_NE(ready().message.find(part), std::string::npos) << ready().message;
  }
  object_["metadata"]["annotations"]["millrace.dev/accept-zone-risk"] = "4";
  EXPECT_EQ(steps(), Words{}) << "that was about another scale-down";
  object_["metadata"]["annotations"]["millrace.dev/accept-zone-risk"] = "3";
  EXPECT_EQ(steps(), (Words{"decommission broker 3", "decommission broker 4", "decommission broker 5"}));
}

TEST_F(ClusterScale, three_voters_in_three_zones_do_not_become_five_that_depend_on_one_zone) {
  have(5, 5);
  seen_.kafka.voters = {0, 1, 2};
  seen_.quorum->observers = {member_of(3, true), member_of(4, true)};
  for (int32_t id = 0; id < 4; ++id) broker(id).rack = std::string(1, "abca"[id]);
  EXPECT_EQ(steps(), Words{}) << "the zone of broker 4 is unknown";
  broker(4).rack = "a";
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().status, ConditionStatus::yes);
  EXPECT_EQ(plan().warning.value_or(Condition()).reason, "VotersInOneZone");
  broker(4).rack = "b";
  EXPECT_EQ(steps(), Words{"add broker 3 to the metadata quorum"});
}

TEST_F(ClusterScale, the_offsets_of_groups_keep_their_replicas_while_a_scale_down_is_refused) {
  have(3, 2);
  for (int32_t id = 0; id < 3; ++id) broker(id).rack = std::string(1, "abc"[id]);
  seen_.widest = WidestTopic{"payments", 2};
  const ReplicaPlaces places{.brokers = {{0, {}}, {1, {}}},
                             .partitions = {{.replicas = {0, 1, 2}, .in_sync = {0, 1, 2}}}};
  seen_.offsets = OwnTopicFacts{.replicas = 3, .places = places};
  EXPECT_EQ(steps(), Words{});
}

TEST_F(ClusterScale, a_minimum_of_in_sync_replicas_that_a_user_has_set_outlasts_a_scale_down) {
  have(3, 2);
  seen_.widest = WidestTopic{"payments", 2};
  for (PodFacts& one : seen_.pods) one.default_replicas = "3";
  broker(2).decommission = metadata::DecommissionProgress{.partitions_left = 1};
  EXPECT_TRUE(needed_facts(cluster(), seen_).live);
  seen_.live = api::Config{{"min.insync.replicas", "2"}};
  EXPECT_EQ(steps(), Words{});
  seen_.live->clear();
  EXPECT_EQ(std::get<AlterBrokerConfig>(plan().steps.at(1)).changes.at("min.insync.replicas"), "1");
}

// Carries out plans against a model of the StatefulSet and the brokers.
class ScaleModel : public ClusterScale {
 protected:
  // Plans, takes the steps, and lets a second pass.
  Plan reconcile() {
    ClusterObserved seen = seen_;
    if (needed_facts(cluster(), seen).live) seen.live = live_;
    Plan made = plan_cluster(cluster(), seen, defaults_);
    if (made.ask) {
      seen.answer = answer_to(*made.ask);
      made = plan_cluster(cluster(), seen, defaults_);
    }
    EXPECT_FALSE(made.ask);
    EXPECT_LE(disruptive(made), 1);
    for (const Step& step : made.steps) std::visit([this](const auto& one) { take(one); }, step);
    seen_.now_ms += 1'000;
    run_pods();
    return made;
  }

  // Whether the first brokers keep their quorum, and thus three zones, if any one zone fails.
  bool survives_a_zone(int32_t brokers) const {
    const std::string voters = zones_.substr(0, static_cast<size_t>(desired::voters_of(brokers)));
    return std::ranges::all_of(voters,
                               [&](char zone) { return 2 * std::ranges::count(voters, zone) < std::ssize(voters); });
  }

  void run_pods() {
    const kube::Object& set = stateful_set_of(seen_.owned);
    const auto count = static_cast<int32_t>(set.number_at({"spec", "replicas"}));
    std::erase_if(seen_.pods, [&](const PodFacts& one) { return one.ordinal >= count; });
    for (int32_t id = 0; id < count; ++id) {
      if (seen_.find_pod(id) != nullptr) continue;
      PodFacts made = pod_with(desired::template_hash_of(set), id);
      made.default_replicas = set.text_at({"spec", "template", "metadata", "annotations", desired::kDefaultReplicas});
      made.obstacle = id == unable_ ? obstacle_ : Obstacle::none;
      made.is_ready = id != unable_;
      made.node = made.obstacle == Obstacle::no_node ? "" : "node-" + std::to_string(id);
      made.since_ms = seen_.now_ms;
      seen_.pods.insert(seen_.pods.begin() + id, made);
      if (!made.is_ready || seen_.kafka.find(id) != nullptr) continue;
      seen_.kafka.brokers.push_back(live_broker(id));
      seen_.kafka.brokers.back().directory_id = directory_of(id);
    }
    seen_.quorum.emplace();
    for (metadata::BrokerReport& one : seen_.kafka.brokers) {
      const int32_t id = one.id.value();
      one.fenced = seen_.find_pod(id) == nullptr;
      if (!zones_.empty()) one.rack = zones_.substr(static_cast<size_t>(id), 1);
      if (one.decommission && one.decommission->partitions_left > 0) --one.decommission->partitions_left;
      const bool votes = std::ranges::count(seen_.kafka.voters, id) > 0;
      (votes ? seen_.quorum->voters : seen_.quorum->observers).push_back(member_of(id, true));
    }
  }

  std::string zones_;    // by ordinal; empty: the brokers have no racks
  int32_t unable_ = -1;  // the broker that cannot start
  Obstacle obstacle_ = Obstacle::none;
  api::Config live_;

 private:
  // Broker 0 is the controller, and has the default of its pod unless a dynamic property overrides it.
  ControllerReply answer_to(const Question& question) {
    const auto dynamic = live_.find("min.insync.replicas");
    const int32_t least = dynamic != live_.end()                  ? std::stoi(dynamic->second)
                          : seen_.pods[0].default_replicas == "3" ? 2
                                                                  : 1;
    const metadata::BrokerReport* const asked = seen_.kafka.find(question.broker);
    const bool has_replicas = asked != nullptr && (!asked->decommission || asked->decommission->partitions_left > 0);
    const int32_t replicas = seen_.widest->replicas;
    if (question.kind != Question::Kind::may_stop || !has_replicas || replicas == 1 || replicas > least) {
      return {.question = question, .is_granted = true};
    }
    return {.question = question, .refusals = {{.rule = "MinInsync", .partition = "t-0", .words = "too few"}}};
  }
  metadata::BrokerReport& report(int32_t id) {
    return *std::ranges::find(seen_.kafka.brokers, BrokerId{id}, &metadata::BrokerReport::id);
  }
  void take(const DeleteObject& step) {
    std::erase_if(seen_.owned, [&](const kube::Object& one) { return one.key() == step.key; });
  }
  void take(const ApplyObject& step) {
    take(DeleteObject{step.object.key(), ""});
    seen_.owned.push_back(step.object);
  }
  void take(const RemoveBroker& step) {
    const metadata::BrokerReport* const gone = seen_.kafka.find(step.broker);
    EXPECT_TRUE(gone == nullptr || (gone->decommission && gone->decommission->partitions_left == 0));
    EXPECT_EQ(std::ranges::count(seen_.kafka.voters, step.broker), 0);
    take(ApplyObject{step.set});
  }
  void take(const RestartPod& step) {
    std::erase_if(seen_.pods, [&](const PodFacts& one) { return one.name == step.name; });
  }
  void take(const AlterBrokerConfig& step) {
    for (const auto& [key, value] : step.changes) {
      live_.erase(key);
      if (value) live_[key] = *value;
    }
  }
  void take(const DecommissionBroker& step) { report(step.broker).decommission = {{.partitions_left = 3}}; }
  void take(const CancelDecommission& step) { report(step.broker).decommission.reset(); }
  void take(const UnregisterBroker& step) {
    std::erase_if(seen_.kafka.brokers, [&](const auto& one) { return one.id.value() == step.broker; });
  }
  void take(const AddVoter& step) { seen_.kafka.voters.push_back(step.broker); }
  void take(const RemoveVoter& step) { std::erase(seen_.kafka.voters, step.broker); }
  void take(const auto&) {}  // the model has neither leaders nor claims
};

// Each seed chooses zones, new brokers of which one cannot start, a change that needs a restart, and the final size.
TEST_F(ScaleModel, never_does_a_scale_down_hang_or_give_up_a_zone_unasked) {
  const Json first = object_;
  for (int seed = 0; seed < 60; seed += sample_step()) {
    std::mt19937 random(static_cast<uint32_t>(seed));
    const auto between = [&](int32_t low, int32_t high) {
      return low + static_cast<int32_t>(random() % static_cast<uint32_t>(high - low + 1));
    };
    const int32_t count = between(3, 6), added = between(0, 2);
    const int32_t wanted = between(1, added > 0 ? count : count - 1);
    const bool has_zones = between(0, 1) == 1, is_accepted = between(0, 2) == 0, restarts = between(0, 1) == 1;
    zones_.clear();
    while (has_zones && zones_.size() < 8) zones_ += "abc"[between(0, 2)];
    unable_ = added > 0 ? count + between(0, added - 1) : -1;
    obstacle_ = between(0, 1) == 1 ? Obstacle::no_node : Obstacle::refused;
    SCOPED_TRACE(testing::Message() << "seed " << seed << ": " << count << " + " << added << " to " << wanted
                                    << ", zones " << zones_ << ", restart " << restarts);
    object_ = first;
    seen_ = {.now_ms = 1'000'000, .kafka = {.is_reachable = true, .cluster_id = "c1", .controller = 0}};
    live_.clear();
    have(count, count + added);
    seen_.widest = WidestTopic{"t", std::min(wanted, 3)};
    seen_.pods.clear();
    run_pods();
    for (int i = 0; i < 3; ++i) reconcile();
    if (restarts) spec()["config"]["num.network.threads"] = 5;
    for (int i = between(0, 2); i > 0; --i) reconcile();
    spec()["replicas"] = wanted;
    if (is_accepted) object_["metadata"]["annotations"]["millrace.dev/accept-zone-risk"] = std::to_string(wanted);

    Plan last = reconcile();
    for (int i = 0; i < 80 && !(last.steps.empty() && standing_of(last.conditions).is_settled); ++i) last = reconcile();
    const Standing standing = standing_of(last.conditions);
    if (has_zones && !is_accepted && last.conditions.at(0).reason == kCannotScaleDown) {
      EXPECT_TRUE(standing.note && standing.note->type == kStalled);
      EXPECT_GE(std::ssize(seen_.kafka.brokers), count) << "no broker leaves";
      continue;
    }
    EXPECT_TRUE(standing.is_settled && !standing.note) << (last.blocked_by.empty() ? "" : last.blocked_by[0].message);
    EXPECT_EQ(std::ssize(seen_.pods), wanted);
    EXPECT_EQ(live_, api::Config());
    if (has_zones && !is_accepted) {
      EXPECT_GE(survives_a_zone(wanted), survives_a_zone(count)) << "a zone was given up";
    }
  }
}

}  // namespace
}  // namespace millrace::plan
