#include "operator/connect/workers/rollout.h"

#include <functional>
#include <string>

#include <gtest/gtest.h>

#include "operator/kube/time.h"

namespace millrace::kafka_connect {

namespace {

// Three workers, each with one task of its own connector, get a new image. A restarted worker is back at once.
class WorkerRolloutTest : public testing::Test {
 protected:
  WorkerRolloutTest() {
    observed_.now_ms = 1'700'000'000'000;
    observed_.replicas = 3;
    observed_.pods.resize(3);
    record_.good = old_;
    for (int32_t i = 0; i < 3; ++i) start(i, old_.hash());
    observed_.now_ms += 3'600'000;
  }

  WorkerPod& pod(int32_t ordinal) { return observed_.pods[static_cast<size_t>(ordinal)]; }

  void start(int32_t ordinal, const std::string& revision) {
    WorkerPod& made = pod(ordinal) = WorkerPod();
    made.name = made.id = made.node = std::to_string(ordinal);
    made.ordinal = ordinal;
    made.revision = revision;
    made.credentials = credentials_;
    made.template_hash = revision + credentials_;
    made.is_ready = true;
    made.since_ms = observed_.now_ms;
    made.created = kube::time_text(observed_.now_ms);
  }

  // Returns the restarts: "+2" gives worker 2 the change, and "-2" the previous revision.
  std::string run_for(int seconds) {
    std::string done;
    for (int passed = 0; passed < seconds; passed += 10, observed_.now_ms += 10'000) {
      Connectors connectors;
      for (const WorkerPod& one : observed_.pods) {
        const std::string trace = trace_(one), worker = one.serves() ? one.id : "1";
        connectors[one.name] = {
            "sink", config_, {0, "RUNNING", worker}, {{0, trace.empty() ? "RUNNING" : "FAILED", worker, trace}}};
      }
      observed_.tasks = task_statuses(connectors, observed_.pods, {"salt", "", "", ""}, Redactor());
      observed_.credentials = credentials_;
      record_ = WorkersRecord::from(record_.to_text());
      want_revision(new_, restart_, observed_.now_ms, record_);
      advance_rollout(observed_, record_);
      const std::string revision = revision_to_run(record_, observed_.rollout).hash();
      const WorkerRestarts restarts = next_worker_restarts(observed_, record_, revision + credentials_, credentials_);
      wait_ = restarts.wait;
      for (const WorkerPod* const one : restarts.now) {
        done.append(revision == new_.hash() ? "+" : "-").append(one->name);
        start(one->ordinal, revision);
      }
    }
    return done;
  }

  void make_unready(int32_t ordinal, plan::Obstacle obstacle) {
    pod(ordinal).is_ready = false;
    pod(ordinal).obstacle = obstacle;
  }
  void crash(int32_t ordinal, bool is_killed = false) {
    pod(ordinal).crash = plan::Crash{observed_.now_ms, "exit", is_killed};
    pod(ordinal).since_ms = observed_.now_ms;
  }
  void fail_task(int32_t ordinal, const char* trace, bool needs_change) {
    trace_ = [=, this](const WorkerPod& one) {
      return one.ordinal == ordinal && (!needs_change || one.revision == new_.hash()) ? trace : "";
    };
  }

