// What counts against a change, and what stays in place after a failure. Whole rollouts are in controller/.

#include <gmock/gmock.h>

#include "broker/properties/properties.h"
#include "operator/api/schema_tree.h"
#include "operator/plan/cluster_plan_test_support.h"
#include "operator/plan/rollout/rollout_change.h"
#include "operator/plan/rollout/rollout_record.h"

namespace millrace::plan {
namespace {

using testing::HasSubstr;

class RolloutPlan : public ClusterPlanTest {
 protected:
  RolloutPlan() {
    seen_.now_ms = 1'700'000'000'000;
    spec()["rollout"]["canarySeconds"] = 60;
    spec()["brokerTls"] = false;
    ask_for("1Gi");
    begin(3);
  }
  void begin(int32_t brokers) {
    have_brokers(brokers);
    settle();
    settle();
  }
  void ask_for(const char* memory) { spec()["resources"]["limits"]["memory"] = memory; }
  // Applies the objects after this time.
  void pass(int64_t seconds = 0) {
    seen_.now_ms += 1000 * seconds;
    seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  }
  void change() {
    ask_for("2Gi");
    pass();
  }
  // The pod gets the present template.
  PodFacts& start(int32_t id, Obstacle obstacle = Obstacle::none) {
    const auto at = static_cast<size_t>(id);
    if (at == seen_.pods.size()) seen_.pods.emplace_back();
    PodFacts& made = seen_.pods.at(at) = pod(id);
    made.template_hash = hash_now();
    made.obstacle = obstacle;
    made.is_ready = obstacle == Obstacle::none;
    made.since_ms = seen_.now_ms;
    if (made.is_ready && at == seen_.kafka.brokers.size()) seen_.kafka.brokers.push_back(live_broker(id));
    return made;
  }
  void crash(size_t id, bool is_from_outside = false) {
    ++seen_.pods[id].restarts;
    seen_.pods[id].crash = Crash{seen_.now_ms, is_from_outside ? "signal 9" : "OOMKilled", is_from_outside};
    pass(10);
  }
  void fail() {
    change();
    start(0);
    crash(0);
    ASSERT_NE(failure(), "");
  }
  // As after an accepted loss of volumes.
  void recover() {
    for (kube::Object& object : seen_.owned) {
      if (object.kind() != "ConfigMap") continue;
      Json map = object.json();
      map["metadata"]["annotations"][std::string(desired::kLogFrom)] = "0@loss:1,2";
      object = kube::Object(map);
    }
    const std::string before = hash_now();
    pass();
    ASSERT_NE(hash_now(), before) << "all brokers restart";
    pass();
  }
  void delete_config_map() {
    std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "ConfigMap"; });
  }
  RolloutRecord record() {
    return RolloutRecord::of(find_owned(seen_, {"ConfigMap", "shop", desired::config_map_name("orders")}))
        .value_or(RolloutRecord());
  }
  std::string failure() { return record().failure; }
  std::string memory() {
    const kube::Object container(stateful_set_of(seen_.owned).json()["spec"]["template"]["spec"]["containers"][0]);
    return container.text_at({"resources", "limits", "memory"});
  }
  // How many ready pods Kubernetes would let drains evict at once. Budgets select by the name of the pod.
  int64_t evictions_allowed() {
    int64_t allowed = 0;
    for (const kube::Object& budget : seen_.owned) {
      if (budget.kind() != "PodDisruptionBudget") continue;
      const Json rules = budget.json()["spec"]["selector"].value("matchExpressions", Json::array());
      const int64_t healthy = std::count_if(seen_.pods.begin(), seen_.pods.end(), [&](const PodFacts& one) {
        return one.is_ready && std::all_of(rules.begin(), rules.end(), [&](const Json& rule) {
                 const Json& names = rule["values"];
                 return (std::find(names.begin(), names.end(), one.name) != names.end()) == (rule["operator"] == "In");
               });
      });
      const int64_t others = cluster().replicas - budget.number_at({"spec", "maxUnavailable"});
      allowed += std::max<int64_t>(0, healthy - budget.number_at({"spec", "minAvailable"}, others));
    }
    return allowed;
  }
};

