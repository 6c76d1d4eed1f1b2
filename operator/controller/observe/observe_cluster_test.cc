#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/controller/observe/observe.h"
#include "operator/kube/time.h"

namespace millrace::controller {
namespace {

class ObserveClusterTest : public ReconcilerTest {
 protected:
  // The first pass marks new claims, and the second writes the status.
  void settle_claims(const kube::ObjectKey& key) {
    for (int pass = 0; pass < 2; ++pass) ASSERT_TRUE(reconciler_->reconcile(key).has_value());
  }
};

TEST_F(ObserveClusterTest, a_cluster_made_again_with_fewer_brokers_learns_from_its_volumes_how_many_it_needs) {
  apply(cluster("{replicas: 1}"));
  settle();
  for (const char* broker : {"0", "1", "2"}) {
    const Json labels{{"millrace.dev/cluster", "orders"}, {"millrace.dev/component", "broker"}};
    const Json metadata{{"name", std::string("data-orders-kafka-") + broker}, {"labels", labels}};
    const Json claim{{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}, {"metadata", metadata}};
    ASSERT_TRUE(store_->create(kube::Object(claim)).has_value());
  }
  const kube::Object pod = *store_->get({"Pod", "default", "orders-kafka-0"});
  const Json waits = Json::parse(R"({"conditions":[{"type":"Ready","status":"False"}]})");
  ASSERT_TRUE(store_->update_status(pod.with_status(waits)).has_value());
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  settle_claims(key);
  EXPECT_EQ(state("KafkaCluster", "orders"), "BrokersNotReady") << "it can vote alone";
  brokers_.set_voters({0, 1, 2});
  ASSERT_TRUE(reconciler_->reconcile(key).has_value());
  EXPECT_EQ(state("KafkaCluster", "orders"), "MissingVoters");
}

TEST(ObservePod, a_healthy_sidecar_does_not_hide_the_crashes_of_the_broker) {
  const plan::PodFacts facts = facts_of_pod(kube::Object::parse(R"({"status": {"containerStatuses": [
    {"name": "istio-proxy", "ready": true, "state": {"running": {}}},
    {"name": "kafka", "ready": false, "restartCount": 2, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
     "lastState": {"terminated": {"reason": "OOMKilled"}}}]}})")
                                                .value());
  EXPECT_TRUE(facts.has_ended);
  EXPECT_EQ(facts.trouble, "the process ended: OOMKilled");
}

TEST_F(ObserveClusterTest, what_keeps_a_pod_from_being_made_or_from_its_node_is_told) {
  apply(cluster("{replicas: 1}"));
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  ASSERT_TRUE(reconciler_->reconcile(key).has_value());
  const auto event = [&](const char* name, const char* reason, const char* kind, const char* about, const char* note) {
    ASSERT_TRUE(store_
                    ->create(kube::Object(Json{{"apiVersion", "events.k8s.io/v1"},
                                               {"kind", "Event"},
                                               {"metadata", {{"name", name}, {"namespace", "default"}}},
                                               {"reason", reason},
                                               {"note", note},
                                               {"regarding", {{"kind", kind}, {"name", about}}}}))
                    .has_value());
  };
  event("a", "FailedCreate", "StatefulSet", "orders-kafka", "exceeded quota: few");
  event("b", "FailedCreate", "StatefulSet", "other", "something else");
  const auto blocked = [&] {
    EXPECT_TRUE(reconciler_->reconcile(key).has_value());
    return store_->get(key)->json()["status"]["rollout"]["blockedBy"][0]["message"].get<std::string>();
  };
  EXPECT_EQ(blocked(), "exceeded quota: few");
  clock_.advance(std::chrono::seconds(5));
  run_pods();
  const kube::Object pod = *store_->get({"Pod", "default", "orders-kafka-0"});
  const Json waits =
      Json::parse(R"({"conditions":[{"type":"PodScheduled","status":"False","message":"no such class"}]})");
  ASSERT_TRUE(store_->update_status(pod.with_status(waits)).has_value());
  EXPECT_EQ(blocked(), "no node can run the pod: no such class");

  const Json labels{{"millrace.dev/cluster", "orders"}, {"millrace.dev/component", "broker"}};
  const Json metadata{{"name", "data-orders-kafka-0"}, {"namespace", "default"}, {"labels", labels}};
  const Json claim{{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}, {"metadata", metadata}};
  ASSERT_TRUE(store_->create(kube::Object(claim)).has_value());
  settle_claims(key);
  event("c", "ProvisioningFailed", "PersistentVolumeClaim", "data-orders-kafka-0", "class golden not found");
  EXPECT_EQ(blocked(), "the volume of claim data-orders-kafka-0 cannot be created: class golden not found");
}

