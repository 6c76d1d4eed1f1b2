#include "operator/desired/external.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

using ClusterPlan = ClusterPlanTest;

TEST_F(ClusterPlan, equal_to_its_specification_is_ready_and_needs_nothing) {
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().status, ConditionStatus::yes);
  EXPECT_EQ(ready().reason, "AllBrokersReady");
}

TEST_F(ClusterPlan, a_new_cluster_gets_all_its_objects_configuration_first) {
  seen_ = {};
  EXPECT_EQ(steps(), (Words{"apply ConfigMap shop/orders-kafka-config", "apply Service shop/orders-kafka-brokers",
                            "apply Service shop/orders-kafka-bootstrap", "apply ServiceAccount shop/orders-kafka",
                            "apply NetworkPolicy shop/orders-kafka", "apply PodMonitor shop/orders-kafka",
                            "apply StatefulSet shop/orders-kafka"}));
  EXPECT_EQ(ready().status, ConditionStatus::no);
}

TEST_F(ClusterPlan, what_a_cluster_owns_and_does_not_want_any_more_goes) {
  have_brokers(3);
  spec()["listeners"] = Json::parse(R"([{"name":"a","port":9092,"type":"nodeport"}])");
  EXPECT_EQ(steps(), (Words{"apply Service shop/orders-kafka-a-0", "apply Service shop/orders-kafka-a-1",
                            "apply Service shop/orders-kafka-a-2"}))
      << "brokers are told their addresses when they start";
  for (const kube::Object& service : desired::external_services(cluster(), defaults_, {})) {
    seen_.owned.push_back(service);
  }
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(plan().blocked_by.at(0).rule, "ExternalAddress");
  spec().erase("listeners");
  EXPECT_EQ(steps(), (Words{"delete Service shop/orders-kafka-a-0", "delete Service shop/orders-kafka-a-1",
                            "delete Service shop/orders-kafka-a-2"}));
}

TEST_F(ClusterPlan, what_brokers_take_while_they_run_is_told_to_them_and_taken_back) {
  have_brokers(3);
  spec()["config"] = {{"log.retention.hours", 5}};
  EXPECT_TRUE(needed_facts(cluster(), seen_).live);
  EXPECT_EQ(steps(), (Words{"apply ConfigMap shop/orders-kafka-config"})) << "it remembers what is to be taken back";
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);
  EXPECT_EQ(steps(), Words{}) << "nobody answers";
  seen_.live.emplace();
  EXPECT_EQ(steps(), (Words{"change log.retention.hours of all brokers"}));
  seen_.live = {{"log.retention.hours", "5"}, {"compression.type", "zstd"}};
  EXPECT_EQ(steps(), Words{}) << "what somebody else has set stays";
  spec().erase("config");
  EXPECT_EQ(steps(), (Words{"change log.retention.hours of all brokers"}));
  seen_.live->erase("log.retention.hours");
  EXPECT_EQ(steps(), Words{"apply ConfigMap shop/orders-kafka-config"}) << "it forgets the property";
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);
  EXPECT_EQ(steps(), Words{});
}

TEST_F(ClusterPlan, brokers_are_in_the_racks_of_their_nodes) {
  have_brokers(3);
  spec()["rack"] = {{"topologyKey", "zone"}};
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);
  for (PodFacts& pod : seen_.pods) pod.template_hash = desired::template_hash_of(seen_.owned.back());
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);  // with the end of the rollout
  for (size_t i = 0; i < 3; ++i) {
    seen_.pods[i].node = "n" + std::to_string(i);
    seen_.pods[i].rack = i == 2 ? "" : "z" + std::to_string(i);
  }
  seen_.kafka.brokers[1].rack = "z1";
  EXPECT_EQ(steps(), (Words{"change broker.rack of broker 0"}));
  EXPECT_NE(warning().message.find("cannot be read on these nodes: n2"), std::string::npos);
}

