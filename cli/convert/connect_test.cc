#include "cli/convert/convert_test_support.h"

namespace millrace::convert {
namespace {

// A KafkaConnect in the namespace `old`, with `more` fields in its spec.
std::string old_workers(const std::string& more, const std::string& address = "orders-kafka-bootstrap:9092") {
  return "---\napiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaConnect\nmetadata: {name: etl, namespace: old, "
         "annotations: {strimzi.io/use-connector-resources: 'true'}}\nspec: {bootstrapServers: '" +
         address + "', " + more + "}\n";
}

std::string old_connector(const std::string& more, const std::string& metadata = "namespace: old") {
  return "---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaConnector\nmetadata: {name: shop, labels: "
         "{strimzi.io/cluster: etl}, " +
         metadata + "}\nspec: {class: Shop, " + more + "}\n";
}

Json spec_of_kind(const Converted& result, const std::string& kind) {
  for (const api::Manifest& one : result.manifests) {
    if (one.object.kind() == kind) return one.object.json()["spec"];
  }
  return nullptr;
}

const std::string kProviders = R"(config: {config.providers: 'k8s, directory,env,file,vault',
    config.providers.k8s.class: io.strimzi.kafka.KubernetesSecretConfigProvider,
    config.providers.directory.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider,
    config.providers.env.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider,
    config.providers.file.class: org.apache.kafka.common.config.provider.FileConfigProvider,
    config.providers.vault.class: com.example.Vault},
  externalConfiguration: {env: [{name: OLD, valueFrom: {secretKeyRef: {name: db, key: pw}}}],
    volumes: [{name: ext, secret: {secretName: db, items: [{key: pw, path: renamed}]}}]},
  template: {pod: {volumes: [{name: v, secret: {secretName: db}}, {name: m, configMap: {name: db}}]},
    connectContainer: {
      env: [{name: NEW, valueFrom: {secretKeyRef: {name: db, key: pw}}}, {name: TEXT, value: hunter2}],
      volumeMounts: [{name: v, mountPath: /mnt/v/}, {name: m, mountPath: /mnt/m},
                     {name: v, mountPath: /mnt/sub, subPath: a}]}})";

TEST(Workers, get_the_defaults_of_strimzi) {
  EXPECT_EQ(spec_of(converted(old_workers(""))), Json::parse(R"({"clusterRef": {"name": "orders"}, "replicas": 3,
    "groupId": "connect-cluster", "configStorageTopic": "connect-cluster-configs",
    "offsetStorageTopic": "connect-cluster-offsets", "statusStorageTopic": "connect-cluster-status"})"));
}

