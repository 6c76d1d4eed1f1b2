#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

class BrokerMaintenance : public ClusterPlanTest {
 protected:
  BrokerMaintenance() {
    have_brokers(3);
    spec()["podDisruptionBudget"]["enabled"] = false;  // it would change with the replicas in sync
    seen_.kafka.voters = {0, 1, 2};
    for (int32_t i = 0; i < 3; ++i) {
      seen_.claims.push_back(
          {.name = "data-" + std::to_string(i), .ordinal = i, .size = "1Gi", .cluster_id = "c1", .has_log = true});
      broker(i).counts.replicas = broker(i).counts.in_sync = 4;
    }
    settle();
  }
  metadata::BrokerReport& broker(int32_t id) { return seen_.kafka.brokers.at(static_cast<size_t>(id)); }
  void annotate(std::string_view name, const char* value) {
    object_["metadata"]["annotations"][std::string(name)] = value;
  }
  void stop_broker_1() {
    seen_.pods[1].is_held = seen_.pods[1].is_deleting = broker(1).fenced = true;
    seen_.pods[1].is_ready = false;
    seen_.pods[1].ends_ms = seen_.now_ms;
    broker(1).counts.in_sync = 0;
  }

  const Words kStops{"hold pod orders-kafka-1", "restart pod orders-kafka-1"}, kStarts{"release pod orders-kafka-1"};
  const Words kBegins{"note the restart for claim data-1", kStops[0], kStops[1]};
};

TEST_F(BrokerMaintenance, a_broker_stops_with_a_permit_and_stays_stopped_until_the_annotation_goes) {
  annotate(desired::kStoppedBrokers, " 1 ");
  answer_ = {.refusals = {{.rule = "MinInsync", .words = "too few"}}};
  EXPECT_EQ(steps(), Words{});
  answer_ = {.is_granted = true};
  EXPECT_EQ(steps(), kStops);
  stop_broker_1();
  seen_.now_ms += 86'400'000;
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().reason, "BrokerStopped");
  annotate(desired::kPaused, "true");
  EXPECT_EQ(steps(), Words{});
  annotate(desired::kStoppedBrokers, "");
  EXPECT_EQ(steps(), kStarts);
}

TEST_F(BrokerMaintenance, a_demoted_broker_is_not_the_first_to_try_a_change) {
  annotate(desired::kDemotedBrokers, "0");
  settle();
  for (PodFacts& pod : seen_.pods) pod.template_hash = "old";
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-1"});
}

TEST_F(BrokerMaintenance, an_annotation_that_names_no_broker_is_reported) {
  for (const char* const value : {"3", "orders-kafka-1", "-1"}) {
    annotate(desired::kStoppedBrokers, value);
    EXPECT_EQ(steps(), Words{});
    EXPECT_EQ(warning().reason, "UnknownBroker");
  }
}

TEST_F(BrokerMaintenance, a_claim_is_deleted_only_after_its_broker_has_stopped) {
  seen_.claims[1].is_to_be_replaced = seen_.claims[2].is_to_be_replaced = true;
  broker(0).counts.in_sync = 3;
  EXPECT_EQ(steps(), Words{});
  broker(0).counts.in_sync = 4;
  EXPECT_EQ(steps(), kBegins);
  stop_broker_1();
  EXPECT_EQ(steps(), kStarts) << "it was stopped for another reason, without the checks";
  seen_.claims[1].replace_attempts = "p1/1Gi/";
  broker(1).fenced = false;
  EXPECT_EQ(steps(), Words{});
  broker(1).fenced = true;
  EXPECT_EQ(steps(), (Words{"delete claim data-1", kStarts[0]}));
}

TEST_F(BrokerMaintenance, a_replacement_waits_for_the_mark_of_its_own_claim_but_not_for_that_of_another) {
  seen_.claims[1].is_to_be_replaced = true;
  seen_.claims[1].replace_attempts = "p1/1Gi/";
  stop_broker_1();
  seen_.claims[0].has_log = false;
  EXPECT_EQ(steps(), (Words{"mark claim data-0", "delete claim data-1", kStarts[0]}));
  seen_.claims[1].has_log = false;
  EXPECT_EQ(steps(), (Words{"mark claim data-0", "mark claim data-1"})) << "the deletion is for the claim's version";
}

TEST_F(BrokerMaintenance, a_broker_keeps_a_volume_that_turns_out_to_be_needed) {
  seen_.claims[1].is_to_be_replaced = true;
  seen_.claims[1].replace_attempts = "p1/1Gi/";
  stop_broker_1();
  broker(1).counts.in_sync = 1;
  EXPECT_EQ(steps(), kStarts) << "it has the last copy of a partition";
  broker(1).counts.in_sync = 0;
  seen_.pods[2].is_ready = false;
  EXPECT_EQ(steps(), kStarts) << "another broker has failed";
  EXPECT_EQ(plan().notes.at(0).reason, "VolumeKept");
}

TEST_F(BrokerMaintenance, a_smaller_volume_needs_a_new_claim_template_and_room_for_the_data) {
  seen_.claims[1].is_to_be_replaced = true;
  spec()["storage"]["size"] = "500Mi";
  const Plan first = plan();
  ASSERT_EQ(first.steps.size(), 1u);
  seen_.owned.back() = std::get<ReplaceSet>(first.steps[0]).set;
  broker(1).load.log_bytes = 401 << 20;
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(plan().blocked_by.at(0).rule, "VolumeNeeded");
  broker(1).load.log_bytes = 400 << 20;
  EXPECT_EQ(steps(), kBegins);
}

TEST_F(BrokerMaintenance, a_replacement_waits_for_unreadable_replicas_and_ends_after_three_attempts) {
  seen_.claims[1].is_to_be_replaced = true;
  broker(0).load.unreadable_replicas = 1;
  EXPECT_EQ(steps(), Words{});
  broker(0).load.unreadable_replicas = 0;
  seen_.claims[1].replace_attempts = "a/1Gi/,b/1Gi/,c/1Gi/";
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().reason, "ReplacementFailed");
}

TEST_F(BrokerMaintenance, the_set_is_not_replaced_while_a_broker_is_stopped) {
  annotate(desired::kStoppedBrokers, "1");
  stop_broker_1();
  seen_.claims[2].is_to_be_replaced = true;
  spec()["storage"]["size"] = "500Mi";
  EXPECT_EQ(steps(), Words{});
}

TEST_F(BrokerMaintenance, a_small_cluster_keeps_its_brokers_running) {
  have_brokers(2);
  seen_.kafka.voters = {0};
  settle();
  annotate(desired::kStoppedBrokers, "0");
  EXPECT_EQ(disruptive(plan()), 0);
  EXPECT_EQ(plan().blocked_by.at(0).rule, "TooFewBrokers");
}

}  // namespace
}  // namespace millrace::plan
