#include <nlohmann/json.hpp>

#include "broker/io/posix/real_clock.h"
#include "operator/connect/run/supervisor.h"
#include "operator/local/store_test_support.h"

namespace millrace::kafka_connect {
namespace {

class GroupRunnerTest : public local::StoreTest {};

TEST_F(GroupRunnerTest, a_mistyped_object_only_fails_the_pass) {
  const std::unique_ptr<local::Store> store = open();
  const auto connect = store->create(object(R"({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaConnect",
      "metadata": {"name": "etl"}, "spec": {"clusterRef": {"name": "missing"}}})"));
  ASSERT_TRUE(store->create(object(R"({"apiVersion": "apps/v1", "kind": "StatefulSet",
      "metadata": {"name": "etl-connect", "labels": {"millrace.dev/connect": "etl"}}})")));
  const auto pod = store->create(object(R"({"apiVersion": "v1", "kind": "Pod",
      "metadata": {"name": "etl-connect-0", "labels": {"millrace.dev/connect": "etl"}}})"));
  ASSERT_TRUE(store->update_status(pod->with_status(object(R"({"containerStatuses": [{"name": 3}]})").json())));
  io::posix::RealClock real_clock;
  controller::ControllerMetrics metrics;
  controller::ResourceStatuses statuses;
  const auto supervisor = Supervisor::start({*store, real_clock, {}, {}, metrics, statuses}, {});
  ASSERT_TRUE(supervisor);
  const http::StopSignal never;
  for (int i = 0; i < 6000 && !store->get(connect->key())->has({"status"}); ++i) {
    static_cast<void>(store->pump());
    never.wait(std::chrono::milliseconds(10));
  }
  EXPECT_NE(store->get(connect->key())->to_text().find("StepFailed"), std::string::npos);
}

}  // namespace
}  // namespace millrace::kafka_connect
