#include "cli/convert/convert_test_support.h"

namespace millrace::convert {
namespace {

std::string pool(const std::string& name, const std::string& spec) {
  return "---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaNodePool\nmetadata: {name: " + name +
         ", labels: {strimzi.io/cluster: shop}}\nspec: " + spec + "\n";
}
const std::string kShop =
    "apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: shop}\nspec:\n  kafka:\n" + kPlain;

TEST(Clusters, pools_with_brokers_are_added_up_and_controllers_are_not_needed) {
  const Converted result =
      converted(kShop + pool("controllers", "{replicas: 3, roles: [controller], storage: {type: ephemeral}}") +
                pool("small", "{replicas: 2, roles: [broker], storage: {type: persistent-claim, size: 1Gi}}") +
                pool("large",
                     "{replicas: 3, roles: [controller, broker], storage: {type: persistent-claim, size: 1Ti}, "
                     "resources: {requests: {memory: 8Gi}}}"));
  EXPECT_EQ(spec_of(result), Json::parse(R"({"replicas": 5, "storage": {"type": "persistent-claim", "size": "1Ti"},
      "resources": {"requests": {"memory": "8Gi"}},
      "listeners": [{"name": "plain", "port": 9092, "type": "internal"}]})"));
  EXPECT_TRUE(has_note(result, "KafkaNodePool small: all brokers of a KafkaCluster are alike"));
  EXPECT_TRUE(has_note(result, "KafkaNodePool: not needed: controllers"));
}

TEST(Clusters, of_the_time_of_zookeeper_have_their_brokers_in_the_kafka) {
  const Converted result = converted(R"(apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: old}
spec:
  kafka:
    version: 3.9.0
    replicas: 3
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
    storage: {type: persistent-claim, size: 10Gi}
    resources: {limits: {cpu: 2}}
    rack: {topologyKey: topology.kubernetes.io/zone}
    jvmOptions: {-Xmx: 4g}
    metricsConfig: {type: jmxPrometheusExporter}
    config: {log.message.format.version: "3.9", log.retention.hours: 72, principal.builder.class: X, num.partitons: 3}
  zookeeper: {replicas: 3, storage: {type: ephemeral}}
  entityOperator: {topicOperator: {}}
  maintenanceTimeWindows: ["* * 0-1 ? * SUN *"]
)");
  EXPECT_EQ(spec_of(result), Json::parse(R"({"replicas": 3, "storage": {"type": "persistent-claim", "size": "10Gi"},
      "resources": {"limits": {"cpu": 2}}, "rack": {"topologyKey": "topology.kubernetes.io/zone"},
      "metrics": {"strimziCompatible": true}, "config": {"log.retention.hours": 72},
      "listeners": [{"name": "plain", "port": 9092, "type": "internal"}]})"));
  EXPECT_TRUE(has_note(result, "have no effect on Millrace's brokers: log.message.format.version"));
  EXPECT_TRUE(has_note(result, "spec.kafka.config: principal.builder.class"));
  EXPECT_TRUE(has_note(result, "did you mean num.partitions?"));
  EXPECT_TRUE(has_note(result, "spec.maintenanceTimeWindows: set spec.maintenanceWindows"));
  EXPECT_TRUE(has_note(result,
                       "Kafka: not needed: spec.entityOperator, spec.kafka.jvmOptions, spec.kafka.version, "
                       "spec.zookeeper"));
}

TEST(Clusters, a_pod_template_is_carried_over_except_for_what_selects_strimzis_pods) {
  const Converted result = converted(kafka_with(kPlain + R"(    template:
      pod:
        metadata: {labels: {team: shop, strimzi.io/kind: Kafka}}
        tolerations: [{key: dedicated, operator: Exists}]
        affinity:
          nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: []}}
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {strimzi.io/cluster: orders}}}
)"));
  EXPECT_EQ(spec_of(result)["template"], Json::parse(R"({"pod": {"metadata": {"labels": {"team": "shop"}}, "spec": {
      "tolerations": [{"key": "dedicated", "operator": "Exists"}],
      "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": []}}}}}})"));
  EXPECT_TRUE(
      has_note(result, "spec.kafka.template.pod.affinity.podAntiAffinity: it selects pods by labels of Strimzi"));
}