TEST(RolloutChange, each_property_and_field_is_classified_as_safe_to_take_back_or_not) {
  for (const ConfigKey& key : properties::all_keys())
    EXPECT_TRUE(may_take_back_property(key.name).has_value()) << key.name;
  for (const auto& field : (*api::schema_of("KafkaCluster"))["properties"]["spec"]["properties"].items()) {
    EXPECT_TRUE(may_take_back_field(field.key()).has_value()) << field.key();
  }
  EXPECT_EQ(may_take_back_property("millrace.new.property"), std::nullopt);
  EXPECT_EQ(may_take_back_field("newField"), std::nullopt);
  EXPECT_EQ(may_take_back_property("listener.name.a.ssl.client.auth"), false);
}

TEST(RolloutPhases, the_records_of_earlier_releases_have_one) {
  for (const auto& [text, phase] :
       {std::pair(R"({"started": 5, "proven": false, "evidence": ""})", RolloutPhase::canary),
        std::pair(R"({"startedMs": 5, "proven": true})", RolloutPhase::updating),
        std::pair(R"({"startedMs": 5, "proven": true, "finishedMs": 9})", RolloutPhase::finished),
        std::pair(R"({"startedMs": 5, "evidence": "e", "whyPaused": "w"})", RolloutPhase::paused),
        std::pair(R"({"startedMs": 5, "proven": true, "evidence": "e", "whyPaused": ""})", RolloutPhase::rolled_back),
        std::pair(R"({"startedMs": 5, "evidence": "e", "postponed": true})", RolloutPhase::postponed)}) {
    RolloutState state, again;
    state.read(*kube::Object::parse(text));
    Json stored;
    state.write(stored);
    again.read(kube::Object(stored));
    EXPECT_EQ(again.phase, phase) << text;
    EXPECT_EQ(again.started_ms, 5) << text;
  }
}

TEST(RolloutDependencies, are_the_required_objects_and_keys_that_only_the_previous_template_names) {
  const Json previous = Json::parse(R"({"spec": {"imagePullSecrets": [{"name": "pull"}],
    "containers": [{"env": [{"valueFrom": {"secretKeyRef": {"name": "env", "key": "k"}}}],
                    "envFrom": [{"configMapRef": {"name": "kept"}}, {"secretRef": {"name": "o", "optional": true}}]}],
    "volumes": [{"name": "v", "projected": {"sources": [{"configMap": {"name": "files"}}]}}]}})");
  EXPECT_EQ(dropped_dependencies(previous, Json::parse(R"({"configMap": {"name": "kept"}})")),
            (std::set<PodDependency>{{"ConfigMap", "files", ""}, {"Secret", "env", "k"}, {"Secret", "pull", ""}}));
}

TEST_F(RolloutPlan, pods_of_an_earlier_release_keep_the_shared_file_until_they_are_gone) {
  const auto has_change = [&] {
    return find_owned(seen_, {"ConfigMap", "shop", desired::config_map_name("orders")})
               ->text_at({"data", desired::kConfigFile})
               .find("num.network.threads") != std::string::npos;
  };
  for (PodFacts& one : seen_.pods) one.reads_shared_config = true;
  EXPECT_EQ(disruptive(plan()), 0);
  spec()["config"] = {{"num.network.threads", "7"}};
  for (int32_t id = 0; id < 3; ++id) {
    pass();
    EXPECT_FALSE(has_change());
    start(id);
  }
  pass();
  EXPECT_TRUE(has_change());
}

TEST_F(RolloutPlan, a_small_cluster_grows_with_the_new_voters_but_without_the_change) {
  begin(1);
  spec()["replicas"] = 3;
  change();
  EXPECT_EQ(memory(), "1Gi");
  EXPECT_NE(hash_now(), seen_.pods[0].template_hash);
  for (const int32_t id : {1, 2}) start(id, Obstacle::not_ready);
  pass();
  EXPECT_EQ(memory(), "2Gi");
  EXPECT_EQ(disruptive(plan()), 0);
  crash(1);
  EXPECT_THAT(steps(), testing::Contains("restart pod orders-kafka-1")) << "it may need the change";
}

