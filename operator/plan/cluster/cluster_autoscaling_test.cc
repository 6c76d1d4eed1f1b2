#include "operator/plan/cluster/cluster_autoscaling.h"

#include <chrono>

#include "operator/kube/time.h"
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

using std::chrono::seconds;

class Autoscaling : public ClusterPlanTest {
 protected:
  Autoscaling() {
    have_brokers(3);
    want(R"({"mode":"Auto","minReplicas":3,"maxReplicas":9})");
    seen_.widest.emplace();
    seen_.now_ms = 1'700'000'000'000;
  }
  void want(const char* autoscaling) { spec()["autoscaling"] = Json::parse(autoscaling); }
  void be_busy(int32_t cpu_percent, int32_t disk_percent = 10) {
    for (metadata::BrokerReport& broker : seen_.kafka.brokers) {
      broker.load.cpu_permille = 10 * cpu_percent;
      broker.load.disk_used_bytes = static_cast<uint64_t>(disk_percent);
      broker.load.disk_free_bytes = static_cast<uint64_t>(100 - disk_percent);
    }
  }
  // As brokers with a balancer report it.
  void report(int32_t cpu_percent, uint64_t sent_bytes = 0) {
    be_busy(cpu_percent);
    for (metadata::BrokerReport& broker : seen_.kafka.brokers) {
      broker.load.minute = broker.load.recent = {.cpu_permille = 10 * cpu_percent, .sent_bytes = sent_bytes};
      broker.load.log_bytes = 0;
    }
    seen_.kafka.balancer = {
        .mode = metadata::BalancingMode::leaders, .after = seconds(300), .phase = metadata::BalancerPhase::balanced};
    forecast(100, 50);
  }
  // The load of the busiest broker.
  void forecast(uint64_t before, uint64_t after, std::string obstacle = "") {
    seen_.forecast = {.brokers = {{BrokerId{0}, metadata::BrokerShare{before}, metadata::BrokerShare{after}}},
                      .obstacle = std::move(obstacle)};
  }
  std::string reason() { return object_["status"]["autoscaling"]["reason"]; }
  int32_t advised() { return advise(cluster(), seen_).replicas; }
  // Makes a plan, and keeps the status for the next pass, like the operator.
  std::vector<std::string> pass(seconds later = seconds(0)) {
    seen_.now_ms += std::chrono::milliseconds(later).count();
    const Plan made = plan();
    EXPECT_TRUE(made.advice);
    object_["status"] = cluster_status(cluster(), seen_, made, defaults_);
    std::vector<std::string> words;
    for (const Step& step : made.steps) words.push_back(to_string(step));
    return words;
  }
};

TEST_F(Autoscaling, as_many_brokers_are_advised_as_bring_their_use_to_the_target) {
  const struct {
    int32_t brokers, cpu, disk, advised;
  } cases[] = {
      {3, 60, 10, 3},  {3, 66, 10, 3},  // close enough to the target
      {3, 70, 10, 4},  {3, 100, 10, 5}, {3, 20, 90, 4},
      {6, 100, 10, 9}, {5, 30, 10, 4},  {5, 40, 10, 5},  // one broker fewer would be too close to the target
      {5, 10, 68, 5},  {3, 1, 1, 3},                     // always enough to lose one broker
      {9, 100, 10, 9},
  };
  for (const auto& one : cases) {
    have_brokers(one.brokers);
    be_busy(one.cpu, one.disk);
    EXPECT_EQ(advised(), one.advised) << one.brokers << " brokers, CPU " << one.cpu << " %, disk " << one.disk << " %";
  }
}

TEST_F(Autoscaling, brokers_come_once_they_were_too_busy_for_long_enough) {
  be_busy(90);
  EXPECT_EQ(pass(), Words{});
  EXPECT_EQ(pass(seconds(100)), Words{});
  be_busy(95);
  EXPECT_EQ(pass(seconds(79)), Words{});
  EXPECT_EQ(pass(seconds(1)), Words{"scale to 5"});
}

TEST_F(Autoscaling, a_clock_that_is_set_back_costs_no_more_than_the_wait) {
  be_busy(90);
  EXPECT_EQ(pass(), Words{});
  EXPECT_EQ(pass(-std::chrono::hours(10)), Words{});
  EXPECT_EQ(pass(seconds(180)), Words{"scale to 5"});
}

TEST_F(Autoscaling, a_moment_of_rest_begins_it_anew) {
  be_busy(90);
  EXPECT_EQ(pass(), Words{});
  be_busy(50);
  EXPECT_EQ(pass(seconds(100)), Words{});
  be_busy(90);
  EXPECT_EQ(pass(seconds(100)), Words{});
  EXPECT_EQ(pass(seconds(100)), Words{});
  EXPECT_EQ(pass(seconds(80)), Words{"scale to 5"});
}

