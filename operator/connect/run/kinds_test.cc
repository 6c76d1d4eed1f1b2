#include "operator/connect/run/kinds.h"

#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "broker/io/posix/real_clock.h"
#include "operator/controller/engine/engine.h"
#include "operator/local/store_test_support.h"
#include "operator/sim/fake_cluster.h"
#include "operator/sim/faulty_client.h"

namespace millrace::kafka_connect {
namespace {

// The cluster does not exist, so nothing connects to brokers or workers.
class ConnectKinds : public local::StoreTest {
 protected:
  void start() {
    controller::EngineOptions options{&kube_, kafka_connector_.get(), brokers_connector_.get(), &real_clock_};
    add_connect_kinds({.make_kafka_reader = [] { return [](const auto&, const auto&) { return KafkaFacts(); }; }},
                      options.kinds);
    engine_ = controller::Engine::create(std::move(options)).value();
    engine_->start_threads();
  }

  void add_connect() {
    ASSERT_TRUE(store_->create(object(R"({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaConnect",
        "metadata": {"name": "etl"}, "spec": {"clusterRef": {"name": "missing"}}})")));
  }
  // As an earlier operator has left it.
  kube::ObjectKey add_connector(const std::string& name) {
    const Result<kube::Object> made = store_->create(object(R"({"apiVersion": "millrace.dev/v1alpha1",
        "kind": "KafkaConnector", "spec": {"connectRef": {"name": "etl"}, "class": "File"},
        "metadata": {"finalizers": ["millrace.dev/connector"], "name": ")" +
                                                            name + "\"}}"));
    EXPECT_TRUE(store_->update_status(made->with_status({{"name", name}})));
    return made->key();
  }
  bool eventually(const std::function<bool()>& holds) {
    const http::StopSignal never;
    for (int i = 0; i < 6000 && !holds(); ++i) {
      static_cast<void>(store_->pump());
      never.wait(std::chrono::milliseconds(10));
    }
    return holds();
  }
  bool becomes(const kube::ObjectKey& connector, const std::string& reason) {
    return eventually([&] {
      const Result<kube::Object> found = store_->get(connector);
      const kube::Json* const ready = found ? found->condition("Ready") : nullptr;
      return found ? ready != nullptr && ready->at("reason") == reason : reason == "gone";
    });
  }

  const std::unique_ptr<local::Store> store_ = open();
  kube::FaultyClient kube_{*store_};
  io::posix::RealClock real_clock_;
  admin::FakeCluster kafka_;
  admin::FakeClusterAdmin brokers_{real_clock_};
  const std::unique_ptr<admin::Connector> kafka_connector_ = kafka_.connector();
  const std::unique_ptr<admin::ClusterAdminConnector> brokers_connector_ = brokers_.connector();
  std::unique_ptr<controller::Engine> engine_;
};

TEST_F(ConnectKinds, catches_up_with_what_a_broken_watch_has_missed) {
  const kube::ObjectKey old = add_connector("old");
  start();
  ASSERT_TRUE(becomes(old, "ConnectNotFound"));
  kube_.set_reachable(false);
  kube_.lose_watches();
  EXPECT_TRUE(eventually([&] { return !engine_->why_not_ready().empty(); }));
  ASSERT_TRUE(store_->remove(old, ""));
  add_connect();
  const kube::ObjectKey added = add_connector("added");
  kube_.set_reachable(true);
  EXPECT_TRUE(becomes(added, "WaitingForWorkers"));
  EXPECT_EQ(engine_->cache().keys("KafkaConnector"), std::vector{added});
}

TEST_F(ConnectKinds, a_deletion_waits_for_the_workers_until_their_resource_is_gone) {
  add_connect();
  const kube::ObjectKey connector = add_connector("a");
  ASSERT_TRUE(store_->remove(connector, ""));
  start();
  ASSERT_TRUE(becomes(connector, "Deleting"));
  ASSERT_TRUE(store_->remove({"KafkaConnect", "default", "etl"}, ""));
  EXPECT_TRUE(becomes(connector, "gone"));
}

TEST_F(ConnectKinds, a_mistyped_object_only_fails_the_reconciliation) {
  add_connect();
  ASSERT_TRUE(store_->create(object(R"({"apiVersion": "apps/v1", "kind": "StatefulSet",
      "metadata": {"name": "etl-connect", "labels": {"millrace.dev/connect": "etl"}}})")));
  const auto pod = store_->create(object(R"({"apiVersion": "v1", "kind": "Pod",
      "metadata": {"name": "etl-connect-0", "labels": {"millrace.dev/connect": "etl"}}})"));
  ASSERT_TRUE(store_->update_status(pod->with_status(object(R"({"containerStatuses": [{"name": 3}]})").json())));
  start();
  EXPECT_TRUE(becomes({"KafkaConnect", "default", "etl"}, "StepFailed"));
}

}  // namespace
}  // namespace millrace::kafka_connect