TEST_F(RolloutPlan, a_paused_rollout_stops_the_autoscaler) {
  spec()["rollout"]["onFailure"] = "Pause";
  spec()["autoscaling"] = {{"mode", "Auto"}, {"minReplicas", 3}, {"maxReplicas", 9}};
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) {
    broker.load.cpu_permille = 1000;
    broker.load.disk_free_bytes = 100;
  }
  ASSERT_GT(plan().advice.value_or(Advice()).replicas, 3);
  fail();
  EXPECT_EQ(plan().advice.value_or(Advice()).replicas, 3);
}

TEST_F(RolloutPlan, room_for_pending_pods_allows_one_eviction_also_after_they_start_and_ends_during_a_pause) {
  spec()["replicas"] = 6;
  for (int32_t id = 3; id < 6; ++id) start(id, Obstacle::no_node);
  pass();
  EXPECT_EQ(evictions_allowed(), 1);
  for (int32_t id = 3; id < 6; ++id) start(id);
  EXPECT_EQ(evictions_allowed(), 1) << "without the operator";
  object_["metadata"]["annotations"]["millrace.dev/paused"] = "true";
  EXPECT_EQ(steps(),
            (Words{"apply PodDisruptionBudget shop/orders-kafka", "delete PodDisruptionBudget shop/orders-kafka-new"}));
}

TEST_F(RolloutPlan, a_pod_that_cannot_be_created_fails_the_change) {
  change();
  seen_.pods.erase(seen_.pods.begin());
  seen_.why_no_pod = "exceeded quota";
  pass(600);
  pass(119);
  EXPECT_EQ(failure(), "");
  pass(1);
  EXPECT_EQ(failure(), "pod orders-kafka-0 was not created for 2 minutes (exceeded quota)");
  EXPECT_EQ(memory(), "1Gi");
}

TEST_F(RolloutPlan, a_new_broker_fails_a_change_by_its_own_crash_but_proves_nothing) {
  spec()["replicas"] = 4;
  change();
  start(3);
  pass();
  start(3);  // Kubernetes has replaced its pod
  pass();
  pass(61);
  EXPECT_EQ(record().phase, RolloutPhase::canary);
  EXPECT_EQ(disruptive(plan()), 1) << "the canary restarts";
  crash(3, /*is_from_outside=*/true);
  EXPECT_EQ(failure(), "");
  crash(3);
  EXPECT_THAT(failure(), HasSubstr("orders-kafka-3 crashed"));
}

TEST_F(RolloutPlan, a_new_broker_lets_no_other_restart_together_with_the_canary) {
  begin(6);
  spec()["replicas"] = 7;
  change();
  start(6);
  pass();
  start(6);
  seen_.pods[0].is_deleting = true;
  seen_.kafka.brokers[0].rack = seen_.kafka.brokers[1].rack = "a";
  pass();
  const Plan made = plan();
  EXPECT_TRUE(std::any_of(made.blocked_by.begin(), made.blocked_by.end(),
                          [](const Block& one) { return one.rule == "Canary"; }));
}

TEST_F(RolloutPlan, no_group_restarts_before_the_canary_has_carried_the_load_of_one_stop) {
  begin(6);
  change();
  start(0);
  pass();
  pass(60);
  seen_.pods[1].is_deleting = true;
  seen_.kafka.brokers[1].permit = metadata::StopPermit{.holder = holder_};
  for (const size_t id : {1u, 2u}) seen_.kafka.brokers[id].rack = "a";
  EXPECT_EQ(disruptive(plan()), 0);
  start(3);
  pass(30);
  EXPECT_THAT(steps(), testing::Contains("restart pod orders-kafka-2"));
}