TEST_F(ObserveClusterTest, what_an_older_driver_says_about_a_volume_only_by_events_is_known) {
  const auto event = [&](const char* name, const char* when, const char* note) {
    ASSERT_TRUE(store_
                    ->create(kube::Object(Json{{"apiVersion", "events.k8s.io/v1"},
                                               {"kind", "Event"},
                                               {"metadata", {{"name", name}, {"namespace", "default"}}},
                                               {"reason", "VolumeResizeFailed"},
                                               {"deprecatedLastTimestamp", when},
                                               {"note", note},
                                               {"regarding", {{"kind", "PersistentVolumeClaim"}, {"name", "a"}}}}))
                    .has_value());
  };
  const auto seen = [&] {
    std::vector<plan::ClaimFacts> claims{
        {.name = "a", .size = "2Gi", .capacity = "1Gi", .grown_ms = *kube::time_of("2026-01-01T10:00:00Z")}};
    explain_growth(*store_, "default", claims);
    return claims[0];
  };
  event("before", "2026-01-01T09:00:00Z", "too large");
  EXPECT_EQ(seen().waits, plan::Waits::no);
  event("first", "2026-01-01T10:00:01Z", "quota exceeded");
  EXPECT_EQ(seen().waits, plan::Waits::for_repair);
  EXPECT_EQ(seen().trouble, "quota exceeded");
  event("second", "2026-01-01T10:00:02Z", "driver x only supports offline expansion and volume is currently in-use");
  EXPECT_EQ(seen().waits, plan::Waits::for_detach);
}

TEST_F(ObserveClusterTest, the_last_that_a_broker_said_before_it_ended_is_told) {
  apply(cluster("{replicas: 1}"));
  settle();
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  const auto blocked_by = [&](const char* container) {
    const Json status{{"conditions", Json::parse(R"([{"type":"Ready","status":"False"}])")},
                      {"containerStatuses", Json::array({Json::parse(container)})}};
    const kube::Object pod = *store_->get({"Pod", "default", "orders-kafka-0"});
    EXPECT_TRUE(store_->update_status(pod.with_status(status)).has_value());
    EXPECT_TRUE(reconciler_->reconcile(key).has_value());
    return store_->get(key)->json()["status"]["rollout"]["blockedBy"][0]["message"].get<std::string>();
  };
  EXPECT_EQ(blocked_by(R"({"state":{"waiting":{"reason":"CrashLoopBackOff","message":"back-off 10s"}},
                           "lastState":{"terminated":{"reason":"Error","exitCode":1,"message":"starts\nno space left\n"}}})"),
            "the process ended: exit code 1: no space left");
  EXPECT_EQ(blocked_by(R"({"state":{"waiting":{"reason":"CrashLoopBackOff"}},
                           "lastState":{"terminated":{"reason":"Error","signal":9,"message":"ready"}}})"),
            "the process ended: signal 9; last log line: ready");
  EXPECT_EQ(blocked_by(R"({"state":{"terminated":{"reason":"Error","exitCode":139,"message":"ready"}}})"),
            "the process ended: exit code 139, SIGSEGV; last log line: ready");
  EXPECT_EQ(blocked_by(R"({"state":{"waiting":{"reason":"CrashLoopBackOff","message":"back-off 10s"}},
                           "lastState":{"terminated":{"reason":"OOMKilled"}}})"),
            "the process ended: OOMKilled");
  EXPECT_EQ(blocked_by(R"({"state":{"running":{}},"lastState":{"terminated":{"reason":"Error","exitCode":3}}})"),
            "the process ended: exit code 3");
  EXPECT_EQ(blocked_by(R"({"state":{"waiting":{"reason":"ImagePullBackOff","message":"no such image"}}})"),
            "ImagePullBackOff: no such image");

  Json pod = store_->get({"Pod", "default", "orders-kafka-0"})->json();
  pod["spec"]["containers"] = Json::parse(R"([{"name":"kafka","resources":{"limits":{"memory":"6Mi"}}}])");
  ASSERT_TRUE(store_->update(kube::Object(pod)));
  EXPECT_EQ(blocked_by(R"({"name":"kafka","state":{"terminated":{"reason":"OOMKilled","message":"ready"}}})"),
            "the process ended: OOMKilled with a memory limit of 6Mi");
}

}  // namespace
}  // namespace millrace::controller