TEST_F(ClusterPlan, clients_are_told_the_new_address_of_a_load_balancer_and_nobody_is_restarted) {
  have_brokers(3);
  spec()["listeners"] = Json::parse(R"([{"name":"public","port":9094,"type":"loadbalancer"}])");
  for (const kube::Object& service : desired::external_services(cluster(), defaults_, {})) {
    Json balanced = service.json();
    balanced["status"]["loadBalancer"]["ingress"] = Json::array({{{"ip", "192.0.2.2"}}});
    seen_.owned.emplace_back(std::move(balanced));
  }
  for (PodFacts& pod : seen_.pods) pod.template_hash = hash();
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.listeners = {{"PUBLIC", "192.0.2.2", 9094}};
  const auto told = [&] {
    std::string result;
    for (const Step& step : plan().steps) {
      if (const auto* change = std::get_if<AlterBrokerConfig>(&step)) {
        result += std::to_string(change->broker.value_or(-1)) + " " + *change->changes.at("advertised.listeners");
      }
    }
    return result;
  };
  EXPECT_EQ(told(), "");
  seen_.kafka.brokers[1].listeners = {{"PUBLIC", "192.0.2.1", 9094}};
  EXPECT_EQ(told(), "1 PUBLIC://192.0.2.2:9094");
  EXPECT_EQ(disruptive(plan()), 0);
}

TEST_F(ClusterPlan, a_paused_cluster_is_left_alone) {
  have_brokers(3);
  spec()["config"] = {{"auto.create.topics.enable", false}};
  EXPECT_FALSE(steps().empty());
  object_["metadata"]["annotations"] = {{"millrace.dev/paused", "true"}};
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().status, ConditionStatus::yes) << "the brokers serve";
}

TEST_F(ClusterPlan, what_an_api_server_adds_is_no_difference_and_what_somebody_changed_is) {
  Json service = with_applied_hash(seen_.owned[1]).json();
  service["metadata"]["resourceVersion"] = "7";
  service["spec"]["ports"][0]["nodePort"] = 30000;
  seen_.owned[1] = kube::Object(service);
  EXPECT_EQ(steps(), Words{});
  service["spec"]["ports"][0]["port"] = 1;
  seen_.owned[1] = kube::Object(service);
  EXPECT_EQ(steps(), Words{"apply Service shop/orders-kafka-brokers"});
}

TEST_F(ClusterPlan, a_changed_configuration_is_applied_then_the_broker_restarted) {
  spec()["config"] = {{"auto.create.topics.enable", false}};
  EXPECT_EQ(steps(), (Words{"apply ConfigMap shop/orders-kafka-config", "apply StatefulSet shop/orders-kafka",
                            "restart pod orders-kafka-0"}));
}

TEST_F(ClusterPlan, a_new_value_of_an_annotation_restarts_the_brokers_and_its_end_does_not) {
  have_brokers(3);
  object_["metadata"]["annotations"] = {{"millrace.dev/restart", "again"}};
  EXPECT_EQ(steps(), (Words{"apply ConfigMap shop/orders-kafka-config", "apply StatefulSet shop/orders-kafka",
                            "restart pod orders-kafka-0"}));
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);
  for (PodFacts& pod : seen_.pods) pod.template_hash = hash();
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);  // with the end of the rollout
  EXPECT_EQ(steps(), Words{});
  object_["metadata"].erase("annotations");
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(plan().conditions.back().type, kProgressing) << "it offers no update";
  const std::vector<kube::Object> whole = seen_.owned;
  std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "StatefulSet"; });
  EXPECT_EQ(steps(), (Words{"apply StatefulSet shop/orders-kafka"})) << "as when volumes have grown";
  seen_.owned = whole;
  object_["metadata"]["annotations"] = {{"millrace.dev/restart", "once more"}};
  EXPECT_EQ(steps().size(), 3u);
}

