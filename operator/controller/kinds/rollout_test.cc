// Changes that work and changes that fail, crashes without a change, and brokers without a node.

#include <array>
#include <random>

#include "operator/controller/kinds/rollout_test_support.h"
#include "operator/plan/rollout/rollout_record.h"

namespace millrace::controller {
namespace {

using std::chrono::minutes;

class Rollouts : public RolloutTest {
 protected:
  void SetUp() override { begin(); }
  void expect_told(std::string_view type, const std::string& part) {
    EXPECT_NE(told(type).find(part), std::string::npos) << told(type);
  }
  void roll_out(const std::string& memory, const std::string& more = "") {
    rollout_ = "canarySeconds: 1";
    ask_for(memory, more);
    run_for(60);
    ASSERT_EQ(running_with(memory), 3);
    ASSERT_EQ(ready(), "ready");
  }
  void ask_for_restart() {
    Json changed = object().json();
    changed["metadata"]["annotations"]["millrace.dev/restart"] = std::to_string(clock_.wall_ms());
    ASSERT_TRUE(store_->update(kube::Object(changed)));
  }
  void crash_twice(int32_t id) {
    for (int i = 0; i < 2; ++i) {
      crash(id, "OOMKilled", 137);
      run_for(20);
    }
  }
};

TEST_F(Rollouts, the_canary_leads_while_the_others_wait) {
  ask_for("2Gi");
  run_for(60);
  EXPECT_EQ(running_with("2Gi"), 1);
  EXPECT_EQ(object().json()["status"]["rollout"]["blockedBy"].at(0)["rule"], "Canary");
  const std::vector<std::string> changes = kafka_.changes();
  EXPECT_EQ(std::count(changes.begin(), changes.end(), "elect_preferred " + std::to_string(restarted_.begin()->first)),
            1);
  run_for(80);
  EXPECT_EQ(running_with("2Gi"), 3);
  EXPECT_EQ(ready(), "ready");
}

TEST_F(Rollouts, a_limit_that_kills_only_under_failover_load_never_reaches_the_last_broker) {
  ask_for("40Mi");
  run_for(240);
  EXPECT_EQ(restarted_.size(), 2u);
  EXPECT_EQ(running_with("1Gi"), 3);
  EXPECT_EQ(ready(), "RolledBack");
}

TEST_F(Rollouts, no_broker_waits_without_a_canary_time_and_only_the_canary_without_a_change) {
  ask_for_restart();
  run_for(110);
  EXPECT_EQ(restarted_.size(), 3u);
  rollout_ = "canarySeconds: 0";
  ask_for("2Gi");
  run_for(40);
  EXPECT_EQ(running_with("2Gi"), 3);
}

TEST_F(Rollouts, a_limit_below_what_the_configuration_needs_is_refused) {
  for (const auto& [memory, more] : {std::pair("8Mi", ""), std::pair("40Mi", "durability: flushed"),
                                     std::pair("64Mi", "config: {message.max.bytes: 67108864}")}) {
    ask_for(memory, more);
    run_for(20);
    EXPECT_EQ(ready(), "InvalidSpec") << memory;
    expect_told("Ready", std::string("spec.resources.limits.memory is ") + memory);
  }
  EXPECT_TRUE(restarted_.empty());
}

TEST_F(Rollouts, new_brokers_start_with_what_has_worked) {
  rollout_ = "onFailure: Pause";
  ask_for("30Mi", "", 4);
  run_for(120);
  ASSERT_EQ(ready(), "RolloutPaused");
  ask_for("30Mi", "", 5);
  run_for(40);
  for (const int32_t id : {3, 4}) {
    EXPECT_EQ(limits_[id], std::set<std::string>{"1Gi"}) << id;
    EXPECT_TRUE(lives_.at(id).is_up) << id;
  }
  rollout_ = "canarySeconds: 1";
  ask_for("2Gi", "", 5);
  run_for(140);
  EXPECT_EQ(running_with("2Gi"), 5);
  EXPECT_EQ(ready(), "ready");
}

TEST_F(Rollouts, a_rollback_waits_for_a_secret_that_is_gone) {
  const auto mounting = [](const std::string& name) {
    return "template: {pod: {spec: {volumes: [{name: extra, secret: {secretName: " + name + "}}]}}}";
  };
  const kube::Object secret(
      Json{{"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", {{"name", "old"}, {"namespace", "default"}}}});
  roll_out("2Gi", mounting("old"));
  rollout_ = "";
  ask_for("30Mi", mounting("new"));
  run_for(60);
  EXPECT_EQ(ready(), "RolloutPaused");
  expect_told("RolloutFailed", "Secret old");
  ASSERT_TRUE(store_->create(secret));
  run_for(40);
  EXPECT_EQ(ready(), "RolledBack");
  EXPECT_EQ(running_with("2Gi"), 3);
  ASSERT_TRUE(store_->remove(secret.key(), ""));
  run_for(20);
  EXPECT_EQ(ready(), "RolloutPaused") << "no new pod could start without the change";
  EXPECT_EQ(running_with("2Gi"), 3);
}

TEST_F(Rollouts, no_rollback_purges_the_trash_or_turns_off_the_audit_log) {
  for (const std::string name : {"millrace.trash.retention.ms", "millrace.audit.topic", "offsets.retention.minutes"}) {
    ask_for("24Mi", "config: {" + name + ": '604800000'}");
    run_for(40);
    expect_told("RolloutFailed", "never undoes a change of property " + name);
  }
}

TEST_F(Rollouts, each_pod_keeps_the_configuration_file_of_its_revision) {
  ask_for("2Gi", "config: {num.network.threads: 7}");
  run_for(20);
  ASSERT_EQ(running_with("2Gi"), 1);
  for (const auto& [id, life] : lives_) {
    const std::string file = config_file_of(id);
    EXPECT_EQ(file.find("num.network.threads") != std::string::npos, life.memory == "2Gi") << file;
    EXPECT_NE(file.find("millrace.cluster.home"), std::string::npos) << file;
  }
}

TEST_F(Rollouts, a_change_that_kills_its_broker_reaches_no_other_and_is_rolled_back_until_the_spec_changes) {
  for (const std::string memory : {"24Mi", "30Mi"}) {
    restarted_.clear();
    ask_for(memory);
    run_for(80);
    EXPECT_EQ(restarted_.size(), 1u);
    EXPECT_EQ(restarted_.begin()->second, 2);
    EXPECT_EQ(running_with("1Gi"), 3);
    EXPECT_EQ(ready(), "RolledBack");
    expect_told("RolloutFailed", "spec.resources.limits.memory (1Gi to " + memory + ")");
    expect_told("Stalled", "(OOMKilled)");
    EXPECT_EQ(object().text_at({"spec", "resources", "limits", "memory"}), memory);
  }
  EXPECT_EQ(events("RolledBack"), 2);
  restarted_.clear();
  ask_for("1Gi");
  tick();
  EXPECT_EQ(ready(), "ready");
  EXPECT_EQ(told("RolloutFailed"), "");
  EXPECT_TRUE(restarted_.empty());
}

TEST_F(Rollouts, a_pod_that_never_starts_is_rolled_back) {
  for (const auto& [memory, more] : {std::pair("1Gi", "image: missing"), std::pair("900Gi", "")}) {
    ask_for(memory, more);
    run_for(20);
    EXPECT_EQ(told("RolloutFailed"), "");
    clock_.advance(minutes(5));
    run_for(30);
    EXPECT_EQ(ready(), "RolledBack") << memory;
    expect_told("RolloutFailed", "was not ready for");
  }
}

TEST_F(Rollouts, a_sidecar_that_never_becomes_ready_is_rolled_back) {
  ask_for("2Gi");
  run_for(20);
  const kube::Object pod = *store_->get({"Pod", "default", desired::pod_name("orders", restarted_.begin()->first)});
  Json status = pod.json()["status"];
  status["conditions"][0]["status"] = "False";
  const auto failure_with = [&](bool is_sidecar_ready) {
    status["containerStatuses"][1] = {{"name", "proxy"}, {"ready", is_sidecar_ready}};
    EXPECT_TRUE(store_->update_status(store_->get(pod.key())->with_status(status)));
    clock_.advance(minutes(11));
    EXPECT_TRUE(reconciler_->reconcile(key_));
    return events("RolledBack");
  };
  EXPECT_EQ(failure_with(true), 0) << "as on a node that has gone silent";
  EXPECT_EQ(failure_with(false), 1);
}

TEST_F(Rollouts, pause_only_stops_and_a_second_bad_change_still_returns_to_what_worked) {
  rollout_ = "onFailure: Pause";
  ask_for("30Mi");
  run_for(120);
  EXPECT_EQ(running_with("30Mi"), 1);
  EXPECT_EQ(ready(), "RolloutPaused");
  rollout_ = "";
  ask_for("24Mi");
  run_for(50);
  EXPECT_EQ(running_with("1Gi"), 3);
  EXPECT_EQ(restarted_.size(), 1u);
}

TEST_F(Rollouts, crashes_within_an_hour_roll_all_brokers_back_and_later_ones_do_not) {
  roll_out("2Gi");
  clock_.advance(minutes(50));
  crash_twice(1);
  run_for(40);
  EXPECT_EQ(running_with("1Gi"), 3);
  EXPECT_EQ(ready(), "RolledBack");
  roll_out("3Gi");
  clock_.advance(minutes(61));
  crash_twice(1);
  EXPECT_EQ(ready(), "ready");
  EXPECT_EQ(running_with("3Gi"), 3);
}

TEST_F(Rollouts, deleted_pods_drains_reboots_and_single_kills_are_no_evidence) {
  ask_for("1Gi", "config: {num.network.threads: 2}");
  run_for(20);
  const int32_t canary = restarted_.begin()->first;
  crash(canary, "Unknown", 255);
  run_for(20);
  nodes_ = 2;
  delete_pod(canary);
  tick();
  clock_.advance(minutes(20));
  tick();
  EXPECT_EQ(restarted_.size(), 1u) << "its time to serve begins again";
  nodes_ = 3;
  run_for(120);
  for (int32_t id = 0; id < 3; ++id) {
    crash(id, "Error", 137);
    run_for(20);
  }
  EXPECT_EQ(restarted_.size(), 3u);
  EXPECT_EQ(ready(), "ready");
  EXPECT_EQ(events("RolledBack"), 0);
}

TEST_F(Rollouts, a_change_of_the_listeners_is_paused_instead) {
  ask_for("24Mi", "listeners: [{name: plain, port: 9093, type: internal}]");
  run_for(40);
  EXPECT_EQ(running_with("24Mi"), 1);
  expect_told("RolloutFailed", "never undoes a change of spec.listeners");
}

TEST_F(Rollouts, no_image_returns_that_has_not_read_the_feature_level) {
  roll_out("2Gi", "image: 'm:2'");
  kafka_.set_feature_level(2);
  crash_twice(0);
  EXPECT_EQ(running_with("m:2"), 3);
  expect_told("RolloutFailed", "feature level is 2, and image m:1 is only known to read level 1");
  kafka_.set_feature_level(1);
  run_for(50);
  EXPECT_EQ(running_with("m:1"), 3);
}

TEST_F(Rollouts, a_new_operator_restarts_nobody_and_its_rollback_takes_crashing_brokers_along) {
  rollout_ = "canarySeconds: 1, onFailure: Pause";
  ask_for("1Gi");
  operator_image_ = "m:2";
  run_for(20);
  EXPECT_TRUE(restarted_.empty());
  ask_for_restart();
  run_for(60);
  ASSERT_EQ(running_with("m:2"), 3);
  crash_twice(2);
  EXPECT_EQ(ready(), "RolloutPaused");
  operator_image_ = "m:1";
  run_for(50);
  EXPECT_EQ(running_with("m:1"), 3);
  EXPECT_EQ(ready(), "ready") << "nobody asks for the failed image any more";
  restarted_.clear();
  run_for(20);
  EXPECT_TRUE(restarted_.empty());
}

TEST_F(Rollouts, a_crash_stays_visible_after_its_broker_is_back) {
  crash(1, "OOMKilled", 137);
  run_for(20);
  delete_pod(1);
  run_for(30);
  EXPECT_EQ(ready(), "ready");
  EXPECT_EQ(object().json()["status"]["brokers"].at(1).at("lastCrash")["cause"], "OOMKilled");
  expect_told("Warning", "pod orders-kafka-1 crashed at");
  EXPECT_EQ(events("BrokerCrashed"), 1);
  clock_.advance(minutes(61));
  tick();
  EXPECT_EQ(told("Warning").find("crashed"), std::string::npos);
}

TEST_F(Rollouts, a_crash_stays_visible_if_the_rollback_replaces_its_pod_at_once) {
  ask_for("30Mi");
  run_for(80);
  ASSERT_EQ(ready(), "RolledBack");
  const int32_t id = restarted_.begin()->first;
  EXPECT_TRUE(object().json()["status"]["brokers"].at(static_cast<size_t>(id)).contains("lastCrash"));
  expect_told("Warning", "crashed at");

  const kube::Object pod = *store_->get({"Pod", "default", desired::pod_name("orders", id)});
  delete_pod(id);
  for (int round = 0; round < 3; ++round) ASSERT_TRUE(reconciler_->reconcile(key_));  // before the next pod exists
  run_for(20);
  expect_told("Warning", "pod " + pod.name() + " crashed at");
}

TEST_F(Rollouts, a_new_broker_without_room_blocks_no_drain_and_no_restart_and_takes_nobodys_node) {
  nodes_ = 3;
  rollout_ = "canarySeconds: 1";
  ask_for("1Gi", "", 4);
  run_for(20);
  EXPECT_EQ(all("PodDisruptionBudget").size(), 2u);
  EXPECT_EQ(all("PodDisruptionBudget").at(0).number_at({"spec", "minAvailable"}), 2);
  EXPECT_FALSE(all("PodDisruptionBudget").at(0).has({"spec", "maxUnavailable"}));
  ask_for("2Gi", "", 4);
  run_for(80);
  for (int32_t id = 0; id < 3; ++id) EXPECT_TRUE(lives_.at(id).is_up && lives_.at(id).memory == "2Gi") << id;
  EXPECT_EQ(lives_.size(), 4u) << "it asks for a node again";
  ask_for("1Gi", "", 3);
  run_for(80);
  EXPECT_EQ(ready(), "ready");
  EXPECT_EQ(running_with("1Gi"), 3);
  ASSERT_EQ(all("PodDisruptionBudget").size(), 1u);
  const kube::Object budget = all("PodDisruptionBudget").at(0);
  EXPECT_FALSE(budget.has({"spec", "minAvailable"}) || budget.has({"spec", "selector", "matchExpressions"}));
}

TEST_F(Rollouts, a_leaving_broker_without_a_node_goes_before_the_restarts) {
  rollout_ = "canarySeconds: 1";
  ask_for("1Gi", "", 4);
  run_for(30);
  nodes_ = 3;
  delete_pod(3);
  tick();
  ask_for("2Gi", "", 3);
  run_for(120);
  EXPECT_EQ(ready(), "ready");
  EXPECT_EQ(running_with("2Gi"), 3);
  EXPECT_EQ(lives_.size(), 3u);
}

class AnyFaults : public RolloutTest, public testing::WithParamInterface<uint32_t> {
 protected:
  // Each limit but the first one comes with a property that tells its configuration file from the others.
  static std::string threads_for(const std::string& memory) {
    return memory == "1Gi" ? ""
                           : "num.network.threads: \"" + memory.substr(0, 1) + std::to_string(memory.size()) + "\"";
  }
  void check_invariants() {
    for (const auto& [id, life] : lives_) {
      const bool is_first_of_new = id >= 3 && restarted_[id] == 1;
      EXPECT_FALSE(is_first_of_new && (life.memory == "24Mi" || life.memory == "900Gi")) << "new broker " << id;
      // A deleted ConfigMap takes the files of abandoned revisions with it.
      if (all("ConfigMap").empty() || (lost_file_.contains(id) && lost_file_[id] == restarted_[id])) continue;
      const std::string file = config_file_of(id), threads = threads_for(life.memory);
      EXPECT_EQ(file.find(threads.empty() ? "num.network.threads" : threads) == std::string::npos, threads.empty())
          << "broker " << id << " with " << life.memory << " reads " << file;
    }
  }

