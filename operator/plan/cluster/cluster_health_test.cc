#include "operator/plan/cluster/cluster_health.h"

#include <gmock/gmock.h>

#include "operator/kube/time.h"
#include "operator/plan/cluster_plan_test_support.h"
#include "operator/plan/standing.h"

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

class ClusterStall : public ClusterHealth {
 protected:
  static constexpr int64_t kBeginMs = 1'800'000'000'000, kMinuteMs = 60'000;

  PodFacts& unready(Obstacle obstacle, const std::string& trouble) {
    PodFacts& last = seen_.pods[2] = pod(2);
    last.is_ready = false;
    last.obstacle = obstacle;
    last.trouble = trouble;
    last.since_ms = last.unready_ms = kBeginMs;
    return last;
  }
  // The message of the condition Stalled; "" without it. The status keeps the beginning of each block.
  std::string stall_after(int64_t minutes) {
    seen_.now_ms = kBeginMs + minutes * kMinuteMs;
    const Plan made = plan();
    Json& blocks = object_["status"]["rollout"]["blockedBy"] = Json::array();
    for (const Block& one : made.blocked_by) {
      blocks.push_back({{"rule", one.rule}, {"object", one.object}, {"since", kube::time_text(kBeginMs)}});
    }
    const std::optional<Condition> note = standing_of(made.conditions).note;
    return note && note->type == kStalled ? note->message : "";
  }
};

TEST_F(ClusterStall, a_pod_that_does_not_become_ready_stalls_the_cluster_until_it_does) {
  for (const auto& [obstacle, minutes] : {std::pair{Obstacle::no_node, 5},
                                          {Obstacle::refused, 5},
                                          {Obstacle::not_begun, 10},
                                          {Obstacle::not_ready, 10},
                                          {Obstacle::none, 10}}) {
    unready(obstacle, "the cause");
    EXPECT_EQ(stall_after(minutes - 1), "");
    EXPECT_THAT(stall_after(minutes),
                testing::AllOf(testing::HasSubstr("orders-kafka-2"), testing::HasSubstr("the cause")));
    EXPECT_EQ(ready().reason, "BrokersNotReady");
    seen_.pods[2] = pod(2);
    EXPECT_EQ(stall_after(minutes), "");
  }
}

TEST_F(ClusterStall, a_broker_that_keeps_crashing_stalls_the_cluster_also_while_its_next_process_starts) {
  PodFacts& last = unready(Obstacle::not_ready, "the process ended: OOMKilled");
  last.crash = Crash{.at_ms = kBeginMs, .cause = "OOMKilled"};
  EXPECT_EQ(stall_after(3), "") << "after one crash, it recovers its logs";
  last.crash->at_ms = last.since_ms = kBeginMs + 3 * kMinuteMs;
  EXPECT_THAT(stall_after(3), testing::HasSubstr("OOMKilled"));
  last.crash = Crash{.at_ms = last.since_ms = kBeginMs + 9 * kMinuteMs, .cause = "SIGKILL", .is_from_outside = true};
  EXPECT_NE(stall_after(10), "") << "a probe ends each process";
}

TEST_F(ClusterStall, a_broker_that_becomes_ready_between_its_crashes_stalls_the_cluster) {
  PodFacts& last = unready(Obstacle::none, "the process ended: OOMKilled");
  last.crash = Crash{.at_ms = kBeginMs, .cause = "OOMKilled", .ran_ms = 60 * kMinuteMs};
  last.has_ended = true;
  last.restarts = 5;
  EXPECT_EQ(stall_after(0), "") << "the earlier crashes were long ago";
  last.crash->ran_ms = kMinuteMs;
  EXPECT_THAT(stall_after(0), testing::HasSubstr("OOMKilled"));
}

TEST_F(ClusterStall, a_local_pod_that_cannot_start_stalls_the_cluster_but_the_time_of_a_stop_does_not_count) {
  defaults_.is_local = true;
  settle();
  unready(Obstacle::not_begun, "ContainerCreating: the local cluster is stopped").template_hash = hash_now();
  EXPECT_EQ(stall_after(60), "");
  seen_.pods[2].trouble = "ContainerCreating: no space left";
  EXPECT_THAT(stall_after(10), testing::HasSubstr("no space left"));
}

TEST_F(ClusterStall, a_pod_that_is_not_created_or_does_not_end_stalls_the_cluster) {
  PodFacts& last = seen_.pods[2];
  last.is_deleting = true;
  last.ends_ms = kBeginMs;
  EXPECT_EQ(stall_after(9), "");
  EXPECT_THAT(stall_after(10), testing::HasSubstr("being deleted"));
  seen_.pods.pop_back();
  EXPECT_EQ(stall_after(0), "");
  EXPECT_EQ(stall_after(4), "");
  EXPECT_THAT(stall_after(5), testing::HasSubstr("orders-kafka-2"));
  seen_.why_no_pod = "exceeded quota";
  EXPECT_THAT(stall_after(5), testing::HasSubstr("exceeded quota"));
}

TEST_F(ClusterStall, a_long_rolling_restart_is_neither_stalled_nor_unavailable) {
  for (PodFacts& one : seen_.pods) one.template_hash = "old";
  int64_t minutes = 0;
  const auto expect_no_outage = [&] {
    EXPECT_EQ(stall_after(minutes), "") << minutes;
    EXPECT_EQ(availability(seen_).status, ConditionStatus::yes) << minutes;
  };
  for (int32_t id = 0; id < 3; ++id) {
    const auto at = static_cast<size_t>(id);
    seen_.pods[at].is_deleting = true;
    seen_.pods[at].ends_ms = kBeginMs + (minutes + 3) * kMinuteMs;
    expect_no_outage();
    minutes += 3;
    broker(at).fenced = true;
    seen_.pods.erase(seen_.pods.begin() + id);
    expect_no_outage();
    PodFacts& next = *seen_.pods.insert(seen_.pods.begin() + id, pod(id));
    next.is_ready = false;
    next.since_ms = next.unready_ms = kBeginMs + minutes * kMinuteMs;
    for (const Obstacle obstacle : {Obstacle::no_node, Obstacle::not_begun, Obstacle::not_ready}) {
      next.obstacle = obstacle;
      minutes += 3;
      expect_no_outage();
    }
    next = pod(id);
    broker(at).fenced = false;
    expect_no_outage();
  }
}

}  // namespace
}  // namespace millrace::plan
