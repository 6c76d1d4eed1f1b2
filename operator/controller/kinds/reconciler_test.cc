
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/execute.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/controller/kinds/volumes_test_support.h"

namespace millrace::controller {
namespace {

TEST_F(ReconcilerTest, a_cluster_and_its_topics_become_ready) {
  apply(cluster() + topic("a") + topic("b", "partitions: 1, config: {retention.ms: 5}"));
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  EXPECT_EQ(topic_state("a"), "ready");
  EXPECT_EQ(topic_state("b"), "ready");
  EXPECT_EQ(kafka_.topic("a")->partition_count(), 2);
  EXPECT_EQ(kafka_.config("b"), (admin::Config{{"retention.ms", "5"}}));
  EXPECT_EQ(store_->get({"KafkaCluster", "default", "orders"})->json()["status"]["listeners"][0]["bootstrapServers"],
            "127.0.0.1:9092");
}

TEST_F(ReconcilerTest, ready_says_which_step_cannot_be_done) {
  apply(cluster("{brokerTls: false}"));  // Secrets are written before the steps
  api_->fault_at_write(1, kube::FaultyClient::Fault::fails);
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  const Result<Outcome> failed = reconciler_->reconcile(key);
  ASSERT_FALSE(failed.has_value());
  const std::string message = (*store_->get(key)->condition("Ready"))["message"];
  EXPECT_EQ(message, "0 of 1 brokers are ready; " + failed.error().to_string());
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

TEST_F(ReconcilerTest, a_foreign_secret_stops_only_a_cluster_that_asks_for_tls) {
  const Json metadata{{"name", "orders-cluster-ca-cert"}, {"namespace", "default"}};
  ASSERT_TRUE(store_->create(kube::Object(Json{{"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", metadata}})));
  apply(cluster());
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  EXPECT_EQ(all("Event").at(0).text_at({"reason"}), "NoBrokerTls");
  apply(cluster("{brokerTls: true}"));
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "NoSecrets");
}

TEST_F(ReconcilerTest, what_is_at_rest_is_not_written_again) {
  apply(cluster() + topic("a"));
  settle();
  const std::string cluster_version = resource_version("KafkaCluster", "orders");
  const std::string topic_version = resource_version("KafkaTopic", "a");
  const std::string set_version = resource_version("StatefulSet", "orders-kafka");
  clock_.advance(std::chrono::hours(1));
  settle();
  EXPECT_EQ(resource_version("KafkaCluster", "orders"), cluster_version);
  EXPECT_EQ(resource_version("KafkaTopic", "a"), topic_version);
  EXPECT_EQ(resource_version("StatefulSet", "orders-kafka"), set_version);
  EXPECT_EQ(kafka_.changes(), std::vector<std::string>{"create_topic a"});
}

TEST_F(ReconcilerTest, what_the_api_server_writes_otherwise_is_not_applied_for_ever) {
  as_stored_ = [](const kube::Object& object) {
    constexpr std::string_view kGiven = R"("cpu":"1000")";
    std::string text = object.json().dump();
    const size_t at = object.kind() == "StatefulSet" ? text.find(kGiven) : std::string::npos;
    return at == std::string::npos ? object
                                   : kube::Object(Json::parse(text.replace(at, kGiven.size(), R"("cpu":"1k")")));
  };
  const kube::ObjectKey orders{"KafkaCluster", "default", "orders"}, set{"StatefulSet", "default", "orders-kafka"};
  const auto go_on = [&] {  // keeps the same operator, because a new one applies the set once more
    int passes = 0;
    for (auto outcome = reconciler_->reconcile(orders); passes < 10 && outcome && outcome->did_steps; ++passes) {
      run_pods();
      outcome = reconciler_->reconcile(orders);
    }
    return passes;
  };
  apply(cluster(R"({resources: {requests: {cpu: "1000"}}})"));
  EXPECT_EQ(go_on(), 1);
  const kube::Json wanted = store_->get(set)->json()["spec"];
  EXPECT_EQ(wanted["template"]["spec"]["containers"][0]["resources"]["requests"]["cpu"], "1k");
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  Json changed = store_->get(set)->json();
  changed["spec"]["template"]["spec"]["containers"][0]["image"] = "mine";
  ASSERT_TRUE(store_->update(kube::Object(changed)).has_value());
  EXPECT_EQ(go_on(), 1);
  EXPECT_EQ(store_->get(set)->json()["spec"], wanted) << "what somebody else changes is put right";
}

TEST_F(ReconcilerTest, topics_grow_change_and_refuse_to_shrink) {
  apply(cluster() + topic("a"));
  settle();
  apply(topic("a", "partitions: 4, config: {retention.ms: 5}"));
  settle();
  EXPECT_EQ(kafka_.topic("a")->partition_count(), 4);
  apply(topic("a", "partitions: 4"));
  settle();
  EXPECT_EQ(kafka_.config("a"), admin::Config{});
  EXPECT_EQ(topic_state("a"), "ready");
  apply(topic("a", "partitions: 1"));
  settle();
  EXPECT_EQ(topic_state("a"), "PartitionsCannotShrink");
  EXPECT_EQ(kafka_.topic("a")->partition_count(), 4);
}

TEST_F(ReconcilerTest, deleting_a_topic_object_deletes_the_topic_unless_it_is_to_be_retained) {
  apply(cluster() + topic("a") + topic("b", "deletionPolicy: Retain"));
  settle();
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "a"}, "").has_value());
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "b"}, "").has_value());
  settle();
  EXPECT_EQ(topic_state("a"), "gone");
  EXPECT_EQ(topic_state("b"), "gone");
  EXPECT_FALSE(kafka_.topic("a").has_value());
  EXPECT_TRUE(kafka_.topic("b").has_value());
}

