// Clusters whose volumes are left from an earlier cluster, or in use by another one.
#include "operator/plan/volumes/cluster_data_test_support.h"

namespace millrace::plan {
namespace {

TEST_F(ClusterData, brokers_may_begin_a_metadata_log_only_until_there_is_one) {
  have_brokers(3);
  seen_.owned.clear();
  seen_.kafka = {.error = "nobody answers"};
  settle();
  EXPECT_EQ(file().find("millrace.metadata.log"), std::string::npos) << file();
  const std::string before = desired::template_hash_of(seen_.owned.back());
  seen_.kafka = {.is_reachable = true, .cluster_id = "c1", .brokers = {live_broker(0)}, .voters = {0}};
  EXPECT_EQ(steps(), (Words{"apply ConfigMap shop/orders-kafka-config", "apply StatefulSet shop/orders-kafka"}))
      << "and nobody is restarted for it";
  settle();
  EXPECT_NE(file().find("millrace.metadata.log.create"), std::string::npos) << file();
  EXPECT_EQ(desired::template_hash_of(seen_.owned.back()), before);
  seen_.kafka = {.error = "nobody answers"};
  settle();
  EXPECT_NE(file().find("millrace.metadata.log.create"), std::string::npos) << "also when nobody answers any more";
}

TEST_F(ClusterData, brokers_of_another_image_are_told_in_a_file_that_older_ones_do_not_read) {
  have_brokers(1);
  spec()["image"] = "registry/millrace:another";
  seen_.kafka.voters = {0};
  settle();
  EXPECT_EQ(file().find("millrace.metadata.log"), std::string::npos) << "older ones would not start with it";
  EXPECT_NE(file(desired::kOptionalFile).find(kNoNewLog), std::string::npos);
}

TEST_F(ClusterData, one_broker_with_ephemeral_storage_begins_anew_with_each_pod) {
  seen_.kafka.voters = {0};
  settle();
  EXPECT_EQ(file().find("millrace.metadata.log"), std::string::npos);
}

TEST_F(ClusterData, brokers_that_wait_for_a_controller_or_a_lost_node_are_not_called_starting) {
  have_brokers(3);
  settle();
  seen_.pods[0].is_ready = false;
  seen_.kafka.no_controller = "no broker leads the metadata quorum";
  EXPECT_NE(blocked_by().find("not ready: no broker leads the metadata quorum"), std::string::npos) << blocked_by();
  seen_.pods[0].is_deleting = true;
  seen_.pods[0].node = "worker-2";
  EXPECT_NE(blocked_by().find("if node worker-2 is lost"), std::string::npos) << blocked_by();
}

TEST_F(ClusterData, claims_remember_whose_data_they_have_and_go_with_the_kafkacluster_where_they_are_to) {
  have_brokers(1);
  seen_.kafka.voters = {0};
  settle();
  seen_.claims = {{.name = "data-orders-kafka-0", .uid = "v0", .ordinal = 0, .cluster_id = "c1"}};
  const Json kept = std::get<MarkClaim>(plan().steps.at(0)).claim.json()["metadata"];
  EXPECT_EQ(kept["uid"], "v0");
  EXPECT_EQ(kept["annotations"]["millrace.dev/metadata-log"], "exists");
  EXPECT_FALSE(kept.contains("ownerReferences"));
  spec()["storage"]["deleteClaim"] = true;
  const Json owned = std::get<MarkClaim>(plan().steps.at(0)).claim.json()["metadata"];
  EXPECT_EQ(owned["ownerReferences"][0]["uid"], "u1");
  EXPECT_EQ(owned["ownerReferences"][0]["kind"], "KafkaCluster");
  seen_.claims[0].has_log = seen_.claims[0].is_owned = true;
  EXPECT_EQ(steps(), Words{});
  seen_.claims.push_back({.name = "data-orders-kafka-1", .uid = "v1", .ordinal = 1, .is_owned = true});
  spec()["storage"]["deleteClaim"] = false;
  spec()["config"]["num.partitions"] = 3;
  for (const size_t first : {0u, 1u}) {
    const Json freed = std::get<MarkClaim>(plan().steps.at(first)).claim.json()["metadata"];
    EXPECT_FALSE(freed.contains("ownerReferences")) << "before any step that may fail, also for a broker that has left";
  }
}

TEST_F(ClusterData, a_cluster_that_is_made_again_begins_no_new_log_over_its_volumes) {
  have_brokers(3);
  object_["spec"]["replicas"] = 3;
  seen_ = {.claims = {{.name = "data-orders-kafka-2", .ordinal = 2, .cluster_id = "c9", .has_log = true}}};
  settle();
  EXPECT_NE(file().find(kNoNewLog), std::string::npos) << file();
  EXPECT_NE(file().find("millrace.cluster.id: c9"), std::string::npos) << file();
  seen_.claims[0].has_log = false;
  seen_.owned.clear();
  settle();
  EXPECT_EQ(file().find(kNoNewLog), std::string::npos) << "it never came to be";
}

TEST_F(ClusterData, does_not_grow_into_claims_that_an_earlier_cluster_has_left) {
  have_brokers(1);
  settle();
  spec()["replicas"] = 3;
  for (const int32_t i : {1, 2}) {
    seen_.claims.push_back({.name = desired::claim_name("orders", i), .ordinal = i, .cluster_id = "c9"});
  }
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().reason, "LeftClaims");
  for (const char* part : {"data-orders-kafka-1 and data-orders-kafka-2", "stays at 1 broker"}) {
    EXPECT_NE(ready().message.find(part), std::string::npos) << ready().message;
  }
  seen_.claims.erase(seen_.claims.begin());
  EXPECT_EQ(replicas_of_set(), 2);
  for (ClaimFacts& claim : seen_.claims) claim.cluster_id = "c1";
  EXPECT_EQ(replicas_of_set(), 3) << "its own";
}

TEST_F(ClusterData, a_deleted_configmap_is_made_again_as_it_was) {
  object_["status"]["clusterId"] = "c1";
  lose(2, {0}, {0});
  const auto delete_map = [this] {
    std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "ConfigMap"; });
  };
  object_["metadata"]["annotations"][std::string(desired::kRestart)] = "1";
  accept_loss();
  settle();
  object_["metadata"]["annotations"].erase(std::string(desired::kRestart));
  const std::string before = recovery();
  ASSERT_NE(before.find("millrace.metadata.log.recovery: 1@"), std::string::npos) << before;
  // Broker 1 has recovered, and broker 0 is not running yet.
  seen_.kafka = {.is_reachable = true, .cluster_id = "c1", .brokers = {live_broker(1)}, .voters = {1}};
  seen_.pods[1].is_ready = true;
  for (PodFacts& pod : seen_.pods) pod.log_from = "1@" + name_in(before) + ":0";
  delete_map();
  EXPECT_EQ(steps(), (Words{"apply ConfigMap shop/orders-kafka-config"})) << "no pod is outdated";
  settle();
  EXPECT_EQ(recovery(), before);
}

TEST_F(ClusterData, made_again_with_fewer_brokers_than_have_data_it_says_how_many_it_needs) {
  have_brokers(3);
  settle();
  seen_.kafka.partitions = 8;
  seen_.kafka.leaderless = 2;
  seen_.kafka.brokers.push_back({.id = BrokerId{3},
                                 .counts = {.replicas = 2},
                                 .decommission = metadata::DecommissionProgress{.partitions_left = 2}});
  EXPECT_EQ(ready().reason, "MissingBrokers");
  EXPECT_NE(ready().message.find("Set spec.replicas to 4"), std::string::npos) << ready().message;
  seen_.kafka.leaderless = 0;
  EXPECT_EQ(ready().status, ConditionStatus::yes);
  seen_.kafka.brokers.back().fenced = false;
  EXPECT_EQ(ready().reason, "MissingBrokers") << "the session of the missing broker has not ended yet";
}

}  // namespace
}  // namespace millrace::plan
