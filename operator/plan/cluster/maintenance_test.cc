#include "operator/plan/cluster/maintenance.h"

#include "operator/kube/time.h"
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

int64_t at(std::string_view time) { return *kube::time_of(time); }

std::string next(const std::vector<api::MaintenanceWindow>& windows, std::string_view now) {
  const std::optional<int64_t> begin = next_window(windows, at(now));
  return begin ? kube::time_text(*begin) : "now";
}

// 2026-12-26 is a Saturday.
TEST(MaintenanceWindows, begin_every_day_unless_days_are_named) {
  const std::vector<api::MaintenanceWindow> nights{{.days = {}, .start = "02:00", .hours = 4}};
  EXPECT_EQ(next(nights, "2026-12-24T01:59:59Z"), "2026-12-24T02:00:00Z");
  EXPECT_EQ(next(nights, "2026-12-24T02:00:00Z"), "now");
  EXPECT_EQ(next(nights, "2026-12-24T05:59:59Z"), "now");
  EXPECT_EQ(next(nights, "2026-12-24T06:00:00Z"), "2026-12-25T02:00:00Z");
  const std::vector<api::MaintenanceWindow> weekends{{.days = {{"Sat", "Sun"}}, .start = "02:00", .hours = 4}};
  EXPECT_EQ(next(weekends, "2026-12-24T03:00:00Z"), "2026-12-26T02:00:00Z");
  EXPECT_EQ(next(weekends, "2026-12-26T03:00:00Z"), "now");
  EXPECT_EQ(next(weekends, "2026-12-27T06:00:00Z"), "2027-01-02T02:00:00Z");
}

TEST(MaintenanceWindows, may_end_on_the_next_day) {
  const std::vector<api::MaintenanceWindow> late{{.days = {{"Sat"}}, .start = "23:30", .hours = 24}};
  EXPECT_EQ(next(late, "2026-12-27T23:29:00Z"), "now");
  EXPECT_EQ(next(late, "2026-12-27T23:30:00Z"), "2027-01-02T23:30:00Z");
}

TEST(MaintenanceWindows, the_first_of_several_counts) {
  const std::vector<api::MaintenanceWindow> both{{.days = {{"Sat"}}, .start = "02:00", .hours = 1},
                                                 {.days = {{"Fri"}}, .start = "22:00", .hours = 1}};
  EXPECT_EQ(next(both, "2026-12-24T12:00:00Z"), "2026-12-25T22:00:00Z");
  EXPECT_EQ(next({}, "2026-12-24T12:00:00Z"), "now");
}

class Maintenance : public ClusterPlanTest {
 protected:
  Maintenance() {
    have_brokers(3);
    spec()["maintenanceWindows"] = Json::parse(R"([{"days": ["Sat"], "start": "02:00", "hours": 4}])");
    seen_.now_ms = at("2026-12-24T12:00:00Z");
    settle();
    make_outdated();
  }
  void make_outdated() {
    for (PodFacts& pod : seen_.pods) {
      pod.template_hash = "old";
      pod.default_replicas = "3";
    }
  }
  Condition progress() { return plan().conditions.at(2); }
};

TEST_F(Maintenance, a_restart_waits_for_the_window) {
  EXPECT_EQ(steps(), Words{});
  const Plan made = plan();
  ASSERT_EQ(made.blocked_by.size(), 1U);
  EXPECT_EQ(made.blocked_by[0].rule, "MaintenanceWindow");
  EXPECT_EQ(
      made.blocked_by[0].message,
      "3 brokers wait for their restarts until the maintenance window that begins on Sat 2026-12-26 02:00 UTC. To "
      "restart now, set annotation millrace.dev/restart to a new value");
  EXPECT_EQ(made.conditions.at(0).status, ConditionStatus::yes) << "the brokers serve";
  EXPECT_EQ(progress().reason, "WaitingForWindow");
  EXPECT_EQ(made.check_again, kResync) << "days without work must cost nothing";
  seen_.now_ms = at("2026-12-26T02:00:00Z");
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-0"});
}

TEST_F(Maintenance, a_broker_that_does_not_serve_is_restarted_at_once) {
  seen_.pods[1].is_ready = false;
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-1"});
}

TEST_F(Maintenance, a_restart_that_the_user_asks_for_is_not_postponed) {
  object_["metadata"]["annotations"][std::string(desired::kRestart)] = "1";
  for (int pass = 0; pass < 2; ++pass) seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-0"});
}

TEST_F(Maintenance, a_broker_that_would_give_new_topics_too_few_replicas_is_restarted_at_once) {
  seen_.pods[2].default_replicas = "1";  // the cluster had one broker when this pod was made
  EXPECT_EQ(steps(), Words{"restart pod orders-kafka-2"});
}

TEST_F(Maintenance, restarts_on_one_machine_wait_for_no_window) {
  defaults_.is_local = true;
  seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
  EXPECT_EQ(steps().back(), "restart pod orders-kafka-0");
  EXPECT_NE(warning().message.find("spec.maintenanceWindows"), std::string::npos);
}

TEST_F(Maintenance, a_permit_is_given_back_when_the_window_ends_before_the_restart) {
  seen_.kafka.brokers[1].permit = metadata::StopPermit{.holder = holder_};
  EXPECT_EQ(steps(), Words{"release the permit to stop broker 1"});
}

TEST_F(Maintenance, brokers_still_leave_while_restarts_wait) {
  have_brokers(4);
  spec()["replicas"] = 3;
  seen_.widest = WidestTopic{"payments", 3};
  settle();
  make_outdated();
  EXPECT_EQ(steps(), Words{"decommission broker 3"});
}

}  // namespace
}  // namespace millrace::plan
