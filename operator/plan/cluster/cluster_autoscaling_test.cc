#include "operator/plan/cluster/cluster_autoscaling.h"

#include <chrono>

#include "operator/kube/time.h"
#include "operator/plan/cluster/cluster_usage.h"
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
  // One letter for each broker. Each of 12 partitions has a replica in each rack.
  void have_racks(std::string_view racks) {
    have_brokers(static_cast<int32_t>(racks.size()));
    seen_.kafka.partitions = 12;
    for (size_t i = 0; i < racks.size(); ++i) {
      const auto replicas = static_cast<int32_t>(12 / std::count(racks.begin(), racks.end(), racks[i]));
      seen_.kafka.brokers[i].rack = std::string(1, racks[i]);
      seen_.kafka.brokers[i].counts = {replicas, 0, replicas};
    }
  }
  // spec.replicas changes, and the StatefulSet follows upwards. No node takes the new pods.
  void scale_without_room(int32_t replicas) {
    spec()["replicas"] = replicas;
    object_["metadata"]["generation"] = cluster().object.generation() + 1;
    seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
    for (auto id = static_cast<int32_t>(seen_.pods.size()); id < replicas; ++id) {
      PodFacts& added = seen_.pods.emplace_back(pod(id));
      added.is_ready = false;
      added.created = kube::time_text(seen_.now_ms);
      added.trouble = "no node can run the pod";
    }
  }
  void take_down(size_t id, seconds ago) {
    seen_.pods[id].is_ready = false;
    seen_.kafka.brokers[id].fenced = true;
    seen_.kafka.now_ms = seen_.now_ms;
    seen_.kafka.brokers[id].state_since_ms = seen_.now_ms - std::chrono::milliseconds(ago).count();
    seen_.kafka.balancer->phase = metadata::BalancerPhase::suspended;
    seen_.forecast->doubt = seen_.kafka.balancer->words = "a broker is down";
  }
  // A replica is being copied. Clients cause this share of the traffic.
  void copy_replica(int32_t cpu_percent, uint64_t clients_percent) {
    report(cpu_percent, 100);
    seen_.kafka.replicas_being_added = 1;
    seen_.kafka.balancer->phase = metadata::BalancerPhase::moving;
    for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.partition_load = clients_percent;
  }
  bool reason_has(std::string_view words) { return reason().find(words) != std::string::npos; }
  std::string reason() { return object_["status"]["autoscaling"]["reason"]; }
  int32_t advised() { return advise(cluster(), seen_).replicas; }
  // Makes a plan, and keeps the status for the next pass, like the operator.
  std::vector<std::string> pass(seconds later = seconds(0)) {
    seen_.now_ms += std::chrono::milliseconds(later).count();
    const Plan made = plan();
    EXPECT_TRUE(made.advice);
    object_["status"] = cluster_status(cluster(), seen_, made, defaults_);
    object_["status"]["observedGeneration"] = cluster().object.generation();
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

TEST_F(Autoscaling, a_broker_that_does_not_start_is_withdrawn_and_the_next_attempt_waits) {
  want(R"({"mode":"Auto","maxReplicas":9})");
  report(95);
  pass();
  ASSERT_EQ(pass(seconds(20)), Words{"scale to 6"});
  scale_without_room(6);
  EXPECT_EQ(pass(), Words{});
  seen_.kafka.no_controller = "an election is in progress";
  pass();
  seen_.kafka.no_controller.clear();
  EXPECT_EQ(pass(seconds(599)), Words{});
  EXPECT_EQ(reason(), "broker 3, which the autoscaler added, has not started");
  EXPECT_EQ(pass(seconds(1)), Words{}) << "the status comes first";
  ClusterObserved unfinished = seen_;
  unfinished.now_ms = 0;  // the reconciler reads the clock last
  EXPECT_TRUE(needed_facts(cluster(), unfinished).topics);
  const Note note = plan().notes.at(0);
  EXPECT_TRUE(note.is_warning);
  EXPECT_EQ(note.reason, "ScaleUpWithdrawn");
  EXPECT_EQ(pass(), Words{"scale to 3"});

  have_brokers(3);
  report(95);
  EXPECT_EQ(pass(seconds(1'799)), Words{});
  EXPECT_EQ(ready().status, ConditionStatus::yes);
  EXPECT_NE(warning().message.find("did not start within 10 minutes (no node can run the pod)"), std::string::npos);
  EXPECT_EQ(pass(seconds(1)), Words{});
  EXPECT_EQ(pass(seconds(20)), Words{"scale to 6"});
}

TEST_F(Autoscaling, a_broker_without_a_pod_is_withdrawn_even_if_a_later_one_has_started) {
  have_brokers(6);
  report(95);
  seen_.pods.erase(seen_.pods.begin() + 4);
  seen_.kafka.brokers.erase(seen_.kafka.brokers.begin() + 4);
  pass();
  EXPECT_EQ(pass(seconds(600)), Words{});
  EXPECT_EQ(pass(), Words{"scale to 4"});
}

TEST_F(Autoscaling, a_broker_that_has_not_started_goes_when_the_need_ends) {
  want(R"({"mode":"Auto","minReplicas":3,"maxReplicas":9,"downAfterSeconds":30})");
  report(5);
  scale_without_room(4);
  pass();
  EXPECT_EQ(pass(seconds(29)), Words{});
  EXPECT_EQ(pass(seconds(1)), Words{"scale to 3"});
}

TEST_F(Autoscaling, the_only_added_broker_of_a_cluster_of_one_is_withdrawn_for_good) {
  have_brokers(1);
  want(R"({"mode":"Auto","maxReplicas":2})");
  report(95);
  pass();
  ASSERT_EQ(pass(seconds(20)), Words{"scale to 2"});
  scale_without_room(2);
  pass();
  pass(seconds(600));
  ASSERT_EQ(pass(), Words{"scale to 1"});
  scale_without_room(1);
  Plan made;
  EXPECT_TRUE(keep_in_bounds(cluster(), 2, seen_, made));
}

TEST_F(Autoscaling, brokers_that_the_user_needs_or_that_have_data_are_not_withdrawn) {
  const auto stays = [this] {
    pass();
    pass(seconds(10'000));
    return pass(seconds(10'000)).empty();
  };
  report(5);
  pass();
  want(R"({"mode":"Auto","maxReplicas":9})");
  scale_without_room(4);
  EXPECT_TRUE(stays()) << "the user has added it, and there is no minReplicas";
  EXPECT_EQ(reason(), "broker 3 has not started");
  want(R"({"mode":"Auto","minReplicas":4,"maxReplicas":9})");
  EXPECT_TRUE(stays());
  want(R"({"mode":"Auto","minReplicas":3,"maxReplicas":9})");
  seen_.kafka.brokers.push_back(live_broker(3));
  seen_.kafka.brokers[3].counts = {1, 0, 1};
  take_down(3, seconds(10'000));
  EXPECT_TRUE(stays());
  EXPECT_EQ(reason(), "broker 3 is down");
}

TEST_F(Autoscaling, brokers_are_added_during_a_move_but_not_for_its_own_traffic) {
  copy_replica(95, 30);
  pass();
  EXPECT_EQ(pass(seconds(1'000)), Words{});
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.partition_load.reset();
  pass();
  EXPECT_EQ(reason(), "the load is unknown while replicas are being copied");
  copy_replica(95, 99);
  seen_.kafka.replicas_being_added = 20;
  pass();
  EXPECT_EQ(pass(seconds(20)), Words{}) << "a large rebalance gets upAfterSeconds";
  seen_.kafka.replicas_being_added = 1;
  EXPECT_EQ(pass(seconds(20)), Words{"scale to 6"});
}

TEST_F(Autoscaling, no_broker_is_removed_during_a_move) {
  have_brokers(4);
  copy_replica(5, 100);
  seen_.kafka.balancer->phase = metadata::BalancerPhase::balanced;
  pass();
  EXPECT_EQ(pass(seconds(10'000)), Words{});
}

TEST_F(Autoscaling, a_leaving_broker_stays_when_load_returns) {
  have_brokers(4);
  spec()["replicas"] = 3;
  seen_.kafka.brokers[3].decommission = {.partitions_left = 1, .moving = 1};
  copy_replica(95, 10);
  seen_.forecast.reset();
  pass();
  EXPECT_EQ(pass(seconds(1'000)), Words{}) << "the scale-down itself causes the load";
  copy_replica(55, 100);
  seen_.forecast.reset();
  pass();
  EXPECT_EQ(pass(seconds(180)), Words{"scale to 4"}) << "three brokers would be at 73 %";
}

TEST_F(Autoscaling, a_saturated_survivor_gets_one_broker_for_each_that_is_down) {
  const auto lose_broker = [this](std::string_view racks, seconds ago) {
    have_racks(racks);
    report(20);
    seen_.kafka.brokers[0].load.minute->cpu_permille = 990;
    take_down(1, ago);
  };
  lose_broker("abc", seconds(30));
  pass();
  EXPECT_EQ(reason(), "the cluster is changing") << "it may be a restart";
  lose_broker("abc", seconds(60));
  EXPECT_EQ(load_status(cluster(), seen_.kafka).value_or(api::LoadStatus()).utilization_percent, 60);
  pass();
  EXPECT_EQ(pass(seconds(20)), Words{"scale to 4"});
  lose_broker("abca", seconds(100));
  seen_.kafka.brokers[3].counts = {};
  pass();
  EXPECT_EQ(pass(seconds(1'000)), Words{});
  EXPECT_TRUE(reason_has("broker 3 has not received its share")) << reason();
}

TEST_F(Autoscaling, time_without_an_operator_does_not_count_as_low_usage) {
  for (const bool is_checked_first : {false, true}) {
    have_brokers(4);
    be_busy(5);
    object_.erase("status");
    pass();
    object_["status"]["checkedAt"] = kube::time_text(seen_.now_ms);
    seen_.now_ms += 3'600'000;
    if (is_checked_first) {
      forget_unwatched_time(cluster().object, seen_.now_ms, object_["status"]);
      object_["status"]["checkedAt"] = kube::time_text(seen_.now_ms);
    }
    EXPECT_EQ(pass(), Words{});
    object_["status"]["checkedAt"] = kube::time_text(seen_.now_ms + 1'770'000);
    EXPECT_EQ(pass(seconds(1'799)), Words{});
    EXPECT_EQ(pass(seconds(1)), Words{"scale to 3"});
  }
}

TEST_F(Autoscaling, no_broker_is_removed_if_the_loss_of_a_rack_would_then_do_more_harm) {
  const struct {
    std::string_view racks;
    int32_t widest;
    std::string_view objection;
  } cases[] = {
      {"aabc", 3, "rack c would have no broker left"},
      {"aaab", 1, "rack b would have no broker left"},
      {"abcadd", 4, ""},
      {"abcad", 4, "rack d would have no broker left"},
      {"aaabb", 4, "more replicas of a partition would share a rack"},
      {"aabcb", 3, "majority of the metadata quorum"},
      {"abca", 3, ""},
      {"abcde", 3, ""},  // each node is a rack
  };
  for (const auto& one : cases) {
    have_racks(one.racks);
    be_busy(5);
    seen_.widest = WidestTopic{"t", one.widest};
    const Advice advice = advise(cluster(), seen_);
    EXPECT_EQ(advice.replicas, cluster().replicas - (one.objection.empty() ? 1 : 0)) << one.racks;
    EXPECT_NE(advice.reason.find(one.objection), std::string::npos) << advice.reason;
  }
}

TEST_F(Autoscaling, each_rack_gets_a_broker_if_partitions_have_a_replica_in_each) {
  have_racks("abc");
  be_busy(5, 83);
  EXPECT_EQ(advised(), 6);
  seen_.kafka.partitions = 36;
  EXPECT_EQ(advised(), 4) << "partitions with one replica can move to any rack";
  seen_.kafka.partitions = 12;
  want(R"({"mode":"Auto","maxReplicas":5})");
  EXPECT_EQ(advise(cluster(), seen_).reason,
            "brokers use too much of their disks, but another broker in each rack would exceed the maximum number of "
            "brokers");
}

TEST_F(Autoscaling, full_racks_get_brokers_although_the_average_is_within_its_target) {
  have_racks("abca");
  report(5);
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.load.log_bytes = broker.rack == "a" ? 60 : 900;
  EXPECT_EQ(advised(), 6);
  seen_.kafka.partitions = 24;
  EXPECT_EQ(advised(), 6) << "the balancer has found no move, so the large partitions are in every rack";
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.rack.clear();
  EXPECT_EQ(advise(cluster(), seen_).reason,
            "broker 1 uses nearly all of its disk, although the average is within its target");
}

TEST_F(Autoscaling, no_broker_is_removed_if_the_busiest_would_then_exceed_a_target) {
  have_racks("abcabc");
  be_busy(5, 40);
  EXPECT_EQ(advised(), 6) << "the last broker of rack c would be 80 % full";
  be_busy(5, 25);
  EXPECT_EQ(advised(), 5);

  have_brokers(6);
  report(5);
  for (metadata::BrokerReport& broker : seen_.kafka.brokers) broker.load.log_bytes = 60;
  seen_.forecast->brokers[0].before->bytes = 60;
  seen_.forecast->brokers[0].after->bytes = 120;
  pass();
  EXPECT_TRUE(reason_has("the busiest would exceed the target")) << reason();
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