  const WorkerRevision old_{*kube::Object::parse(R"({"image": "old"})")},
      new_{*kube::Object::parse(R"({"image": "new"})")};
  WorkersState observed_;
  WorkersRecord record_;
  std::string credentials_, restart_, wait_;
  api::Config config_;
  std::function<std::string(const WorkerPod&)> trace_ = [](const WorkerPod&) { return ""; };
};

TEST_F(WorkerRolloutTest, the_others_follow_the_canary_one_at_a_time) {
  EXPECT_EQ(run_for(70), "+2");
  EXPECT_EQ(run_for(10), "+1");
  EXPECT_EQ(run_for(100), "+0");
  EXPECT_EQ(record_.good->hash(), new_.hash());
}

TEST_F(WorkerRolloutTest, each_restart_waits_for_the_rebalance_delay) {
  observed_.rebalance_delay_ms = 300'000;
  EXPECT_EQ(run_for(360), "+2");
  EXPECT_EQ(run_for(300), "+1");
  EXPECT_EQ(run_for(20), "+0");
}

TEST_F(WorkerRolloutTest, an_unready_worker_comes_first_but_an_outage_spreads_nothing) {
  for (int32_t i = 0; i < 2; ++i) make_unready(i, plan::Obstacle::not_ready);
  observed_.outage = "no brokers";
  EXPECT_EQ(run_for(100), "");
  observed_.outage.clear();
  EXPECT_EQ(run_for(10), "+0");
}

TEST_F(WorkerRolloutTest, a_kill_only_restarts_the_canary_time) {
  EXPECT_EQ(run_for(50), "+2");
  crash(2, true);
  EXPECT_EQ(run_for(60), "");
  EXPECT_EQ(run_for(30), "+1+0");
}

TEST_F(WorkerRolloutTest, a_crash_without_brokers_is_not_blamed_on_the_change) {
  EXPECT_EQ(run_for(20), "+2");
  observed_.outage = "no brokers";
  crash(2);
  EXPECT_EQ(run_for(900), "");
  observed_.outage.clear();
  observed_.available_ms = observed_.now_ms;
  EXPECT_EQ(run_for(200), "+1+0");
}

TEST_F(WorkerRolloutTest, a_crash_for_lack_of_permissions_is_not_blamed_on_the_change) {
  EXPECT_EQ(run_for(20), "+2");
  observed_.outage = "no permissions";
  crash(2);
  EXPECT_EQ(run_for(50), "");
  observed_.outage.clear();
  EXPECT_EQ(run_for(200), "+1+0");
}

TEST_F(WorkerRolloutTest, a_task_that_fails_on_the_last_worker_rolls_all_back_until_the_user_asks_again) {
  fail_task(0, "java.lang.NoSuchMethodError: m", true);
  EXPECT_EQ(run_for(600), "+2+1+0-2-1-0");
  EXPECT_TRUE(record_.rollout->failure.starts_with("task 0 of connector 0 (NoSuchMethodError: m)"));
  restart_ = "again";
  EXPECT_EQ(run_for(10), "+2");
}

TEST_F(WorkerRolloutTest, a_task_that_fails_after_each_automatic_restart_is_noticed) {
  observed_.rollout.canary_seconds = 10;
  trace_ = [&](const WorkerPod& one) {
    return one.revision == new_.hash() && observed_.now_ms / 10'000 % 3 != 0 ? "bad" : "";
  };
  EXPECT_EQ(run_for(300), "+2-2");
}

TEST_F(WorkerRolloutTest, the_rollout_waits_for_a_database_that_is_down) {
  fail_task(2, "a.SqlException: down\nCaused by: java.net.ConnectException: refused", true);
  EXPECT_EQ(run_for(900), "+2");
  EXPECT_TRUE(wait_.starts_with("task 0 of connector 2")) << wait_;
  fail_task(2, "", true);
  EXPECT_EQ(run_for(200), "+1+0");
}

TEST_F(WorkerRolloutTest, a_change_is_tried_again_if_the_task_also_fails_without_it) {
  EXPECT_EQ(run_for(20), "+2");
  fail_task(2, "the table is gone", false);
  EXPECT_EQ(run_for(600), "-2+2+1+0");
  EXPECT_FALSE(record_.rollout.has_value());
}

TEST_F(WorkerRolloutTest, a_task_that_fails_on_an_old_worker_does_not_count) {
  EXPECT_EQ(run_for(20), "+2");
  fail_task(1, "bad", false);
  EXPECT_EQ(run_for(300), "+1+0");
}

TEST_F(WorkerRolloutTest, a_task_with_a_new_configuration_does_not_count) {
  EXPECT_EQ(run_for(20), "+2");
  config_["topics"] = "other";
  fail_task(2, "bad", false);
  EXPECT_EQ(run_for(300), "+1+0");
}

TEST_F(WorkerRolloutTest, new_credentials_do_not_wait_for_a_long_canary) {
  observed_.rollout.canary_seconds = 86'400;
  EXPECT_EQ(run_for(200), "+2");
  credentials_ = "rotated";
  EXPECT_EQ(run_for(190), "+2+1+0");
}

TEST_F(WorkerRolloutTest, a_paused_change_stays_but_does_not_spread_with_new_credentials) {
  observed_.rollout.on_failure = "Pause";
  EXPECT_EQ(run_for(20), "+2");
  crash(2);
  EXPECT_EQ(run_for(300), "");
  credentials_ = "rotated";
  fail_task(0, "wrong password", false);
  EXPECT_EQ(run_for(30), "-2-1-0");
}

TEST_F(WorkerRolloutTest, a_pod_on_a_dead_node_does_not_stop_the_rollout) {
  pod(0).is_deleting = true;
  pod(0).ends_ms = observed_.now_ms;
  EXPECT_EQ(run_for(120), "");
  EXPECT_EQ(run_for(200), "+2+1");
  EXPECT_FALSE(record_.rollout.has_value());
}

TEST_F(WorkerRolloutTest, a_lack_of_nodes_is_not_blamed_on_an_image_but_a_worker_that_stays_unready_is) {
  EXPECT_EQ(run_for(10), "+2");
  make_unready(2, plan::Obstacle::no_node);
  EXPECT_EQ(run_for(900), "");
  make_unready(2, plan::Obstacle::not_ready);
  EXPECT_EQ(run_for(10), "-2");
}

TEST(WorkersRecord, damaged_parts_count_as_absent) {
  for (const char* const text : {"", "[]", R"({"wanted": 1, "good": [], "trial": {"evidence": "x"}})"}) {
    EXPECT_EQ(WorkersRecord::from(text).to_text(), WorkersRecord().to_text());
  }
}

}  // namespace

}  // namespace millrace::kafka_connect
