#include <algorithm>

#include <gtest/gtest.h>
#include <openssl/pkcs12.h>

#include "broker/tls/openssl.h"
#include "broker/tls/stores.h"
#include "operator/api/kafka_user.h"
#include "operator/connect/workers/login.h"
#include "operator/connect/workers/plugins.h"
#include "operator/connect/workers/rest_keys.h"
#include "operator/connect/workers/workers_test_support.h"
#include "operator/desired/authorities.h"
#include "operator/desired/user_secret.h"

namespace millrace::kafka_connect {

namespace {

TEST_F(WorkersTest, names_are_recorded_before_anything_is_created_and_an_idle_pass_writes_nothing) {
  ASSERT_TRUE(pass().has_value());
  EXPECT_EQ(get("KafkaConnect", "etl").text_at({"status", "offsetStorageTopic"}), "a.etl.connect-offsets");
  EXPECT_EQ(get("StatefulSet", "etl-connect").uid(), "");
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_EQ(get("KafkaConnect", "etl").text_at({"status", "selector"}), "millrace.dev/connect=etl");
  const int64_t writes = client_.writes();
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_EQ(client_.writes(), writes);
}

TEST_F(WorkersTest, a_pod_has_no_token_and_only_the_listed_secrets) {
  secrets_["db"] = {{"password", "hunter22"}};
  settings_.defaults.assigns_ids = true;
  specify(
      R"(secrets: [{name: db}], jvmOptions: ['-Da=$(B)'], config: {text: "ü\ngroup.id=x"}, template: {pod: {metadata: {labels: {millrace.dev/connect: other}}}})");
  ASSERT_TRUE(reaches("Ready"));
  const Json spec = pod(0).json()["spec"];
  Words mounted;
  for (const Json& volume : spec["volumes"]) {
    if (!volume.contains("emptyDir")) mounted.push_back(volume.at("secret").at("secretName"));
  }
  EXPECT_EQ(mounted, (Words{"etl-connect-config", "db"}));
  EXPECT_EQ(spec["automountServiceAccountToken"].dump(), "false");
  EXPECT_FALSE(spec["securityContext"].contains("runAsUser"));
  EXPECT_PRED2(has, spec.dump(), R"x("-Xmx460m","-Da=$$(B)")x");
  for (const char* const line :
       {"allowed.paths=/mnt/secrets\n", "ssl.client.auth=required\n", "override.policy=Allowlist\n",
        "rebalance.max.delay.ms=0\n", "consumer.session.timeout.ms=10000\n", "text=\\u00fc\\ngroup.id=x\n"}) {
    EXPECT_PRED2(has, file(), line);
  }
}

TEST_F(WorkersTest, workers_wait_for_the_replicas_a_restore_a_promotion_and_fit_topics) {
  put("KafkaCluster", "k", "status: {readyReplicas: 2}");
  ASSERT_TRUE(reaches("WaitingForCluster"));
  put("KafkaCluster", "k", "status: {readyReplicas: 3, restore: {stage: Creating}}");
  ASSERT_TRUE(reaches("ClusterRestoring"));
  put("KafkaCluster", "k", "status: {restore: {stage: Completed}}");
  put("KafkaMirror", "m",
      "spec: {clusterRef: {name: k}, source: {bootstrapServers: 's:9092'}, topics: {pattern: '.*'}}");
  ASSERT_TRUE(reaches("Standby"));
  put("KafkaMirror", "m", "status: {promotedTopics: 3}");
  facts_.topic_problem = "3 partitions";
  ASSERT_TRUE(reaches("InvalidTopic"));
  EXPECT_EQ(starts_, "");
  facts_ = {};
  EXPECT_TRUE(reaches("Ready"));
}

TEST_F(WorkersTest, workers_that_do_not_start_are_stalled_but_not_right_after_an_outage) {
  fate_ = [this](int64_t) {
    return "containerStatuses: [{name: connect, state: {running: {startedAt: " + now_text() + "}}}]";
  };
  run_minutes(3);
  set_available(false);
  run_minutes(12);
  set_available(true);
  run_minutes(9);
  EXPECT_EQ(condition("Stalled", "status"), "");
  run_minutes(2);
  EXPECT_EQ(condition("Stalled", "reason"), "WaitingForWorkers");
}

TEST_F(WorkersTest, a_pod_that_cannot_be_created_stalls_the_workers_after_five_minutes_of_its_own) {
  ASSERT_TRUE(reaches("Ready"));
  remove("Pod", pod_name(1));
  const auto stalled_after = [&](int minutes) {
    clock_.advance(std::chrono::minutes(minutes));
    EXPECT_TRUE(pass().has_value());
    return condition("Stalled", "message");
  };
  EXPECT_EQ(stalled_after(0), "");
  EXPECT_EQ(stalled_after(6), "");
  put("Event", "e", "reason: FailedCreate, note: exceeded quota, regarding: {kind: StatefulSet, name: etl-connect}");
  EXPECT_EQ(stalled_after(0), "");
  EXPECT_EQ(stalled_after(4), "");
  EXPECT_PRED2(has, stalled_after(1), "exceeded quota");
}

TEST_F(WorkersTest, objects_of_others_are_left_alone) {
  for (const std::string kind : {"NetworkPolicy", "Service", "ConfigMap"}) {
    put(kind, "etl-connect", "metadata: {labels: {app: other}}");
    const std::string version = get(kind, "etl-connect").resource_version();
    ASSERT_TRUE(reaches("ObjectTaken"));
    EXPECT_PRED2(has, message(), kind);
    EXPECT_EQ(get(kind, "etl-connect").resource_version(), version);
    remove(kind, "etl-connect");
  }
  EXPECT_EQ(starts_, "");
}

TEST_F(WorkersTest, the_loser_of_a_race_for_a_name_stops_its_workers) {
  put("KafkaConnect", "old", "spec: {clusterRef: {name: k}}");
  remove("KafkaConnect", "etl");
  clock_.advance(std::chrono::minutes(1));
  specify("clusterRef: {name: k}, replicas: 2");
  ASSERT_TRUE(reaches("Ready"));
  put("KafkaConnect", "old", "status: {groupId: a.etl.connect}");
  ASSERT_TRUE(reaches("NameTaken"));
  EXPECT_EQ(pod(0).uid(), "");
  EXPECT_FALSE(get("KafkaConnect", "etl").has({"status", "groupId"}));
}

TEST_F(WorkersTest, a_fault_is_named_and_leaves_workers_running_until_the_user_stops_them) {
  ASSERT_TRUE(reaches("Ready"));
  const auto expect = [&](const char* fields, const char* reason, const char* cause) {
    specify(fields);
    EXPECT_TRUE(reaches(reason));
    EXPECT_PRED2(has, message(), cause);
  };
  expect("image: 'apache/kafka:4.1.0'", "UnsupportedVersion", "4.2");
  expect("config: {exactly.once.source.support: true}", "InvalidConfig", "must be enabled");
  expect("config: {producer.sasl.jaas.config: x}", "InvalidConfig", "producer.sasl.jaas.config");
  expect("logging: {loggers: {'<a>': INFO}}", "InvalidConfig", "<a>");
  expect("config: {'group.id ': x}", "InvalidConfig", "'group.id '");
  expect("secrets: [{name: etl-connect-config}]", "InvalidSpec", "own Secret");
  expect("secrets: null, userRef: {name: u}", "UserNotFound", "a/u");
  expect("secrets: [{name: gone}], userRef: null", "SecretNotFound", "gone");
  remove("KafkaCluster", "k");
  expect("", "ClusterNotFound", "a/k");
  EXPECT_EQ(starts_, "01");
  EXPECT_NE(pod(1).uid(), "");
  expect("replicas: 0", "ClusterNotFound", "a/k");
  EXPECT_EQ(pod(0).uid(), "");
  EXPECT_EQ(get("KafkaConnect", "etl").text_at({"status", "groupId"}), "a.etl.connect");
}

// Its author chooses how long it takes to open such a store.
TEST(WorkersKeys, pkcs12_in_a_secret_that_a_team_can_write_is_not_opened) {
  constexpr Timestamp kNowMs = 1'800'000'000'000;
  RestKeys keys = renewed_keys({}, "a.svc", kNowMs).value();
  const tls::Owned<PKCS12, PKCS12_free> store(PKCS12_create(
      "", "rest", tls::key_in(keys.key).get(), tls::certificate_in(keys.certificate).get(), nullptr, 0, 0, 0, 0, 0));
  std::string bytes(static_cast<size_t>(i2d_PKCS12(store.get(), nullptr)), '\0');
  unsigned char* end = tls::writable_octets(bytes);
  i2d_PKCS12(store.get(), &end);
  EXPECT_TRUE(tls::read_keystore(bytes));
  EXPECT_FALSE(desired::pair_in(bytes));
  EXPECT_EQ(renewed_keys(keys, "a.svc", kNowMs).value().key, keys.key);
  keys.key = bytes;
  EXPECT_NE(renewed_keys(keys, "a.svc", kNowMs).value().certificate, keys.certificate);
}

TEST_F(WorkersTest, workers_get_no_login_as_a_user_of_another_team) {
  put("KafkaCluster", "k",
      "spec: {listeners: [{name: plain, tls: true, authentication: [{type: scram-sha-512}]}], userNamespaces: [a], "
      "namespacePrefixes: [{namespace: a, prefixes: [a.]}]}");
  Json elsewhere = get("KafkaCluster", "k").json();
  elsewhere["metadata"]["namespace"] = "kafka";
  specify("userRef: {name: u}");
  const auto reason_for = [&](const std::string& name) {
    put("KafkaUser", "u",
        "spec: {clusterRef: {name: k, namespace: kafka}, authentication: [{type: scram-sha-512}], username: " + name +
            "}");
    const api::KafkaConnect connect = api::KafkaConnect::from(get("KafkaConnect", "etl")).value();
    const api::KafkaCluster cluster = api::KafkaCluster::from(kube::Object(elsewhere)).value();
    return read_worker_login(client_, connect, cluster, false).value().fault.value_or(plan::Condition()).reason;
  };
  EXPECT_EQ(reason_for("a.app"), "WaitingForUser");
  EXPECT_EQ(reason_for("bank.app"), "UserNotUsable");
}

TEST_F(WorkersTest, all_clients_get_the_login_and_a_new_authority_restarts_the_workers) {
  put("KafkaCluster", "k", "spec: {listeners: [{name: plain, tls: true, authentication: [{type: scram-sha-512}]}]}");
  ASSERT_TRUE(reaches("UserRequired"));
  specify("userRef: {name: u}");
  put("KafkaUser", "u", "spec: {clusterRef: {name: other}, authentication: [{type: scram-sha-512}]}");
  ASSERT_TRUE(reaches("UserNotUsable"));
  put("KafkaUser", "u", "spec: {clusterRef: {name: k}}");
  ASSERT_TRUE(reaches("WaitingForUser"));
  const api::KafkaUser user = *api::KafkaUser::from(get("KafkaUser", "u"));
  for (const char* const authority : {"first", "second\nline"}) {
    const desired::SecretData data =
        desired::user_data(user, *api::KafkaCluster::from(get("KafkaCluster", "k")), {"hunter\\ü", {}}, authority);
    merge("Secret", user.secret_name, desired::user_secret(user, data, {}).json());
    ASSERT_TRUE(reaches("Ready"));
  }
  EXPECT_EQ(starts_, "0110");
  for (const std::string client : {"\n", "\nproducer.", "\nconsumer.", "\nadmin."}) {
    EXPECT_PRED2(has, file(), client + "ssl.truststore.certificates=second\\nline\n");
    EXPECT_PRED2(has, file(), client + "sasl.jaas.config=");
  }
  EXPECT_PRED2(has, file(), "password=\\\"hunter\\\\\\\\\\u00fc\\\";");
  EXPECT_FALSE(has(pod(0).to_text() + get("ConfigMap", "etl-connect").to_text(), "hunter"));
}

TEST_F(WorkersTest, a_lost_damaged_or_expiring_key_is_replaced) {
  specify("replicas: 1");
  std::string last;
  const auto expect_new_key = [&] {
    EXPECT_TRUE(reaches("Ready"));
    EXPECT_NE(file(0, "rest.p12"), last);
    last = file(0, "rest.p12");
  };
  expect_new_key();
  remove("Secret", "etl-connect-config");
  expect_new_key();
  put("Secret", "etl-connect-config", "data: {rest.key: AAAA}");
  expect_new_key();
  clock_.advance(std::chrono::days(3630));
  expect_new_key();
}

TEST_F(WorkersTest, a_crash_is_rolled_back_and_secrets_still_reach_the_workers) {
  secrets_["db"] = {{"password", "hunter22"}};
  redactor_.add_secret("hunter22");
  specify("secrets: [{name: db}]");
  ASSERT_TRUE(reaches("Ready"));
  specify("config: {crash: x}");
  ASSERT_TRUE(reaches("RolledBack"));
  EXPECT_EQ(starts_, "0111");
  EXPECT_PRED2(has, message(), "exit code 2: a.ConfigException: bad ");
  EXPECT_FALSE(has(get("KafkaConnect", "etl").to_text() + get("ConfigMap", "etl-connect").to_text(), "hunter"));

  secrets_ = {{"other", {}}};
  specify("secrets: null");
  specify("secrets: [{name: other}]");
  ASSERT_TRUE(reaches("RolledBack"));
  EXPECT_EQ(starts_, "011110");
  EXPECT_FALSE(has(pod(0).to_text(), "/mnt/secrets/db"));
  EXPECT_EQ(events("RolledBack"), 1);

  specify("config: null");
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_EQ(starts_, "011110");
  EXPECT_EQ(desired::data_of(get("Secret", "etl-connect-config")).size(),
            7u);  // the keys, and the files of one template
}

TEST_F(WorkersTest, a_rollback_survives_a_lost_answer_to_any_write) {
  settings_.defaults.is_local = true;  // which has fewer objects
  settings_.kafka_home = "/kafka";
  ASSERT_TRUE(reaches("Ready"));
  for (int64_t write = 0; write < 12; ++write) {
    specify("config: {crash: " + std::to_string(write) + "}");
    starts_.clear();
    client_.fault_at_write(write, kube::FaultyClient::Fault::answer_is_lost);
    ASSERT_TRUE(reaches("RolledBack")) << write;
    EXPECT_EQ(starts_, "11") << write;
  }
}

TEST_F(WorkersTest, a_rollback_keeps_the_change_with_which_the_group_was_last_ready) {
  specify("replicas: 1");
  ASSERT_TRUE(reaches("Ready"));
  specify("config: {fine: x}");
  ASSERT_TRUE(reaches("Ready"));
  specify("config: {crash: x}");
  ASSERT_TRUE(reaches("RolledBack"));
  EXPECT_PRED2(has, file(), "fine=x");
}

TEST_F(WorkersTest, a_restart_waits_for_the_end_of_a_pause_and_for_the_budget) {
  ASSERT_TRUE(reaches("Ready"));
  put("KafkaConnect", "etl", "metadata: {annotations: {millrace.dev/restart: a, millrace.dev/paused: 'true'}}");
  ASSERT_TRUE(pass().has_value());
  EXPECT_EQ(condition("Progressing", "reason"), "Paused");
  EXPECT_EQ(get("StatefulSet", "etl-connect").generation(), 1);
  put("KafkaConnect", "etl", "metadata: {annotations: {millrace.dev/paused: null}}");
  client_.refuse_evictions("budget b");
  ASSERT_TRUE(reaches("RollingOut") && reaches("RollingOut"));
  EXPECT_PRED2(has, message(), "budget b");
  client_.refuse_evictions("");
  ASSERT_TRUE(reaches("Ready"));
  put("KafkaConnect", "etl", "metadata: {annotations: null}");
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_EQ(starts_, "0110");
}

TEST_F(WorkersTest, exactly_once_is_enabled_and_disabled_in_two_steps) {
  specify("rollout: {canarySeconds: 0}");
  ASSERT_TRUE(reaches("Ready"));
  std::string steps;
  fate_ = [&](int64_t ordinal) {
    const std::string text = file(ordinal), name = "exactly.once.source.support=";
    steps += text.at(text.find(name) + name.size());
    return "";
  };
  for (const char* const fields : {"config: {exactly.once.source.support: ENABLED}", "config: null"}) {
    specify(fields);
    ASSERT_TRUE(reaches("Ready"));
  }
  EXPECT_EQ(steps, "ppeeppdd");
}

TEST_F(WorkersTest, a_plugin_with_a_path_is_copied_unless_the_user_asks_for_image_volumes) {
  specify("plugins: [{name: p, image: i, path: /jars/}]");
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_FALSE(has_plugin_volumes(pod(0).json()));
  specify("pluginDelivery: ImageVolume");
  ASSERT_TRUE(reaches("RollingOut") && reaches("Ready"));
  EXPECT_PRED2(has, pod(0).json().dump(), R"("/opt/plugins/p","name":"plugin-p","readOnly":true,"subPath":"jars")");
}

TEST_F(WorkersTest, plugins_are_image_volumes_until_a_node_cannot_mount_them) {
  specify("plugins: [{name: p, image: i}]");
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_FALSE(pod(0).has({"spec", "initContainers"}));
  fate_ = [&](int64_t ordinal) {
    return has_plugin_volumes(pod(ordinal).json())
               ? R"(containerStatuses: [{name: connect, state: {waiting: {reason: CreateContainerError,
        message: 'failed to apply OCI options: failed to mkdir "": mkdir : no such file or directory'}}}])"
               : "";
  };
  specify("replicas: 3");
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_EQ(pod(0).json()["spec"]["initContainers"].size(), 2u);
  EXPECT_EQ(condition("PluginsCopied", "reason"), "NoImageVolumes");
}

