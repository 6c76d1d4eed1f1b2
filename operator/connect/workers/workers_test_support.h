#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/io/sim/sim_random.h"
#include "operator/api/schema.h"
#include "operator/api/yaml_json.h"
#include "operator/connect/run/kinds.h"
#include "operator/connect/workers/blueprint.h"
#include "operator/connect/workers/workers.h"
#include "operator/controller/engine/engine_test_support.h"
#include "operator/desired/metadata.h"
#include "operator/kube/kinds.h"
#include "operator/kube/time.h"
#include "operator/local/store.h"
#include "operator/sim/fake_cluster.h"
#include "operator/sim/faulty_client.h"

namespace millrace::kafka_connect {

// An API server with the KafkaCluster k and the KafkaConnect etl in namespace a. The fixture plays the controller of
// the StatefulSet and the kubelets. Each pass has a new operator, so nothing can depend on its memory.
class WorkersTest : public testing::Test {
 protected:
  using Json = kube::Json;
  using Words = std::vector<std::string>;

  WorkersTest() {
    put("KafkaCluster", "k",
        "spec: {replicas: 3, storage: {type: ephemeral}, listeners: [{name: plain, port: 9092, type: internal}]}");
    put("KafkaCluster", "k", "status: {readyReplicas: 3, listeners: [{name: plain, bootstrapServers: 'k:9092'}]}");
    set_available(true);
    specify("clusterRef: {name: k}, replicas: 2");
  }

  static Json yaml(const std::string& text) { return api::read_yaml("test", "{" + text + "}")->at(0).object.json(); }

  kube::Object get(const std::string& kind, const std::string& name) {
    return store_->get({kind, "a", name}).value_or(kube::Object());
  }
  // Merges the fields into the object, which need not exist.
  void merge(const std::string& kind, const std::string& name, const Json& fields) {
    Json all = desired::merged(get(kind, name).json(), fields);
    all.update({{"kind", kind}, {"apiVersion", std::string(kube::find_kind(kind)->api_version)}});
    all["metadata"].update({{"name", name}, {"namespace", "a"}});
    const kube::Object object(all);
    const Result<kube::Object> stored = object.uid().empty()        ? store_->create(object)
                                        : fields.contains("status") ? store_->update_status(object)
                                                                    : store_->update(object);
    ASSERT_TRUE(stored.has_value()) << stored.error().to_string();
  }
  void put(const std::string& kind, const std::string& name, const std::string& fields) {
    merge(kind, name, yaml(fields));
  }
  void remove(const std::string& kind, const std::string& name) {
    EXPECT_TRUE(store_->remove({kind, "a", name}, "").has_value());
  }
  void specify(const std::string& fields) { put("KafkaConnect", "etl", "spec: {" + fields + "}"); }
  std::string now_text() const { return "'" + kube::time_text(clock_.wall_ms()) + "'"; }
  std::string conditions_with(const std::string& type, bool holds) const {
    return "conditions: [{type: " + type + ", status: '" + (holds ? "True" : "False") +
           "', lastTransitionTime: " + now_text() + "}]";
  }
  void set_available(bool is_so) { put("KafkaCluster", "k", "status: {" + conditions_with("Available", is_so) + "}"); }

  static std::string pod_name(int64_t ordinal) { return "etl-connect-" + std::to_string(ordinal); }
  kube::Object pod(int64_t ordinal) { return get("Pod", pod_name(ordinal)); }
  // The text of a file that the pod mounts.
  std::string file(int64_t ordinal = 0, const std::string& name = "worker.properties") {
    return desired::data_of(get("Secret", "etl-connect-config"))
        .get(pod(ordinal).annotation("millrace.dev/template-hash") + "." + name);
  }
  static bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }
  std::string condition(const char* type, const char* field) {
    const kube::Object connect = get("KafkaConnect", "etl");
    const Json* const found = connect.condition(type);
    return found == nullptr ? "" : found->value(field, "");
  }
  std::string message() { return condition("Ready", "message"); }

  Status pass() {
    controller::Kind kind = connect_kind(std::make_shared<Groups>(ConnectOptions()));
    Workers fresh(settings_);
    kind.plan = [&](controller::Pass& pass) -> Result<plan::Plan> {
      TRY_ASSIGN(const api::KafkaConnect connect, api::KafkaConnect::from(pass.object));
      Workers& workers = lasting_ ? *lasting_ : fresh;
      TRY_ASSIGN(group_, workers.observe(pass, connect));
      TRY_ASSIGN(WorkersReport report, workers.plan(pass, group_, {secrets_, connectors_, "4.3.1", facts_, redactor_}));
      report.plan.status = kube::Object(api::to_json(report.status));
      return std::move(report.plan);
    };
    const controller::Kind mirrors{.name = "KafkaMirror", .parent_of = api::cluster_of};
    const auto kafka = kafka_.connector();
    const auto brokers = brokers_.connector();
    controller::Reconciler engine(
        *store_, {&client_, kafka.get(), brokers.get(), &clock_, settings_.defaults, {}, {kind, mirrors}});
    TRY(engine.reconcile({"KafkaConnect", "a", "etl"}));
    return ok();
  }