TEST_F(ReconcilerTest, a_topic_that_is_made_anew_between_the_plan_and_its_step_is_not_deleted) {
  apply(cluster() + topic("a"));
  settle();
  plan::Plan made_before;
  made_before.steps.push_back(plan::DeleteTopic{"a", kafka_.topic("a")->id.to_string()});
  kafka_.remove_topic("a");
  kafka_.put_topic({.name = "a", .partitions = 7, .replicas = 1});
  const auto kafka = *kafka_connector_->connect("127.0.0.1:9092");
  kube::Object object = *store_->get({"KafkaTopic", "default", "a"});
  const Status done = execute(made_before, {.kube = *store_, .kafka = kafka.get()}, object);
  EXPECT_TRUE(done.has_value()) << "the one that was meant is gone";
  EXPECT_EQ(kafka_.topic("a")->partition_count(), 7);
}

TEST_F(ReconcilerTest, an_invalid_topic_object_keeps_its_topic_and_can_be_deleted) {
  apply(cluster() + topic("a"));
  settle();
  make_invalid({"KafkaTopic", "default", "a"});
  clock_.advance(std::chrono::seconds(5));
  apply(topic("second", "topicName: a, partitions: 2"));
  settle();
  EXPECT_EQ(topic_state("a"), "InvalidSpec");
  EXPECT_EQ(topic_state("second"), "TopicNameTaken");
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "second"}, "").has_value());
  settle();
  EXPECT_TRUE(kafka_.topic("a").has_value());
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "a"}, "").has_value());
  settle();
  EXPECT_EQ(topic_state("a"), "gone");
  EXPECT_FALSE(kafka_.topic("a").has_value());
}

TEST_F(ReconcilerTest, an_invalid_object_that_never_had_the_topic_does_not_displace_its_owner) {
  apply(cluster() + topic("older", "topicName: other"));
  clock_.advance(std::chrono::seconds(5));
  apply(topic("a"));
  settle();
  make_invalid({"KafkaTopic", "default", "older"});
  kube::Json older = store_->get({"KafkaTopic", "default", "older"})->json();
  older["spec"]["topicName"] = "a";
  checks_objects_ = false;
  older = store_->update(kube::Object(older))->json();
  older["status"] = kube::Json::object();
  ASSERT_TRUE(store_->update_status(kube::Object(older)).has_value());
  settle();
  EXPECT_EQ(topic_state("older"), "InvalidSpec");
  EXPECT_EQ(topic_state("a"), "ready");
}

TEST_F(ReconcilerTest, an_invalid_successor_and_an_unreadable_policy_keep_the_topic) {
  apply(cluster() + topic("a") + topic("b"));
  clock_.advance(std::chrono::seconds(5));
  apply(topic("second", "topicName: a"));
  settle();
  make_invalid({"KafkaTopic", "default", "second"});
  make_invalid({"KafkaTopic", "default", "b"}, "deletionPolicy");
  for (const char* name : {"a", "b"}) {
    ASSERT_TRUE(store_->remove({"KafkaTopic", "default", name}, "").has_value());
    settle();
    EXPECT_EQ(topic_state(name), "gone");
    EXPECT_TRUE(kafka_.topic(name).has_value()) << name;
  }
}