TEST(Clusters, no_field_disappears_without_a_note) {
  const Converted result = converted(kafka_with(kPlain + "    novelty: {a: 1}\n"));
  EXPECT_TRUE(has_note(result, "spec.kafka.novelty: millrace convert does not know this field"));
}

TEST(Objects, from_a_cluster_keep_what_the_user_wrote) {
  const Converted result = converted(R"(apiVersion: v1
kind: List
metadata: {resourceVersion: ""}
items:
- apiVersion: kafka.strimzi.io/v1beta2
  kind: KafkaTopic
  metadata:
    name: invoices
    namespace: shop
    uid: 5d3c
    resourceVersion: "17"
    generation: 2
    creationTimestamp: "2026-01-01T00:00:00Z"
    finalizers: [strimzi.io/topic-operator]
    managedFields: [{manager: kubectl}]
    labels: {strimzi.io/cluster: orders, team: billing, app.kubernetes.io/instance: argo-app}
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: "{}"
      argocd.argoproj.io/tracking-id: x
      note: "0123"
      flag: "yes"
      hash: "a # b"
      lines: "one\ntwo"
  spec: {topicName: Invoices.All, partitions: 6, replicas: 3, config: {retention.ms: 604800000, preallocate: false, cleanup.policy: "compact"}}
  status: {observedGeneration: 2}
)");
  ASSERT_EQ(result.manifests.size(), 1u);
  const Json expected = Json::parse(R"({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic",
      "metadata": {"name": "invoices", "namespace": "shop", "labels": {"team": "billing"},
                   "annotations": {"note": "0123", "flag": "yes", "hash": "a # b", "lines": "one\ntwo"}},
      "spec": {"clusterRef": {"name": "orders"}, "topicName": "Invoices.All", "partitions": 6, "replicas": 3,
               "config": {"retention.ms": 604800000, "preallocate": false, "cleanup.policy": "compact"}}})");
  EXPECT_EQ(result.manifests[0].object.json(), expected);
  const auto written = api::read_yaml("out", api::to_yaml(result.manifests[0].object.json()));
  EXPECT_EQ(written->front().object.json(), expected) << "text stays text in the file, too";
  EXPECT_TRUE(result.notes.empty());
}

TEST(Topics, that_strimzi_or_the_brokers_look_after_are_left_out) {
  const auto topic = [](const std::string& name, const std::string& metadata) {
    return "---\napiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nmetadata: {name: " + name + metadata +
           "}\nspec: {partitions: 1}\n";
  };
  const std::string label = ", labels: {strimzi.io/cluster: orders}";
  const Converted result = converted(topic("a", label) + topic("b", "") +
                                     topic("c", label + ", annotations: {strimzi.io/managed: 'false'}") +
                                     topic("strimzi.cruisecontrol.metrics", label));
  ASSERT_EQ(result.manifests.size(), 1u);
  EXPECT_TRUE(has_note(result, "KafkaTopic b: metadata.labels: Strimzi's operator ignores"));
  EXPECT_TRUE(has_note(result, "KafkaTopic c: metadata.annotations: Strimzi's operator does not manage"));
  EXPECT_TRUE(has_note(result, "KafkaTopic: not needed: strimzi.cruisecontrol.metrics"));
}

TEST(Topics, of_a_cluster_that_is_converted_too_belong_to_it_in_its_namespace) {
  const Converted result = converted(R"(apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: orders, namespace: kafka}
spec:
  kafka: {replicas: 1, storage: {type: ephemeral}, config: {num.partitions: 12},
          listeners: [{name: plain, port: 9092, type: internal, tls: false}]}
  entityOperator: {topicOperator: {watchedNamespace: apps}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: t, namespace: apps, labels: {strimzi.io/cluster: orders}}
spec: {}
)");
  ASSERT_EQ(result.manifests.size(), 2u);
  EXPECT_EQ(result.manifests[0].object.json()["spec"]["topicNamespaces"], Json::array({"apps"}));
  EXPECT_EQ(result.manifests[1].object.json()["spec"],
            Json::parse(R"({"clusterRef": {"name": "orders", "namespace": "kafka"}, "partitions": 12})"))
      << "Kafka's brokers would have chosen 12 partitions";
}