  // Deletes the ConfigMap, or notes there that a loss of volumes was accepted. Neither may bring a failed change back.
  void disturb_config_map(bool deletes) {
    const auto memory = [&] {
      const kube::Object container(all("StatefulSet").at(0).json()["spec"]["template"]["spec"]["containers"][0]);
      return container.text_at({"resources", "limits", "memory"});
    };
    const auto has_failed = [&] {
      const kube::Object now = object();
      return !told("RolloutFailed").empty() && now.number_at({"status", "observedGeneration"}) == now.generation();
    };
    const std::string before = memory();
    const std::vector<kube::Object> maps = all("ConfigMap");
    if (maps.empty()) return;
    // After a failed write, the status can report a failure that is not stored yet.
    const plan::RolloutRecord stored = plan::RolloutRecord::of(&maps[0]).value_or(plan::RolloutRecord());
    const bool had_failed = has_failed() && stored.has_failed();
    const bool was_paused = stored.is_paused();
    if (deletes) {
      for (const auto& [id, life] : lives_) lost_file_[id] = restarted_[id];
      // The simulated brokers report another cluster id, which must not reach the status before the ConfigMap is back.
      Json status = object().json()["status"];
      status["clusterId"] = maps[0].annotation(desired::kClusterIdAnnotation);
      ASSERT_TRUE(store_->update_status(object().with_status(status)));
      api_ = std::make_unique<kube::FaultyClient>(*store_);
      restart_operator();
    }
    Json map = maps[0].json();
    map["metadata"]["annotations"][std::string(desired::kLogFrom)] = "0@loss" + std::to_string(clock_.wall_ms());
    ASSERT_TRUE(deletes ? store_->remove(maps[0].key(), "").has_value()
                        : store_->update(kube::Object(map)).has_value());
    tick();
    const bool is_interrupted = !deletes && stored.is_under_way() && stored.previous;
    if (!had_failed && !is_interrupted) return;
    tick();  // a write may have failed
    if (is_interrupted) {
      EXPECT_EQ(memory(), stored.previous->made.text_at({"from", "spec", "resources", "limits", "memory"}));
      return;
    }
    EXPECT_TRUE(has_failed());
    EXPECT_EQ(memory() != before, was_paused && !deletes) << before << " and then " << memory();
  }