TEST_F(ReconcilerTest, the_deletion_of_a_topic_from_another_namespace_waits_for_an_invalid_cluster) {
  apply(cluster("{topicNamespaces: [shop]}") + topic_from("shop", "a"));
  settle();
  make_invalid({"KafkaCluster", "default", "orders"});
  ASSERT_TRUE(store_->remove({"KafkaTopic", "shop", "a"}, "").has_value());
  settle();
  EXPECT_EQ(state("KafkaTopic", "a", "shop"), "WaitingForCluster");
}

TEST_F(ReconcilerTest, only_the_controller_can_tell_that_a_topic_is_already_deleted) {
  apply(cluster() + topic("a") + topic("b"));
  settle();
  kafka_.set_lagging(true);
  kafka_.remove_topic("b");
  for (const char* name : {"a", "b"}) ASSERT_TRUE(store_->remove({"KafkaTopic", "default", name}, "").has_value());
  settle();
  EXPECT_EQ(topic_state("a"), "WaitingForCluster");
  EXPECT_EQ(topic_state("b"), "gone");
  kafka_.set_lagging(false);
  settle();
  EXPECT_EQ(topic_state("a"), "gone");
  EXPECT_FALSE(kafka_.topic("a").has_value());
}

TEST_F(ReconcilerTest, a_topic_object_is_let_go_when_its_cluster_is_gone) {
  apply(cluster() + topic("a"));
  settle();
  ASSERT_TRUE(store_->remove({"KafkaCluster", "default", "orders"}, "").has_value());
  EXPECT_EQ(store_->list("StatefulSet", "", {})->size(), 0u) << "what it owns goes with it";
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "a"}, "").has_value());
  settle();
  EXPECT_EQ(topic_state("a"), "gone");
}

TEST_F(ReconcilerTest, a_topic_waits_for_a_cluster_that_comes_later) {
  apply(topic("a"));
  settle();
  EXPECT_EQ(topic_state("a"), "ClusterNotFound");
  apply(cluster());
  settle();
  EXPECT_EQ(topic_state("a"), "ready");
}

TEST_F(ReconcilerTest, a_refusal_by_kafka_becomes_a_condition_with_its_words) {
  apply(cluster());
  settle();
  kafka_.fail_next("create_topic", {Errc::invalid_config, "topic a: no such key"});
  apply(topic("a", "partitions: 1, config: {nonsense: 1}"));
  const auto outcome = reconciler_->reconcile({"KafkaTopic", "default", "a"});
  ASSERT_FALSE(outcome.has_value()) << "it is tried again later";
  EXPECT_EQ(topic_state("a"), "InvalidSpec");
  settle();
  EXPECT_EQ(topic_state("a"), "ready");
}

TEST_F(ReconcilerTest, an_answer_that_was_lost_does_not_make_the_topic_twice) {
  apply(cluster());
  settle();
  kafka_.fail_next("create_topic", {Errc::timed_out, ""}, /*after_effect=*/true);
  apply(topic("a"));
  settle();
  settle();
  EXPECT_EQ(topic_state("a"), "ready");
  EXPECT_EQ(kafka_.changes(), std::vector<std::string>{"create_topic a"});
}

TEST_F(ReconcilerTest, the_older_of_two_objects_for_one_topic_has_it_and_the_other_takes_over) {
  apply(cluster() + topic("first", "topicName: t, deletionPolicy: Retain"));
  clock_.advance(std::chrono::seconds(5));
  apply(topic("second", "topicName: t"));
  settle();
  EXPECT_EQ(topic_state("first"), "ready");
  EXPECT_EQ(topic_state("second"), "TopicNameTaken");
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "first"}, "").has_value());
  settle();
  EXPECT_EQ(topic_state("second"), "ready");
}