  int64_t events(const std::string& reason) {
    int64_t count = 0;
    const std::vector<kube::Object> all = store_->list("Event", "a", {}).value();
    for (const kube::Object& one : all) {
      if (one.text_at({"reason"}) == reason) count += one.number_at({"series", "count"}, 1);
    }
    return count;
  }

  void run_pods() {
    const kube::Object set = get("StatefulSet", "etl-connect");
    if (set.generation() > set.number_at({"status", "observedGeneration"})) {
      put("StatefulSet", "etl-connect", "status: {observedGeneration: " + std::to_string(set.generation()) + "}");
    }
    for (int64_t i = 0; i < 3; ++i) {
      const bool exists = !pod(i).uid().empty(), is_wanted = i < set.number_at({"spec", "replicas"});
      if (exists && !is_wanted) remove("Pod", pod_name(i));
      if (!exists && is_wanted) start_pod(i, set.json()["spec"]["template"]);
    }
  }

  void start_pod(int64_t ordinal, const Json& from) {
    merge("Pod", pod_name(ordinal), from);
    EXPECT_NE(file(ordinal), "");
    starts_ += std::to_string(ordinal);
    const std::string fate = fate_(ordinal);
    put("Pod", pod_name(ordinal), "status: {" + conditions_with("Ready", fate.empty()) + ", " + fate + "}");
  }

  void run_minutes(int count) {
    for (int i = 0; i < count; ++i) {
      EXPECT_TRUE(pass().has_value());
      run_pods();
      clock_.advance(std::chrono::minutes(1));
    }
  }
  void start_with_secret() {
    secrets_["db"] = {{"p", "first"}};
    specify("secrets: [{name: db}]");
    ASSERT_TRUE(reaches("Ready"));
    starts_.clear();
  }

  // Runs passes, a minute apart, until Ready has this reason.
  testing::AssertionResult reaches(const std::string& reason) {
    for (int i = 0; i < 20; ++i) {
      const Status done = pass();
      clock_.advance(std::chrono::minutes(1));
      run_pods();
      if (done && condition("Ready", "reason") == reason) return testing::AssertionSuccess();
    }
    return testing::AssertionFailure() << condition("Ready", "reason") << ": " << message();
  }

  io::sim::SimFileSystem fs_;
  io::sim::SimClock clock_;
  io::sim::SimRandom random_{1};
  std::function<Result<kube::Object>(const kube::Object&)> admit_set_;
  std::unique_ptr<local::Store> store_ =
      *local::Store::open({.directory = "/state",
                           .fs = &fs_,
                           .clock = &clock_,
                           .random = &random_,
                           .admit = [this](const kube::Object& after, const kube::Object*) -> Result<kube::Object> {
                             if (admit_set_ && after.kind() == "StatefulSet") return admit_set_(after);
                             return api::with_defaults(after);
                           }});
  kube::FaultyClient client_{*store_};
  Settings settings_;
  std::unique_ptr<Workers> lasting_;  // if set, the operator of all passes
  admin::FakeCluster kafka_;
  admin::FakeClusterAdmin brokers_{clock_};
  Group group_;  // of the last pass
  Secrets secrets_;
  Connectors connectors_;
  KafkaFacts facts_;
  Redactor redactor_;
  // The status of a new pod; "": it is ready. By default, the property `crash` makes its worker exit, and `hang` keeps
  // it unready.
  std::function<std::string(int64_t)> fate_ = [this](int64_t ordinal) {
    if (has(file(ordinal), "hang="))
      return "containerStatuses: [{name: connect, ready: false, state: {running: {startedAt: " + now_text() + "}}}]";
    if (!has(file(ordinal), "crash=")) return std::string();
    return "containerStatuses: [{name: connect, state: {terminated: {exitCode: 2, finishedAt: " + now_text() +
           R"(, message: "a.WrapperException: x\n\tat a\nCaused by: a.ConfigException: bad hunter22\n\tat b\n"}}}])";
  };
  std::string starts_;  // the ordinals of the pods in the order of their creation
};

}  // namespace millrace::kafka_connect