TEST_F(ClusterPlan, at_most_one_pod_restarts_and_the_plan_says_what_the_next_waits_for) {
  have_brokers(3);
  for (PodFacts& one : seen_.pods) one.template_hash = "old";
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-0"});
  seen_.pods[0] = pod(0);
  seen_.pods[0].is_ready = false;
  EXPECT_EQ(steps(), Words{});
  ASSERT_FALSE(plan().blocked_by.empty());
  EXPECT_EQ(plan().blocked_by[0].rule, "OneAtATime");
  EXPECT_EQ(plan().blocked_by[0].object, "pod orders-kafka-0");
  seen_.pods[0].is_ready = true;
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-1"});
}

TEST_F(ClusterPlan, an_outdated_pod_that_is_not_ready_goes_first) {
  have_brokers(2);
  for (PodFacts& one : seen_.pods) one.template_hash = "old";
  seen_.pods[1].is_ready = false;
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-1"});
}

TEST_F(ClusterPlan, brokers_that_never_came_up_take_a_corrected_configuration_without_waiting_for_each_other) {
  have_brokers(3);
  for (PodFacts& one : seen_.pods) {
    one.template_hash = "old";
    one.is_ready = false;
  }
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-0"});
  seen_.pods[0].is_deleting = true;
  EXPECT_EQ(steps(), Words{});
  seen_.pods[0] = pod(0);
  seen_.pods[0].is_ready = false;
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-1"});
}

TEST_F(ClusterPlan, more_brokers_than_there_are_are_started) {
  have_brokers(3);
  spec()["replicas"] = 5;
  EXPECT_EQ(steps(), Words{"apply StatefulSet shop/orders-kafka"}) << "nothing of those that run changes";
  EXPECT_EQ(ready().message, "3 of 5 brokers are ready");
}

TEST_F(ClusterPlan, the_cluster_keeps_its_id_for_its_life) {
  EXPECT_EQ(cluster_id_of(cluster(), seen_), "c1") << "the ConfigMap has it";
  have_brokers(1);
  seen_.claims = {{.name = "data-orders-kafka-0", .ordinal = 0, .cluster_id = "c2"}};
  object_["status"] = {{"clusterId", "c3"}};
  EXPECT_EQ(cluster_id_of(cluster(), seen_), "c1");
  seen_.owned.clear();
  EXPECT_EQ(cluster_id_of(cluster(), seen_), "c3") << "what its brokers said";
  object_.erase("status");
  EXPECT_EQ(cluster_id_of(cluster(), seen_), "c2") << "data that is there belongs to it";
  seen_.claims[0].ordinal = 1;
  EXPECT_EQ(cluster_id_of(cluster(), seen_).size(), 22u) << "of a broker that it does not have";
  object_["metadata"]["annotations"]["millrace.dev/cluster-id"] = "c4";
  EXPECT_EQ(cluster_id_of(cluster(), seen_), "c4") << "its volumes were restored by hand";
  object_["status"] = {{"clusterId", "c3"}};
  EXPECT_EQ(cluster_id_of(cluster(), seen_), "c3") << "it has served under that";
  EXPECT_EQ(warning().reason, "ClusterIdIgnored");
}

TEST_F(ClusterPlan, a_load_balancer_without_address_holds_back_only_brokers_that_were_never_started) {
  have_brokers(2);
  spec()["listeners"] = Json::parse(R"([{"name":"public","port":9094,"type":"loadbalancer"}])");
  const auto balanced = [&](int32_t with_address) {
    std::erase_if(seen_.owned, [](const kube::Object& one) { return one.name().find("public") != std::string::npos; });
    std::vector<kube::Object> services;
    for (const kube::Object& service : desired::external_services(cluster(), defaults_, {})) {
      Json given = with_applied_hash(service).json();
      if (with_address-- > 0) given["status"]["loadBalancer"]["ingress"] = Json::array({{{"ip", "192.0.2.2"}}});
      services.emplace_back(std::move(given));
    }
    seen_.owned.insert(seen_.owned.begin(), services.begin(), services.end());
  };
  balanced(2);
  seen_.owned = wanted_objects(cluster(), seen_, defaults_);
  balanced(1);
  spec()["image"] = "millrace:before";
  EXPECT_EQ(steps().at(0), "apply ConfigMap shop/orders-kafka-config") << "the address that it had counts";
  const auto map = std::get<ApplyObject>(plan().steps.at(0)).object;
  EXPECT_EQ(map.text_at({"data", "advertised-1.yaml"}), "advertised.listeners: PUBLIC://192.0.2.2:9094\n");
  spec()["replicas"] = 3;
  balanced(2);
  for (const Step& step : plan().steps) {
    EXPECT_FALSE(std::holds_alternative<DeleteObject>(step)) << to_string(step);
    const auto* applied = std::get_if<ApplyObject>(&step);
    if (applied == nullptr || applied->object.kind() != "StatefulSet") continue;
    EXPECT_EQ(applied->object.number_at({"spec", "replicas"}), 2);
  }
  EXPECT_EQ(plan().blocked_by.at(0).object, "Service orders-kafka-public-2");
}