  std::map<int32_t, int> lost_file_;  // restarted_ when the ConfigMap was last deleted
};

// RolloutTest checks each stop of a broker, and replaces the operator after every reconciliation.
TEST_P(AnyFaults, the_cluster_is_ready_soon_after_they_end) {
  std::mt19937 random(GetParam());
  const auto one_of = [&](const auto& all) { return all.at(random() % all.size()); };
  begin();
  for (int step = 0; step < 12; ++step) {
    const auto id = static_cast<int32_t>(random() % 5);
    const bool exists = lives_.contains(id);
    brokers_.set_no_controller("");
    switch (random() % 8) {
      case 0:
        if (exists && lives_.at(id).is_up) crash(id, random() % 2 == 0 ? "OOMKilled" : "Error", 137);
        break;
      case 1:
        if (exists) delete_pod(id);
        break;
      case 2:
        nodes_ = 3 + random() % 3;
        break;
      case 3:
        brokers_.set_no_controller("an election is under way");
        break;
      case 4:
        clock_.advance(minutes(6));
        api_->fault_at_write(static_cast<int64_t>(random() % 2), kube::FaultyClient::Fault::fails);
        break;
      default:
        rollout_ = one_of(std::array{"canarySeconds: 40", "canarySeconds: 40, onFailure: Pause"});
        const char* const memory = one_of(std::array{"1Gi", "2Gi", "24Mi", "30Mi", "40Mi", "900Gi"});
        ask_for(memory, threads_for(memory).empty() ? "" : "config: {" + threads_for(memory) + "}",
                static_cast<int>(3 + random() % 3));
    }
    run_for(kTickSeconds * static_cast<int>(1 + random() % 2));
    check_invariants();
    if (step % 3 == 2) disturb_config_map(/*deletes=*/(step / 3 % 2 == 0) == (GetParam() % 2 == 0));
  }
  brokers_.set_no_controller("");
  nodes_ = 5;
  rollout_ = "canarySeconds: 1";
  const auto replicas = static_cast<int>(3 + random() % 3);
  ask_for("4Gi", "", replicas);
  const auto is_done = [&] {
    return running_with("4Gi") == replicas && lives_.size() == static_cast<size_t>(replicas) &&
           object().condition("Reconciling") == nullptr && object().condition("Stalled") == nullptr;
  };
  for (int i = 0; i < 40 && !is_done(); ++i) tick();
  EXPECT_TRUE(is_done()) << object().json()["status"].dump(1);
}

// The option --gtest_random_seed=N, with N above 0, tries 100 other seeds.
uint32_t first_seed() { return 100 * static_cast<uint32_t>(GTEST_FLAG_GET(random_seed)); }
INSTANTIATE_TEST_SUITE_P(Seeds, AnyFaults, testing::Range(first_seed(), first_seed() + (first_seed() == 0 ? 2 : 100)));

}  // namespace
}  // namespace millrace::controller