TEST_F(Autoscaling, a_status_at_rest_is_the_same_each_time) {
  be_busy(90);
  pass();
  const Json before = object_["status"];
  be_busy(89);
  pass(seconds(30));
  EXPECT_EQ(object_["status"], before) << "although the numbers differ";
  EXPECT_EQ(before["autoscaling"]["reason"], "brokers use 90 % of their CPU time; the target is 60 %");
}

TEST_F(Autoscaling, nothing_is_done_without_everybodys_word) {
  be_busy(90);
  EXPECT_EQ(pass(), Words{});
  seen_.kafka.brokers[1].load.cpu_permille = -1;
  EXPECT_EQ(pass(seconds(500)), Words{});
  EXPECT_EQ(object_["status"]["autoscaling"]["reason"], "the CPU usage of broker 1 is unknown");
  be_busy(90);
  EXPECT_EQ(pass(seconds(1)), Words{});
  seen_.pods[0].template_hash = "old";
  pass(seconds(500));
  EXPECT_EQ(object_["status"]["autoscaling"]["reason"], "the cluster is changing");
  seen_.pods[0].template_hash = hash();
  EXPECT_EQ(pass(seconds(500)), Words{}) << "its use was that of a cluster with a broker less";
}

TEST_F(Autoscaling, brokers_go_one_at_a_time_and_not_while_topics_need_them) {
  have_brokers(5);
  be_busy(5);
  seen_.widest = WidestTopic{"wide", 5};
  EXPECT_EQ(pass(), Words{});
  EXPECT_EQ(pass(seconds(2000)), Words{});
  seen_.widest = WidestTopic{"t", 3};
  EXPECT_EQ(pass(), Words{});
  EXPECT_EQ(pass(seconds(1799)), Words{});
  seen_.widest.reset();
  EXPECT_EQ(pass(seconds(1)), Words{}) << "nobody says what topics need";
  seen_.widest = WidestTopic{"t", 3};
  EXPECT_EQ(pass(), Words{"scale to 4"});
}

TEST_F(Autoscaling, who_may_not_follow_the_load_says_so) {
  be_busy(1);
  pass();
  EXPECT_EQ(object_["status"]["autoscaling"]["reason"],
            "the brokers are underused, but the number of brokers is at its minimum");
  want(R"({"mode":"Auto","maxReplicas":3})");
  be_busy(90);
  pass();
  const Json before = object_["status"];
  EXPECT_EQ(before["autoscaling"]["reason"],
            "brokers use too much of their CPU time, but the number of brokers is at its maximum");
  be_busy(91);
  pass(seconds(30));
  EXPECT_EQ(object_["status"], before);
}

