// Claims with another id than the cluster, and claims that will be deleted.
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

class CorrectedId : public ClusterPlanTest {
 protected:
  // Brokers 0 to 2 run on data of c1. The operator has marked their claims with c9, as the annotation first said.
  CorrectedId() {
    have_brokers(3);
    seen_.kafka.voters = {0, 1, 2};
    for (const int32_t i : {0, 1, 2}) {
      seen_.claims.push_back({.name = desired::claim_name("orders", i),
                              .uid = "v",
                              .ordinal = i,
                              .size = "1Gi",
                              .cluster_id = "c9",
                              .has_log = true});
    }
    object_["metadata"]["annotations"][std::string(desired::kClusterIdAnnotation)] = "c1";
    settle();
  }
};

TEST_F(CorrectedId, claims_get_it_once_their_brokers_serve_the_cluster) {
  seen_.pods[1].is_ready = false;
  seen_.kafka.brokers[2].fenced = true;
  const Plan made = plan();
  ASSERT_EQ(steps(), (Words{"mark claim data-orders-kafka-0"})) << "brokers refuse to start on data of another cluster";
  EXPECT_EQ(std::get<MarkClaim>(made.steps[0]).claim.annotation(desired::kClusterIdAnnotation), "c1");
  ASSERT_EQ(made.notes.size(), 1u) << "not in silence";
  EXPECT_NE(made.notes[0].message.find("c9"), std::string::npos) << made.notes[0].message;
  seen_.kafka = {.error = "nobody answers"};
  EXPECT_EQ(steps(), Words{});
}

TEST_F(CorrectedId, a_claim_whose_broker_does_not_start_is_named_with_what_to_do) {
  seen_.claims[0].cluster_id = seen_.claims[2].cluster_id = "c1";
  seen_.pods[1].is_ready = false;
  seen_.pods[1].trouble = "its process has ended: data directory /d holds data of cluster c9";
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(warning().reason, "OtherClusterId");
  for (const char* part : {"data-orders-kafka-1", "c9", "delete"}) {
    EXPECT_NE(warning().message.find(part), std::string::npos) << warning().message;
  }
}

TEST_F(CorrectedId, a_cluster_that_is_made_again_with_it_takes_all_its_claims) {
  seen_ = {.claims = seen_.claims};
  EXPECT_NE(ready().reason, "LeftClaims") << ready().message;
  EXPECT_EQ(replicas_of_set(), 3);
}

TEST_F(CorrectedId, brokers_that_run_stay_while_their_set_is_made_anew) {
  std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "StatefulSet"; });
  seen_.claims[0].cluster_id = "c1";
  EXPECT_NE(ready().reason, "LeftClaims") << ready().message;
  EXPECT_EQ(replicas_of_set(), 3);
  for (const std::string& step : steps()) EXPECT_EQ(step.find("decommission"), std::string::npos) << step;
}

TEST_F(CorrectedId, claims_of_brokers_to_come_are_made_with_it) {
  for (ClaimFacts& claim : seen_.claims) claim.cluster_id = "c1";
  Json set = seen_.owned.back().json();
  set["spec"]["volumeClaimTemplates"][0]["metadata"]["annotations"][std::string(desired::kClusterIdAnnotation)] = "c9";
  seen_.owned.back() = kube::Object(set);
  const Plan made = plan();
  ASSERT_EQ(made.steps.size(), 1u);
  const Json anew = std::get<ReplaceSet>(made.steps[0]).set.json();
  EXPECT_EQ(anew["spec"]["volumeClaimTemplates"][0]["metadata"]["annotations"]["millrace.dev/cluster-id"], "c1");
}

class GoingClaims : public ClusterPlanTest {
 protected:
  GoingClaims() {
    have_brokers(3);
    seen_.kafka.voters = {0, 1, 2};
    settle();
    for (PodFacts& pod : seen_.pods) pod.template_hash = "older";
  }
};

TEST_F(GoingClaims, a_pod_whose_claim_is_being_deleted_is_not_restarted) {
  seen_.going_claims = {0};
  EXPECT_EQ(steps(), (Words{"restart pod orders-kafka-1"})) << "the others are";
  seen_.pods[1].template_hash = seen_.pods[2].template_hash = hash_now();
  EXPECT_EQ(steps(), Words{}) << "its volume would go with the pod";
  EXPECT_NE(plan().blocked_by.at(0).message.find("data-orders-kafka-0"), std::string::npos);
  seen_.pods[0].is_ready = false;
  EXPECT_EQ(steps(), Words{});
}

TEST_F(GoingClaims, every_deleted_claim_is_named_also_while_others_are_restarted_or_wait) {
  seen_.going_claims = {0, 2};
  seen_.pods[0].is_ready = false;
  const Plan made = plan();
  EXPECT_EQ(disruptive(made), 0);
  std::vector<std::string> objects;
  for (const Block& one : made.blocked_by) objects.push_back(one.object);
  EXPECT_EQ(objects, (Words{"claim data-orders-kafka-0", "claim data-orders-kafka-2", "pod orders-kafka-0"}));
}

TEST_F(GoingClaims, a_volume_that_cannot_grow_keeps_nothing_else_waiting) {
  for (const int32_t i : {0, 1, 2}) {
    seen_.pods[static_cast<size_t>(i)].template_hash = hash_now();
    seen_.claims.push_back(
        {.name = desired::claim_name("orders", i), .uid = "v", .ordinal = i, .size = "1Gi", .cluster_id = "c1"});
  }
  spec()["storage"]["size"] = "2Gi";
  const std::vector<std::string> words = steps();
  ASSERT_EQ(words.size(), 6u);
  EXPECT_EQ(words[0], "mark claim data-orders-kafka-0");
  EXPECT_EQ(words[3], "grow claim data-orders-kafka-0 to 2Gi");
}

}  // namespace
}  // namespace millrace::plan
