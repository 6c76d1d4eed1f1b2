// Changes of the size and the storage class of volumes.
#include "operator/plan/volumes/cluster_storage.h"

#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

using ClusterStorage = ClusterPlanTest;

TEST_F(ClusterStorage, volumes_grow_and_then_the_set_that_makes_them) {
  have_brokers(3);
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);
  spec()["storage"]["size"] = "2Gi";
  for (int32_t i = 0; i < 3; ++i) {
    seen_.claims.push_back({.name = "data-" + std::to_string(i),
                            .ordinal = i,
                            .size = i == 0 ? "2048Mi" : "1Gi",
                            .cluster_id = "c1",
                            .has_log = true});
  }
  EXPECT_EQ(steps(), (Words{"grow claim data-1 to 2Gi", "grow claim data-2 to 2Gi"}));
  for (ClaimFacts& claim : seen_.claims) claim.size = "2Gi";
  EXPECT_EQ(steps(), (Words{"recreate StatefulSet shop/orders-kafka"}));
  std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "StatefulSet"; });
  spec()["replicas"] = 1;
  const Plan made = plan();
  const auto& set = std::get<ApplyObject>(made.steps.at(0)).object;
  EXPECT_EQ(set.number_at({"spec", "replicas"}), 3) << "who leaves gives its replicas away first";
}

TEST_F(ClusterStorage, volumes_do_not_shrink) {
  have_brokers(3);
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);
  spec()["storage"]["size"] = "512Mi";
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(warning().reason, "CannotShrinkStorage");
  EXPECT_EQ(ready().status, ConditionStatus::yes) << "what is there serves";
  spec()["rack"] = {{"topologyKey", "zone"}};
  seen_.pods[0].node = "n1";
  EXPECT_NE(warning().message.find("volumes cannot shrink. They keep their size of 1Gi. To replace a volume, set "
                                   "annotation millrace.dev/replace of its claim to true; the label zone"),
            std::string::npos)
      << warning().message;
}

TEST_F(ClusterStorage, claims_that_never_got_a_volume_are_made_anew_as_specified) {
  have_brokers(2);
  spec()["storage"] = {{"type", "persistent-claim"}, {"size", "1Gi"}, {"class", "slow"}};
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);
  const auto claim = [](int32_t i, bool is_pending) {
    const std::string name = "data-orders-kafka-" + std::to_string(i);
    return ClaimFacts{.name = name,
                      .ordinal = i,
                      .size = "1Gi",
                      .storage_class = "slow",
                      .cluster_id = "c1",
                      .is_pending = is_pending,
                      .has_log = true};
  };
  seen_.claims = {claim(0, false), claim(1, true)};
  spec()["storage"] = {{"type", "persistent-claim"}, {"size", "1Gi"}, {"class", "fast"}};
  EXPECT_EQ(steps(), Words{"recreate StatefulSet shop/orders-kafka"}) << "it makes the next claims";
  seen_.owned.back() = std::get<ReplaceSet>(plan().steps.at(0)).set;
  EXPECT_EQ(seen_.owned.back().json()["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"], "fast");
  EXPECT_EQ(steps(), Words{"delete claim data-orders-kafka-1"});
  seen_.claims[1] = claim(1, true);
  seen_.claims[1].storage_class = "fast";
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(warning().reason, "CannotChangeStorageClass");
  EXPECT_NE(warning().message.find("data-orders-kafka-0"), std::string::npos) << warning().message;
}

using GrowthBesidePendingClaim = ClusterPlanTest;

TEST_F(GrowthBesidePendingClaim, takes_one_step) {
  seen_.now_ms = 1'700'000'000'000;
  have_brokers(2);
  spec()["storage"] = {{"type", "persistent-claim"}, {"size", "100Gi"}, {"autoGrow", {{"maxSize", "2Ti"}}}};
  seen_.pods[0].node = "n";
  seen_.pods[1].is_ready = false;
  seen_.claims = {{.name = "a", .size = "125Gi", .capacity = "125Gi", .grown_ms = 1, .cluster_id = "c1"},
                  {.name = "b", .ordinal = 1, .size = "125Gi", .cluster_id = "c1", .is_pending = true}};
  seen_.owned.clear();
  settle();
  seen_.kafka.brokers[0].load.disk_used_bytes = 90;
  seen_.kafka.brokers[0].load.disk_free_bytes = 10;
  for (int pass = 0; pass < 10; ++pass) {
    for (const Step& step : plan().steps) {
      if (const auto* replaced = std::get_if<ReplaceSet>(&step)) seen_.owned.back() = replaced->set;
      if (std::holds_alternative<DeleteClaim>(step)) seen_.claims[1].size = size_in(seen_.owned.back());
      if (const auto* grown = std::get_if<GrowClaim>(&step)) {
        ASSERT_EQ(grown->name, "a");
        seen_.claims[0].size = grown->size;
        seen_.claims[0].grown_ms = grown->now_ms;
      }
    }
  }
  EXPECT_EQ(seen_.claims[0].size + " " + seen_.claims[1].size, "157Gi 157Gi");
}

}  // namespace
}  // namespace millrace::plan
