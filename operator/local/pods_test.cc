#include "operator/local/pods.h"

#include <nlohmann/json.hpp>

#include "broker/io/sim/sim_process.h"
#include "operator/local/process_log.h"
#include "operator/local/stateful_sets.h"
#include "operator/local/store_test_support.h"

namespace millrace::local {
namespace {

using kube::Json;
using std::chrono::milliseconds;
using std::chrono::seconds;

// A StatefulSet "s" whose pods are simulated processes.
class PodsTest : public StoreTest {
 protected:
  PodsTest() { restart_node(); }

  void restart_node() {
    pods_.reset();
    pods_ = std::make_unique<Pods>(PodsOptions{.directory = "/state",
                                               .program_directory = "/bin",
                                               .client = store_.get(),
                                               .fs = &fs_,
                                               .clock = &clock_,
                                               .runner = &runner_,
                                               .ports = &ports_,
                                               .probe = [this](const Probe&) { return answers_; }});
  }
  void make_set(int replicas) {
    ASSERT_TRUE(store_->create(config_map("settings", R"({"broker.yaml":"a: 1"})")).has_value());
    ASSERT_TRUE(store_->create(set(replicas)).has_value());
    run();
  }
  static Object set(int replicas) {
    return object(R"~({"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"s"},"spec":{"replicas":)~" +
                  std::to_string(replicas) +
                  R"~(,"serviceName":"s","volumeClaimTemplates":[{"metadata":{"name":"data"}}],
      "template":{"metadata":{"labels":{"app":"x"}},"spec":{"terminationGracePeriodSeconds":60,
      "volumes":[{"name":"config","configMap":{"name":"settings"}}],"containers":[{"name":"kafka","command":["broker"],
      "args":["--config","/etc/x/broker.yaml","--data-dir","/data","--port","$(PORT_PLAIN)"],
      "ports":[{"name":"plain","containerPort":9092}],
      "readinessProbe":{"httpGet":{"path":"/readyz","port":"plain"},"periodSeconds":1,"failureThreshold":2},
      "volumeMounts":[{"name":"config","mountPath":"/etc/x"},{"name":"data","mountPath":"/data"}]}]}}}})~");
  }
  void scale(int replicas) {
    Json changed = store_->get({"StatefulSet", "", "s"})->json();
    changed["spec"]["replicas"] = replicas;
    ASSERT_TRUE(store_->update(Object(changed)).has_value());
    run();
  }
  // Runs all steps that are due, without advancing the clock.
  void run() {
    for (int i = 0; i < 5; ++i) {
      const Status reconciled = reconcile_stateful_sets(*store_);
      EXPECT_TRUE(reconciled.has_value()) << reconciled.error().to_string();
      const Status stepped = pods_->step();
      EXPECT_TRUE(stepped.has_value()) << stepped.error().to_string();
    }
  }
  void pass(Duration time) {
    clock_.advance(time);
    run();
  }
  Object pod(int ordinal) { return *store_->get({"Pod", "", "s-" + std::to_string(ordinal)}); }
  bool has_pod(int ordinal) { return store_->get({"Pod", "", "s-" + std::to_string(ordinal)}).has_value(); }
  static std::string ready(const Object& pod) { return pod.json()["status"]["conditions"][0].value("status", ""); }
  static int64_t restarts(const Object& pod) {
    return pod.json()["status"]["containerStatuses"][0].value("restartCount", -1);
  }
  int64_t pid(int ordinal) {
    const std::string text = pod(ordinal).annotation(kPidAnnotation);
    return text.empty() ? -1 : std::stoll(text);
  }
  io::ProcessOptions process(int ordinal) { return runner_.running().at(pid(ordinal)); }

  bool answers_ = true;
  io::sim::SimProcessRunner runner_;
  io::sim::SimLoopbackPorts ports_;
  std::unique_ptr<Store> store_ = open();
  std::unique_ptr<Pods> pods_;
};

TEST_F(PodsTest, a_set_becomes_processes_with_their_own_ports_and_directories) {
  make_set(2);
  ASSERT_EQ(runner_.running().size(), 2u);
  EXPECT_EQ(process(0).argv,
            std::vector<std::string>({"broker", "--config", "/state/pods/default/s-0/volumes/config/broker.yaml",
                                      "--data-dir", "/state/volumes/default/data-s-0", "--port", "9092"}));
  EXPECT_EQ(process(1).argv.back(), "9192");
  EXPECT_EQ(pod(0).annotation(kPortsAnnotation), R"({"plain":9092})");
  EXPECT_EQ(*io::read_small_file(fs_, process(0).argv[2]), "a: 1");
  EXPECT_EQ(ready(pod(0)), "True");
  EXPECT_EQ(pod(1).label("apps.kubernetes.io/pod-index"), "1");
  EXPECT_EQ(store_->get({"StatefulSet", "", "s"})->number_at({"status", "readyReplicas"}), 2);
}

