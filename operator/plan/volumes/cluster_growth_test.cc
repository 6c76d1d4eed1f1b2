// Volumes that grow by themselves.

#include <chrono>

#include "operator/plan/cluster_plan_test_support.h"
#include "operator/plan/volumes/cluster_storage.h"

namespace millrace::plan {
namespace {

constexpr int64_t kMinute = std::chrono::milliseconds(std::chrono::minutes(1)).count();
constexpr int64_t kHour = 60 * kMinute;

// Three brokers with volumes of 10 GiB, which may grow to 20 GiB.
class ClusterGrowth : public ClusterPlanTest {
 protected:
  ClusterGrowth() {
    have_brokers(3);
    spec()["storage"] = {{"type", "persistent-claim"}, {"size", "10Gi"}, {"autoGrow", {{"maxSize", "20Gi"}}}};
    seen_.now_ms = 100 * kHour;
    for (PodFacts& pod : seen_.pods) pod.node = "node-of-" + pod.name;
    for (int32_t i = 0; i < 3; ++i) {
      seen_.claims.push_back({.name = "data-" + std::to_string(i),
                              .ordinal = i,
                              .size = "10Gi",
                              .capacity = "10Gi",
                              .cluster_id = "c1",
                              .has_log = true});
    }
    seen_.owned.clear();
    settle();
  }
  void fill(int32_t broker, uint64_t percent) {
    metadata::BrokerReport& state = seen_.kafka.brokers.at(static_cast<size_t>(broker));
    state.load.disk_used_bytes = percent;
    state.load.disk_free_bytes = 100 - percent;
  }
  // What the operator, the storage provider and the StatefulSet controller do in time.
  void grow_all() {
    for (const Step& step : plan().steps) {
      const auto* const grown = std::get_if<GrowClaim>(&step);
      if (grown == nullptr) continue;
      for (ClaimFacts& claim : seen_.claims) {
        if (claim.name == grown->name) claim.size = claim.capacity = grown->size, claim.grown_ms = grown->now_ms;
      }
    }
    for (const Step& step : plan().steps) {
      if (const auto* const made = std::get_if<ReplaceSet>(&step)) seen_.owned.back() = made->set;
    }
  }
};

TEST_F(ClusterGrowth, all_volumes_grow_by_a_quarter_once_one_of_them_is_too_full) {
  fill(1, 80);
  EXPECT_EQ(steps(), Words{});
  fill(1, 81);
  EXPECT_EQ(steps(), (Words{"grow claim data-0 to 13Gi", "grow claim data-1 to 13Gi", "grow claim data-2 to 13Gi"}));
  ASSERT_EQ(plan().notes.size(), 1u);
  EXPECT_EQ(plan().notes[0].message,
            "the disk of broker 1 is more than 80 % full, so all volumes grow from 10Gi to 13Gi");
  EXPECT_EQ(std::get<GrowClaim>(plan().steps[0]).now_ms, seen_.now_ms);
  spec()["storage"]["autoGrow"]["atPercent"] = 85;
  EXPECT_EQ(steps(), Words{});
}

TEST_F(ClusterGrowth, volumes_also_grow_for_a_broker_that_cannot_start_on_its_full_disk) {
  seen_.kafka = {.error = "no broker is ready yet"};
  seen_.pods[2].trouble = "the process ended: exit code 1: write data/meta.properties.tmp: No space left on device";
  seen_.pods[2].is_ready = false;
  EXPECT_EQ(steps(), Words{}) << "the message is of an earlier process";
  seen_.pods[2].has_ended = true;
  const Words made = steps();
  EXPECT_EQ(std::count(made.begin(), made.end(), "grow claim data-2 to 13Gi"), 1);
}

TEST_F(ClusterGrowth, a_new_operator_goes_on_with_what_another_began) {
  seen_.claims[0].size = "13Gi";
  EXPECT_EQ(steps(), (Words{"grow claim data-1 to 13Gi", "grow claim data-2 to 13Gi"})) << "its disk has room by now";
  grow_all();
  EXPECT_EQ(steps(), Words{});
  EXPECT_FALSE(plan().warning) << "the specification asks for 10Gi, as before";
}

TEST_F(ClusterGrowth, later_brokers_get_volumes_of_the_present_size) {
  fill(0, 90);
  grow_all();
  EXPECT_EQ(size_in(seen_.owned.back()), "13Gi");
  seen_.owned.pop_back();
  const Plan made = plan();
  EXPECT_EQ(size_in(std::get<ApplyObject>(made.steps.at(0)).object), "13Gi") << "also after the set was deleted";
}

TEST_F(ClusterGrowth, a_larger_size_in_the_specification_wins) {
  fill(0, 90);
  grow_all();
  spec()["storage"]["size"] = "15Gi";
  EXPECT_EQ(steps(), (Words{"grow claim data-0 to 15Gi", "grow claim data-1 to 15Gi", "grow claim data-2 to 15Gi"}));
  spec()["storage"]["size"] = "12Gi";
  EXPECT_EQ(steps(), Words{});
  EXPECT_FALSE(plan().warning);
}

TEST_F(ClusterGrowth, no_volume_grows_again_while_one_of_them_still_grows) {
  fill(0, 99);
  grow_all();
  seen_.claims[2].capacity = "10Gi";
  seen_.now_ms += 30 * kMinute;
  EXPECT_EQ(steps(), Words{});
  seen_.claims[2].capacity = "13Gi";
  EXPECT_EQ(steps().size(), 3u);
}

TEST_F(ClusterGrowth, a_volume_that_cannot_grow_keeps_no_other_from_growing) {
  fill(0, 99);
  grow_all();
  seen_.claims[2].capacity = "10Gi";
  seen_.now_ms += 30 * kMinute;
  seen_.pods[2].node = "";
  EXPECT_EQ(steps().size(), 3u) << "no node runs its broker";
  seen_.pods[2].node = "n";
  seen_.claims[2].waits = Waits::for_repair;
  EXPECT_EQ(steps().size(), 3u) << "its driver refuses";
  seen_.claims[2].waits = Waits::no;
  seen_.now_ms += kHour;
  EXPECT_EQ(steps().size(), 3u) << "it took too long";
}

TEST_F(ClusterGrowth, a_step_is_larger_than_what_the_provider_has_given) {
  for (ClaimFacts& claim : seen_.claims) claim.capacity = "12Gi";
  fill(0, 90);
  EXPECT_EQ(steps().front(), "grow claim data-0 to 15Gi");
}

TEST_F(ClusterGrowth, volumes_grow_once_in_six_hours_unless_one_is_nearly_full) {
  fill(0, 90);
  grow_all();
  seen_.now_ms += 6 * kHour - 1;
  EXPECT_EQ(steps(), Words{});
  ++seen_.now_ms;
  EXPECT_EQ(steps().front(), "grow claim data-0 to 17Gi");
  seen_.now_ms -= 5 * kHour;
  fill(0, 96);
  EXPECT_EQ(steps().front(), "grow claim data-0 to 17Gi");
  seen_.now_ms = seen_.claims[0].grown_ms + 10 * kMinute - 1;
  EXPECT_EQ(steps(), Words{});
  seen_.now_ms = seen_.claims[0].grown_ms - 1;
  EXPECT_EQ(steps().size(), 3u) << "the clock was wrong";
}

TEST_F(ClusterGrowth, volumes_grow_up_to_the_largest_size_and_then_a_warning_says_what_to_do) {
  spec()["storage"]["autoGrow"]["maxSize"] = "12.5G";
  fill(0, 90);
  EXPECT_EQ(steps().front(), "grow claim data-0 to 12.5G");
  grow_all();
  seen_.now_ms += 7 * kHour;
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(warning().reason, "MaxSizeReached");
  EXPECT_EQ(warning().message,
            "the disk of broker 0 is more than 80 % full, but the volumes have reached spec.storage.autoGrow.maxSize, "
            "which is 12.5G. Raise maxSize, add brokers, or shorten the retention of topics");
  ASSERT_EQ(plan().notes.size(), 1u);
  object_["status"]["conditions"] = {{{"type", "Warning"}, {"status", "True"}, {"message", warning().message}}};
  EXPECT_TRUE(plan().notes.empty()) << "one event says it";
  spec()["storage"]["autoGrow"]["maxSize"] = "1.5Ti";
  EXPECT_EQ(steps().front(), "grow claim data-0 to 15Gi");
  fill(0, 50);
  EXPECT_FALSE(plan().warning);
}

TEST_F(ClusterGrowth, a_largest_size_below_the_size_is_named_and_does_no_harm) {
  spec()["storage"]["autoGrow"]["maxSize"] = "5Gi";
  fill(0, 90);
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(warning().reason, "AutoGrowIgnored");
  EXPECT_EQ(ready().status, ConditionStatus::yes);
}

TEST_F(ClusterGrowth, one_volume_that_somebody_made_larger_than_all_may_be_stays_the_only_one) {
  seen_.claims[1].size = seen_.claims[1].capacity = "50Gi";
  EXPECT_EQ(steps(), Words{});
}

TEST_F(ClusterGrowth, without_auto_grow_volumes_keep_the_size_that_they_have_reached) {
  fill(0, 90);
  grow_all();
  spec()["storage"].erase("autoGrow");
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(warning().reason, "CannotShrinkStorage");
}

}  // namespace
}  // namespace millrace::plan
