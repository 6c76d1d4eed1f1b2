#include "operator/plan/access/cluster_addresses.h"

#include "operator/desired/external.h"
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

class ClusterAddresses : public ClusterPlanTest {
 protected:
  // Two brokers with this listener. All objects exist, and brokers tell clients what their files say.
  void have_listener(const std::string& listener) {
    have_brokers(2);
    spec()["listeners"] = Json::array({Json::parse(listener)});
    for (int32_t i = 0; i < 2; ++i) {
      PodFacts& pod = seen_.pods[static_cast<size_t>(i)];
      pod.node = "n" + std::to_string(i);
      pod.host_ip = "10.0.0." + std::to_string(i);
    }
    std::vector<kube::Object> provided;
    for (const kube::Object& one : desired::external_services(cluster(), defaults_, {})) provided.push_back(whole(one));
    for (const kube::Object& one : desired::external_bootstrap_services(cluster(), defaults_, {})) {
      provided.push_back(whole(one));
    }
    replace_by(provided);
    settle();
    replace_by(provided);
    seen_.owned = wanted_objects(followed(cluster(), seen_), seen_, defaults_);
    replace_by(provided);
  }
  // As Kubernetes completes a Service.
  kube::Object whole(const kube::Object& wanted) {
    Json service = with_applied_hash(wanted).json();
    Json& port = service["spec"]["ports"][0];
    if (service["spec"]["type"] == "NodePort" && !port.contains("nodePort")) port["nodePort"] = next_port_++;
    if (service["spec"]["type"] == "LoadBalancer") {
      service["status"]["loadBalancer"]["ingress"] = Json::array({{{"ip", "fd00::" + std::to_string(next_ip_++)}}});
    }
    return kube::Object(std::move(service));
  }
  void replace_by(const std::vector<kube::Object>& objects) {
    for (const kube::Object& object : objects) {
      std::erase_if(seen_.owned, [&](const kube::Object& one) { return one.key() == object.key(); });
      seen_.owned.insert(seen_.owned.begin(), object);
    }
  }
  std::string bootstrap() { return external_bootstrap(cluster(), cluster().listeners[0], seen_); }
  std::string told_to_brokers() {
    std::string result;
    for (const Step& step : plan().steps) {
      if (const auto* change = std::get_if<AlterBrokerConfig>(&step)) {
        result += std::to_string(change->broker.value_or(-1)) + " " + *change->changes.at("advertised.listeners") + " ";
      }
    }
    return result;
  }

  int next_port_ = 30000;
  int next_ip_ = 1;
};

TEST_F(ClusterAddresses, the_status_shows_the_bootstrap_address_that_a_listener_asks_for) {
  have_listener(R"({"name":"a","port":9094,"type":"loadbalancer"})");
  EXPECT_EQ(bootstrap(), "[fd00::1]:9094,[fd00::2]:9094");
  have_listener(R"({"name":"a","port":9094,"type":"loadbalancer","bootstrap":{}})");
  EXPECT_EQ(bootstrap(), "[fd00::5]:9094");
  have_listener(R"({"name":"a","port":9094,"type":"loadbalancer","bootstrap":{"host":"k.example.com","port":443}})");
  EXPECT_EQ(bootstrap(), "k.example.com:443");
  have_listener(R"({"name":"a","port":9094,"type":"nodeport","bootstrap":{"nodePort":31999}})");
  EXPECT_EQ(bootstrap(), "10.0.0.0:31999,10.0.0.1:31999");
  have_listener(R"({"name":"a","port":9094,"type":"clusterip","bootstrap":{}})");
  EXPECT_EQ(bootstrap(), "orders-kafka-bootstrap.shop.svc:9094");
}

