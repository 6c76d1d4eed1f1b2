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