TEST_F(ReconcilerTest, a_protected_topic_outlives_its_object_while_it_has_records) {
  apply(cluster() + topic("empty") + topic("full"));
  settle();
  kafka_.write_to("full");
  for (const char* const name : {"empty", "full"}) {
    Json object = store_->get({"KafkaTopic", "default", name})->json();
    object["metadata"]["annotations"]["millrace.dev/protect"] = "true";
    ASSERT_TRUE(store_->update(kube::Object(object)).has_value());
    ASSERT_TRUE(store_->remove({"KafkaTopic", "default", name}, "").has_value());
  }
  settle();
  EXPECT_FALSE(kafka_.topic("empty").has_value());
  EXPECT_TRUE(kafka_.topic("full").has_value());
  EXPECT_EQ(topic_state("full"), "gone");
}

TEST_F(ReconcilerTest, a_topic_that_another_object_describes_is_not_deleted_with_the_first) {
  apply(cluster() + topic("first", "topicName: t"));
  settle();
  clock_.advance(std::chrono::seconds(5));
  apply(topic("second", "topicName: t"));
  settle();
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "first"}, "").has_value());
  settle();
  EXPECT_EQ(topic_state("first"), "gone");
  EXPECT_EQ(topic_state("second"), "ready");
  EXPECT_EQ(kafka_.changes(), std::vector<std::string>{"create_topic t"}) << "its records are there";
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "second"}, "").has_value());
  settle();
  EXPECT_EQ(kafka_.changes().back(), "delete_topic t");
}

TEST_F(ReconcilerTest, a_changed_configuration_restarts_the_broker_once) {
  apply(cluster());
  settle();
  const std::string uid = store_->get({"Pod", "default", "orders-kafka-0"})->uid();
  apply(cluster("{config: {auto.create.topics.enable: false}}"));
  settle();
  EXPECT_NE(store_->get({"Pod", "default", "orders-kafka-0"})->uid(), uid);
  EXPECT_EQ(pods_made_, 2);
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

TEST_F(ReconcilerTest, what_cannot_be_done_is_refused_and_what_runs_goes_on) {
  apply(cluster() + topic("a"));
  settle();
  apply(cluster("{version: 9.9.9, replicas: 3}"));
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "NotSupported");
  EXPECT_EQ(store_->get({"StatefulSet", "default", "orders-kafka"})->number_at({"spec", "replicas"}), 1);
  EXPECT_EQ(topic_state("a"), "ready");
}

TEST_F(ReconcilerTest, a_set_that_is_made_anew_for_larger_volumes_finds_its_pods) {
  apply(cluster("{storage: {type: persistent-claim, size: 1Gi}}"));
  settle();
  const std::string pod = store_->get({"Pod", "default", "orders-kafka-0"})->uid();
  const std::string set = store_->get({"StatefulSet", "default", "orders-kafka"})->uid();
  apply(cluster("{storage: {type: persistent-claim, size: 2Gi}}"));
  settle();
  EXPECT_EQ(store_->get({"Pod", "default", "orders-kafka-0"})->uid(), pod);
  const kube::Object anew = *store_->get({"StatefulSet", "default", "orders-kafka"});
  EXPECT_NE(anew.uid(), set);
  EXPECT_EQ(anew.json()["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"], "2Gi");
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
}

TEST_F(ReconcilerTest, a_storage_class_that_lets_no_volume_grow_is_told_in_the_status_and_by_one_event) {
  apply(cluster("{storage: {type: persistent-claim, size: 1Gi}}"));
  settle();
  const Json claim = Json::parse(R"({"apiVersion":"v1","kind":"PersistentVolumeClaim",
    "metadata":{"name":"data-orders-kafka-0","namespace":"default"},
    "spec":{"resources":{"requests":{"storage":"1Gi"}}}})");
  ASSERT_TRUE(store_->create(kube::Object(claim)).has_value());
  settle();
  as_stored_ = [](const kube::Object& object) -> Result<kube::Object> {
    const bool grows = object.text_at({"spec", "resources", "requests", "storage"}) == "2Gi";
    if (grows) return Error{Errc::permission_denied, "the class forbids it"};
    return object;
  };
  apply(cluster("{storage: {type: persistent-claim, size: 2Gi}}"));
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  for (int pass = 0; pass < 3; ++pass) EXPECT_FALSE(reconciler_->reconcile(key).has_value());
  const std::string told = store_->get(key)->json()["status"]["rollout"]["blockedBy"][0]["message"];
  EXPECT_EQ(
      told,
      "claim data-orders-kafka-0 cannot grow to 2Gi: PersistentVolumeClaim default/data-orders-kafka-0: the class "
      "forbids it: permission denied");
  const auto events = all("Event");
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(events[0].text_at({"note"}), told);
  EXPECT_EQ(events[0].number_at({"series", "count"}, 1), 1);
}

