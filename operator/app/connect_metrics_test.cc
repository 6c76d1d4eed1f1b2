
#include <gtest/gtest.h>

#include "operator/app/status_metrics.h"

namespace millrace::app {
namespace {

class ConnectMetrics : public testing::Test {
 protected:
  void add(const std::string& kind, const std::string& name, const std::string& fields) {
    all_.push_back(*kube::Object::parse(R"({"kind": ")" + kind + R"(", "metadata": {"namespace": "shop", "name": ")" +
                                        name + "\"}," + fields + "}"));
  }
  // The values of all series of a resource, in order.
  std::string values(const std::string& name, size_t resources_max = 10) const {
    const std::string page = connect_metrics_text(all_, resources_max), label = ",name=\"" + name + "\"";
    std::string found;
    for (size_t at = page.find(label); at != std::string::npos; at = page.find(label, at + 1)) {
      const size_t begin = page.find(' ', at);
      found += page.substr(begin, page.find('\n', at) - begin);
    }
    return found;
  }

  std::vector<kube::Object> all_;
};

TEST_F(ConnectMetrics, they_follow_the_statuses_and_a_paused_connector_does_not_count_as_failed) {
  const std::string status = R"("status": {"lag": 42, "autoRestart": {"count": 3}, "tasks": [
      {"state": "RUNNING"}, {"state": "RUNNING"}, {"state": "FAILED"}, {"state": "UNKNOWN"}]})";
  add("KafkaConnect", "etl", R"("spec": {"replicas": 3}, "status": {"readyReplicas": 2})");
  add("KafkaConnector", "sink", status);
  add("KafkaConnector", "paused", R"("spec": {"state": "paused"},)" + status);
  add("KafkaConnector", "source", R"("status": {"state": "FAILED"})");
  EXPECT_EQ(values("etl"), " 3 2");
  // running, paused, failed and waiting tasks; failed; restarts; lag
  EXPECT_EQ(values("sink"), " 2 0 1 1 1 3 42");
  EXPECT_EQ(values("paused"), " 2 0 1 1 0 3 42");
  EXPECT_EQ(values("source"), " 0 0 0 0 1 0");
}

TEST_F(ConnectMetrics, ready_resources_are_omitted_first) {
  add("KafkaConnect", "ready", R"("status": {"conditions": [{"type": "Ready", "status": "True"}]})");
  add("KafkaConnect", "new", R"("spec": {})");
  EXPECT_EQ(values("ready", 1), "");
  EXPECT_EQ(values("new", 1), " 1 0");
}

}  // namespace
}  // namespace millrace::app