TEST(Input, that_cannot_be_converted_is_refused_with_its_place) {
  const std::string topic =
      "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {name: t, labels: {strimzi.io/cluster: a}}\n";
  const std::pair<std::string, std::string> cases[] = {
      {kShop, "in.yaml:2: Kafka shop has no brokers: add the manifests of its KafkaNodePools"},
      {kShop + pool("c", "{replicas: 1, roles: [controller], storage: {type: ephemeral}}"),
       "in.yaml:2: Kafka shop has no KafkaNodePool with the role broker"},
      {kShop + pool("c", "{roles: [broker], storage: {type: ephemeral}}"),
       "in.yaml:2: Kafka shop has KafkaNodePool c without spec.replicas"},
      {topic + "spec: {partitions: many}\n",
       "in.yaml:2: KafkaTopic t does not become a valid KafkaTopic: spec.partitions must be an integer"},
      {topic + "---\n" + topic, "in.yaml:6: KafkaTopic t is a duplicate; the first one is at in.yaml:2"},
      {"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n", "there is nothing to convert"},
      {"apiVersion: kafka.strimzi.io/v1beta1\nkind: Kafka\nmetadata: {name: a}\nspec: {kafka: {replicas: 1, storage: "
       "{type: ephemeral}, listeners: {plain: {}}}}\n",
       "spec.listeners must be an array"},
      {"apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: a}\n", "Kafka a has no spec.kafka"},
      {"apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: 5\nspec: {kafka: {replicas: x, storage: 7}}\n",
       "has no metadata.name"},
  };
  for (const auto& [text, words] : cases) {
    EXPECT_NE(refusal(text).find(words), std::string::npos) << refusal(text) << "\nlacks: " << words;
  }
}

TEST(Input, of_other_kinds_is_named) {
  const Converted result = converted(kafka_with(kPlain) +
                                     "---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaBridge\nmetadata: {name: c}\n"
                                     "---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaRebalance\nmetadata: {name: r}\n"
                                     "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: m}\n" +
                                     pool("stray", "{replicas: 1, roles: [broker], storage: {type: ephemeral}}"));
  EXPECT_TRUE(has_note(result, "KafkaBridge c: Strimzi's operator can go on running it"));
  EXPECT_TRUE(has_note(result, "KafkaRebalance: not needed: r"));
  EXPECT_TRUE(has_note(result, "KafkaNodePool stray: its Kafka is not in the input"));
  EXPECT_TRUE(has_note(result, "Objects that are not Strimzi's, left out: 1"));
}

TEST(Clusters, keep_their_certificate_their_ingresses_their_authority_and_their_oauth_listener) {
  const Converted result = converted(kafka_with(R"(    listeners:
    - name: out
      port: 9094
      type: ingress
      tls: true
      authentication: {type: tls}
      configuration:
        class: nginx
        brokerCertChainAndKey: {secretName: own, certificate: chain.pem, key: key.pem}
        bootstrap: {host: k.example.com, alternativeNames: [e.example.com], annotations: {a: b}}
        hostTemplate: "b{nodeId}.example.com"
    - name: apps
      port: 9095
      type: internal
      tls: true
      authentication: {type: oauth, validIssuerUri: i, jwksEndpointUri: "https://h/k", checkAudience: true, clientId: kafka}
    - name: picky
      port: 9096
      type: internal
      tls: true
      authentication: {type: oauth, validIssuerUri: i, jwksEndpointUri: "https://h/k", customClaimCheck: "@.a == 1"}
  clientsCa: {generateCertificateAuthority: false}
)"));
  const Json listeners = spec_of(result)["listeners"];
  EXPECT_EQ(listeners[0]["ingress"], Json::parse(R"({"className": "nginx"})"));
  EXPECT_EQ(listeners[0]["bootstrap"]["annotations"]["a"], "b");
  EXPECT_EQ(listeners[0]["certificate"], Json::parse(R"({"secretRef": {"name": "own"}, "certificateFile": "chain.pem",
                                                         "keyFile": "key.pem", "dnsNames": ["e.example.com"]})"));
  EXPECT_EQ(listeners[0]["authentication"][0]["caSecretRef"]["name"], "orders-clients-ca-cert");
  EXPECT_EQ(listeners[1]["authentication"][0]["oauth"],
            Json::parse(R"({"issuer": "i", "jwksURL": "https://h/k", "audiences": ["kafka"]})"));
  EXPECT_EQ(listeners[2]["authentication"][0]["type"], "scram-sha-512")
      << "without its check, more tokens would log in";
  EXPECT_TRUE(has_note(result, "customClaimCheck"));
}

}  // namespace
}  // namespace millrace::convert