TEST_F(ReconcilerTest, an_unreachable_cluster_is_said_to_be_so_and_recovers) {
  apply(cluster() + topic("a"));
  settle();
  set_reachable(false);
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "KafkaUnreachable");
  EXPECT_EQ(topic_state("a"), "WaitingForCluster");
  EXPECT_EQ(store_->get({"KafkaTopic", "default", "a"})->number_at({"status", "partitions"}), 2)
      << "the last that was known";
  set_reachable(true);
  settle();
  EXPECT_EQ(topic_state("a"), "ready");
}

TEST_F(ReconcilerTest, decisions_become_events) {
  apply(cluster() + topic("a"));
  settle();
  EXPECT_TRUE(all("Event").empty()) << "that a topic is made as asked for is what its status says";
  kafka_.remove_topic("a");
  settle();
  const auto events = all("Event");
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(events[0].text_at({"reason"}), "MadeAgain");
  EXPECT_EQ(events[0].text_at({"note"}),
            "topic a was deleted outside the operator, which creates it again without records");
}

TEST_F(ReconcilerTest, what_happens_again_is_the_same_event_and_it_goes_after_an_hour) {
  apply(cluster() + topic("a"));
  settle();
  const kube::Object about = *store_->get({"KafkaTopic", "default", "a"});
  const plan::Note note{.is_warning = true, .reason = "Refused", .message = "no"};
  for (int i = 0; i < 3; ++i) write_event(*api_, about, note, clock_.wall_ms());
  const auto refused = [&] {
    std::vector<int64_t> counts;
    for (const kube::Object& event : all("Event")) {
      if (event.text_at({"reason"}) == "Refused") counts.push_back(event.number_at({"series", "count"}, 1));
    }
    return counts;
  };
  EXPECT_EQ(refused(), std::vector<int64_t>{3});
  clock_.advance(local::kEventTime + std::chrono::seconds(2));
  write_event(*api_, about, {.reason = "Other", .message = "yes"}, clock_.wall_ms());
  EXPECT_EQ(refused(), std::vector<int64_t>{});
}

TEST_F(ReconcilerTest, a_topic_is_known_again_after_its_cluster_was_away_though_it_was_edited_meanwhile) {
  apply(cluster() + topic("a"));
  settle();
  set_reachable(false);
  apply(topic("a", "partitions: 5"));
  settle();
  EXPECT_EQ(topic_state("a"), "WaitingForCluster");
  set_reachable(true);
  settle();
  EXPECT_EQ(kafka_.topic("a")->partition_count(), 5);
}

TEST_F(ReconcilerTest, a_paused_cluster_keeps_its_topics_and_a_deleted_definition_keeps_them_for_good) {
  apply(cluster() + topic("a"));
  settle();
  Json paused = all("KafkaCluster").at(0).json();
  paused["metadata"]["annotations"][std::string(desired::kPaused)] = "true";
  ASSERT_TRUE(store_->update(kube::Object(paused)));
  settle();
  EXPECT_EQ(topic_state("a"), "ready");
  apply(topic("a", "partitions: 5"));
  settle();
  EXPECT_EQ(topic_state("a"), "ClusterPaused");
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "a"}, ""));
  settle();
  EXPECT_EQ(topic_state("a"), "ClusterPaused");
  const auto definition = store_->create(kube::Object(Json::parse(R"({"apiVersion": "apiextensions.k8s.io/v1",
      "kind": "CustomResourceDefinition", "metadata": {"name": "kafkatopics.millrace.dev", "finalizers": ["a/b"]}})")));
  ASSERT_TRUE(store_->remove(definition->key(), ""));
  settle();
  EXPECT_EQ(topic_state("a"), "gone");
  EXPECT_EQ(kafka_.topic("a")->partition_count(), 2);
}

TEST_F(ReconcilerTest, a_topic_removed_behind_our_back_is_made_again) {
  apply(cluster() + topic("a"));
  settle();
  kafka_.remove_topic("a");
  settle();
  EXPECT_TRUE(kafka_.topic("a").has_value());
  EXPECT_EQ(topic_state("a"), "ready");
}

