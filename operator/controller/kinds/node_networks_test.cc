#include "operator/controller/kinds/node_networks.h"

#include <gtest/gtest.h>

#include "operator/controller/kinds/reconciler_test_support.h"

namespace millrace::controller {
namespace {

class NodeNetworksTest : public ReconcilerTest {
 protected:
  NodeNetworksTest() {
    add_node("first", "a", {"10.0.0.0/24", "fd00::/64"});
    add_node("unlabeled", "", {"10.0.9.0/24"});
    apply(cluster("{rack: {topologyKey: zone}}"));
    settle();
  }
  void add_node(const std::string& name, const std::string& zone, const std::vector<std::string>& networks) {
    Json node{{"apiVersion", "v1"}, {"kind", "Node"}, {"metadata", {{"name", name}}}};
    if (!zone.empty()) node["metadata"]["labels"]["zone"] = zone;
    node["spec"]["podCIDRs"] = networks;
    ASSERT_TRUE(store_->create(kube::Object(node)));
  }
  void annotate(const char* value) {
    Json object = all("KafkaCluster").at(0).json();
    object["metadata"]["annotations"][std::string(NodeNetworks::kAnnotation)] = value;
    ASSERT_TRUE(store_->update(kube::Object(object)));
  }
  void place_broker(const char* ip) {
    Json pod = all("Pod").at(0).json();
    pod["spec"]["nodeName"] = "unlabeled";
    pod["status"]["podIP"] = ip;
    ASSERT_TRUE(store_->update_status(store_->update(kube::Object(pod))->with_status(pod["status"])));
  }
  std::string networks_after(Duration time) {
    clock_.advance(time);
    EXPECT_TRUE(reconciler_->reconcile({"KafkaCluster", "default", "orders"}));
    EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
    return kafka_.broker_config("")["millrace.rack.node.networks"];
  }
  int warnings() {
    int count = 0;
    for (const kube::Object& event : all("Event")) count += event.text_at({"reason"}) == "NoNodeNetworks" ? 1 : 0;
    return count;
  }
};

TEST_F(NodeNetworksTest, the_brokers_have_the_networks_of_all_nodes_while_the_annotation_asks_for_them) {
  EXPECT_EQ(networks_after({}), "");
  EXPECT_EQ(api_->lists("Node"), 0);
  annotate("true");
  EXPECT_EQ(networks_after({}), "10.0.0.0/24=a,fd00::/64=a");
  add_node("second", "b", {"10.0.1.0/24"});
  networks_after({});
  EXPECT_EQ(api_->lists("Node"), 1);
  EXPECT_EQ(networks_after(NodeNetworks::kPause), "10.0.0.0/24=a,fd00::/64=a,10.0.1.0/24=b");
  const size_t changes = kafka_.changes().size();
  networks_after(NodeNetworks::kPause);
  EXPECT_EQ(kafka_.changes().size(), changes);
  annotate("false");
  restart_operator();
  EXPECT_EQ(networks_after({}), "");
}

TEST_F(NodeNetworksTest, networks_that_the_pods_do_not_use_are_withdrawn_with_one_warning) {
  annotate("true");
  place_broker("10.0.9.7");
  EXPECT_NE(networks_after({}), "");
  place_broker("10.0.0.7");
  for (int look = 0; look < 2; ++look) EXPECT_EQ(networks_after(NodeNetworks::kPause), "");
  EXPECT_EQ(warnings(), 1);
}

TEST_F(NodeNetworksTest, brokers_that_do_not_know_the_property_stay_ready_and_get_it_later) {
  annotate("true");
  kafka_.fail_next("alter_config", {Errc::invalid_config, "unknown broker configuration"});
  EXPECT_EQ(networks_after({}), "");
  EXPECT_EQ(warnings(), 1);
  EXPECT_NE(networks_after(NodeNetworks::kPause), "");
}

}  // namespace
}  // namespace millrace::controller