TEST_F(ClusterAddresses, deleted_services_get_their_node_ports_again_unless_kubernetes_refuses_them) {
  have_listener(R"({"name":"a","port":9094,"type":"nodeport","bootstrap":{}})");
  object_["status"]["listeners"] = Json::array({{{"name", "a"}, {"bootstrapServers", bootstrap()}}});
  std::erase_if(seen_.owned, [](const kube::Object& one) { return one.kind() == "Service"; });
  const auto ports = [this] {
    std::set<int> result;
    for (const Step& step : plan().steps) {
      const auto* const apply = std::get_if<ApplyObject>(&step);
      if (apply == nullptr || apply->object.text_at({"spec", "type"}) != "NodePort") continue;
      result.insert(desired::assigned_to(apply->object).node_port);
    }
    return result;
  };
  EXPECT_EQ(ports(), (std::set{30000, 30001, 30002}));
  object_["status"]["rollout"]["blockedBy"][0]["message"] = "orders-kafka-a-1 is invalid: spec.ports[0].nodePort";
  EXPECT_EQ(ports(), (std::set{30000, 0, 30002}));
}

TEST_F(ClusterAddresses, brokers_tell_clients_the_address_of_their_node_that_the_listener_names) {
  have_listener(
      R"({"name":"a","port":9094,"type":"nodeport","service":{"nodePort":"{id+31000}"},
          "advertised":{"nodeAddress":"ExternalIP"}})");
  seen_.pods[0].node_addresses = {{"InternalIP", "10.0.0.0"}, {"ExternalIP", "192.0.2.10"}};
  seen_.kafka.brokers[0].listeners = {{"A", "10.0.0.0", 31000}};
  seen_.kafka.brokers[1].listeners = {{"A", "10.0.0.1", 31001}};
  EXPECT_EQ(bootstrap(), "192.0.2.10:31000,10.0.0.1:31001");
  EXPECT_EQ(told_to_brokers(), "0 A://192.0.2.10:31000 ");
  EXPECT_EQ(disruptive(plan()), 0);
  EXPECT_NE(warning().message.find("finds no ExternalIP in their status: n1"), std::string::npos);
}

TEST_F(ClusterAddresses, a_service_that_kubernetes_refuses_delays_its_own_broker_only) {
  have_listener(R"({"name":"a","port":9094,"type":"loadbalancer"})");
  spec()["replicas"] = 3;
  seen_.pods[0].template_hash = "old";
  const Words made = steps();
  EXPECT_NE(std::find(made.begin(), made.end(), "apply Service shop/orders-kafka-a-2"), made.end());
  EXPECT_NE(std::find(made.begin(), made.end(), "restart pod orders-kafka-0"), made.end());
}

TEST_F(ClusterAddresses, a_changed_node_port_is_told_to_running_brokers) {
  have_listener(R"({"name":"a","port":9094,"type":"nodeport"})");
  seen_.kafka.brokers[0].listeners = {{"A", "10.0.0.0", 29999}};
  EXPECT_EQ(told_to_brokers(), "0 A://10.0.0.0:30000 ");
}

TEST_F(ClusterAddresses, a_setting_of_a_service_changes_the_service_alone) {
  have_listener(R"({"name":"a","port":9094,"type":"loadbalancer"})");
  EXPECT_EQ(steps(), Words{});
  const Words both{"apply Service shop/orders-kafka-a-0", "apply Service shop/orders-kafka-a-1"};
  spec()["listeners"][0]["service"] = {{"loadBalancerSourceRanges", {"10.0.0.0/8"}}};
  EXPECT_EQ(steps(), both);
  have_listener(spec()["listeners"][0].dump());
  EXPECT_EQ(steps(), Words{});
  spec()["listeners"][0].erase("service");
  EXPECT_EQ(steps(), both) << "the range goes, too";
}

TEST_F(ClusterAddresses, the_class_of_a_load_balancer_stays_and_the_status_says_so) {
  have_listener(R"({"name":"a","port":9094,"type":"loadbalancer"})");
  spec()["listeners"][0]["service"] = {{"loadBalancerClass", "example.com/nlb"}};
  EXPECT_EQ(warning().reason, "CannotChangeLoadBalancerClass");
  EXPECT_NE(warning().message.find("orders-kafka-a-0, orders-kafka-a-1"), std::string::npos);
}

TEST_F(ClusterAddresses, brokers_keep_their_files_while_all_load_balancers_have_lost_their_addresses) {
  have_listener(R"({"name":"a","port":9094,"type":"loadbalancer"})");
  replace_by(desired::external_services(cluster(), defaults_, {}));
  EXPECT_EQ(steps(), Words{});
}

}  // namespace
}  // namespace millrace::plan
