#include "operator/plan/access/cluster_console.h"

#include <nlohmann/json.hpp>

#include "operator/desired/console.h"
#include "operator/desired/desired_test_support.h"

namespace millrace::plan {
namespace {

struct ConsolePlan : testing::Test {
  ConsolePlan() { seen.objects.owned = desired::console_objects(given, {}, {}); }
  Condition condition() const { return plan_console(given, seen, {}).conditions.at(0); }
  kube::Object& deployment() { return seen.objects.owned.back(); }

  api::KafkaCluster given = desired::cluster(
      "{console: {}, listeners: [{name: a, port: 9092, type: internal, authentication: [{type: scram-sha-512}]}]}");
  ConsoleObserved seen;
};

TEST_F(ConsolePlan, the_condition_follows_the_pod_of_the_present_template) {
  seen.objects.pods.push_back({.template_hash = "old", .is_ready = true});
  EXPECT_EQ(condition().reason, "PodNotReady");
  deployment() = deployment().with_status(
      kube::Json::parse(R"({"conditions": [{"type": "ReplicaFailure", "message": "exceeded quota"}]})"));
  EXPECT_EQ(condition().message, "exceeded quota");
  seen.objects.pods.push_back(
      {.name = "p", .template_hash = desired::template_hash_of(deployment()), .trouble = "ErrImagePull"});
  EXPECT_EQ(condition().message, "pod p: ErrImagePull");
  seen.objects.pods.back().is_ready = true;
  EXPECT_EQ(condition().status, ConditionStatus::yes);
  seen.problems.emplace_back("expired");
  EXPECT_EQ(condition().reason, "InvalidSecret");
}

TEST_F(ConsolePlan, a_console_whose_listener_loses_its_logins_stops_first) {
  given = desired::cluster("{console: {}}");
  EXPECT_EQ(condition().reason, "NoLoginListener");
  const Plan made = plan_console(given, seen, {});
  ASSERT_EQ(made.steps.size(), desired::kConsoleKinds.size() - 1) << "the Service stays";
  EXPECT_EQ(std::get<DeleteObject>(made.steps.front()).key.kind, "Deployment");
}

TEST_F(ConsolePlan, a_restored_object_is_adopted_but_not_that_of_another_owner) {
  kube::Json changed = deployment().json();
  changed["metadata"]["ownerReferences"][0]["uid"] = "other";
  deployment() = kube::Object(changed);
  EXPECT_EQ(condition().reason, "NameTaken");
  changed["metadata"].erase("ownerReferences");
  deployment() = kube::Object(changed);
  EXPECT_EQ(to_string(plan_console(given, seen, {}).steps.at(0)), "apply Deployment shop/orders-console");
}

TEST_F(ConsolePlan, a_paused_cluster_keeps_its_console) {
  given = desired::cluster("{}", "{millrace.dev/paused: 'true'}");
  EXPECT_TRUE(plan_console(given, seen, {}).steps.empty());
  EXPECT_EQ(condition().reason, "Paused");
}

struct ConsoleRollout : ConsolePlan {
  ConsoleRollout() {
    seen.objects.now_ms = 1'700'000'000'000;
    ask_for("1Gi");
    run_pod().is_ready = true;
    apply();
  }
  void ask_for(const std::string& memory, const std::string& console = "", const std::string& more = "") {
    given = desired::cluster("{console: {resources: {limits: {memory: " + memory + "}}" + console + "}" + more +
                             ", listeners: [{name: a, port: 9092, type: internal, authentication: [{type: "
                             "scram-sha-512}]}]}");
    apply();
  }
  void apply(int64_t after_seconds = 0) {
    seen.objects.now_ms += 1000 * after_seconds;
    for (const Step& step : plan_console(given, seen, {}).steps) {
      const kube::Object& applied = std::get<ApplyObject>(step).object;
      if (applied.kind() == "Deployment") deployment() = applied;
    }
  }
  PodFacts& run_pod() {
    seen.objects.pods = {
        {.name = "p", .template_hash = desired::template_hash_of(deployment()), .since_ms = seen.objects.now_ms}};
    return seen.objects.pods[0];
  }
  void crash() {
    run_pod().crash = Crash{seen.objects.now_ms, "OOMKilled"};
    apply(1);
  }
  kube::Object container() { return kube::Object(deployment().json()["spec"]["template"]["spec"]["containers"][0]); }
  std::string memory() { return container().text_at({"resources", "limits", "memory"}); }
};

TEST_F(ConsoleRollout, a_crash_takes_the_change_back_except_for_a_restriction) {
  ask_for("6Mi", ", readOnly: true");
  crash();
  EXPECT_EQ(memory(), "1Gi");
  EXPECT_NE(container().to_text().find("--read-only"), std::string::npos);
  run_pod().is_ready = true;
  apply(3600);
  EXPECT_EQ(condition().reason, "RolledBack");
  const std::string hash = desired::template_hash_of(deployment());
  ask_for("1Gi", ", readOnly: true");
  EXPECT_EQ(desired::template_hash_of(deployment()), hash);
  EXPECT_EQ(condition().reason, "Serving");
}

TEST_F(ConsoleRollout, a_pod_that_does_not_start_returns_to_the_last_change_that_has_served) {
  ask_for("2Gi");
  run_pod().is_ready = true;
  apply(60);
  ask_for("3Gi", "", ", image: missing");
  run_pod().obstacle = Obstacle::refused;
  apply(119);
  EXPECT_EQ(memory(), "3Gi");
  apply(1);
  EXPECT_EQ(memory(), "2Gi");
  EXPECT_NE(container().text_at({"image"}), "missing");
}

TEST_F(ConsoleRollout, pause_keeps_the_change) {
  ask_for("6Mi", "", ", rollout: {onFailure: Pause}");
  crash();
  EXPECT_EQ(memory(), "6Mi");
  EXPECT_EQ(condition().reason, "RolloutPaused");
}

}  // namespace
}  // namespace millrace::plan
