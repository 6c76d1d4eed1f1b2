// Clusters of several brokers: restarts, scaling up and scaling down.

#include "operator/controller/execute/execute.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/controller/kinds/volumes_test_support.h"

namespace millrace::controller {
namespace {

class ReconcilerOfThree : public ReconcilerTest {
 protected:
  ReconcilerOfThree() : ReconcilerTest(3) {}
  const Json not_ready_ = Json::parse(R"({"conditions":[{"type":"Ready","status":"False"}]})");
};

TEST_F(ReconcilerOfThree, one_broker_becomes_three_and_its_topics_stay_ready) {
  apply(cluster("{replicas: 1}") + topic("a"));
  settle();
  apply(cluster("{replicas: 3}") + topic("wide", "partitions: 2, replicas: 3"));
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  EXPECT_EQ(all("Pod").size(), 3u);
  EXPECT_EQ(pods_made_, 4) << "the first one was restarted once, to learn whom to ask";
  EXPECT_EQ(topic_state("a"), "ready");
  EXPECT_EQ(topic_state("wide"), "ready");
}

TEST_F(ReconcilerOfThree, a_refused_restart_is_in_the_status_in_the_controllers_words_and_goes_on_once_it_may) {
  apply(cluster("{replicas: 3}"));
  settle();
  brokers_.put_topic("strict", 1, 3, /*min_insync=*/3);
  apply(cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  settle();
  EXPECT_EQ(pods_made_, 3);
  const Json status = store_->get({"KafkaCluster", "default", "orders"})->json()["status"];
  const Json& block = status["rollout"]["blockedBy"].at(0);
  EXPECT_EQ(block["rule"], "MinInsync");
  EXPECT_EQ(block["object"], "partition strict-0");
  EXPECT_EQ(block["since"], "2023-11-14T22:13:20Z");
  EXPECT_NE(block["message"].get<std::string>().find("partition strict-0 needs 3 in-sync replicas"), std::string::npos);
  brokers_.remove_topic("strict");
  settle();
  EXPECT_EQ(pods_made_, 6);
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

TEST_F(ReconcilerOfThree, a_broker_that_came_back_while_nobody_answered_is_asked_itself_before_it_is_restarted) {
  apply(cluster("{replicas: 3}"));
  settle();
  brokers_.put_topic("strict", 1, 3, /*min_insync=*/3);
  const kube::ObjectKey pod{"Pod", "default", "orders-kafka-0"};
  const kube::Object before = *store_->get(pod);
  ASSERT_TRUE(store_->update_status(before.with_status(not_ready_)).has_value());
  apply(cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  brokers_.fail_next("describe", {Errc::timed_out, "everybody"});
  brokers_.fail_next("may_stop", {Errc::timed_out, "the others"});
  ASSERT_TRUE(reconciler_->reconcile({"KafkaCluster", "default", "orders"}).has_value());
  EXPECT_EQ(store_->get(pod)->uid(), before.uid()) << "it serves, and is needed";
}

TEST_F(ReconcilerOfThree, a_disruption_budget_keeps_a_broker_and_nobody_waits_for_its_permit_meanwhile) {
  apply(cluster("{replicas: 3}"));
  settle();
  apply(cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  api_->refuse_evictions("the budget needs 3 healthy pods");
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  const Result<Outcome> refused = reconciler_->reconcile(key);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Errc::overloaded) << "tried again later, the queue says when";
  const Json blocked = store_->get(key)->json()["status"]["rollout"]["blockedBy"];
  ASSERT_EQ(blocked.size(), 1u) << blocked;
  EXPECT_EQ(blocked[0]["rule"], "AskedToWait");
  EXPECT_NE(blocked[0]["message"].get<std::string>().find("the budget needs 3 healthy pods"), std::string::npos);
  for (int32_t id = 0; id < 3; ++id) EXPECT_EQ(brokers_.holder_of(id), std::nullopt) << "broker " << id;
  EXPECT_EQ(pods_made_, 3);
  api_->refuse_evictions("");
  settle();
  EXPECT_EQ(pods_made_, 6);
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

TEST_F(ReconcilerOfThree, a_second_disruption_budget_is_named_and_the_permit_given_back) {
  apply(cluster("{replicas: 3}"));
  settle();
  const Json second = Json::parse(R"({"apiVersion":"policy/v1","kind":"PodDisruptionBudget",
      "metadata":{"name":"of-the-platform","namespace":"default"},
      "spec":{"minAvailable":1,"selector":{"matchExpressions":[{"key":"apps.kubernetes.io/pod-index","operator":"Exists"}]}}})");
  ASSERT_TRUE(store_->create(kube::Object(second)).has_value());
  apply(cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  api_->refuse_evictions("This pod has more than one PodDisruptionBudget", Errc::io);
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  EXPECT_FALSE(reconciler_->reconcile(key).has_value());
  const Json blocked = store_->get(key)->json()["status"]["rollout"]["blockedBy"];
  ASSERT_EQ(blocked.size(), 1u) << blocked;
  EXPECT_NE(blocked[0]["message"].get<std::string>().find("of-the-platform, orders-kafka"), std::string::npos)
      << blocked;
  for (int32_t id = 0; id < 3; ++id) EXPECT_EQ(brokers_.holder_of(id), std::nullopt) << "broker " << id;
}

TEST_F(ReconcilerOfThree, a_step_that_fails_leaves_no_permit_and_no_settled_status) {
  apply(cluster("{replicas: 3}"));
  settle();
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  apply(cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  api_->fault_at_write(0, kube::FaultyClient::Fault::fails);
  EXPECT_FALSE(reconciler_->reconcile(key).has_value());
  for (int32_t id = 0; id < 3; ++id) EXPECT_EQ(brokers_.holder_of(id), std::nullopt) << "broker " << id;
  EXPECT_EQ((*store_->get(key)->condition("Ready"))["observedGeneration"], 1);
  settle();
  EXPECT_EQ((*store_->get(key)->condition("Ready"))["observedGeneration"], 2);
}

TEST_F(ReconcilerOfThree, ready_is_about_a_new_specification_only_once_all_brokers_have_it) {
  apply(cluster("{replicas: 3}"));
  settle();
  apply(cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  api_->refuse_evictions("the budget needs 3 healthy pods");
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  EXPECT_FALSE(reconciler_->reconcile(key).has_value());
  const kube::Object rolling = *store_->get(key);
  ASSERT_EQ(rolling.generation(), 2);
  EXPECT_EQ((*rolling.condition("Ready"))["status"], "True") << "all brokers serve";
  EXPECT_EQ((*rolling.condition("Ready"))["observedGeneration"], 1) << "kubectl wait waits";
  EXPECT_EQ((*rolling.condition("Reconciling"))["reason"], "RollingOut");
  api_->refuse_evictions("");
  settle();
  const kube::Object done = *store_->get(key);
  EXPECT_EQ((*done.condition("Ready"))["observedGeneration"], 2);
  EXPECT_EQ(done.condition("Reconciling"), nullptr);
}

TEST_F(ReconcilerOfThree, a_broker_that_serves_without_a_controller_is_restarted_only_when_none_comes) {
  apply(cluster("{replicas: 3}"));
  settle();
  const kube::ObjectKey pod{"Pod", "default", "orders-kafka-0"};
  ASSERT_TRUE(store_->update_status(store_->get(pod)->with_status(not_ready_)).has_value());
  apply(cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  brokers_.set_no_controller("an election");
  EXPECT_TRUE(reconciler_->reconcile(key).has_value());
  EXPECT_TRUE(store_->get(pod).has_value()) << "who is elected will say whether it may";
  clock_.advance(std::chrono::seconds(20));
  EXPECT_TRUE(reconciler_->reconcile(key)->did_steps);
  EXPECT_FALSE(store_->get(pod).has_value()) << "its configuration may be what keeps it from the others";
}

TEST_F(ReconcilerOfThree, a_broker_that_was_to_leave_stays_when_the_number_is_edited_back) {
  apply(cluster("{replicas: 4}"));
  settle();
  brokers_.put_topic("t", 40, 1, 1);
  apply(cluster("{replicas: 3}"));
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  ASSERT_TRUE(reconciler_->reconcile(key)->did_steps);
  ASSERT_TRUE(reconciler_->reconcile(key).has_value());
  const kube::Object shrinking = *store_->get(key);
  EXPECT_EQ((*shrinking.condition("Progressing"))["reason"], "ScalingDown");
  EXPECT_EQ(shrinking.json()["status"]["rollout"]["blockedBy"][0]["message"],
            "broker 3 is leaving: 10 partitions still have a replica on it, 10 of them are moving");
  apply(cluster("{replicas: 4}"));
  settle();
  EXPECT_EQ(all("Pod").size(), 4u);
  const std::vector<std::string> changes = brokers_.changes();
  EXPECT_EQ(std::count(changes.begin(), changes.end(), "cancel 3"), 1);
  EXPECT_EQ(std::count(changes.begin(), changes.end(), "unregister 3"), 0);
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

TEST_F(ReconcilerOfThree, a_busy_cluster_grows_and_shrinks_again_when_it_rests) {
  apply(cluster("{replicas: 3, autoscaling: {mode: Auto, minReplicas: 3, maxReplicas: 6}}") + topic("t"));
  brokers_.put_topic("t", 12, 3, 2);
  settle();
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  const auto replicas = [&] { return store_->get(key)->number_at({"spec", "replicas"}); };
  const auto pass_time = [&](std::chrono::seconds time) {
    for (std::chrono::seconds passed{0}; passed < time; passed += std::chrono::seconds(30)) {
      clock_.advance(std::chrono::seconds(30));
      settle();
    }
  };
  brokers_.set_cpu_permille(800);
  pass_time(std::chrono::minutes(3));
  EXPECT_EQ(replicas(), 3);
  pass_time(std::chrono::minutes(1));
  EXPECT_EQ(replicas(), 4);
  EXPECT_EQ(all("Pod").size(), 4u);
  brokers_.set_cpu_permille(600);
  pass_time(std::chrono::hours(1));
  EXPECT_EQ(replicas(), 4) << "usage is within its targets";
  brokers_.set_cpu_permille(10);
  pass_time(std::chrono::minutes(40));
  EXPECT_EQ(replicas(), 3);
  pass_time(std::chrono::hours(2));
  EXPECT_EQ(replicas(), 3);
  EXPECT_EQ(all("Pod").size(), 3u);
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

// An operator that was suspended continues with its plan before it notices that another operator leads.
TEST_F(ReconcilerOfThree, a_claim_that_a_broker_uses_again_is_not_deleted_by_an_outdated_plan) {
  apply(cluster("{replicas: 1}"));
  const auto made = store_->create(kube::Object(Json::parse(
      R"({"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"data-orders-kafka-1","namespace":"default",
          "annotations":{"millrace.dev/left-empty-handed":"true"}},"spec":{}})")));
  ASSERT_TRUE(made.has_value()) << made.error().to_string();
  const plan::Plan outdated{.steps = {plan::DeleteClaim{made->name(), made->uid(), made->resource_version()}}};
  Json used = made->json();
  used["metadata"].erase("annotations");
  ASSERT_TRUE(store_->update(kube::Object(used)).has_value());
  kube::Object object = *store_->get({"KafkaCluster", "default", "orders"});
  const Status done = execute(outdated, {.kube = *api_}, object);
  ASSERT_FALSE(done.has_value());
  EXPECT_EQ(done.error().code, Errc::conflict);
  const auto now = store_->get(made->key());
  ASSERT_TRUE(now.has_value());
  const plan::Plan current{.steps = {plan::DeleteClaim{now->name(), now->uid(), now->resource_version()}}};
  EXPECT_TRUE(execute(current, {.kube = *api_}, object).has_value());
  EXPECT_FALSE(store_->get(made->key()).has_value());
}

TEST_F(ReconcilerOfThree, a_pod_whose_claim_was_deleted_after_the_plan_was_made_is_not_restarted) {
  apply(cluster("{replicas: 3}"));
  settle();
  const kube::Object pod = *store_->get({"Pod", "default", "orders-kafka-1"});
  const auto claim = store_->create(kube::Object(Json::parse(
      R"({"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"data-orders-kafka-1","namespace":"default",
          "finalizers":["kubernetes.io/pvc-protection"]},"spec":{}})")));
  ASSERT_TRUE(claim.has_value()) << claim.error().to_string();
  ASSERT_TRUE(store_->remove(claim->key(), "").has_value());
  kube::Object object = *store_->get({"KafkaCluster", "default", "orders"});
  for (const bool is_ready : {true, false}) {
    const plan::Plan outdated{.steps = {plan::RestartPod{pod.name(), pod.uid(), is_ready, {1, "the operator"}}}};
    const Status done = execute(outdated, {.kube = *api_}, object);
    ASSERT_FALSE(done.has_value()) << "its volume would go with the pod";
    EXPECT_EQ(done.error().code, Errc::conflict);
    EXPECT_TRUE(store_->get(pod.key()).has_value());
  }
}

TEST_F(ReconcilerOfThree, volumes_grow_as_their_disks_fill_and_the_specification_stays_as_it_is) {
  apply(cluster("{storage: {type: persistent-claim, size: 1Gi, autoGrow: {maxSize: 10Gi}}, replicas: 3}"));
  settle();
  for (const char* broker : {"0", "1", "2"}) {
    Json claim = Json::parse(R"({"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"namespace":"default"},
                                 "spec":{"resources":{"requests":{"storage":"1Gi"}}}})");
    claim["metadata"]["name"] = std::string("data-orders-kafka-") + broker;
    ASSERT_TRUE(store_->create(kube::Object(claim)).has_value());
  }
  const int64_t generation = store_->get({"KafkaCluster", "default", "orders"})->generation();
  const auto sizes = [&] {
    settle();  // with a new operator in each pass
    std::set<std::string> found;
    for (const kube::Object& claim : all("PersistentVolumeClaim")) {
      found.insert(claim.text_at({"spec", "resources", "requests", "storage"}));
    }
    return found;
  };
  EXPECT_EQ(sizes(), std::set<std::string>{"1Gi"});
  brokers_.set_disk_percent(90);
  EXPECT_EQ(sizes(), std::set<std::string>{"2Gi"});
  EXPECT_EQ(sizes(), std::set<std::string>{"2Gi"}) << "the claims keep the time";
  clock_.advance(std::chrono::hours(6));
  EXPECT_EQ(sizes(), std::set<std::string>{"3Gi"});
  EXPECT_EQ(store_->get({"KafkaCluster", "default", "orders"})->generation(), generation);
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

// Broker 1 has a volume that its driver changes only while no pod uses it.
class ReconcilerOfHeldPod : public ReconcilerOfThree {
 protected:
  ReconcilerOfHeldPod() {
    apply(cluster("{replicas: 3}"));
    settle();
    before_ = pod().uid();
    const Json claim = Json::parse(R"({"apiVersion":"v1","kind":"PersistentVolumeClaim",
      "metadata":{"name":"data-orders-kafka-1","namespace":"default"},
      "spec":{"resources":{"requests":{"storage":"2Gi"}}}})");
    EXPECT_TRUE(store_->create(kube::Object(claim)).has_value());
    say(R"({"phase":"Bound","capacity":{"storage":"1Gi"},
      "conditions":[{"type":"ControllerResizeError","status":"True","message":"code = FailedPrecondition"}]})");
    settle();
  }
  kube::Object pod() { return store_->get({"Pod", "default", "orders-kafka-1"}).value_or(kube::Object()); }
  void say(const char* status) {
    const kube::Object claim = *store_->get({"PersistentVolumeClaim", "default", "data-orders-kafka-1"});
    EXPECT_TRUE(store_->update_status(claim.with_status(Json::parse(status))).has_value());
  }
  std::string before_;
};

TEST_F(ReconcilerOfHeldPod, it_is_away_until_its_volume_has_grown) {
  EXPECT_EQ(pod().uid(), before_);
  EXPECT_TRUE(pod().is_deleting());
  say(R"({"phase":"Bound","capacity":{"storage":"2Gi"}})");
  settle();
  EXPECT_NE(pod().uid(), before_);
  EXPECT_FALSE(pod().is_deleting());
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

TEST_F(ReconcilerOfHeldPod, it_goes_with_an_invalid_cluster_that_waits_for_its_pods) {
  const kube::ObjectKey cluster{"KafkaCluster", "default", "orders"};
  ASSERT_TRUE(store_->update(store_->get(cluster)->with_finalizer("example.com/pods")).has_value());
  make_invalid(cluster);
  ASSERT_TRUE(store_->remove(cluster, "").has_value());
  ASSERT_TRUE(reconciler_->reconcile(cluster).has_value());
  EXPECT_EQ(pod().uid(), "");
}

TEST_F(ReconcilerOfHeldPod, it_goes_with_its_cluster) {
  const kube::ObjectKey cluster{"KafkaCluster", "default", "orders"};
  ASSERT_TRUE(store_->remove(cluster, "").has_value());
  ASSERT_TRUE(reconciler_->reconcile(cluster).has_value());
  EXPECT_EQ(pod().uid(), "");
}

TEST_F(ReconcilerOfThree, a_claim_that_cannot_grow_does_not_keep_others_from_growing) {
  apply(cluster("{replicas: 3}"));
  kube::Object object = *store_->get({"KafkaCluster", "default", "orders"});
  plan::Plan plan;
  for (const char* name : {"data-orders-kafka-0", "data-orders-kafka-1", "data-orders-kafka-2"}) {
    plan.steps.emplace_back(plan::GrowClaim{name, "2Gi"});
  }
  api_->fault_at_write(0, kube::FaultyClient::Fault::conflicts);
  const Status done = execute(plan, {.kube = *api_}, object);
  ASSERT_FALSE(done.has_value());
  EXPECT_EQ(done.error().code, Errc::conflict) << "the first error";
  EXPECT_EQ(all("PersistentVolumeClaim").size(), 2u) << "the others are applied";
}

TEST_F(ReconcilerOfThree, a_service_that_kubernetes_refuses_delays_no_broker) {
  apply(cluster("{replicas: 3}"));
  kube::Object object = *store_->get({"KafkaCluster", "default", "orders"});
  const auto named = [](const char* kind) {
    const kube::Json metadata{{"name", "a"}, {"namespace", "default"}};
    return kube::Object(kube::Json{{"apiVersion", "v1"}, {"kind", kind}, {"metadata", metadata}});
  };
  const kube::Object service = named("Service");
  const kube::Object config = named("ConfigMap");
  AppliedObjects applied;
  const auto apply_both = [&](const kube::Object& first, const kube::Object& second) {
    api_->fault_at_write(0, kube::FaultyClient::Fault::conflicts);
    return execute({.steps = {plan::ApplyObject{first}, plan::ApplyObject{second}}},
                   {.kube = *api_, .applied = &applied}, object);
  };
  EXPECT_FALSE(apply_both(config, service).has_value());
  EXPECT_FALSE(store_->get(service.key()).has_value()) << "brokers need their configuration first";
  EXPECT_FALSE(apply_both(service, config).has_value()) << "the error is reported";
  EXPECT_TRUE(store_->get(config.key()).has_value());
}

TEST_F(ReconcilerOfThree, a_claim_that_the_operator_may_not_mark_holds_up_neither_other_claims_nor_a_restart) {
  apply(cluster("{replicas: 3}"));
  settle();
  const kube::Object orders = all("KafkaCluster").at(0);
  Json owned = claim_object(0, "v0").json();
  owned["metadata"]["ownerReferences"] = Json::array(
      {{{"apiVersion", "millrace.dev/v1alpha1"}, {"kind", "KafkaCluster"}, {"name", "orders"}, {"uid", orders.uid()}}});
  for (const kube::Object& claim : {kube::Object(owned), claim_object(1, "v1"), claim_object(2, "v2")})
    ASSERT_TRUE(store_->create(claim));
  as_stored_ = [](const kube::Object& object) -> Result<kube::Object> {
    if (object.kind() != "PersistentVolumeClaim" || object.name().ends_with("-2")) return object;
    return Error{Errc::permission_denied, "it lacks the operator's labels"};
  };
  apply(cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  for (int round = 0; round < 20; ++round) {
    EXPECT_FALSE(reconciler_->reconcile(orders.key()));
    run_pods();
  }
  EXPECT_EQ(pods_made_, 6);
  EXPECT_NE(all("PersistentVolumeClaim").at(2).annotation(desired::kClusterIdAnnotation), "");
  const std::string blocked = all("KafkaCluster").at(0).at({"status", "rollout", "blockedBy"}).dump();
  EXPECT_NE(blocked.find("it lacks the operator's labels"), std::string::npos) << blocked;
}

}  // namespace
}  // namespace millrace::controller
