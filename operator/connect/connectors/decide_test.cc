#include "operator/connect/connectors/decide.h"

#include <nlohmann/json.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operator/controller/execute/status.h"

namespace millrace::kafka_connect {
namespace {

// One KafkaConnector whose connector runs with one task.
class ConnectorDecisions : public testing::Test {
 protected:
  ConnectorDecisions() {
    observed_.now_ms = 1'800'000'000'000;
    observed_.group.connect.name = "etl";
    observed_.group.cluster.emplace();
    observed_.group.workers.push_back({.pod = "etl-connect-0", .id = "w:1", .is_ready = true});
    observed_.plugins.push_back({"a.FileConnector", "source", "1"});
    live() = {"source",
              {{"name", "c"}, {"connector.class", "File"}, {"tasks.max", "1"}},
              {0, "RUNNING", "w:1"},
              {{0, "RUNNING", "w:1"}}};
    EXPECT_EQ(step(), "Running");
  }

  Connector& live() { return observed_.connectors["c"]; }
  void edit(const char* patch) {
    object_.merge_patch(kube::Json::parse(patch));
    object_["metadata"]["generation"] = kube::Object(object_).generation() + 1;
  }
  // Lets time pass, and carries out one decision. Returns its reason and its requests.
  std::string step(int seconds = 10) {
    observed_.now += std::chrono::seconds(seconds);
    observed_.now_ms += int64_t{seconds} * 1000;
    const kube::Object object(object_);
    last_ = decide(Declared::from(object), observed_, attempts_, redactor_);
    object_["status"] = controller::composed_status(object, api::to_json(last_.status), {.conditions = {last_.ready}},
                                                    observed_.now_ms);
    std::string words = last_.ready.reason;
    if (!last_.change) return words;
    const Status made = last_.change->make([&](const RestRequest& request) -> Result<std::string> {
      words += ", " + request.method + " " + request.path.substr(0, request.path.find('?'));
      body_ = request.body;
      if (refusal_) return *refusal_;
      return std::string();
    });
    attempts_[last_.change->kind] = {last_.change->goal, false, observed_.now,
                                     made ? std::nullopt : std::optional(made.error())};
    return words;
  }