TEST(Workers, keep_their_group_and_the_properties_that_they_may_set) {
  const Converted result = converted(old_workers(R"(replicas: 0, offsetStorageTopic: o, novelty: 1,
    config: {group.id: 7, offset.storage.topic: x, config.storage.topic: c, value.converter: Avro,
             producer.sasl.jaas.config: hunter2, consumer.interceptor.classes: Spy})"));
  EXPECT_EQ(spec_of(result), Json::parse(R"({"clusterRef": {"name": "orders"}, "replicas": 0, "groupId": "7",
    "configStorageTopic": "c", "offsetStorageTopic": "o", "statusStorageTopic": "connect-cluster-status",
    "config": {"value.converter": "Avro"}})"));
  for (const char* const lost : {"offset.storage.topic", "jaas.config", "interceptor.classes", "spec.novelty"}) {
    EXPECT_TRUE(has_note(result, lost)) << lost;
  }
  EXPECT_FALSE(has_note(result, "hunter2"));
}

TEST(Workers, find_their_cluster_by_its_services) {
  for (const char* const address : {"my-kafka-kafka-bootstrap:9092", "SSL://my-kafka-kafka-bootstrap.old.svc:9093",
                                    "my-kafka-kafka-tls-bootstrap.old:1", "p-0.my-kafka-kafka-brokers:1, p-1.x:1"}) {
    EXPECT_EQ(spec_of(converted(old_workers("", address)))["clusterRef"].dump(), R"({"name":"my-kafka"})") << address;
  }
  EXPECT_EQ(spec_of(converted(old_workers("", "a-kafka-bootstrap.far.svc.cluster.local:1")))["clusterRef"]["namespace"],
            "far");
  for (const char* const address : {"", "b-1.example.com:9092", "orders-kafka-bootstrap.example.com:443"}) {
    const std::string text = old_workers("", address) + old_connector("");
    EXPECT_NE(refusal(text).find("names no Service of a Kafka"), std::string::npos) << address;
    EXPECT_EQ(converted(kafka_with(kPlain) + text).manifests.size(), 1u);
  }
}

TEST(Workers, log_in_as_the_same_user) {
  EXPECT_EQ(spec_of(converted(old_workers("authentication: {type: scram-sha-512, username: u}")))["userRef"]["name"],
            "u");
  const Converted certified =
      converted(old_workers("authentication: {type: tls, certificateAndKey: {secretName: k-etl}}") + R"(---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: etl, namespace: old, labels: {strimzi.io/cluster: orders}}
spec: {authentication: {type: tls}}
status: {secret: k-etl}
)");
  EXPECT_EQ(spec_of_kind(certified, "KafkaConnect")["userRef"]["name"], "etl");
  const Converted custom = converted(old_workers("authentication: {type: custom, config: {a: hunter2}}"));
  EXPECT_FALSE(spec_of(custom).contains("userRef"));
  EXPECT_TRUE(has_note(custom, "name it in spec.userRef"));
  EXPECT_FALSE(has_note(custom, "hunter2"));
}

TEST(Workers, keep_their_plugins) {
  const Converted result = converted(old_workers(R"(image: base,
    plugins: [{name: a-b, artifacts: [{type: image, reference: one, pullPolicy: Always}]}],
    build: {output: {type: docker, image: built}, plugins: [{name: a_b}]})"));
  EXPECT_EQ(spec_of(result)["plugins"], Json::parse(R"([{"name": "a-b", "image": "one", "pullPolicy": "Always"},
    {"name": "a-b-2", "image": "built", "path": "/opt/kafka/plugins/a_b"}])"));
  EXPECT_TRUE(has_note(result, "spec.build: Millrace builds no images"));
  EXPECT_TRUE(has_note(result, "spec.image:"));
}

TEST(Workers, keep_their_java_options_and_log_levels) {
  const Converted result = converted(old_workers(R"(
    jvmOptions: {-Xmx: 1g, -XX: {A: 'false', B: 2, UnlockDiagnosticVMOptions: true},
                 javaSystemProperties: [{name: a, value: b}, {name: pw, value: hunter2 too}]},
    logging: {type: inline, loggers: {log4j.rootLogger: 'warn, CONSOLE', log4j.logger.a.b: OFF,
              logger.d.name: io.debezium, logger.d.level: DEBUG, logger.nameless.level: INFO}})"));
  EXPECT_EQ(spec_of(result)["jvmOptions"],
            Json::parse(R"(["-Xmx1g", "-XX:+UnlockDiagnosticVMOptions", "-XX:-A", "-XX:B=2", "-Da=b"])"));
  EXPECT_EQ(spec_of(result)["logging"],
            Json::parse(R"({"level": "WARN", "loggers": {"a.b": "OFF", "io.debezium": "DEBUG"}})"));
  EXPECT_TRUE(has_note(result, "javaSystemProperties.pw"));
  EXPECT_TRUE(has_note(result, "logger.nameless.level"));
  EXPECT_FALSE(has_note(result, "hunter2"));
}

TEST(Workers, keep_their_volumes_and_variables_apart_from_those_of_the_operator) {
  const Converted result = converted(old_workers(R"(template: {
    pod: {priorityClassName: high, volumes: [{name: config, secret: {secretName: s}}]},
    connectContainer: {env: [{name: TZ, value: UTC}, {name: KAFKA_OPTS, value: -Da=b}],
      volumeMounts: [{name: config, mountPath: /mnt/a}, {name: config, mountPath: /mnt/secrets/s},
                     {name: config, mountPath: /mnt/secrets}]}})"));
  EXPECT_EQ(spec_of(result)["template"]["pod"]["spec"], Json::parse(R"({"priorityClassName": "high",
    "volumes": [{"name": "own-config", "secret": {"secretName": "s"}}],
    "containers": [{"name": "connect", "env": [{"name": "TZ", "value": "UTC"}],
                    "volumeMounts": [{"name": "own-config", "mountPath": "/mnt/a"}]}]})"));
  EXPECT_EQ(spec_of(result)["secrets"].dump(), R"([{"name":"s"}])");
  EXPECT_TRUE(has_note(result, "mount them elsewhere"));
  EXPECT_TRUE(has_note(result, "KAFKA_OPTS"));
}

TEST(Connectors, keep_their_name_and_behaviour) {
  const Converted result =
      converted(old_connector("tasksMax: 2, version: '1.0', pause: true, config: {name: other, tasks.max: 9, size: 5, "
                              "db.bootstrap.servers: a}"));
  EXPECT_EQ(spec_of(result), Json::parse(R"({"connectRef": {"name": "etl"}, "class": "Shop", "tasksMax": 2,
    "version": "1.0", "state": "paused", "autoRestart": {"enabled": false},
    "config": {"size": 5, "db.bootstrap.servers": "a"}})"));
  EXPECT_EQ(result.manifests.at(0).object.name(), "shop");
  EXPECT_TRUE(has_note(result, "only metadata.name sets"));
  EXPECT_TRUE(has_note(result, "the address is unchanged"));
  EXPECT_EQ(spec_of(converted(old_connector("pause: true, state: running")))["state"], "running");
  EXPECT_FALSE(spec_of(converted(old_connector("autoRestart: {}"))).contains("autoRestart"));
  const Converted paused = converted(old_connector("", "annotations: {strimzi.io/pause-reconciliation: 'true'}"));
  EXPECT_EQ(paused.manifests.at(0).object.annotation("millrace.dev/paused"), "true");
}

TEST(Connectors, that_strimzi_does_not_run_on_the_workers_are_left_out) {
  std::string text = old_workers("") + old_connector("");
  const Converted ignored = converted(text.replace(text.find("true"), 4, "false"));
  EXPECT_EQ(ignored.manifests.size(), 1u);
  EXPECT_TRUE(has_note(ignored, "KafkaConnector shop: Strimzi's operator ignores it"));

  const auto moved = api::read_documents("in", old_workers("") + old_connector(""));
  const Result<Converted> foreign = convert({{moved->at(0).object, "in", 1, "a"}, {moved->at(1).object, "in", 2, "b"}});
  EXPECT_EQ(foreign->manifests.size(), 1u);
  EXPECT_TRUE(has_note(*foreign, "is in another namespace"));
}

TEST(Connectors, read_the_same_keys_of_secrets) {
  for (const std::string old : {"k8s:old/db:pw", "k8s:db:pw", "strimzisecrets:db:pw", "directory:/mnt/v:pw", "env:OLD",
                                "env:NEW", "directory:/opt/kafka/external-configuration/ext:renamed"}) {
    const Converted result =
        converted(old_workers(kProviders) + old_connector("config: {a: '${topic}/${" + old + "}@${date:now}${'}"));
    EXPECT_EQ(spec_of_kind(result, "KafkaConnector")["config"]["a"],
              "${topic}/${dir:/mnt/secrets/db:pw}@${date:now}${");
    EXPECT_FALSE(spec_of_kind(result, "KafkaConnector").contains("state")) << old;
    EXPECT_EQ(spec_of_kind(result, "KafkaConnect")["secrets"].dump(), R"([{"name":"db"}])") << old;
  }
}

TEST(Connectors, are_stopped_if_a_placeholder_has_no_equivalent) {
  for (const std::string old :
       {"k8s:far/db:pw", "k8s:db:*.crt", "k8s:pw", "directory:/mnt/m:pw", "directory:/mnt/sub:pw",
        "directory:/opt/kafka/external-configuration/ext:pw", "env:TEXT", "file:/mnt/v/a.properties:pw", "vault:a:b"}) {
    const std::string value = "hunter2${" + old + "}";
    const Converted result = converted(old_workers(kProviders) + old_connector("config: {a: '" + value + "'}"));
    EXPECT_EQ(spec_of_kind(result, "KafkaConnector")["config"]["a"], value);
    EXPECT_EQ(spec_of_kind(result, "KafkaConnector")["state"], "stopped") << old;
    EXPECT_FALSE(spec_of_kind(result, "KafkaConnect").contains("secrets")) << old;
    EXPECT_TRUE(has_note(result, "spec.config.a: its placeholder")) << old;
    EXPECT_FALSE(has_note(result, "hunter2")) << old;
  }
  EXPECT_EQ(spec_of(converted(old_connector("config: {a: '${secrets:db:pw}'}")))["state"], "stopped");
}

TEST(Connectors, and_workers_with_wrong_types_are_refused_without_their_values) {
  for (const std::string& text :
       {old_connector("config: {a: [hunter2]}"), old_connector("config: pw=hunter2"), old_workers("config: [hunter2]"),
        old_workers("externalConfiguration: {env: {PW: hunter2}}")}) {
    EXPECT_NE(refusal(text).find(" at spec."), std::string::npos) << text;
    EXPECT_EQ(refusal(text).find("hunter2"), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace millrace::convert
