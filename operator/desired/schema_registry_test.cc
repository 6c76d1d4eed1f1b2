#include "operator/desired/schema_registry.h"

#include <nlohmann/json.hpp>

#include <gmock/gmock.h>

#include "operator/desired/desired.h"
#include "operator/desired/desired_test_support.h"

namespace millrace::desired {
namespace {

TEST(SchemaRegistry, it_takes_the_best_protected_listener_unless_one_is_named) {
  std::string listeners = "{name: outside, port: 9092, type: nodeport}";
  const auto chosen = [&](const std::string& more, const std::string& registry = "{}") {
    listeners += ", " + more;
    const api::KafkaCluster made = cluster("{schemaRegistry: " + registry + ", listeners: [" + listeners + "]}");
    return registry_listener(made)->name;
  };
  EXPECT_EQ(chosen("{name: plain, port: 9093, type: internal}"), "plain");
  EXPECT_EQ(chosen("{name: tls, port: 9094, type: internal, tls: true}"), "tls");
  EXPECT_EQ(chosen("{name: scram, port: 9095, type: nodeport, authentication: [{type: scram-sha-512}]}"), "scram");
  EXPECT_EQ(chosen("{name: mutual, port: 9096, type: internal, tls: true, authentication: [{type: tls}]}"), "mutual");
  EXPECT_EQ(chosen("{name: named, port: 9097, type: internal}", "{listener: named}"), "named");
}

TEST(SchemaRegistry, only_the_peers_of_its_listener_may_connect) {
  const api::KafkaCluster made = cluster(
      "{schemaRegistry: {}, listeners: [{name: plain, port: 9092, type: internal, networkPolicyPeers: "
      "[{podSelector: {matchLabels: {app: till}}}]}]}");
  const kube::Json rules = network_policy(made, {}).json()["spec"]["ingress"];
  EXPECT_THAT(rules.at(0).dump(), testing::Not(testing::HasSubstr("schema-registry")));
  EXPECT_THAT(rules.at(2).dump(), testing::HasSubstr("till"));
  EXPECT_THAT(rules.at(2).dump(), testing::HasSubstr("schema-registry"));
}

TEST(SchemaRegistry, a_cluster_without_it_has_no_trace_of_it) {
  for (const kube::Object& object : objects_of(cluster("{}"), {}, "id")) {
    EXPECT_THAT(object.json().dump(), testing::Not(testing::HasSubstr("schema")));
  }
}

}  // namespace
}  // namespace millrace::desired
