// Volumes that grow only while no pod uses them.
#include <chrono>

#include "operator/plan/cluster_plan_test_support.h"
#include "operator/plan/volumes/cluster_growth.h"

namespace millrace::plan {
namespace {

constexpr int64_t kMinuteMs = std::chrono::milliseconds(std::chrono::minutes(1)).count();

// Three brokers. The volume of broker 1 has 1 GiB and is to have 2 GiB.
class OfflineGrowth : public ClusterPlanTest {
 protected:
  OfflineGrowth() {
    have_brokers(3);
    spec()["storage"]["size"] = "2Gi";
    for (int32_t i = 0; i < 3; ++i) {
      seen_.claims.push_back({.name = "data-" + std::to_string(i),
                              .uid = "claim" + std::to_string(i),
                              .ordinal = i,
                              .size = "2Gi",
                              .capacity = i == 1 ? "1Gi" : "2Gi",
                              .cluster_id = "c1",
                              .has_log = true});
    }
    seen_.owned.clear();
    settle();
    seen_.now_ms = 1000 * kMinuteMs;
  }
  ClaimFacts& claim() { return seen_.claims[1]; }
  PodFacts& pod() { return seen_.pods[1]; }
};

TEST_F(OfflineGrowth, a_broker_restarts_if_the_kubelet_does_not_let_its_file_system_grow_in_time) {
  claim().waits = Waits::for_start;
  claim().waits_since_ms = seen_.now_ms - 5 * kMinuteMs;
  EXPECT_EQ(steps(), Words{});
  ++seen_.now_ms;
  EXPECT_EQ(steps(), (Words{"restart pod orders-kafka-1", "note the restart for claim data-1"}));
  EXPECT_EQ(plan().notes.at(0).message, "pod orders-kafka-1 restarts so that its volume can grow to 2Gi");
}

TEST_F(OfflineGrowth, it_restarts_like_others_one_at_a_time_and_with_a_permit) {
  claim().waits = seen_.claims[2].waits = Waits::for_start;
  EXPECT_EQ(disruptive(plan()), 1);
  answer_ = {.refusals = {{.rule = "MinInsync", .partition = "a-0", .words = "too few in sync"}}};
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(plan().blocked_by.at(0).rule, "MinInsync");
  answer_ = {.is_granted = true};
  seen_.pods[0].is_ready = false;
  EXPECT_EQ(steps(), Words{});
}

TEST_F(OfflineGrowth, it_restarts_once_for_a_size_and_then_a_warning_says_what_is_wrong) {
  claim().waits = Waits::for_start;
  claim().trouble = "code = FailedPrecondition desc = mounted";
  claim().restarted_for = "1Gi";
  EXPECT_EQ(steps().size(), 2u);
  claim().restarted_for = "2Gi";
  EXPECT_EQ(steps(), Words{});
  pod().is_ready = false;
  EXPECT_FALSE(plan().warning) << "the new pod is starting";
  pod().is_ready = true;
  EXPECT_EQ(warning().reason, "VolumeCannotGrow");
  EXPECT_EQ(warning().message,
            "the volume of claim data-1 cannot grow from 1Gi to 2Gi, also after a restart of its broker: code = "
            "FailedPrecondition desc = mounted");
}

TEST_F(OfflineGrowth, a_broker_stays_away_while_its_driver_works_on_the_volume) {
  claim().waits = Waits::for_detach;
  EXPECT_EQ(steps(),
            (Words{"hold pod orders-kafka-1", "restart pod orders-kafka-1", "note the restart for claim data-1"}));
  claim().restarted_for = "2Gi";
  pod().is_held = pod().is_deleting = true;
  pod().is_ready = false;
  pod().trouble = "the process ended: Completed";
  pod().ends_ms = seen_.now_ms;
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(plan().blocked_by.at(0).message,
            "the operator keeps the broker stopped, on request or while its volume changes");
  claim().waits = Waits::for_start;
  EXPECT_EQ(steps(), Words{"release pod orders-kafka-1"});
}

TEST_F(OfflineGrowth, a_broker_comes_back_if_its_volume_does_not_grow_in_time) {
  claim().waits = Waits::for_detach;
  claim().restarted_for = "2Gi";
  pod().is_held = pod().is_deleting = true;
  pod().is_ready = false;
  pod().ends_ms = seen_.now_ms - 6 * kMinuteMs;
  EXPECT_EQ(steps(), Words{});
  ++seen_.now_ms;
  EXPECT_EQ(steps(), Words{"release pod orders-kafka-1"});
  object_["metadata"]["annotations"]["millrace.dev/paused"] = "true";
  EXPECT_EQ(steps(), Words{"release pod orders-kafka-1"}) << "also while the cluster is paused";
}

TEST_F(OfflineGrowth, what_a_driver_cannot_do_is_told_in_its_words_and_restarts_nobody) {
  claim().waits = Waits::for_repair;
  claim().trouble = "code = OutOfRange desc = too large";
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(warning().message,
            "the volume of claim data-1 cannot grow from 1Gi to 2Gi: code = OutOfRange desc = too large");
  EXPECT_EQ(plan().notes.size(), 1u) << "an event as well";
  EXPECT_EQ(ready().status, ConditionStatus::yes);
}

}  // namespace
}  // namespace millrace::plan
