// Brokers whose volumes are on the disk of a node that is gone.
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

class LostNode : public ClusterPlanTest {
 protected:
  LostNode() { lose_nodes(3, {1}); }
  // Nodes are gone with the volumes of the brokers in `lost`. Their new pods wait for these nodes since kCreated.
  void lose_nodes(int32_t brokers, const std::vector<int32_t>& lost) {
    have_brokers(brokers);
    spec()["storage"]["replaceLostAfterSeconds"] = 600;
    spec()["podDisruptionBudget"]["enabled"] = false;  // it would change with the replicas in sync
    object_.erase("status");
    seen_.now_ms = kCreated;
    seen_.kafka.voters = {0, 1, 2};
    seen_.kafka.silent_voters = lost;
    seen_.claims.clear();
    for (int32_t i = 0; i < brokers; ++i) {
      seen_.claims.push_back({.name = desired::claim_name("orders", i),
                              .uid = "c" + std::to_string(i),
                              .ordinal = i,
                              .size = "1Gi",
                              .cluster_id = "c1",
                              .has_log = true});
      metadata::BrokerReport& broker = seen_.kafka.brokers.at(static_cast<size_t>(i));
      broker.counts.replicas = broker.counts.in_sync = 4;
    }
    settle();
    for (const int32_t id : lost) {
      PodFacts& pod = seen_.pods.at(static_cast<size_t>(id));
      pod.is_ready = false;
      pod.lost_node = "worker";
      pod.created = kube::time_text(kCreated);
      metadata::BrokerReport& broker = seen_.kafka.brokers.at(static_cast<size_t>(id));
      broker.fenced = true;
      broker.counts.in_sync = 0;
    }
  }
  // Writes the status, as the operator does after each pass, and lets time pass.
  void wait(std::chrono::seconds time) {
    Json blocked = Json::array();
    for (const Block& one : plan().blocked_by) {
      blocked.push_back({{"rule", one.rule}, {"object", one.object}, {"since", kube::time_text(one.since_ms)}});
    }
    object_["status"]["rollout"]["blockedBy"] = blocked;
    seen_.now_ms += std::chrono::milliseconds(time).count();
  }
  void wait_long() {
    wait(std::chrono::seconds(600));
    ASSERT_EQ(steps(), kReplaced);
  }
  std::string blocked_by() {
    const Plan made = plan();
    return made.blocked_by.empty() ? "" : made.blocked_by.front().message;
  }
  void expect_to_wait_for(const std::string& words) {
    EXPECT_EQ(steps(), Words{});
    EXPECT_NE(blocked_by().find(words), std::string::npos) << blocked_by();
  }

  static constexpr int64_t kCreated = 1'700'000'000'000;
  const Words kReplaced{"replace the volume of claim data-orders-kafka-1"};
};

TEST_F(LostNode, its_broker_gets_an_empty_volume_after_the_stated_time_and_not_before) {
  expect_to_wait_for("node worker, which is gone. If the node does not return within 600 s");
  wait(std::chrono::seconds(599));
  EXPECT_EQ(steps(), Words{});
  wait(std::chrono::seconds(1));
  ASSERT_EQ(steps(), kReplaced);
  const Plan made = plan();
  const auto& step = std::get<ReplaceVolume>(made.steps[0]);
  EXPECT_EQ(step.claim_uid, "c1") << "a later claim of this name stays";
  EXPECT_EQ(step.pod_uid, "p1");
  ASSERT_EQ(made.notes.size(), 1u) << "not in silence";
  EXPECT_EQ(made.notes[0].reason, "VolumeReplaced");
}

TEST_F(LostNode, a_replacement_that_fails_is_tried_again_at_once) {
  wait_long();
  wait(std::chrono::seconds(1));
  EXPECT_EQ(steps(), kReplaced);
}

TEST_F(LostNode, nothing_is_replaced_unless_the_specification_asks_for_it) {
  wait_long();
  spec()["storage"].erase("replaceLostAfterSeconds");
  EXPECT_EQ(steps(), Words{});
}

TEST_F(LostNode, a_node_that_was_back_meanwhile_gets_the_whole_time_again) {
  wait(std::chrono::seconds(500));
  seen_.pods[1].lost_node = "";
  EXPECT_EQ(steps(), Words{});
  wait(std::chrono::seconds(500));
  seen_.pods[1].lost_node = "worker";
  expect_to_wait_for("If the node does not return within 600 s");
}

