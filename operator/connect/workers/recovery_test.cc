// Workers after mistakes, deletions, and faults that coincide.

#include <gtest/gtest.h>

#include "operator/connect/workers/plugins.h"
#include "operator/connect/workers/workers_test_support.h"

namespace millrace::kafka_connect {
namespace {

TEST_F(WorkersTest, a_mistyped_template_is_refused) {
  const auto expect = [&](const std::string& spec, const char* cause) {
    specify("template: null");
    specify("template: {pod: {spec: {" + spec + "}}}");
    EXPECT_TRUE(reaches("InvalidSpec"));
    EXPECT_PRED2(has, message(), cause);
  };
  expect("volumes: [{name: secret-x, secret: {secretName: 123}}]",
         "spec.template.pod.spec.volumes[0].secret.secretName must be a string");
  expect("containers: [{name: connect, env: [{name: a}, 4]}]", "env[1] must be an object");
  expect("initContainers: [{name: a, ports: x}]", "ports must be an array");
  EXPECT_EQ(starts_, "");
  specify("template: {pod: {spec: {initContainers: [{name: a, ports: [{containerPort: 1}]}]}}}");
  EXPECT_TRUE(reaches("Ready"));
}

TEST_F(WorkersTest, an_added_secret_does_not_shorten_the_canary_but_an_unlisted_one_does) {
  start_with_secret();
  secrets_["more"] = {{"p", "x"}};
  specify("secrets: [{name: more}], config: {a: b}, rollout: {canarySeconds: 3600}");
  run_minutes(6);
  EXPECT_EQ(starts_, "1");
  secrets_.erase("db");
  specify("secrets: null");
  specify("secrets: [{name: more}]");
  run_minutes(6);
  EXPECT_EQ(starts_, "110");
}

TEST_F(WorkersTest, a_rollback_waits_for_a_secret_that_the_previous_spec_needs) {
  specify("config: {a: '${dir:/mnt/secrets/db:p}'}");
  start_with_secret();
  secrets_ = {{"db2", {}}};
  specify("secrets: null");
  specify("secrets: [{name: db2}], config: {a: '${dir:/mnt/secrets/db2:p}', crash: x}");
  ASSERT_TRUE(reaches("RolloutPaused"));
  run_minutes(4);
  EXPECT_PRED2(has, message(), "Secret db,");
  EXPECT_EQ(starts_, "1");
  secrets_["db"] = {{"p", "first"}};
  specify("secrets: [{name: db}]");
  EXPECT_TRUE(reaches("RolledBack"));
}

TEST_F(WorkersTest, an_unready_canary_does_not_keep_a_rotated_secret_from_the_others) {
  start_with_secret();
  for (const std::string policy : {"null", "Pause"}) {
    specify("config: {hang: x" + policy + "}, rollout: {canarySeconds: 60}");
    specify("rollout: {onFailure: " + policy + "}");
    run_minutes(3);
    const std::string before = pod(0).annotation(kWorkerCredentials);
    secrets_["db"] = {{"p", policy}};
    run_minutes(5);
    EXPECT_NE(pod(0).annotation(kWorkerCredentials), before);
    EXPECT_FALSE(has(file(0), "hang="));
    EXPECT_PRED2(has, condition("RolloutFailed", "message"), "new credentials");
  }
}

TEST_F(WorkersTest, replacing_an_unready_canary_does_not_give_it_more_time) {
  specify("replicas: 1");
  start_with_secret();
  specify("config: {hang: x}");
  run_minutes(8);
  secrets_["db"] = {{"p", "second"}};
  run_minutes(6);
  EXPECT_PRED2(has, condition("RolloutFailed", "message"), "10 minutes");
}

TEST_F(WorkersTest, a_trial_still_knows_its_tasks_after_the_keys_are_replaced) {
  const std::string worker = "etl-connect-0.etl-connect.a.svc:8083";
  connectors_["c"] = {"sink", {}, {0, "RUNNING", worker}, {{0, "RUNNING", worker}}};
  specify("replicas: 1");
  ASSERT_TRUE(reaches("Ready"));
  specify("config: {a: b}");
  run_minutes(2);
  ASSERT_EQ(starts_, "00");
  connectors_["c"].tasks[0].state = "FAILED";
  remove("Secret", "etl-connect-config");
  run_minutes(3);
  EXPECT_PRED2(has, condition("RolloutFailed", "message"), "task 0 of connector c");
}

TEST_F(WorkersTest, after_a_rollback_the_group_has_the_properties_that_its_workers_run_with) {
  ASSERT_TRUE(reaches("Ready"));
  specify("config: {crash: x, scheduled.rebalance.max.delay.ms: 3600000, exactly.once.source.support: enabled}");
  ASSERT_TRUE(reaches("RolledBack"));
  const auto observe = [&] {
    EXPECT_TRUE(pass());
    return group_;
  };
  EXPECT_EQ(observe().rebalance_delay.count(), 0);
  EXPECT_FALSE(observe().is_exactly_once);
  EXPECT_TRUE(observe().connect.config.empty());
  specify("config: {crash: null}");
  EXPECT_TRUE(observe().is_exactly_once);
}

TEST_F(WorkersTest, a_missing_secret_restarts_nothing_and_blocks_no_revert_rollback_or_new_login) {
  start_with_secret();
  specify("config: {hang: x}");
  run_minutes(3);
  secrets_.clear();
  specify("config: null");
  run_minutes(4);
  EXPECT_EQ(starts_, "11");
  specify("config: {crash: x}");
  run_minutes(6);
  EXPECT_EQ(starts_, "1111");
  put("KafkaCluster", "k", "status: {listeners: [{name: plain, bootstrapServers: 'moved:1'}]}");
  run_minutes(4);
  EXPECT_EQ(starts_, "111110");
  specify("config: {crash: null, a: '${dir:/mnt/secrets/db:p}'}");
  run_minutes(4);
  EXPECT_EQ(starts_, "111110");
  EXPECT_EQ(condition("Ready", "reason"), "SecretNotFound");
  specify("secrets: [{name: etl-connect-config}]");
  EXPECT_TRUE(reaches("InvalidSpec"));
}

TEST_F(WorkersTest, workers_wait_for_the_pods_of_a_deleted_rival) {
  ASSERT_TRUE(reaches("Ready"));
  merge("Pod", "old-connect-0", get("StatefulSet", "etl-connect").json()["spec"]["template"]);
  put("Pod", "old-connect-0", "metadata: {labels: {millrace.dev/connect: old}}");
  specify("replicas: 0");
  ASSERT_TRUE(reaches("ScaledToZero"));
  specify("replicas: 1");
  run_minutes(3);
  EXPECT_EQ(starts_, "01");
  EXPECT_PRED2(has, message(), "old-connect-0");
  remove("Pod", "old-connect-0");
  EXPECT_TRUE(reaches("Ready"));
}

TEST_F(WorkersTest, workers_stop_while_their_cluster_is_being_restored) {
  ASSERT_TRUE(reaches("Ready"));
  put("KafkaCluster", "k", "status: {restore: {stage: Pending}}");
  ASSERT_TRUE(reaches("ClusterRestoring"));
  EXPECT_EQ(pod(0).uid() + pod(1).uid(), "");
  put("KafkaCluster", "k", "status: {restore: {stage: Completed}}");
  EXPECT_TRUE(reaches("Ready"));
}

TEST_F(WorkersTest, a_deleted_record_is_written_back) {
  lasting_ = std::make_unique<Workers>(settings_);
  ASSERT_TRUE(reaches("Ready"));
  specify("config: {crash: x}");
  ASSERT_TRUE(reaches("RolledBack"));
  remove("ConfigMap", "etl-connect");
  run_minutes(1);
  lasting_.reset();
  EXPECT_TRUE(reaches("RolledBack"));
  EXPECT_EQ(starts_, "0111");
}

TEST(ImageVolumes, are_not_blamed_for_other_volumes) {
  EXPECT_FALSE(blames_image_volumes(R"x(restricted volume types (volume "a" uses restricted volume type "nfs"))x"));
  EXPECT_FALSE(blames_image_volumes("volumes[3].nfs: Forbidden: may not specify more than 1 volume type"));
  EXPECT_TRUE(blames_image_volumes("volumes[3]: Required value: must specify a volume type"));
  EXPECT_TRUE(
      blames_image_volumes(R"x(restricted volume types (volume "plugin-p" uses restricted volume type "unknown"))x"));
}

TEST_F(WorkersTest, the_status_names_a_stranded_pod_that_holds_back_exactly_once) {
  specify("replicas: 3");
  ASSERT_TRUE(reaches("Ready"));
  put("Pod", pod_name(0), "metadata: {finalizers: [a.b/node]}");
  remove("Pod", pod_name(0));
  specify("config: {exactly.once.source.support: enabled}");
  run_minutes(10);
  EXPECT_PRED2(has, message(), "stays at preparing until pod etl-connect-0 is gone");
}

TEST_F(WorkersTest, the_first_pods_have_their_plugins_if_the_api_server_drops_image_volumes) {
  admit_set_ = [](const kube::Object& set) {
    Json stored = set.json();
    for (Json& volume : stored["spec"]["template"]["spec"]["volumes"]) {
      if (volume.erase("image") == 0) continue;
      EXPECT_EQ(set.number_at({"spec", "replicas"}), 0);
    }
    return kube::Object(stored);
  };
  specify("plugins: [{name: p, image: i}]");
  ASSERT_TRUE(reaches("Ready"));
  EXPECT_EQ(starts_, "01");
  EXPECT_TRUE(pod(0).has({"spec", "initContainers"}));
}

}  // namespace
}  // namespace millrace::kafka_connect