  kube::Json object_ = kube::Json::parse(R"({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaConnector",
      "metadata": {"name": "c", "uid": "u", "generation": 1, "finalizers": ["millrace.dev/connector"]},
      "spec": {"connectRef": {"name": "etl"}, "class": "File"}})");
  ObservedGroup observed_;
  Attempts attempts_;
  Redactor redactor_;
  std::optional<Error> refusal_;
  Decision last_;
  std::string body_;
};

TEST_F(ConnectorDecisions, an_idle_connector_causes_no_request_and_keeps_its_status) {
  const kube::Json before = object_;
  for (int i = 0; i < 5; ++i) EXPECT_EQ(step(300), "Running");
  EXPECT_EQ(object_, before);
}

TEST_F(ConnectorDecisions, a_task_runs_only_on_a_ready_worker_whose_rebalance_delay_has_passed) {
  Worker& worker = observed_.group.workers.front();
  worker.is_ready = false;
  EXPECT_EQ(step(), "TasksNotRunning");
  EXPECT_EQ(last_.status.tasks_running, "0/1");
  worker.is_ready = true;
  worker.ready_ms = observed_.now_ms;
  observed_.group.rebalance_delay = std::chrono::seconds(40);
  EXPECT_EQ(step(39), "TasksNotRunning");
  EXPECT_EQ(step(1), "Running");
  live().tasks.clear();
  EXPECT_EQ(step(), "NoTasks");
}

TEST_F(ConnectorDecisions, restarts_back_off_across_operators_and_begin_anew_after_ten_healthy_minutes) {
  live().tasks[0].state = "FAILED";
  EXPECT_EQ(step(), "TasksFailed");
  for (const int delay : {10, 20, 40, 80, 160, 320, 600, 600}) {
    attempts_.clear();
    EXPECT_EQ(step(delay - 1), "TasksFailed");
    EXPECT_EQ(step(1), "TasksFailed, POST /connectors/c/restart");
  }
  live().tasks[0].state = "RUNNING";
  EXPECT_EQ(step(5), "Updating");
  step();
  step(599);
  EXPECT_EQ(object_["status"]["autoRestart"]["count"], 8);
  step(1);
  EXPECT_FALSE(last_.status.auto_restart);
}

TEST_F(ConnectorDecisions, a_refused_restart_counts_once_and_the_limit_stalls_the_resource) {
  edit(R"({"spec": {"autoRestart": {"maxRestarts": 1}}})");
  live().tasks[0].state = "FAILED";
  step();
  refusal_ = Error{Errc::conflict, "rebalancing"};
  EXPECT_EQ(step(), "TasksFailed, POST /connectors/c/restart");
  refusal_.reset();
  EXPECT_EQ(step(1), "TasksFailed, POST /connectors/c/restart");
  EXPECT_EQ(step(1000), "TasksFailed");
  EXPECT_TRUE(last_.ready.needs_user);
}

TEST_F(ConnectorDecisions, a_failed_connector_is_paused_once_and_not_restarted) {
  live().instance.state = "FAILED";
  edit(R"({"spec": {"state": "paused"}})");
  EXPECT_EQ(step(), "Updating, PUT /connectors/c/pause");
  EXPECT_EQ(step(1000), "ConnectorFailed");
  EXPECT_EQ(step(1000), "ConnectorFailed");
}

TEST_F(ConnectorDecisions, an_invalid_configuration_is_named_and_does_not_prevent_a_stop) {
  edit(R"({"spec": {"state": "stopped", "config": {"topics": ["a"], "tasks.max": 2}}})");
  EXPECT_EQ(step(), "InvalidSpec, PUT /connectors/c/stop");
  EXPECT_THAT(last_.ready.message, testing::HasSubstr("spec.config.topics must be a number, a string"));
  EXPECT_THAT(last_.ready.message, testing::HasSubstr("spec.config.tasks.max is not allowed: set spec.tasksMax"));
}

TEST_F(ConnectorDecisions, a_connector_does_not_resume_with_an_outdated_configuration) {
  live().instance.state = "STOPPED";
  refusal_ = Error{Errc::invalid_argument, "no"};
  edit(R"({"spec": {"tasksMax": 2}})");
  EXPECT_EQ(step(), "Updating, PUT /connectors/c/config");
  EXPECT_EQ(step(1), "InvalidConfig");
}

TEST_F(ConnectorDecisions, numbers_arrive_without_an_exponent_and_a_lagging_worker_gets_them_once) {
  edit(R"({"spec": {"config": {"a": 1.000000012e+09, "b": 0.5, "c": true}}})");
  EXPECT_EQ(step(), "Updating, PUT /connectors/c/config");
  EXPECT_THAT(body_, testing::StartsWith(R"({"a":"1000000012","b":"0.5","c":"true")"));
  EXPECT_EQ(step(), "Updating");
}

TEST_F(ConnectorDecisions, a_new_operator_completes_a_deletion_even_if_the_poll_lacks_the_connector) {
  edit(R"({"metadata": {"deletionTimestamp": "2027-01-01T00:00:00Z"}})");
  observed_.connectors.clear();
  observed_.outage = waiting("WaitingForWorkers", "no worker is ready");
  EXPECT_EQ(step(), "Deleting");
  observed_.outage.reset();
  refusal_ = Error{Errc::not_found, ""};
  EXPECT_EQ(step(), "Deleting, DELETE /connectors/c, GET /connectors/c/status");
  EXPECT_TRUE(last_.has_finalizer);
  step();
  EXPECT_FALSE(last_.has_finalizer);
}

TEST_F(ConnectorDecisions, a_topic_is_hidden_only_if_its_name_may_come_from_a_secret) {
  redactor_.add_secret("shop");
  observed_.kafka.has_used_topics = true;
  observed_.kafka.topics["c"] = {"shop.orders"};
  live().config["database.user"] = "${dir:/mnt/secrets/db:user}";
  step();
  EXPECT_THAT(last_.status.topics, testing::ElementsAre("shop.orders"));
  live().config["topic.prefix"] = "${dir:/mnt/secrets/db:user}";
  step();
  EXPECT_THAT(last_.status.topics, testing::ElementsAre("[hidden].orders"));
  live().config.erase("topic.prefix");
  step();
  EXPECT_THAT(last_.status.topics, testing::ElementsAre("[hidden].orders"));
}

TEST_F(ConnectorDecisions, a_new_policy_ends_a_deletion_after_the_request_that_is_under_way) {
  edit(
      R"({"metadata": {"deletionTimestamp": "2027-01-01T00:00:00Z"}, "spec": {"deletionPolicy": "DeleteWithOffsets"}})");
  EXPECT_EQ(step(), "Deleting, PUT /connectors/c/stop");
  edit(R"({"spec": {"deletionPolicy": "Retain"}})");
  for (const bool is_running : {true, false}) {
    attempts_[ChangeKind::deletion].is_running = is_running;
    EXPECT_EQ(step(), "Deleting");
    EXPECT_EQ(last_.has_finalizer, is_running);
  }
}

TEST_F(ConnectorDecisions, a_connector_whose_traces_make_the_poll_too_large_can_be_stopped_and_deleted) {
  observed_.connectors.clear();
  observed_.outage = waiting("WaitingForWorkers", "");
  observed_.is_too_large = true;
  edit(R"({"spec": {"state": "stopped"}})");
  EXPECT_EQ(step(), "WaitingForWorkers, PUT /connectors/c/stop");
  edit(R"({"metadata": {"deletionTimestamp": "2027-01-01T00:00:00Z"}})");
  EXPECT_THAT(step(), testing::StartsWith("Deleting, DELETE"));
}

TEST_F(ConnectorDecisions, a_resource_does_not_take_over_a_connector_of_another_class) {
  object_.erase("status");
  live().config["connector.class"] = "Other";
  EXPECT_EQ(step(), "NameTaken");
  EXPECT_FALSE(last_.has_finalizer);
}

TEST_F(ConnectorDecisions, a_change_waits_only_for_the_secrets_that_it_uses) {
  observed_.group.connect.secrets = {{"db"}};
  observed_.secrets["db"]["key"] = "value";
  edit(R"({"spec": {"config": {"password": "${dir:/mnt/secrets/db:key}"}}})");
  observed_.awaited_secrets = {"d", "db"};
  EXPECT_EQ(step(), "WaitingForWorkers");
  observed_.awaited_secrets.erase("db");
  EXPECT_EQ(step(), "Updating, PUT /connectors/c/config");
}

TEST_F(ConnectorDecisions, two_autoscalers_never_select_the_same_pods) {
  EXPECT_EQ(last_.status.selector, "millrace.dev/connect=etl");
  observed_.has_several_autoscalers = true;
  step();
  EXPECT_EQ(last_.status.selector, "millrace.dev/connect=etl,millrace.dev/connector=u");
}

}  // namespace
}  // namespace millrace::kafka_connect