TEST_F(ClusterPlan, properties_that_need_more_brokers_than_there_are_are_named) {
  spec()["config"] = {{"default.replication.factor", 3}, {"min.insync.replicas", 2}};
  EXPECT_EQ(warning().reason, "TooFewBrokers");
  EXPECT_NE(warning().message.find("default.replication.factor = 3, min.insync.replicas = 2"), std::string::npos);
}

TEST_F(ClusterPlan, what_cannot_be_done_is_refused_whole_and_says_what_to_change) {
  const struct {
    const char* spec;
    const char* word;
  } cases[] = {{R"({"replicas":101})", "at most 100"},
               {R"({"version":"9"})", "spec.version"},
               {R"({"listeners":[{"name":"a","port":9090,"type":"internal","tls":true}]})", "reserves"},
               {R"({"config":{"node.id":7}})", "node.id"}};
  seen_ = {};
  for (const auto& one : cases) {
    object_["spec"] = Json::parse(one.spec);
    EXPECT_EQ(steps(), Words{}) << one.spec;
    EXPECT_EQ(ready().reason, "NotSupported") << one.spec;
    EXPECT_EQ(ready().status, ConditionStatus::no) << one.spec;
    EXPECT_NE(ready().message.find(one.word), std::string::npos) << ready().message;
  }
}

TEST_F(ClusterPlan, clients_are_served_while_a_broker_restarts_and_not_without_leaders_or_enough_in_sync) {
  const auto available = [&] {
    Condition condition = plan().conditions.at(1);
    EXPECT_EQ(condition.type, kAvailable);
    return condition;
  };
  have_brokers(3);
  seen_.pods[1].is_ready = false;
  EXPECT_EQ(ready().status, ConditionStatus::no);
  EXPECT_EQ(available().status, ConditionStatus::yes);
  seen_.kafka.partitions = 30;
  seen_.kafka.under_min_isr = 3;
  EXPECT_EQ(available().reason, "TooFewInSync");
  seen_.kafka.leaderless = 2;
  EXPECT_EQ(available().message, "2 of 30 partitions have no leader");
  EXPECT_EQ(available().status, ConditionStatus::no);
  seen_.kafka.no_controller = "nobody leads";
  EXPECT_EQ(available().status, ConditionStatus::unknown);
  seen_.pods.clear();
  EXPECT_EQ(available().reason, "NoBrokerReady");
}

TEST_F(ClusterPlan, a_property_that_brokers_would_not_start_with_restarts_none_of_them) {
  spec()["config"]["log.retention.hour"] = 5;
  spec()["config"]["num.partitions"] = "many";
  EXPECT_EQ(steps(), Words{});
  EXPECT_EQ(ready().reason, "InvalidSpec");
  EXPECT_EQ(ready().message,
            "spec.config: unknown property log.retention.hour; did you mean log.retention.hours?; "
            "spec.config: value 'many' of num.partitions is not a whole number");
  EXPECT_EQ(plan().blocked_by.size(), 1u);
  EXPECT_EQ(plan().notes.size(), 1u) << "there is an event";
  object_["status"]["conditions"] = Json::array({{{"type", "Ready"}, {"message", ready().message}}});
  EXPECT_EQ(plan().notes.size(), 0u) << "once";
  spec()["image"] = "newer:2";
  EXPECT_NE(ready().reason, "InvalidSpec") << "other brokers may know other properties";
}

