#include "operator/plan/cluster/cluster_health.h"

#include <gmock/gmock.h>

#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

class ClusterHealth : public ClusterPlanTest {
 protected:
  ClusterHealth() {
    have_brokers(3);
    for (metadata::BrokerReport& one : seen_.kafka.brokers) one.counts.replicas = one.counts.in_sync = 12;
  }
  metadata::BrokerReport& broker(size_t id) { return seen_.kafka.brokers[id]; }
  int64_t evictions_allowed() {
    settle();
    return find_owned(seen_, {"PodDisruptionBudget", "shop", "orders-kafka"})->number_at({"spec", "maxUnavailable"});
  }
};

TEST_F(ClusterHealth, ready_pods_are_not_enough_for_a_ready_cluster) {
  EXPECT_EQ(ready().reason, "AllBrokersReady");
  broker(1).load.unreadable_leaders = broker(1).load.unreadable_replicas = 1;
  EXPECT_EQ(ready().reason, "UnreadablePartitions");
  seen_.kafka.under_min_isr = 1;
  EXPECT_EQ(ready().reason, "TooFewInSync");
  seen_.kafka.leaderless = 1;
  EXPECT_EQ(ready().reason, "PartitionsWithoutLeader");
  broker(2).fenced = true;
  EXPECT_THAT(ready().message, testing::EndsWith("as down: orders-kafka-2"));
}

TEST_F(ClusterHealth, replicas_that_lag_or_cannot_be_read_are_reported) {
  broker(2).counts.in_sync = 9;
  broker(2).load.unreadable_replicas = 1;
  EXPECT_EQ(ready().status, ConditionStatus::yes);
  EXPECT_EQ(plan().conditions.at(2).reason, kCatchingUp);
  EXPECT_EQ(plan().blocked_by.at(0).message, "3 of the 12 replicas on broker 2 are not in sync");
  EXPECT_EQ(warning().reason, "UnreadableReplicas");
}

TEST_F(ClusterHealth, the_budget_allows_no_eviction_while_replicas_lag) {
  EXPECT_EQ(evictions_allowed(), 1);
  broker(2).counts.in_sync = 9;
  EXPECT_EQ(evictions_allowed(), 0);
  seen_.kafka.no_controller = "an election";
  EXPECT_EQ(evictions_allowed(), 0);
  seen_.kafka.no_controller.clear();
  seen_.kafka.replicas_being_added = 3;
  EXPECT_EQ(evictions_allowed(), 1) << "a reassignment takes no copy away";
}

TEST_F(ClusterHealth, a_roll_waits_for_a_restarted_broker_whose_permit_has_expired) {
  seen_.pods[0].template_hash = "old";
  broker(2).counts.in_sync = 9;
  EXPECT_EQ(disruptive(plan()), 0);
  EXPECT_EQ(plan().blocked_by.at(0).rule, "InSync");
  broker(2).counts.in_sync = 12;
  EXPECT_EQ(disruptive(plan()), 1);
}

TEST_F(ClusterHealth, an_outdated_broker_that_lags_restarts_first_and_passes_the_closed_budget) {
  broker(2).counts.in_sync = 9;
  settle();
  for (PodFacts& pod : seen_.pods) pod.template_hash = "old";
  ASSERT_EQ(steps(), Words{"restart pod orders-kafka-2"});
  EXPECT_TRUE(std::get<RestartPod>(plan().steps[0]).passes_own_budget);
}

TEST_F(ClusterHealth, a_restored_volume_gets_the_annotation_with_its_cluster_id_as_the_remedy) {
  seen_.pods[0].is_ready = false;
  seen_.pods[0].trouble = "data directory /d holds data of cluster abc, but this broker belongs to cluster c1";
  EXPECT_THAT(ready().message, testing::EndsWith("set annotation millrace.dev/cluster-id of the KafkaCluster to abc"));
}

TEST_F(ClusterHealth, the_budget_opens_again_while_the_cluster_is_paused_or_its_specification_is_refused) {
  broker(2).counts.in_sync = 9;
  settle();
  broker(2).counts.in_sync = 12;
  object_["metadata"]["annotations"]["millrace.dev/paused"] = "true";
  EXPECT_EQ(steps(), Words{"apply PodDisruptionBudget shop/orders-kafka"});
  spec()["version"] = "9";
  EXPECT_EQ(steps(), Words{"apply PodDisruptionBudget shop/orders-kafka"});
}

}  // namespace
}  // namespace millrace::plan