TEST_F(WorkersTest, no_worker_restarts_without_its_plugins_if_the_api_server_drops_image_volumes) {
  admit_set_ = [](const kube::Object& set) {
    Json stored = set.json();
    for (Json& volume : stored["spec"]["template"]["spec"]["volumes"]) volume.erase("image");
    return kube::Object(stored);
  };
  specify("plugins: [{name: p, image: i}], pluginDelivery: ImageVolume");
  ASSERT_TRUE(reaches("NoImageVolumes") && reaches("NoImageVolumes"));
  specify("plugins: null");
  ASSERT_TRUE(reaches("Ready"));
  specify("plugins: [{name: p, image: i}], pluginDelivery: ImageVolume");
  ASSERT_TRUE(reaches("RolledBack"));
  EXPECT_PRED2(has, message(), "image volumes");
  specify("pluginDelivery: Auto");
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_EQ(starts_, "0110");
  EXPECT_TRUE(pod(0).has({"spec", "initContainers"}));
}

TEST_F(WorkersTest, a_refused_template_and_a_plugin_that_cannot_be_pulled_are_explained) {
  admit_set_ = [](const kube::Object&) { return Error{Errc::invalid_argument, "unknown field"}; };
  ASSERT_TRUE(reaches("InvalidSpec"));
  EXPECT_PRED2(has, message(), "unknown field");
  admit_set_ = nullptr;
  ASSERT_TRUE(reaches("Ready"));
  fate_ = [&](int64_t ordinal) {
    return pod(ordinal).has({"spec", "initContainers"})
               ? "initContainerStatuses: [{name: plugin-p, state: {waiting: {reason: ErrImagePull}}}]"
               : "";
  };
  specify("plugins: [{name: p, image: i}], pluginDelivery: InitContainer");
  ASSERT_TRUE(reaches("RolledBack"));
  EXPECT_PRED2(has, message(), "2 minutes (init container plugin-p: ErrImagePull)");
}

TEST_F(WorkersTest, local_workers_need_kafka_and_restart_only_if_all_brokers_have_moved) {
  settings_.defaults.is_local = true;
  specify("plugins: [{name: p, image: i}], config: {a: '${dir:/mnt/secrets/s:k}'}");
  ASSERT_TRUE(reaches("KafkaHomeNotSet"));
  EXPECT_EQ(starts_, "");
  settings_.kafka_home = "/kafka";
  for (const std::string brokers : {"k:1", "k:1,k:2", "", "k:3"}) {
    put("KafkaCluster", "k", "status: {listeners: [{name: plain, bootstrapServers: '" + brokers + "'}]}");
    ASSERT_TRUE(reaches("Ready"));
  }
  EXPECT_EQ(starts_, "0110");
  EXPECT_PRED2(has, condition("Warning", "message"), "spec.plugins");
  EXPECT_PRED2(has, file(), "a=${dir:/proc/self/cwd/mnt/secrets/s:k}");
}

}  // namespace

}  // namespace millrace::kafka_connect