// The operator was away while the broker ran again.
TEST_F(LostNode, the_time_begins_again_with_a_new_pod) {
  wait_long();
  seen_.pods[1].created = kube::time_text(seen_.now_ms);
  expect_to_wait_for("If the node does not return within 600 s");
}

TEST_F(LostNode, a_volume_stays_while_a_node_runs_its_pod_or_its_pod_ends) {
  wait_long();
  seen_.pods[1].node = "worker";
  EXPECT_EQ(steps(), Words{});
  seen_.pods[1].node = "";
  seen_.pods[1].is_deleting = true;
  EXPECT_EQ(steps(), Words{});
}

TEST_F(LostNode, the_last_copy_of_a_partition_is_never_given_up) {
  wait_long();
  seen_.kafka.brokers[1].counts.in_sync = 2;
  expect_to_wait_for("the volume has the last copy of 2 of its 4 partitions");
}

TEST_F(LostNode, a_broker_that_still_counts_as_running_keeps_its_volume) {
  wait_long();
  seen_.kafka.brokers[1].fenced = false;
  expect_to_wait_for("broker 1 still counts as running");
}

TEST_F(LostNode, nothing_is_replaced_while_another_broker_is_away_stops_or_refills_its_volume) {
  wait_long();
  const ClusterObserved rest = seen_;
  seen_.pods[2].is_ready = false;
  expect_to_wait_for("broker 2 is not ready yet");
  seen_ = rest;
  seen_.pods.pop_back();
  expect_to_wait_for("broker 2 is not ready yet");
  seen_ = rest;
  seen_.kafka.brokers[2].fenced = true;
  expect_to_wait_for("broker 2 is not part of the cluster yet");
  seen_ = rest;
  seen_.kafka.brokers[0].permit = {.holder = "somebody who drains its node"};
  expect_to_wait_for("broker 0 is about to stop");
  seen_ = rest;
  seen_.kafka.brokers[0].counts.in_sync = 3;
  expect_to_wait_for("1 of the 4 replicas on broker 0 are not in sync");
}

TEST_F(LostNode, nothing_is_replaced_without_a_controller_or_all_other_votes) {
  wait_long();
  seen_.kafka.silent_voters = {1, 2};
  expect_to_wait_for("broker 2 does not follow the metadata log");
  seen_.kafka.no_controller = "an election";
  expect_to_wait_for("it is unknown which data they have: an election");
}

TEST_F(LostNode, of_two_lost_volumes_none_is_replaced) {
  lose_nodes(5, {3, 4});
  wait(std::chrono::seconds(600));
  expect_to_wait_for("broker 4 is not ready yet");
}

TEST_F(LostNode, a_broker_that_leaves_the_cluster_gets_no_new_volume) {
  lose_nodes(4, {3});
  wait(std::chrono::seconds(600));
  ASSERT_EQ(steps(), (Words{"replace the volume of claim data-orders-kafka-3"}));
  spec()["replicas"] = 3;
  for (const std::string& step : steps()) EXPECT_EQ(step.find("volume"), std::string::npos) << step;
}

// The operator may have crashed after it had deleted the claim.
TEST_F(LostNode, a_pod_whose_claim_is_gone_is_made_anew_together_with_its_claim) {
  wait_long();
  seen_.claims.erase(seen_.claims.begin() + 1);
  seen_.going_claims = {1};
  EXPECT_EQ(steps(), Words{}) << "the new pod would use the old claim";
  seen_.going_claims.clear();
  EXPECT_EQ(steps(), (Words{"restart pod orders-kafka-1"}));
}

TEST_F(LostNode, an_operator_that_may_not_see_nodes_says_so) {
  wait_long();
  seen_.pods[1].lost_node = "";
  seen_.pods[1].node_error = "persistentvolumes is forbidden";
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(warning().reason, "NodesNotReadable");
  for (const char* part : {"persistentvolumes is forbidden", "rbac.readCluster"}) {
    EXPECT_NE(warning().message.find(part), std::string::npos) << warning().message;
  }
}

}  // namespace
}  // namespace millrace::plan
