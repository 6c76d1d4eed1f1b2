#include "operator/desired/desired.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "operator/desired/desired_test_support.h"
#include "operator/desired/live_properties.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/quorum.h"

namespace millrace::desired {
namespace {

Json set_of(const std::string& spec) { return stateful_set(cluster(spec), {}, "id").json(); }

TEST(Desired, names_are_those_that_users_rely_on) {
  std::vector<std::string> names;
  for (const kube::Object& object : objects_of(cluster("{replicas: 3}"), {}, "id")) {
    names.push_back(object.kind() + " " + object.name());
    EXPECT_EQ(object.name_space(), "shop");
    EXPECT_EQ(object.json()["metadata"]["ownerReferences"][0]["uid"], "u1");
    EXPECT_EQ(object.label(kClusterLabel), "orders");
  }
  EXPECT_EQ(names, (std::vector<std::string>{"ConfigMap orders-kafka-config", "Service orders-kafka-brokers",
                                             "Service orders-kafka-bootstrap", "PodDisruptionBudget orders-kafka",
                                             "ServiceAccount orders-kafka", "NetworkPolicy orders-kafka",
                                             "PodMonitor orders-kafka", "StatefulSet orders-kafka"}));
}

TEST(Desired, the_set_waits_for_the_operator_to_delete_pods) {
  const Json set = set_of("{replicas: 3}");
  EXPECT_EQ(set["spec"]["replicas"], 3);
  EXPECT_EQ(set["spec"]["updateStrategy"]["type"], "OnDelete");
  EXPECT_EQ(set["spec"]["podManagementPolicy"], "Parallel");
  EXPECT_EQ(set["spec"]["template"]["spec"]["containers"][0]["name"], "kafka");
}

TEST(Desired, every_listener_is_a_port_a_variable_and_an_argument) {
  const Json set =
      set_of("{listeners: [{name: plain, port: 9092, type: internal}, {name: other, port: 9095, type: internal}]}");
  const Json& container = set["spec"]["template"]["spec"]["containers"][0];
  EXPECT_EQ(container["ports"].size(), 4u);
  EXPECT_EQ(container["args"][7],
            "listeners=PLAIN://$(LISTEN_HOST):$(PORT_PLAIN),OTHER://$(LISTEN_HOST):$(PORT_OTHER)");
  EXPECT_EQ(container["ports"][2]["name"], "rpc");
  EXPECT_EQ(container["ports"][2]["containerPort"], 9091);
  EXPECT_EQ(container["ports"][3]["name"], "tcp-prometheus");
  EXPECT_EQ(container["ports"][3]["containerPort"], 9404);
}

TEST(Desired, claims_are_named_data_and_outlive_the_set_that_makes_them) {
  const Json kept = set_of("{storage: {type: persistent-claim, size: 1Gi}}");
  EXPECT_EQ(kept["spec"]["volumeClaimTemplates"][0]["metadata"]["name"], "data");
  EXPECT_EQ(kept["spec"]["volumeClaimTemplates"][0]["metadata"]["annotations"]["millrace.dev/cluster-id"], "id");
  EXPECT_EQ(kept["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"], "Retain");
  const Json gone = set_of("{storage: {type: persistent-claim, size: 1Gi, deleteClaim: true}}");
  EXPECT_EQ(gone["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"], "Retain")
      << "the set may be deleted alone";
  const Json ephemeral = set_of("{}");
  EXPECT_FALSE(ephemeral["spec"].contains("volumeClaimTemplates"));
  EXPECT_TRUE(ephemeral["spec"]["template"]["spec"]["volumes"][1].contains("emptyDir"));
}

TEST(Desired, only_the_exact_name_of_a_claim_is_that_of_a_brokers_volume) {
  EXPECT_EQ(ordinal_of_claim("c", "data-c-kafka-0"), 0);
  EXPECT_EQ(ordinal_of_claim("c", "data-c-kafka-12"), 12);
  for (const char* name : {"data-c-kafka-0-20261224", "data-c-kafka-20261224", "data-c-kafka-01", "data-c-kafka-",
                           "data-c-kafka--1", "data-d-kafka-0", "old-data-c-kafka-0", "data-c-kafka-0x", ""}) {
    EXPECT_FALSE(ordinal_of_claim("c", name)) << name;
  }
}

TEST(Desired, the_template_hash_follows_configuration_and_template_but_not_the_number_of_brokers_beyond_the_voters) {
  const auto hash = [](const std::string& spec) { return template_hash_of(stateful_set(cluster(spec), {}, "id")); };
  const std::string base = hash("{replicas: 3}");
  EXPECT_EQ(base, hash("{replicas: 5}"));
  EXPECT_NE(base, hash("{replicas: 3, config: {auto.create.topics.enable: false}}"));
  EXPECT_EQ(base, hash("{replicas: 3, config: {log.retention.hours: 1}}")) << "brokers take it while they run";
  EXPECT_EQ(base, hash("{replicas: 3, durability: flushed}"));
  EXPECT_NE(base, hash("{replicas: 3, image: 'other:1'}"));
  EXPECT_NE(base, hash("{replicas: 1}")) << "who begins the quorum differs";
}

TEST(Desired, configuration_goes_into_the_config_map_as_text) {
  const Json map = config_map(cluster("{config: {group.max.size: 72, auto.create.topics.enable: false}}"), "id").json();
  EXPECT_EQ(
      map["data"]["broker.yaml"],
      "auto.create.topics.enable: \"false\"\n"
      "controller.quorum.voters: 0@orders-kafka-0.orders-kafka-brokers.shop.svc:9091\n"
      "default.replication.factor: \"1\"\ngroup.max.size: \"72\"\nlistener.security.protocol.map: PLAIN:PLAINTEXT\n"
      "millrace.cluster.id: id\nmillrace.controlled.shutdown.permit.timeout.ms: \"120000\"\n"
      "min.insync.replicas: \"1\"\n"
      "offsets.topic.replication.factor: \"1\"\n");
  EXPECT_EQ(map["metadata"]["annotations"]["millrace.dev/cluster-id"], "id");
}

TEST(Desired, a_broker_never_waits_so_long_for_others_that_it_is_killed_before_it_has_stopped) {
  const auto patience = [](const std::string& spec) {
    const std::string yaml = config_map(cluster(spec), "id").text_at({"data", "broker.yaml"});
    const std::string key = "millrace.controlled.shutdown.permit.timeout.ms: ";
    const size_t at = yaml.find(key) + key.size();
    return yaml.substr(at, yaml.find('\n', at) - at);
  };
  EXPECT_EQ(patience("{template: {pod: {spec: {terminationGracePeriodSeconds: 600}}}}"), "\"540000\"");
  EXPECT_EQ(patience("{template: {pod: {spec: {terminationGracePeriodSeconds: 30}}}}"), "\"0\"");
}

TEST(Desired, the_number_of_brokers_decides_who_votes_and_how_often_records_are_there) {
  const struct {
    int brokers;
    int voters;
    const char* replicas;
    const char* in_sync;
  } cases[] = {{1, 1, "1", "1"}, {2, 1, "2", "1"}, {3, 3, "3", "2"}, {5, 3, "3", "2"}, {100, 3, "3", "2"}};
  for (const auto& one : cases) {
    const auto made = broker_yaml(cluster("{replicas: " + std::to_string(one.brokers) + "}"), "id");
    std::string voters;
    for (int i = 0; i < one.voters; ++i) {
      voters += (i == 0 ? "" : ",") + std::to_string(i) + "@orders-kafka-" + std::to_string(i) +
                ".orders-kafka-brokers.shop.svc:9091";
    }
    const auto has = [&](const std::string& line) {
      EXPECT_NE(made.find(line + "\n"), std::string::npos) << one.brokers << ": no '" << line << "' in\n" << made;
    };
    has("controller.quorum.voters: " + voters);
    has(std::string("default.replication.factor: \"") + one.replicas + "\"");
    has(std::string("offsets.topic.replication.factor: \"") + one.replicas + "\"");
    has(std::string("min.insync.replicas: \"") + one.in_sync + "\"");
  }
  const std::string chosen = broker_yaml(cluster("{replicas: 3, config: {default.replication.factor: 1}}"), "id");
  EXPECT_NE(chosen.find("default.replication.factor: \"1\""), std::string::npos) << "the specification goes first";
}

TEST(Desired, a_new_clusters_id_is_its_uid_as_kafka_writes_them) {
  EXPECT_EQ(cluster_id_from("00000000-0000-0000-0000-000000000000"), "AAAAAAAAAAAAAAAAAAAAAA");
  EXPECT_EQ(cluster_id_from("01234567-89ab-cdef-0123-456789abcdef"), "ASNFZ4mrze8BI0VniavN7w");
}

TEST(Desired, the_users_template_is_merged_by_name) {
  const Json set = set_of(
      "{template: {pod: {metadata: {labels: {team: a}}, spec: {containers: [{name: kafka, env: [{name: X, value: v}]}, "
      "{name: side}]}}}}");
  const Json& pod = set["spec"]["template"];
  EXPECT_EQ(pod["metadata"]["labels"]["team"], "a");
  EXPECT_EQ(pod["metadata"]["labels"][std::string(kClusterLabel)], "orders");
  ASSERT_EQ(pod["spec"]["containers"].size(), 2u);
  EXPECT_EQ(pod["spec"]["containers"][0]["env"].back()["value"], "v");
  EXPECT_EQ(pod["spec"]["containers"][0]["command"][0], "millrace-broker");
}

TEST(Desired, labels_and_metrics_of_other_dashboards_only_on_request) {
  const std::string key = "millrace.metrics.strimzi.compatible: true";
  EXPECT_EQ(broker_yaml(cluster("{}"), "id").find(key), std::string::npos);
  EXPECT_NE(broker_yaml(cluster("{metrics: {strimziCompatible: true}}"), "id").find(key), std::string::npos);
  EXPECT_FALSE(set_of("{}")["spec"]["template"]["metadata"]["labels"].contains("strimzi_io_cluster"));
  EXPECT_EQ(set_of("{metrics: {strimziCompatible: true}}")["spec"]["template"]["metadata"]["labels"]["strimzi_io_name"],
            "orders-kafka");
}

TEST(Desired, large_volumes_are_not_searched_for_files_of_other_groups_at_each_start) {
  const Json security = set_of("{}")["spec"]["template"]["spec"]["securityContext"];
  EXPECT_EQ(security["fsGroup"], 10001);
  EXPECT_EQ(security["fsGroupChangePolicy"], "OnRootMismatch");
}

TEST(Desired, pods_name_no_user_or_group_where_the_platform_assigns_them) {
  const Json set = stateful_set(cluster("{}"), {.assigns_ids = true}, "id").json();
  EXPECT_EQ(set["spec"]["template"]["spec"]["securityContext"], Json({{"runAsNonRoot", true},
                                                                      {"seccompProfile", {{"type", "RuntimeDefault"}}},
                                                                      {"fsGroupChangePolicy", "OnRootMismatch"}}));
}

TEST(Desired, only_brokers_and_operators_of_the_operators_own_namespace_reach_the_rpc_port) {
  const auto made = objects_of(cluster("{}"), {.name_space = "ops"}, "id");
  const auto policy =
      std::find_if(made.begin(), made.end(), [](const kube::Object& one) { return one.kind() == "NetworkPolicy"; });
  ASSERT_NE(policy, made.end());
  const Json& rule = policy->json()["spec"]["ingress"][1];
  EXPECT_EQ(rule["ports"][0]["port"], "rpc");
  ASSERT_EQ(rule["from"].size(), 2u);
  EXPECT_FALSE(rule["from"][0].contains("namespaceSelector")) << "brokers are in the cluster's namespace";
  EXPECT_EQ(rule["from"][1]["namespaceSelector"], Json({{"matchLabels", {{"kubernetes.io/metadata.name", "ops"}}}}));
}

TEST(Desired, companions_of_the_set_have_the_users_labels_or_are_left_out) {
  const auto made = [](const std::string& companion) {
    std::map<std::string, kube::Object> found;
    const std::string members = "podMonitor: C, podDisruptionBudget: C, networkPolicy: C";
    std::string spec = "{replicas: 3, " + members + "}";
    for (size_t at = spec.find(": C"); at != std::string::npos; at = spec.find(": C"))
      spec.replace(at + 2, 1, companion);
    for (const kube::Object& object : objects_of(cluster(spec), {}, "id")) found.emplace(object.kind(), object);
    return found;
  };
  const auto labelled = made("{labels: {release: prometheus, millrace.dev/cluster: other}}");
  const auto without = made("{enabled: false}");
  for (const char* kind : {"PodMonitor", "PodDisruptionBudget", "NetworkPolicy"}) {
    ASSERT_TRUE(labelled.contains(kind));
    EXPECT_EQ(labelled.at(kind).label("release"), "prometheus") << kind;
    EXPECT_EQ(labelled.at(kind).label(kClusterLabel), "orders") << "the operator finds its objects by this label";
    EXPECT_FALSE(without.contains(kind));
  }
  EXPECT_TRUE(without.contains("StatefulSet"));
}

TEST(Desired, pods_have_the_operators_pull_secrets_and_those_of_the_users_template) {
  const std::string spec = "{template: {pod: {spec: {imagePullSecrets: [{name: mine}]}}}}";
  const Json set = stateful_set(cluster(spec), {.image_pull_secrets = {"a", "b"}}, "id").json();
  EXPECT_EQ(set["spec"]["template"]["spec"]["imagePullSecrets"],
            Json::array({{{"name", "a"}}, {{"name", "b"}}, {{"name", "mine"}}}));
  EXPECT_FALSE(set_of("{}")["spec"]["template"]["spec"].contains("imagePullSecrets"));
}

}  // namespace
}  // namespace millrace::desired