TEST_F(Autoscaling, what_is_only_advised_is_not_done) {
  want(R"({"mode":"Advise"})");
  be_busy(90);
  EXPECT_EQ(pass(), Words{});
  EXPECT_EQ(pass(seconds(10'000)), Words{});
  EXPECT_EQ(object_["status"]["autoscaling"]["replicas"], 5);
}

TEST_F(Autoscaling, without_a_bound_nothing_goes_that_way) {
  want(R"({"mode":"Auto"})");
  be_busy(90);
  EXPECT_EQ(advised(), 3);
  have_brokers(5);
  be_busy(5);
  EXPECT_EQ(advised(), 5);
}

// Somebody may apply a manifest without spec.replicas.
TEST_F(Autoscaling, replicas_outside_of_the_bounds_are_put_right_before_any_broker_goes) {
  spec()["replicas"] = 1;
  EXPECT_EQ(steps(), Words{"scale to 3"});
  spec()["replicas"] = 50;
  EXPECT_EQ(steps(), Words{"scale to 9"});
  want(R"({"mode":"Auto","minReplicas":500,"maxReplicas":1000})");
  EXPECT_EQ(steps(), Words{"scale to 100"}) << "no cluster has more";
}

TEST_F(Autoscaling, saturated_brokers_are_doubled_within_a_minute) {
  report(95);
  EXPECT_EQ(pass(), Words{});
  EXPECT_LE(plan().check_again, seconds(5));
  EXPECT_EQ(needed_facts(cluster(), seen_).forecast, 6);
  EXPECT_EQ(pass(seconds(20)), Words{"scale to 6"});
}

TEST_F(Autoscaling, the_busiest_resource_decides) {
  want(R"({"mode":"Auto","maxReplicas":9,"networkCapacity":"100M","targetPartitionsPerBroker":1000})");
  report(10, 80'000'000);
  EXPECT_EQ(advise(cluster(), seen_).reason, "brokers use 80 % of their network capacity; the target is 60 %");
  EXPECT_EQ(advised(), 4);
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.counts = {1'500, 500, 1'500};
  EXPECT_EQ(advised(), 5);
}

TEST_F(Autoscaling, a_hot_partition_adds_no_broker_and_the_status_names_its_topic) {
  report(95);
  forecast(100, 97, "partition 7 of topic orders alone has more load than one broker's share");
  EXPECT_EQ(pass(), Words{});
  EXPECT_EQ(pass(seconds(10'000)), Words{});
  EXPECT_TRUE(reason().starts_with("more brokers would not help, because partition 7 of topic orders")) << reason();
}

TEST_F(Autoscaling, one_saturated_broker_is_left_to_the_balancer) {
  report(20);
  seen_.kafka.brokers[1].load.minute->cpu_permille = 990;
  seen_.kafka.balancer->phase = metadata::BalancerPhase::imbalanced;
  EXPECT_EQ(pass(), Words{});
  EXPECT_EQ(pass(seconds(10'000)), Words{});
  EXPECT_EQ(reason(), "broker 1 uses nearly all of its CPU time; balancing can relieve it without more brokers");
}

TEST_F(Autoscaling, no_broker_comes_on_bad_data_or_if_it_would_get_no_partitions) {
  const auto stays_because = [this](const std::string& words) {
    pass();
    EXPECT_EQ(pass(seconds(1'000)), Words{}) << words;
    EXPECT_NE(reason().find(words), std::string::npos) << reason();
    report(95);
  };
  report(95);
  seen_.forecast.reset();
  stays_because("the controller has not forecast the effect");
  seen_.forecast->doubt = "broker 2 reports no load";
  stays_because("broker 2 reports no load");
  seen_.kafka.brokers[0].load.recent->cpu_permille = 1'000'000;
  stays_because("broker 0 reports an impossible usage");
  spec()["balancing"] = {{"mode", "Off"}};
  seen_.kafka.balancer->mode = metadata::BalancingMode::off;
  stays_because("spec.balancing.mode is Off");
}

TEST_F(Autoscaling, a_horizontal_pod_autoscaler_gets_no_competition) {
  report(95);
  seen_.other_autoscaler = "brokers";
  pass();
  EXPECT_EQ(pass(seconds(1'000)), Words{});
  EXPECT_EQ(warning().reason, "TwoAutoscalers");
}

TEST_F(Autoscaling, a_cpu_limit_is_the_capacity_also_where_nothing_enforces_it) {
  defaults_.is_local = true;
  spec()["resources"] = {{"limits", {{"cpu", "200m"}}}};
  report(2);
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.load.minute->cpu_millicores = 160;
  EXPECT_EQ(advised(), 4);
}

TEST_F(Autoscaling, busy_brokers_stay_when_the_manifest_stops_naming_replicas) {
  have_brokers(8);
  be_busy(64);
  spec().erase("replicas");
  EXPECT_EQ(steps(), Words{"scale to 8"});
}

TEST_F(Autoscaling, a_scale_down_that_would_be_refused_is_neither_begun_nor_kept) {
  have_brokers(4);
  be_busy(10);
  const uint64_t used[] = {88, 30, 20, 20};
  for (size_t i = 0; i < 4; ++i) {
    metadata::BrokerReport& broker = seen_.kafka.brokers[i];
    seen_.kafka.log_bytes[broker.id] = broker.load.disk_used_bytes = used[i] << 30;
    broker.load.disk_free_bytes = (100 - used[i]) << 30;
  }
  EXPECT_EQ(pass(), Words{});
  EXPECT_EQ(pass(seconds(1'801)), Words{});
  EXPECT_NE(reason().find("would lack disk space"), std::string::npos) << reason();
  spec()["replicas"] = 3;
  EXPECT_EQ(pass(), Words{"scale to 4"});
}

TEST_F(Autoscaling, data_of_others_on_a_shared_disk_adds_no_broker) {
  be_busy(1, 80);
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.load.log_bytes = 1;
  EXPECT_EQ(advised(), 3);
  be_busy(1, 80);
  spec()["storage"] = {{"type", "ephemeral"}};
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.load.log_bytes.reset();
  EXPECT_EQ(advised(), 3) << "older brokers do not report the size of their logs";
}

// With a steady load the number of brokers settles after a change, and never changes twice in a window.
TEST_F(Autoscaling, a_steady_load_is_followed_once) {
  for (const int32_t load : {30, 90, 150, 200, 260, 320, 400, 500}) {  // percent of one broker's CPU time
    for (int32_t brokers = 3; brokers <= 9; ++brokers) {
      int32_t now = brokers;
      std::vector<int32_t> path{now};
      for (int round = 0; round < 20; ++round) {
        have_brokers(now);
        be_busy(std::min(100, load / now));
        const int32_t next = advised();
        if (next == now) break;
        now = next;
        path.push_back(now);
      }
      have_brokers(now);
      be_busy(std::min(100, load / now));
      EXPECT_EQ(advised(), now) << "it comes to rest";
      EXPECT_TRUE(std::is_sorted(path.begin(), path.end()) || std::is_sorted(path.rbegin(), path.rend()))
          << "load " << load << " from " << brokers << " brokers";
    }
  }
}

}  // namespace
}  // namespace millrace::plan
