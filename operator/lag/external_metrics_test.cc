#include "operator/lag/external_metrics.h"

#include <atomic>

#include "operator/desired/names.h"
#include "operator/lag/store_test_support.h"

namespace millrace::lag {
namespace {

const std::string kRoot = "/apis/external.metrics.k8s.io/v1beta1";
const std::string kComplete = "millrace_group_lag_missing 0\n";
const std::string kBilling = R"(# TYPE millrace_group_lag_records gauge
millrace_group_lag_records{group="billing",topic="a",partition="0"} 3
millrace_group_lag_records{group="billing",topic="a",partition="1"} 4
millrace_group_lag_records{group="billing",topic="b",partition="0"} 1e3
millrace_group_lag_records{group="x\\\",group=\"billing",topic="a",partition="0"} 50
millrace_group_lag_seconds{group="billing",topic="a",partition="0"} 1.5
millrace_group_lag_seconds{group="billing",topic="b",partition="0"} 0.25
)";

class ExternalMetrics : public StoreTest {
 protected:
  ExternalMetrics() {
    for (const std::string id : {"0", "1"}) {
      const Json metadata{
          {"namespace", "kafka"}, {"name", "orders-kafka-" + id}, {"labels", desired::selector("orders")}};
      const auto pod =
          store_->create(kube::Object(Json{{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}}));
      const Json status{{"podIP", id}, {"conditions", Json::array({{{"type", "Ready"}, {"status", "True"}}})}};
      EXPECT_TRUE(store_->update_status(pod->with_status(status)).has_value());
    }
  }
  Result<LagPage> scrape(const std::string& address) {
    ++scrapes_;
    if (!pages_.contains(address)) return Error{Errc::timed_out, "silence"};
    LagPage page;
    for (const char& byte : pages_.at(address)) TRY(page.read({&byte, 1}));
    return page;
  }
  // The value, or the status and its message.
  std::string ask(const std::string& selector = "cluster=orders,group=billing",
                  const std::string& path = "kafka/millrace_group_lag_records") {
    const auto answer = answer_metrics_request(*store_, lags_, kRoot + "/namespaces/" + path, selector, 0);
    const Json body = Json::parse(answer.body);
    if (answer.status == 200) return body["items"][0].value("value", "");
    return std::to_string(answer.status) + " " + body.value("message", "");
  }

  std::map<std::string, std::string> pages_{{"0", kComplete}, {"1", kBilling + kComplete}};
  std::atomic<int> scrapes_{0};
  ClusterLags lags_{*store_, clock_, [this](const std::string& address) { return scrape(address); }};
};

TEST_F(ExternalMetrics, records_add_up_and_the_oldest_record_gives_the_seconds) {
  EXPECT_EQ(ask(), "1007");
  EXPECT_EQ(ask("cluster=orders,group==billing,topic=a"), "7");
  EXPECT_EQ(ask("cluster=orders,group=billing,namespace=kafka", "shop/millrace_group_lag_seconds"), "1500m");
}

TEST_F(ExternalMetrics, queries_share_a_reading_of_the_brokers_while_it_is_fresh) {
  ask();
  ask("cluster=orders,group=other");
  EXPECT_EQ(scrapes_, 2);
  clock_.advance(ClusterLags::kFreshFor);
  ask();
  EXPECT_EQ(scrapes_, 4);
}

TEST_F(ExternalMetrics, a_group_that_two_brokers_report_counts_once) {
  pages_["0"] = pages_["1"];
  EXPECT_EQ(ask(), "1007");
}

TEST_F(ExternalMetrics, the_lag_of_only_some_partitions_is_an_error) {
  pages_["1"] = kBilling + "millrace_group_lag_missing 1\n";
  EXPECT_EQ(ask(),
            "503 the lag of group billing is unknown: pod orders-kafka-1: the broker cannot measure all partitions");
}

TEST_F(ExternalMetrics, a_silent_broker_affects_only_groups_that_no_other_broker_reports) {
  pages_.erase("0");
  EXPECT_EQ(ask(), "1007");
  EXPECT_EQ(ask("cluster=orders,group=other"), "503 the lag of group other is unknown: pod orders-kafka-0: silence");
}

TEST_F(ExternalMetrics, mistyped_names_are_errors_and_never_a_lag_of_zero) {
  EXPECT_EQ(ask("cluster=order,group=billing"), "404 KafkaCluster kafka/order does not exist, or has no brokers");
  EXPECT_EQ(ask("cluster=orders,group=bill"),
            "404 no broker of KafkaCluster kafka/orders reports a backlog or committed offsets of group bill");
  EXPECT_EQ(ask("", "kafka/lag"), "404 namespace kafka has no metric lag");
  EXPECT_TRUE(ask("cluster=orders").starts_with("400 the selector lacks group"));
  for (const std::string term : {"topics=a", "topic!=a", "topic in (a)", "topic", "group=b", "namespace=..", "\xff"}) {
    EXPECT_TRUE(ask("cluster=orders,group=billing," + term).starts_with("400 the selector cannot have")) << term;
  }
}

TEST_F(ExternalMetrics, the_utilization_of_a_cluster_is_served_only_while_it_is_known_and_fresh) {
  const std::string path = "kafka/millrace_cluster_utilization_ratio";
  EXPECT_EQ(ask("cluster=orders", path), "404 KafkaCluster kafka/orders does not exist");
  const Json metadata{{"namespace", "kafka"}, {"name", "orders"}};
  const Json cluster{{"apiVersion", "millrace.dev/v1alpha1"}, {"kind", "KafkaCluster"}, {"metadata", metadata}};
  ASSERT_TRUE(store_->create(kube::Object(cluster)).has_value());
  const auto checked_at = [&](const char* time) {
    const Json status{{"checkedAt", time}, {"load", {{"utilizationPercent", 72}}}};
    ASSERT_TRUE(
        store_->update_status(store_->get({"KafkaCluster", "kafka", "orders"})->with_status(status)).has_value());
  };
  const std::string unknown = "503 the utilization of KafkaCluster kafka/orders is unknown: ";
  EXPECT_EQ(ask("cluster=orders", path), unknown + "not all brokers report their usage");
  checked_at("1970-01-01T00:00:00Z");
  EXPECT_EQ(ask("cluster=orders", path), "720m");
  EXPECT_EQ(ask("cluster=orders,namespace=kafka", "shop/millrace_cluster_utilization_ratio"), "720m");
  EXPECT_TRUE(ask("cluster=orders,group=billing", path).starts_with("400 the selector cannot have"));
  EXPECT_TRUE(ask("", path).starts_with("400 the selector lacks cluster"));
  checked_at("1970-01-01T00:02:00Z");
  EXPECT_EQ(ask("cluster=orders", path), unknown + "no operator has checked the brokers in the last 90 seconds");
}

TEST(LagPage, damaged_and_oversized_pages_are_refused) {
  const std::string line = R"(millrace_group_lag_bytes{group="a\"",topic="b"} 1)";
  for (size_t size = line.find('{'); size < line.size(); ++size) {
    EXPECT_FALSE(LagPage().read(line.substr(0, size) + "\n").has_value()) << size;
  }
  EXPECT_FALSE(LagPage().read(std::string(LagPage::kLineBytesMax + 1, 'x')).has_value());
  std::string page;
  while (page.size() < 2 * LagPage::kKeptBytesMax) {
    page += "millrace_group_lag_bytes{group=\"" + std::to_string(page.size()) + std::string(30'000, 'x') + "\"} 1\n";
  }
  EXPECT_EQ(LagPage().read(page).error().code, Errc::overloaded);
}

}  // namespace
}  // namespace millrace::lag
