#include "operator/plan/cluster/cluster_balancing.h"

#include "operator/plan/cluster/cluster_usage.h"
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

using metadata::BalancerPhase;
using metadata::BalancingMode;

class Balancing : public ClusterPlanTest {
 protected:
  Balancing() {
    have_brokers(3);
    seen_.kafka.balancer = {.after = std::chrono::seconds(300)};
  }
  void create_anew() {
    const std::vector<PodFacts> pods = std::exchange(seen_.pods, {});
    seen_.owned.clear();
    settle();
    seen_.pods = pods;
    settle();
  }
  std::string mode_set() {
    for (const Step& step : plan().steps) {
      if (const auto* altered = std::get_if<AlterBrokerConfig>(&step)) {
        return altered->changes.at(std::string(metadata::kBalancingMode.name)).value_or("");
      }
    }
    return "";
  }
  Json resources() {
    return seen_.owned.back().json()["spec"]["template"]["spec"]["containers"][0].value("resources", Json());
  }
  Words events() {
    const Plan made = plan();
    object_["status"] = cluster_status(cluster(), seen_, made, defaults_);
    Words reasons;
    for (const Note& note : made.notes) reasons.push_back(note.reason);
    return reasons;
  }
};

TEST_F(Balancing, an_existing_cluster_only_evens_out_leaders_and_keeps_its_pods) {
  EXPECT_EQ(mode_set(), "leaders");
  settle();
  EXPECT_EQ(resources(), Json());
  const std::string before = hash_now();
  spec()["balancing"] = Json::object();
  EXPECT_EQ(mode_set(), "auto");
  settle();
  EXPECT_EQ(hash_now(), before);
}

TEST_F(Balancing, the_balancer_is_turned_off_before_brokers_are_added) {
  seen_.kafka.balancer->mode = BalancingMode::automatic;
  spec()["balancing"] = {{"mode", "Off"}};
  spec()["replicas"] = 5;
  ASSERT_GT(plan().steps.size(), 1U);
  EXPECT_TRUE(std::holds_alternative<AlterBrokerConfig>(plan().steps.front()));
  EXPECT_EQ(mode_set(), "off");
}

TEST_F(Balancing, a_new_cluster_is_balanced_and_requests_resources_also_after_its_config_map_is_lost) {
  create_anew();
  EXPECT_EQ(mode_set(), "auto");
  EXPECT_EQ(resources(), Json::parse(R"({"requests":{"cpu":"100m","memory":"128Mi"}})"));
  const std::string before = hash_now();
  std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "ConfigMap"; });
  settle();
  EXPECT_EQ(hash_now(), before);
  EXPECT_EQ(mode_set(), "auto");
}

TEST_F(Balancing, no_default_request_exceeds_a_limit) {
  spec()["resources"] = {{"limits", {{"cpu", "50m"}}}};
  create_anew();
  EXPECT_EQ(resources()["requests"], Json::parse(R"({"memory":"128Mi"})"));
}

TEST_F(Balancing, status_and_events_show_the_progress) {
  spec()["balancing"] = {{"mode", "Auto"}};
  metadata::BalancerReport& balancer = *seen_.kafka.balancer;
  balancer.mode = BalancingMode::automatic;
  balancer.phase = BalancerPhase::balanced;
  EXPECT_EQ(events(), Words{});
  balancer.phase = BalancerPhase::moving;
  balancer.moves_left = 12;
  balancer.bytes_left = 5 << 20;
  EXPECT_TRUE(has_balancing_news(cluster().object, seen_.kafka));
  EXPECT_EQ(events(), Words{"Rebalancing"});
  EXPECT_EQ(object_["status"]["balancing"]["message"], "12 partition moves that copy 5 MiB are left");
  EXPECT_EQ(events(), Words{});
  balancer.phase = BalancerPhase::balanced;
  EXPECT_EQ(events(), Words{"Rebalanced"});
  balancer.leader_moves = 3;
  EXPECT_EQ(events(), Words{"Rebalanced"}) << "a plan that began and ended between two passes";
  EXPECT_FALSE(has_balancing_news(cluster().object, seen_.kafka));
}

TEST_F(Balancing, off_fills_no_new_broker) {
  spec()["balancing"] = {{"mode", "Off"}};
  seen_.kafka.brokers[0].counts = seen_.kafka.brokers[1].counts = {30, 15, 30};
  EXPECT_FALSE(plan_cluster(cluster(), seen_, defaults_).ask);
  spec().erase("balancing");
  seen_.kafka.balancer->mode = BalancingMode::leaders;
  EXPECT_TRUE(plan_cluster(cluster(), seen_, defaults_).ask);
}

TEST_F(Balancing, one_warning_lists_what_is_unfit_for_production) {
  spec()["storage"] = {{"type", "ephemeral"}};
  for (PodFacts& pod : seen_.pods) pod.node = "n";
  seen_.owned.clear();
  settle();
  EXPECT_EQ(warning().message,
            "the cluster is unfit for production: its storage is ephemeral, all its brokers run on one node");
}

TEST_F(Balancing, the_utilization_is_that_of_the_busiest_resource_of_the_brokers_that_are_up) {
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) {
    broker.load = {.cpu_permille = 200, .disk_used_bytes = 90, .disk_free_bytes = 10, .log_bytes = 10};
  }
  const api::LoadStatus load = load_status(cluster(), seen_.kafka).value_or(api::LoadStatus());
  EXPECT_EQ(load.utilization_percent, 50);
  EXPECT_EQ(load.resource, "disk");
  seen_.kafka.brokers[2].fenced = true;
  seen_.kafka.brokers[2].load.log_bytes = 0;
  EXPECT_EQ(load_status(cluster(), seen_.kafka).value_or(api::LoadStatus()).utilization_percent, 50);
  seen_.kafka.brokers[1].load.cpu_permille = -1;
  EXPECT_FALSE(load_status(cluster(), seen_.kafka));
}

}  // namespace
}  // namespace millrace::plan