TEST_F(RolloutPlan, a_stop_is_repeated_if_the_canary_was_away_during_it) {
  change();
  start(0);
  pass();
  pass(60);
  for (const int32_t id : {0, 1}) start(id);
  seen_.pods[0].created = kube::time_text(seen_.now_ms - 40'000);  // It needed that long to become ready.
  seen_.pods[1].created = kube::time_text(seen_.now_ms);
  pass(60);
  EXPECT_THAT(steps(), testing::Contains("restart pod orders-kafka-1"));
  start(1);
  seen_.pods[1].created = kube::time_text(seen_.now_ms);
  pass(60);
  EXPECT_THAT(steps(), testing::Contains("restart pod orders-kafka-2"));
}

TEST_F(RolloutPlan, a_broker_that_loses_its_quorum_to_the_change_does_not_get_it) {
  object_["status"]["clusterId"] = "c1";
  change();
  start(0);
  pass();
  pass(60);
  for (const int32_t id : {0, 1}) start(id, Obstacle::not_ready);
  seen_.pods[2].is_ready = false;
  seen_.pods[2].obstacle = Obstacle::not_ready;
  seen_.pods[2].since_ms = seen_.now_ms;
  seen_.kafka.no_controller = "no quorum";
  pass(10);
  EXPECT_EQ(disruptive(plan()), 0);
  ask_for("3Gi");
  pass(10);
  for (const int32_t id : {0, 1}) start(id, Obstacle::not_ready);
  EXPECT_THAT(steps(), testing::Contains("restart pod orders-kafka-2")) << "a later change may be the repair";
}

TEST_F(RolloutPlan, a_maintenance_window_does_not_give_the_change_to_a_broker_that_is_held_back) {
  spec()["maintenanceWindows"] = Json::parse(R"([{"start": "02:00", "hours": 1}])");
  seen_.pods[2].default_replicas = "3";
  change();
  start(0, Obstacle::not_ready);
  seen_.pods[1].is_ready = false;
  seen_.pods[1].obstacle = Obstacle::not_ready;
  seen_.pods[1].since_ms = seen_.now_ms;
  seen_.kafka.no_controller = "no quorum";
  pass(10);
  EXPECT_EQ(disruptive(plan()), 0);
}

TEST_F(RolloutPlan, a_broker_that_was_stopped_on_request_fails_the_change) {
  seen_.pods[0].is_ready = false;
  seen_.pods[0].is_held = seen_.pods[0].is_deleting = true;
  change();
  start(0, Obstacle::not_ready);
  crash(0);
  EXPECT_EQ(memory(), "1Gi");
}

TEST_F(RolloutPlan, a_broker_that_was_down_at_first_counts_once_it_has_served) {
  for (const size_t id : {0U, 1U}) seen_.pods[id].is_ready = false;
  change();
  seen_.pods[1].is_ready = true;
  pass();
  EXPECT_EQ(record().healthy, (std::set{1, 2}));
  start(0, Obstacle::not_ready);
  crash(0);
  EXPECT_EQ(failure(), "") << "the change may be an attempt to repair it";
  start(0);
  pass();
  pass(60);
  crash(0);
  EXPECT_EQ(memory(), "1Gi");
}

TEST_F(RolloutPlan, a_repair_is_not_rolled_back_for_a_crash_before_it_worked) {
  seen_.pods[0].is_ready = false;
  change();
  start(0);
  crash(0);
  for (int i = 0; i < 3; ++i) pass(60);
  EXPECT_EQ(record().phase, RolloutPhase::updating);
}

TEST_F(RolloutPlan, a_revision_that_only_the_canary_has_is_no_target_of_a_rollback) {
  object_["status"]["clusterId"] = "c1";
  for (PodFacts& pod : seen_.pods) pod.is_ready = false;
  change();
  for (PodFacts& pod : seen_.pods) pod.is_ready = true;
  start(0);
  pass();
  ask_for("3Gi");
  pass();
  EXPECT_FALSE(record().previous);
  for (const int32_t id : {0, 1, 2}) start(id);
  ask_for("4Gi");
  pass();
  EXPECT_TRUE(record().previous) << "all brokers serve with it";
}

TEST_F(RolloutPlan, a_stop_on_request_waits_for_the_canary) {
  change();
  start(0);
  object_["metadata"]["annotations"][std::string(desired::kStoppedBrokers)] = "2";
  pass();
  pass();
  EXPECT_EQ(disruptive(plan()), 0);
}

TEST_F(RolloutPlan, a_leaving_broker_that_has_restarted_first_does_not_hold_up_the_canary) {
  begin(4);
  spec()["replicas"] = 3;
  change();
  start(3);
  seen_.kafka.brokers[3].decommission = metadata::DecommissionProgress();
  seen_.kafka.brokers[3].permit = metadata::StopPermit{.holder = holder_};
  pass();
  pass(61);
  EXPECT_THAT(steps(), testing::Contains(testing::StartsWith("restart pod")));
}

TEST_F(RolloutPlan, no_volume_restarts_a_broker_into_a_paused_change) {
  spec()["rollout"]["onFailure"] = "Pause";
  fail();
  seen_.claims.push_back({.name = "data-1", .ordinal = 1, .size = "1Gi", .capacity = "1Mi", .cluster_id = "c1"});
  seen_.claims[0].waits = Waits::for_detach;
  EXPECT_THAT(steps(), testing::Not(testing::Contains("restart pod orders-kafka-1")));
  seen_.claims[0].ordinal = 0;
  EXPECT_THAT(steps(), testing::Contains("restart pod orders-kafka-0")) << "it has the change already";
}

TEST_F(RolloutPlan, no_room_counts_only_for_a_broker_that_has_not_served_with_the_change) {
  change();
  start(0);
  pass();
  start(0, Obstacle::no_node);
  pass(600);
  EXPECT_EQ(failure(), "");
  start(1, Obstacle::no_node);
  pass(600);
  EXPECT_THAT(failure(), HasSubstr("orders-kafka-1 was not ready"));
}

TEST_F(RolloutPlan, time_without_a_quorum_does_not_count) {
  change();
  start(0, Obstacle::not_ready);
  seen_.kafka.no_controller = "no quorum";
  pass(900);
  seen_.kafka.no_controller.clear();
  pass(10);
  pass(599);
  EXPECT_EQ(failure(), "");
  pass(1);
  EXPECT_THAT(failure(), HasSubstr("not ready for 10 minutes"));
}

TEST_F(RolloutPlan, restarts_of_the_node_do_not_add_to_the_crashes) {
  change();
  for (int32_t id = 0; id < 3; ++id) start(id);
  pass();
  pass(60);
  ASSERT_GE(record().finished_ms, 0);
  seen_.pods[0].restarts = 2;
  crash(0);
  pass(10);
  crash(1, /*is_from_outside=*/true);
  crash(1, /*is_from_outside=*/true);
  EXPECT_EQ(failure(), "");
  crash(1, /*is_from_outside=*/true);
  EXPECT_THAT(failure(), HasSubstr("repeatedly, and pod orders-kafka-1"));
}

TEST_F(RolloutPlan, a_change_stays_rolled_back_when_a_small_cluster_grows) {
  begin(1);
  fail();
  start(0);
  const std::string before = hash_now();
  spec()["replicas"] = 3;
  pass();
  const std::string grown = hash_now();
  EXPECT_NE(grown, before);
  pass();
  EXPECT_EQ(memory(), "1Gi");
  EXPECT_TRUE(record().is_rolled_back());
  ask_for("1Gi");
  pass();
  EXPECT_EQ(hash_now(), grown) << "the same as without the change";
  EXPECT_EQ(failure(), "");
}

TEST_F(RolloutPlan, a_deleted_config_map_loses_neither_what_worked_nor_what_failed) {
  object_["status"]["clusterId"] = "c1";
  change();
  delete_config_map();
  pass();
  start(0);
  crash(0);
  EXPECT_EQ(memory(), "1Gi");
  delete_config_map();
  const Plan made = plan();
  EXPECT_TRUE(
      std::none_of(made.notes.begin(), made.notes.end(), [](const Note& one) { return one.reason == "RolledBack"; }));
  pass();
  EXPECT_EQ(memory(), "1Gi");
  EXPECT_TRUE(record().is_rolled_back());
  start(0);
  ask_for("1Gi");
  pass();
  delete_config_map();
  fail();
  EXPECT_EQ(memory(), "1Gi") << "also if the ConfigMap goes together with the change";
}

TEST_F(RolloutPlan, a_change_that_was_rolled_back_is_not_offered_as_an_update) {
  fail();
  ASSERT_EQ(memory(), "1Gi");
  for (const Condition& one : plan().conditions) EXPECT_NE(one.type, kUpdateAvailable);
}

TEST_F(RolloutPlan, a_recovery_rolls_a_paused_change_back) {
  spec()["rollout"]["onFailure"] = "Pause";
  fail();
  ASSERT_EQ(memory(), "2Gi");
  recover();
  EXPECT_EQ(memory(), "1Gi");
  for (int32_t id = 0; id < 3; ++id) start(id);
  pass();
  EXPECT_EQ(memory(), "1Gi");
  EXPECT_EQ(ready().reason, "RolledBack");
}

TEST_F(RolloutPlan, a_recovery_keeps_the_parts_of_a_failed_change_that_cannot_be_undone) {
  spec()["image"] = "newer";
  spec()["config"] = {{"sasl.server.max.receive.size", "9999"}, {"num.network.threads", "7"}};
  fail();
  ASSERT_TRUE(record().is_paused());
  recover();
  EXPECT_EQ(memory(), "1Gi");
  const Revision made = record().previous.value();
  EXPECT_EQ(made.image(), "newer");
  EXPECT_EQ(made.from()["spec"].value("config", Json()), (Json{{"sasl.server.max.receive.size", "9999"}}));
  EXPECT_THAT(failure(), HasSubstr("a part of the change"));
}

TEST_F(RolloutPlan, an_unproven_change_waits_for_the_end_of_a_recovery_and_gets_a_new_canary) {
  change();
  start(0);
  recover();
  for (int32_t id = 0; id < 3; ++id) {
    EXPECT_EQ(memory(), "1Gi");
    EXPECT_NE(ready().reason, "RolledBack");
    start(id);
    pass();
  }
  EXPECT_EQ(memory(), "2Gi");
  start(0);
  crash(0);
  EXPECT_EQ(memory(), "1Gi");
  EXPECT_EQ(record().phase, RolloutPhase::rolled_back);
}

TEST_F(RolloutPlan, a_recovery_does_not_spread_a_change_that_has_only_passed_its_canary) {
  change();
  start(0);
  pass();
  pass(60);
  ASSERT_EQ(record().phase, RolloutPhase::updating);
  recover();
  EXPECT_EQ(memory(), "1Gi");
  EXPECT_EQ(record().phase, RolloutPhase::postponed);
}

TEST_F(RolloutPlan, another_edit_together_with_a_recovery_does_not_spread_the_failed_change) {
  fail();
  spec()["config"] = {{"num.network.threads", "7"}};
  recover();
  for (int32_t id = 0; id < 3; ++id) {
    EXPECT_EQ(memory(), "1Gi");
    start(id);
    pass();
  }
  EXPECT_EQ(memory(), "2Gi");
  start(0);
  crash(0);
  EXPECT_EQ(memory(), "1Gi");
}

TEST_F(RolloutPlan, a_postponed_upgrade_begins_again_after_the_recovery) {
  const auto runs_newer = [&] {
    return stateful_set_of(seen_.owned).json()["spec"].dump().find("newer") != std::string::npos;
  };
  object_["status"]["clusterId"] = "c1";
  pass();
  seen_.feature_level = 9;  // Otherwise the previous image might be unable to read the data.
  defaults_.image = "newer";
  object_["metadata"]["annotations"][std::string(desired::kRestart)] = "1";
  pass();
  ASSERT_TRUE(runs_newer());
  recover();
  for (int32_t id = 0; id < 3; ++id) {
    EXPECT_FALSE(runs_newer());
    start(id);
    pass();
  }
  EXPECT_TRUE(runs_newer());
}

TEST_F(RolloutPlan, a_crash_is_reported_once_although_an_older_crd_drops_it_from_the_status) {
  begin(4);
  const auto reported = [&] {
    const Plan made = plan();
    object_["status"]["conditions"] = Json::array();
    for (const Condition& one : made.conditions) {
      object_["status"]["conditions"].push_back({{"type", one.type}, {"message", one.message}});
    }
    return std::count_if(made.notes.begin(), made.notes.end(),
                         [](const auto& one) { return one.reason == "BrokerCrashed"; });
  };
  for (size_t id = 0; id < 4; ++id) {
    crash(id);
    EXPECT_EQ(reported(), 1);
  }
  object_["metadata"]["annotations"]["millrace.dev/paused"] = "true";
  EXPECT_EQ(reported(), 0);
  EXPECT_EQ(reported(), 0);
}

}  // namespace
}  // namespace millrace::plan
