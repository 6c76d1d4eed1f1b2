#include "cli/convert/convert_test_support.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::convert {
namespace {

Converted with_listeners(const std::string& listeners, const std::string& more = "") {
  return converted(kafka_with("    listeners: [" + listeners + "]\n" + more));
}

// Why Millrace's operator refuses the cluster; "" if it does not.
std::string refused(const Converted& result) {
  std::string all;
  const auto cluster = api::KafkaCluster::from(result.manifests.at(0).object);
  EXPECT_TRUE(cluster.has_value()) << cluster.error().context;
  for (const plan::SpecFault& fault : plan::faults(*cluster, {})) all += fault.words + "\n";
  return all;
}

const std::string kPlainOne = "{name: plain, port: 9092, type: internal, tls: false}";

TEST(Listeners, none_loses_its_tls) {
  for (const char* rest : {"type: internal, tls: true}", "type: internal, tls: 'false'}", "type: ingress}"}) {
    const Converted result = with_listeners(std::string("{name: a, port: 9093, ") + rest);
    EXPECT_EQ(spec_of(result)["listeners"][0]["tls"], true) << rest;
    EXPECT_TRUE(has_note(result, "spec.kafka.listeners[0].tls: the listener gets a new certificate authority"));
    EXPECT_EQ(refused(result), "");
  }
}

TEST(Listeners, none_loses_its_login) {
  for (const std::string type : {"scram-sha-512", "tls", "oauth"}) {
    const Converted result =
        with_listeners("{name: a, port: 9093, type: internal, tls: true, authentication: {type: " + type + "}}");
    EXPECT_EQ(spec_of(result)["listeners"][0]["authentication"][0]["type"], type == "oauth" ? "scram-sha-512" : type);
    EXPECT_TRUE(has_note(result, "no client can log in until it has a KafkaUser"));
    EXPECT_EQ(refused(result), "");
  }
}

TEST(Listeners, access_control_stays_on) {
  const Converted result = with_listeners(kPlainOne, "    authorization: {type: simple}\n");
  EXPECT_EQ(spec_of(result)["authorization"]["enabled"], true);
  EXPECT_TRUE(has_note(result, "spec.kafka.authorization: brokers enforce ACLs"));
}

TEST(Listeners, settings_for_clients_outside_the_cluster_are_carried_over) {
  const Converted result = with_listeners(
      R"({name: lb, port: 9094, type: loadbalancer, tls: false, configuration: {class: nlb,
          loadBalancerSourceRanges: [10.0.0.0/8], externalTrafficPolicy: Local,
          perBrokerAnnotationsTemplate: {dns: 'b-{nodeId}.example.com'}, advertisedHostTemplate: 'b-{nodeId}.example.com',
          advertisedPortTemplate: '9000 + {nodeId}', bootstrap: {annotations: {dns: k.example.com}}}},
         {name: np, port: 9095, type: nodeport, tls: false, configuration: {preferredNodePortAddressType: ExternalIP,
          bootstrap: {nodePort: 32100}, brokers: [{broker: 3, nodePort: 32003}, {broker: 4, nodePort: 32004}]}},
         {name: ip, port: 9096, type: cluster-ip, tls: false, configuration: {brokers: [
          {broker: 0, advertisedHost: b0.example.com, advertisedPort: 9100},
          {broker: 1, advertisedHost: b1.example.com, advertisedPort: 9101}]}})");
  EXPECT_EQ(spec_of(result)["listeners"], Json::parse(R"([
    {"name": "lb", "port": 9094, "type": "loadbalancer",
     "service": {"loadBalancerClass": "nlb", "loadBalancerSourceRanges": ["10.0.0.0/8"], "externalTrafficPolicy": "Local",
                 "annotations": {"dns": "b-{id}.example.com"}},
     "advertised": {"host": "b-{id}.example.com", "port": "{id+9000}"},
     "bootstrap": {"annotations": {"dns": "k.example.com"}}},
    {"name": "np", "port": 9095, "type": "nodeport", "service": {"nodePort": "{id+32003}"},
     "advertised": {"nodeAddress": "ExternalIP"}, "bootstrap": {"nodePort": 32100}},
    {"name": "ip", "port": 9096, "type": "clusterip", "advertised": {"host": "b{id}.example.com", "port": "{id+9100}"}}
  ])"))
      << spec_of(result)["listeners"].dump(2);
}

TEST(Listeners, settings_that_strimzi_ignores_for_a_type_do_no_harm) {
  const Converted result = with_listeners(
      "{name: a, port: 9092, type: internal, tls: false, configuration: {class: nlb, externalTrafficPolicy: Local, "
      "bootstrap: {nodePort: 5}}}, {name: b, port: 9094, type: nodeport, tls: false, configuration: {class: nlb, "
      "createBootstrapService: false}}");
  EXPECT_EQ(spec_of(result)["listeners"], Json::parse(R"([{"name": "a", "port": 9092, "type": "internal"},
      {"name": "b", "port": 9094, "type": "nodeport"}])"))
      << spec_of(result)["listeners"].dump(2);
}

}  // namespace
}  // namespace millrace::convert