TEST_F(ClusterPlan, a_property_without_meaning_here_is_named_and_blocks_nothing) {
  spec()["config"]["num.io.threads"] = 8;
  seen_.owned = desired::objects_of(cluster(), defaults_, "c1");
  seen_.pods = {pod(0)};
  EXPECT_EQ(ready().reason, "AllBrokersReady");
  const Condition warning = plan().conditions.back();
  EXPECT_EQ(warning.reason, "IgnoredProperties");
  EXPECT_EQ(warning.message, "Millrace ignores these properties in spec.config: num.io.threads");
}

TEST_F(ClusterPlan, what_has_no_effect_locally_is_named_and_blocks_nothing) {
  defaults_.is_local = true;
  spec() = Json::parse(R"({"image":"other:1","rack":{"topologyKey":"zone"}})");
  seen_.owned = desired::objects_of(cluster(), defaults_, "c1");
  seen_.pods = {pod(0)};
  EXPECT_EQ(ready().reason, "AllBrokersReady");
  const Condition warning = plan().conditions.back();
  EXPECT_EQ(warning.type, kWarning);
  EXPECT_EQ(warning.status, ConditionStatus::yes);
  EXPECT_EQ(warning.reason, "IgnoredLocally");
  EXPECT_EQ(warning.message, "these fields have no effect on the local backend: spec.image, spec.rack");
  EXPECT_TRUE(plan().blocked_by.empty());
  spec() = Json::object();
  EXPECT_NE(plan().conditions.back().type, kWarning) << "it goes with its cause";
}

TEST_F(ClusterPlan, not_ready_names_the_pod_and_its_trouble) {
  seen_.pods[0].is_ready = false;
  seen_.pods[0].trouble = "exited with 1";
  EXPECT_EQ(ready().reason, "BrokersNotReady");
  EXPECT_EQ(ready().message, "0 of 1 brokers are ready; pod orders-kafka-0: exited with 1");
  EXPECT_EQ(plan().blocked_by[0].object, "pod orders-kafka-0");
  EXPECT_EQ(plan().check_again, kCheckSoon);
}

TEST_F(ClusterPlan, ready_pods_that_do_not_answer_kafka_are_not_ready) {
  seen_.kafka = {.is_reachable = false, .error = "timed out"};
  EXPECT_EQ(ready().reason, "KafkaUnreachable");
}

TEST_F(ClusterPlan, volumes_that_need_more_brokers_than_a_new_cluster_has_are_told_with_the_number_of_them) {
  const struct {
    int32_t replicas;
    KeptFacts kept;
    std::string words;
  } cases[] = {{1, {3, {0, 1, 2}}, "needs 2 of 3 voters, but the cluster has only 1: set spec.replicas to 3."},
               {2, {5, {0, 1, 2, 3, 4}}, "needs 3 of 5 voters, but the cluster has only 2: set spec.replicas to 5."},
               {1, {4, {0, 1, 2}}, "set spec.replicas to 4."},
               {2, {3, {0, 1, 2}}, ""},
               {1, {3, {0}}, ""},  // the other voters left properly
               {1, {3, {}}, ""}};  // no broker has reported the voters yet
  for (const auto& one : cases) {
    have_brokers(one.replicas);
    for (PodFacts& pod : seen_.pods) pod.is_ready = false;
    seen_.kafka = {.error = "no broker is ready yet"};
    seen_.kept = one.kept;
    EXPECT_EQ(ready().reason, one.words.empty() ? "BrokersNotReady" : "MissingVoters") << ready().message;
    EXPECT_NE(ready().message.find(one.words), std::string::npos) << ready().message;
  }
}