class WorkerPodsTest : public PodsTest {
 protected:
  void make_worker(const std::string& source) {
    ASSERT_TRUE(store_
                    ->create(object(R"~({"apiVersion":"v1","kind":"Pod",
      "metadata":{"name":"s-7","labels":{"millrace.dev/connect":"etl"}},
      "spec":{"containers":[{"command":["java"],"ports":[{"name":"rest","containerPort":8083}],
      "env":[{"name":"X","value":"/mnt/secrets/db:$(PORT_REST)"}],
      "volumeMounts":[{"name":"v","mountPath":"/mnt/secrets/db"}]}],"volumes":[{"name":"v","secret":)~" +
                                    source + "}]}}"))
                    .has_value());
    run();
  }
  void set_secret(const std::string& data) {
    const Object secret = object(R"({"apiVersion":"v1","kind":"Secret","metadata":{"name":"db"},"data":)" + data + "}");
    ASSERT_TRUE(store_->apply(secret, "test").has_value());
    pass(Pods::kSteadyAfter);
  }
  const std::string mounted_ = "/state/pods/default/s-7/mnt/secrets/db";
};

TEST_F(WorkerPodsTest, a_secret_is_awaited_written_for_each_process_and_removed_with_the_pod) {
  make_worker(R"({"secretName":"db"})");
  EXPECT_TRUE(runner_.running().empty());
  set_secret(R"({"old":"b25l"})");
  EXPECT_EQ(*io::read_small_file(fs_, mounted_ + "/old"), "one");
  EXPECT_EQ(process(7).env.at("X"), mounted_ + ":8083");
  set_secret(R"({"new":"dHdv"})");
  runner_.end(pid(7), {.code = 1, .signal = 0});
  run();
  EXPECT_EQ(*io::read_small_file(fs_, mounted_ + "/new"), "two");
  EXPECT_FALSE(*fs_.exists(mounted_ + "/old"));
  ASSERT_TRUE(store_->remove(pod(7).key(), "").has_value());
  run();
  EXPECT_FALSE(*fs_.exists(mounted_));
}

TEST_F(WorkerPodsTest, a_key_is_not_written_outside_its_volume) {
  make_worker(R"({"secretName":"db","items":[{"key":"k","path":"../k"}]})");
  set_secret(R"({"k":"b25l"})");
  EXPECT_TRUE(runner_.running().empty());
  EXPECT_NE(pod(7).to_text().find("needs a path inside its volume"), std::string::npos);
}

TEST_F(WorkerPodsTest, brokers_stop_after_the_workers) {
  make_set(1);
  runner_.ignore_terminate(true);
  make_worker(R"({"secretName":"db","optional":true})");
  EXPECT_FALSE(pods_->stop());
  EXPECT_EQ(runner_.running().size(), 2u);
  clock_.advance(Pods::kWorkerStopMax);
  EXPECT_TRUE(pods_->stop());
}

TEST_F(PodsTest, the_status_has_the_end_of_what_a_process_said_that_failed) {
  make_set(1);
  ASSERT_TRUE(io::write_file_atomically(fs_, process(0).output_path, "begins\nno space left\n").has_value());
  runner_.end(pid(0), {.code = 1, .signal = 0});
  run();
  const Json last = pod(0).json()["status"]["containerStatuses"][0]["lastState"]["terminated"];
  EXPECT_EQ(last["reason"], "Error");
  EXPECT_EQ(last["message"], "begins\nno space left\n");
}

TEST_F(PodsTest, a_dead_process_comes_back_with_its_ports_after_growing_pauses) {
  make_set(1);
  const std::string ports = pod(0).annotation(kPortsAnnotation);
  milliseconds pause = Pods::kRestartPauseMin;
  for (int death = 1; death <= 8; ++death) {
    const int64_t before = pid(0);
    runner_.end(before, {.code = 1, .signal = 0});
    run();
    EXPECT_EQ(runner_.running().size(), 0u);
    EXPECT_EQ(ready(pod(0)), "False");
    pass(pause - milliseconds(1));
    EXPECT_EQ(runner_.running().size(), 0u) << death;
    pass(milliseconds(1));
    ASSERT_EQ(runner_.running().size(), 1u) << death;
    EXPECT_NE(pid(0), before);
    EXPECT_EQ(restarts(pod(0)), death);
    EXPECT_EQ(pod(0).annotation(kPortsAnnotation), ports);
    pause = std::min<milliseconds>(pause * 2, Pods::kRestartPauseMax);
  }
  pass(Pods::kSteadyAfter);
  runner_.end(pid(0), {.code = 0, .signal = 9});
  run();
  EXPECT_EQ(runner_.running().size(), 1u);
}

TEST_F(PodsTest, what_a_process_says_takes_a_bounded_part_of_the_disk) {
  make_set(1);
  const std::string log = process(0).output_path;
  const std::string said(kProcessLogBytesMax + 1, 'x');
  ASSERT_TRUE(io::write_file_atomically(fs_, log, said).has_value());
  run();
  EXPECT_EQ(io::read_small_file(fs_, log)->size(), 0u);
  EXPECT_EQ(io::read_small_file(fs_, former_log(log))->size(), kProcessLogBytesMax);
}

TEST_F(PodsTest, a_port_that_somebody_took_meanwhile_is_given_up_for_another) {
  make_set(1);
  EXPECT_TRUE(pods_->stop());
  ports_.occupied.insert(9092);
  restart_node();
  run();
  EXPECT_EQ(process(0).argv.back(), "40000");
  EXPECT_EQ(pod(0).annotation(kPortsAnnotation), R"({"plain":40000})");
}

TEST_F(PodsTest, a_pod_sees_the_keys_with_its_prefix_in_place_of_the_others) {
  ASSERT_TRUE(
      store_->create(config_map("settings", R"({"1.broker.yaml":"a: 1","2.broker.yaml":"a: 2","broker.yaml":"a: 2"})"))
          .has_value());
  kube::Json made = set(1).json();
  made["spec"]["template"]["metadata"]["annotations"]["millrace.dev/config-prefix"] = "1.";
  ASSERT_TRUE(store_->create(kube::Object(made)).has_value());
  run();
  EXPECT_EQ(*io::read_small_file(fs_, process(0).argv[2]), "a: 1");
}

TEST_F(PodsTest, pods_are_told_where_their_siblings_are_before_any_of_them_starts) {
  ASSERT_TRUE(
      store_->create(config_map("settings", R"({"broker.yaml":"s-0.s.default.svc:9092 s-1.s.default.svc:9092"})"))
          .has_value());
  ASSERT_TRUE(store_->create(set(2)).has_value());
  run();
  ASSERT_EQ(runner_.running().size(), 2u);
  EXPECT_EQ(runner_.starts(), 2u);
  for (const int ordinal : {0, 1}) {
    EXPECT_EQ(*io::read_small_file(fs_, process(ordinal).argv[2]), "127.0.0.1:9092 127.0.0.1:9192");
  }
  // The address of another pod stays while that pod restarts.
  ASSERT_TRUE(store_->remove(pod(1).key(), "").has_value());
  runner_.end(pid(0), {.code = 1, .signal = 0});
  run();
  pass(Pods::kRestartPauseMin);
  EXPECT_EQ(*io::read_small_file(fs_, process(0).argv[2]), "127.0.0.1:9092 127.0.0.1:9192");
}

TEST_F(PodsTest, readiness_follows_the_probe) {
  answers_ = false;
  make_set(1);
  EXPECT_EQ(ready(pod(0)), "False");
  answers_ = true;
  pass(Pods::kFirstProbes);
  EXPECT_EQ(ready(pod(0)), "True");
  answers_ = false;
  pass(seconds(1));
  EXPECT_EQ(ready(pod(0)), "True");  // the probe allows one failure
  pass(seconds(1));
  EXPECT_EQ(ready(pod(0)), "False");
}

TEST_F(PodsTest, a_deleted_pod_ends_and_a_new_one_takes_its_ports_and_data) {
  make_set(1);
  const Object before = pod(0);
  const io::ProcessOptions process_before = process(0);
  ASSERT_TRUE(store_->remove(before.key(), before.uid()).has_value());
  run();
  EXPECT_NE(pod(0).uid(), before.uid());
  EXPECT_EQ(runner_.starts(), 2u);
  EXPECT_EQ(process(0).argv, process_before.argv);
}

TEST_F(PodsTest, a_deaf_process_is_killed_after_its_grace) {
  runner_.ignore_terminate(true);
  make_set(1);
  runner_.ignore_terminate(false);
  const Object before = pod(0);
  ASSERT_TRUE(store_->remove(before.key(), "").has_value());
  run();
  pass(seconds(59));
  EXPECT_EQ(pod(0).uid(), before.uid());
  pass(seconds(1));
  EXPECT_NE(pod(0).uid(), before.uid());
}

TEST_F(PodsTest, scaling_down_takes_the_highest_and_keeps_the_claim) {
  make_set(3);
  scale(1);
  EXPECT_TRUE(has_pod(0));
  EXPECT_FALSE(has_pod(1));
  EXPECT_FALSE(has_pod(2));
  EXPECT_EQ(runner_.running().size(), 1u);
  EXPECT_EQ(store_->list("PersistentVolumeClaim", "", {})->size(), 3u);
}

TEST_F(PodsTest, deleting_the_set_ends_its_pods_and_keeps_the_data) {
  make_set(2);
  ASSERT_TRUE(store_->remove({"StatefulSet", "", "s"}, "").has_value());
  run();
  EXPECT_EQ(runner_.running().size(), 0u);
  EXPECT_TRUE(store_->list("Pod", "", {})->empty());
  EXPECT_TRUE(*fs_.exists("/state/volumes/default/data-s-0"));
}

TEST_F(PodsTest, a_deleted_claim_goes_with_its_directory_once_unused) {
  make_set(2);
  ASSERT_TRUE(store_->remove({"PersistentVolumeClaim", "default", "data-s-1"}, "").has_value());
  run();
  EXPECT_TRUE(*fs_.exists("/state/volumes/default/data-s-1"));
  scale(1);
  EXPECT_FALSE(*fs_.exists("/state/volumes/default/data-s-1"));
  EXPECT_EQ(store_->list("PersistentVolumeClaim", "", {})->size(), 1u);
}

TEST_F(PodsTest, a_new_pod_gets_no_claim_that_is_about_to_go) {
  make_set(2);
  scale(1);
  const std::string uid = store_->get({"PersistentVolumeClaim", "default", "data-s-1"})->uid();
  ASSERT_TRUE(store_->remove({"PersistentVolumeClaim", "default", "data-s-1"}, "").has_value());
  scale(2);
  EXPECT_TRUE(has_pod(1));
  const auto claim = store_->get({"PersistentVolumeClaim", "default", "data-s-1"});
  ASSERT_TRUE(claim.has_value());
  EXPECT_NE(claim->uid(), uid);
  EXPECT_FALSE(claim->is_deleting()) << "what the pod writes would go with its next restart";
}

TEST_F(PodsTest, a_pod_waits_for_its_config_map_and_says_so) {
  ASSERT_TRUE(store_->create(set(1)).has_value());
  run();
  EXPECT_EQ(runner_.running().size(), 0u);
  EXPECT_NE(pod(0).json()["status"].dump().find("settings"), std::string::npos);
  ASSERT_TRUE(store_->create(config_map("settings")).has_value());
  pass(Pods::kWaitForObjects);
  EXPECT_EQ(runner_.running().size(), 1u);
}

TEST_F(PodsTest, stopping_ends_all_and_the_next_node_starts_the_same_pods) {
  make_set(2);
  const std::string uid = pod(0).uid();
  EXPECT_TRUE(pods_->stop());
  EXPECT_EQ(runner_.running().size(), 0u);
  EXPECT_EQ(ready(pod(0)), "False");
  EXPECT_EQ(pid(0), -1);
  restart_node();
  run();
  EXPECT_EQ(runner_.running().size(), 2u);
  EXPECT_EQ(pod(0).uid(), uid);
  EXPECT_EQ(pod(0).annotation(kPortsAnnotation), R"({"plain":9092})");
}

TEST_F(PodsTest, a_mistyped_template_does_not_stop_other_pods) {
  make_set(1);
  Json odd = set(1).json();
  odd["metadata"]["name"] = "a";
  odd["spec"]["template"]["spec"]["containers"][0]["name"] = 3;
  ASSERT_TRUE(store_->create(Object(odd)).has_value());
  odd["metadata"]["name"] = "b";
  odd["spec"]["template"]["spec"] = "x";
  ASSERT_TRUE(store_->create(Object(odd)).has_value());
  ASSERT_TRUE(store_->remove(pod(0).key(), "").has_value());
  for (int i = 0; i < 5; ++i) {
    EXPECT_FALSE(reconcile_stateful_sets(*store_).has_value());
    static_cast<void>(pods_->step());
  }
  EXPECT_FALSE(pods_->step().has_value());
  EXPECT_FALSE(pod(0).is_deleting());
  EXPECT_EQ(ready(pod(0)), "True");
  EXPECT_TRUE(pods_->stop());
}

}  // namespace
}  // namespace millrace::local