TEST_F(ReconcilerTest, a_topic_warns_while_its_predecessor_is_in_the_trash) {
  const Uuid deleted = random_.uuid();
  kafka_.set_trash({{"a", {.id = deleted, .deleted_ms = 1000, .purged_ms = 2000}}});
  apply(cluster() + topic("a") + topic("b"));
  const auto warning = [&](const char* name) {
    settle();
    const kube::Object object = *store_->get({"KafkaTopic", "default", name});
    return object.condition("Warning") == nullptr ? "" : object.condition("Warning")->value("message", "");
  };
  EXPECT_THAT(warning("a"), testing::HasSubstr("undelete " + deleted.to_string()));
  EXPECT_EQ(warning("b"), "");
  EXPECT_EQ(topic_state("a"), "ready");
  kafka_.set_reachable(false);
  EXPECT_NE(warning("a"), "");
  kafka_.set_reachable(true);
  EXPECT_NE(warning("a"), "");
  EXPECT_EQ(all("Event").size(), 1u);
  const kube::ObjectKey key{"KafkaTopic", "default", "a"};
  ASSERT_TRUE(reconciler_->reconcile(key));
  kafka_.set_trash({});
  ASSERT_TRUE(reconciler_->reconcile(key, /*has_news=*/false));
  EXPECT_EQ(store_->get(key)->condition("Warning"), nullptr) << "a topic with a warning does not rest";
  EXPECT_EQ(warning("a"), "");
}

TEST_F(ReconcilerTest, steps_without_effect_are_reported_and_repeated_slowly) {
  apply(cluster());
  settle();
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  int passes = 0;
  for (bool is_due = true; is_due && passes < 20; ++passes) {
    ASSERT_TRUE(store_->remove({"Service", "default", "orders-kafka-bootstrap"}, ""));
    is_due = reconciler_->reconcile(key).value().did_steps;
  }
  EXPECT_LT(passes, 10);
  EXPECT_EQ(store_->get(key)->condition("Progressing")->value("reason", ""), "StepRepeats");
}

TEST_F(ReconcilerTest, a_cluster_on_used_volumes_warns_of_its_new_certificate_authority_for_the_overlap) {
  Json claim = claim_object(0, "volume").json();
  claim["metadata"]["annotations"] = {{desired::kHasLog, "true"},
                                      {desired::kClusterIdAnnotation, "AAAAAAAAAAAAAAAAAAAAAQ"}};
  ASSERT_TRUE(store_->create(kube::Object(claim)).has_value());
  apply(cluster("{replicas: 1, listeners: [{name: tls, port: 9093, type: internal, tls: true}]}"));
  const auto is_warned = [&] {
    settle();
    return all("KafkaCluster")[0].json()["status"].dump().find("NewCertificateAuthority") != std::string::npos;
  };
  EXPECT_TRUE(is_warned());
  clock_.advance(std::chrono::days(8));
  EXPECT_FALSE(is_warned());
}

TEST_F(ReconcilerTest, each_broker_gets_its_routes_and_loses_them_with_the_setting) {
  const auto listen = [&](const std::string& routes) {
    apply(
        cluster("{replicas: 2, listeners: [{name: plain, port: 9092, type: internal}, {name: out, port: 9094, "
                "type: clusterip, tls: true, advertised: {host: 'b{id}.example.com'}, bootstrap: {host: example.com}" +
                routes + "}]}"));
    settle();
  };
  listen(", ingress: {className: nginx}, tlsRoute: {parentRefs: [{name: g}]}");
  ASSERT_EQ(all("Ingress").size(), 3u);
  const Json rule = store_->get({"Ingress", "default", "orders-kafka-out-1"})->json()["spec"]["rules"][0];
  EXPECT_EQ(rule["host"], "b1.example.com");
  EXPECT_EQ(rule["http"]["paths"][0]["backend"]["service"]["name"], "orders-kafka-out-1");
  EXPECT_EQ(all("KafkaCluster")[0].json()["status"]["listeners"][1]["bootstrapServers"], "example.com:443");
  listen(", tlsRoute: {parentRefs: [{name: g}]}");
  EXPECT_EQ(all("Ingress").size(), 0u);
  EXPECT_EQ(all("TLSRoute").size(), 3u);
  EXPECT_EQ(pods_made_, 2) << "no broker restarts for that";
}

}  // namespace
}  // namespace millrace::controller