TEST_F(ClusterPlan, status_has_the_rows_that_users_read) {
  seen_.pods[0].local_ports = {{"plain", 40001}, {"tcp-prometheus", 40002}};
  const Json status = cluster_status(cluster(), seen_, plan(), defaults_);
  EXPECT_EQ(status["readyReplicas"], 1);
  EXPECT_EQ(status["brokersReady"], "1/1");
  EXPECT_EQ(status["clusterId"], "c1");
  EXPECT_EQ(status["selector"], "millrace.dev/cluster=orders,millrace.dev/component=broker");
  EXPECT_EQ(status["listeners"][0]["bootstrapServers"], "127.0.0.1:40001");
  EXPECT_EQ(status["brokers"][0],
            Json({{"id", 0}, {"pod", "orders-kafka-0"}, {"ready", true}, {"leaders", 0}, {"partitions", 0}}));
  EXPECT_EQ(status["rollout"]["done"], 1);
  EXPECT_EQ(status["rollout"]["progress"], "1/1");
  seen_.pods[0].local_ports.clear();
  EXPECT_EQ(cluster_status(cluster(), seen_, plan(), defaults_)["listeners"][0]["bootstrapServers"],
            "orders-kafka-bootstrap.shop.svc:9092");
}

TEST_F(ClusterPlan, the_brokers_rows_say_what_metadata_says_and_nothing_while_it_says_nothing) {
  seen_.kafka.brokers = {{.id = BrokerId{0}, .fenced = false, .rack = "a", .counts = {.replicas = 30, .leaders = 10}}};
  EXPECT_EQ(cluster_status(cluster(), seen_, plan(), defaults_)["brokers"], Json::array({{{"id", 0},
                                                                                          {"pod", "orders-kafka-0"},
                                                                                          {"ready", true},
                                                                                          {"leaders", 10},
                                                                                          {"partitions", 30},
                                                                                          {"rack", "a"}}}));
  seen_.kafka = {.is_reachable = false};
  EXPECT_EQ(cluster_status(cluster(), seen_, plan(), defaults_)["brokers"],
            Json::array({{{"id", 0}, {"pod", "orders-kafka-0"}, {"ready", true}}}));
}

TEST_F(ClusterPlan, a_cluster_under_deletion_is_left_to_its_owner_references) {
  object_["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
  seen_ = {};
  EXPECT_EQ(steps(), Words{});
}

class OwnedObjects : public ClusterPlanTest {
 protected:
  // Stores what the plan applies, with a field of the API server. No operator remembers that. Returns the kinds.
  Words apply() {
    Words kinds;
    for (const Step& step : plan().steps) {
      const auto* const applied = std::get_if<ApplyObject>(&step);
      kinds.push_back(applied == nullptr ? to_string(step) : applied->object.kind());
      for (kube::Object& one : seen_.owned) {
        if (applied != nullptr && one.key() == applied->object.key()) one = as_stored(applied->object);
      }
    }
    return kinds;
  }
  static kube::Object as_stored(const kube::Object& object) {
    Json stored = object.json();
    stored["metadata"]["uid"] = "u";
    return kube::Object(std::move(stored));
  }
};

TEST_F(OwnedObjects, a_field_that_leaves_the_specification_leaves_the_object) {
  for (const auto& [field, kind] : {std::pair{"podMonitor", "PodMonitor"},
                                    {"networkPolicy", "NetworkPolicy"},
                                    {"podDisruptionBudget", "PodDisruptionBudget"}}) {
    have_brokers(3);
    spec()[field]["labels"] = {{"team", "a"}};
    EXPECT_EQ(apply(), Words{kind});
    EXPECT_EQ(apply(), Words{});
    spec().erase(field);
    EXPECT_EQ(apply(), Words{kind});
    EXPECT_EQ(apply(), Words{});
  }
}

TEST_F(OwnedObjects, the_objects_of_an_earlier_operator_are_applied_once_and_no_pod_restarts) {
  have_brokers(3);
  const std::string before = hash_now();
  for (kube::Object& one : seen_.owned) one = as_stored(one);
  EXPECT_EQ(apply().size(), seen_.owned.size());
  EXPECT_EQ(apply(), Words{});
  EXPECT_EQ(hash_now(), before);
}

}  // namespace
}  // namespace millrace::plan
