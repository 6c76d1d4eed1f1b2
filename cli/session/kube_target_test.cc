#include "cli/session/kube_target.h"

#include "broker/base/strings.h"
#include "cli/objects/cli_test_support.h"
#include "cli/session/owners.h"
#include "operator/desired/secret.h"

namespace millrace::cli {
namespace {

class KubeTargetTest : public CliTest {
 protected:
  KubeTargetTest() {
    add("KafkaCluster", "default", "orders", R"({"listeners":[
      {"name":"public","port":9094,"type":"nodeport","tls":true,"authentication":[{"type":"scram-sha-512"}]},
      {"name":"scram","port":9093,"type":"internal","tls":true,"authentication":[{"type":"scram-sha-512"}]},
      {"name":"mutual","port":9095,"type":"clusterip","tls":true,"authentication":[{"type":"tls"}]}]})",
        R"({"listeners":[{"name":"public","bootstrapServers":"node:30000"}]})");
    EXPECT_TRUE(store_->create(desired::secret({{"name", "orders-cluster-ca-cert"}}, {{"ca.crt", "CA"}})).has_value());
    add_user("default", "anna", {{"username", "anna"}, {"password", "a\"b\\c"}});
  }

  void add(const char* kind, const char* name_space, const char* name, const char* spec, const std::string& status) {
    const auto made = store_->create(kube::Object(Json{{"apiVersion", "millrace.dev/v1alpha1"},
                                                       {"kind", kind},
                                                       {"metadata", {{"name", name}, {"namespace", name_space}}},
                                                       {"spec", Json::parse(spec)}}));
    ASSERT_TRUE(made.has_value()) << made.error().to_string();
    ASSERT_TRUE(store_->update_status(made->with_status(Json::parse(status))).has_value());
  }
  void add_user(const char* name_space, const char* name, const desired::SecretData& data) {
    add("KafkaUser", name_space, name,
        R"({"clusterRef":{"name":"orders","namespace":"default"},"authentication":[{"type":"scram-sha-512"}]})",
        Json{{"secretName", name}, {"username", name}}.dump());
    const Json metadata{{"name", name}, {"namespace", name_space}, {"annotations", {{"millrace.dev/user", name}}}};
    ASSERT_TRUE(store_->create(desired::secret(metadata, data)).has_value());
  }
  void run_pod(int32_t id, const std::string& ready) {
    make_pod(id);
    set_status("Pod", "local-kafka-" + std::to_string(id),
               R"({"phase":"Running","conditions":[{"type":"Ready","status":")" + ready + "\"}]}");
  }

  // The bootstrap address, or the message.
  std::string choose(const ClusterCommand& command) {
    target_ = {.settings = {command.settings.begin(), command.settings.end()},
               .objects = *StateDir(world_, "/d").open_store(),
               .name_space = command.name_space.empty() ? "default" : command.name_space};
    const auto chosen = choose_listener(command, /*is_local=*/false, target_);
    if (!chosen) return chosen.error().context;
    router_ = *chosen;
    return target_.bootstrap;
  }
  std::string route(const std::string& host, uint16_t port = 9092) {
    const auto pods = router_({host, port});
    return pods ? join(*pods, " ", [](const kube::ObjectKey& pod) { return pod.name; }) : "refused";
  }

  Target target_;
  kube::http::PortForwarder::Router router_;
};

TEST_F(KubeTargetTest, a_resource_outside_the_prefixes_of_its_namespace_owns_nothing) {
  add("KafkaCluster", "default", "shared", R"({"topicNamespaces":["*"],"userNamespaces":["*"],
    "namespacePrefixes":[{"namespace":"*","prefixes":["{namespace}."]}]})",
      "{}");
  const Target target{
      .objects = *StateDir(world_, "/d").open_store(), .name_space = "default", .cluster_name = "shared"};
  const auto owned = [&](const char* kind, const char* field, const char* suffix, Json spec) {
    spec["clusterRef"] = {{"name", "shared"}, {"namespace", "default"}};
    for (const auto& [name_space, name] : {std::pair("shop", "shop.a"), {"shop", "bank.a"}, {"default", "bank.b"}}) {
      spec[field] = std::string(name) + suffix;
      add(kind, name_space, name, spec.dump().c_str(), "{}");
    }
    std::string names;
    const Owners owners = list_owners(target, kind).value_or({});
    for (const auto& [name, text] : owners) names.append(name).append(" ");
    return names;
  };
  EXPECT_EQ(owned("KafkaTopic", "topicName", "", Json::object()), "bank.b shop.a ");
  EXPECT_EQ(owned("KafkaUser", "group", "", Json::object()), "Group:bank.b Group:shop.a ");
  EXPECT_EQ(owned("KafkaSchema", "subject", "-key", Json{{"schema", "{}"}}), "bank.b-key shop.a-key ");
}

TEST_F(KubeTargetTest, a_user_logs_in_at_an_internal_listener_unless_another_is_named) {
  EXPECT_EQ(choose({.as_user = "anna", .listener = "public"}), "node:30000");
  EXPECT_FALSE(router_);
  EXPECT_EQ(target_.settings["ssl.truststore.certificates"], "CA");
  EXPECT_EQ(choose({.as_user = "anna"}), "orders-kafka-bootstrap.default.svc:9093");
  EXPECT_TRUE(router_);
  EXPECT_EQ(std::exchange(target_.settings["security.protocol"], "SASL_PLAINTEXT"), "SASL_SSL");
  kafka_client::Transport transport;
  ASSERT_TRUE(use_settings(fs_, target_.settings, transport).has_value());
  EXPECT_EQ(transport.login->password, "a\"b\\c");
}

TEST_F(KubeTargetTest, a_user_with_a_certificate_leads_to_its_cluster_in_another_namespace) {
  add_user("shop", "bert", {{"user.key", "KEY"}, {"user.crt", "CERTIFICATE"}});
  EXPECT_EQ(choose({.name_space = "shop", .as_user = "bert"}), "orders-kafka-bootstrap.default.svc:9095");
  EXPECT_EQ(target_.settings["security.protocol"], "SSL");
  EXPECT_EQ(target_.settings["ssl.keystore.key"], "KEY");
}

TEST_F(KubeTargetTest, settings_choose_the_listener_and_never_lose_their_tls) {
  EXPECT_EQ(choose({.settings = {{"sasl.mechanism", "SCRAM-SHA-512"}}}), "orders-kafka-bootstrap.default.svc:9093");
  ASSERT_EQ(apply_path("/m"), kDone);
  EXPECT_EQ(choose({.cluster_name = "local", .settings = {{"security.protocol", "SSL"}}}),
            "KafkaCluster local has no listener that fits the settings; it has plain (no TLS, no login)");
}

TEST_F(KubeTargetTest, messages_list_the_choices) {
  EXPECT_EQ(
      choose({}),
      "KafkaCluster orders requires a login; add --command-config FILE, or --as-user with one of its KafkaUsers: anna");
  EXPECT_EQ(choose({.as_user = "ana"}), "namespace default has no KafkaUser ana; it has anna");
  EXPECT_TRUE(choose({.listener = "x"}).starts_with("KafkaCluster orders has no listener x; it has scram (TLS, "));
  EXPECT_TRUE(choose({.name_space = "empty"}).starts_with("namespace empty has no KafkaCluster; "));
  ASSERT_EQ(apply_path("/m"), kDone);
  EXPECT_EQ(choose({}), "namespace default has several KafkaClusters; choose one with --cluster: local, orders");
  EXPECT_EQ(choose({.cluster_name = "local", .as_user = "anna"}),
            "KafkaUser anna belongs to KafkaCluster orders, not to local");
}

TEST_F(KubeTargetTest, addresses_lead_only_to_the_current_pods_of_the_cluster) {
  ASSERT_EQ(apply_path("/m"), kDone);
  ASSERT_EQ(choose({.cluster_name = "local"}), "local-kafka-bootstrap.default.svc:9092");
  const std::string second = "local-kafka-1.local-kafka-brokers.default.svc";
  EXPECT_EQ(route(second), "refused");
  run_pod(0, "False");
  run_pod(1, "True");
  run_pod(2, "True");
  EXPECT_EQ(route("local-kafka-bootstrap.default.svc"), "local-kafka-1 local-kafka-2 local-kafka-0");
  EXPECT_EQ(route("local-kafka-bootstrap.default.svc"), "local-kafka-2 local-kafka-1 local-kafka-0");
  EXPECT_EQ(route(second), "local-kafka-1");
  EXPECT_EQ(route("local-kafka-plain-2.default.svc"), "local-kafka-2");
  EXPECT_EQ(route(second, 9091), "refused");
  ASSERT_TRUE(
      store_->create(*kube::Object::parse(R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"local-kafka-7"}})"))
          .has_value());
  for (const char* host : {"", "localhost", "local-kafka-1.local-kafka-brokers.other.svc",
                           "local-kafka-7.local-kafka-brokers.default.svc"}) {
    EXPECT_EQ(route(host), "refused") << host;
  }
}

TEST_F(KubeTargetTest, a_local_cluster_is_chosen_by_name_and_not_forwarded) {
  add("KafkaCluster", "shop", "small", "{}", R"({"listeners":[{"name":"plain","bootstrapServers":"127.0.0.1:1"}]})");
  const ClusterCommand command{.data_dir = "/d", .cluster_name = "small"};
  EXPECT_TRUE(find_target(world_, command).error().context.starts_with("no local cluster runs in /d"));
  const auto running = StateDir(world_, "/d").lock();
  const Result<Target> target = find_target(world_, command);
  ASSERT_TRUE(target.has_value()) << target.error().context;
  EXPECT_EQ(target->bootstrap + " " + target->name_space, "127.0.0.1:1 shop");
  EXPECT_TRUE(target->objects && !target->forwarder);
}

TEST_F(KubeTargetTest, the_plugin_prefers_the_address_in_its_settings) {
  EXPECT_EQ(find_target(world_, {.is_on_kubernetes = true, .settings = {{"bootstrap.servers", "h:1"}}})->bootstrap,
            "h:1");
}

TEST_F(KubeTargetTest, users_are_listed_for_one_namespace_or_all) {
  add_user("shop", "bert", {});
  EXPECT_EQ(get(world_, {.kind = "users"}, *store_, true), kDone);
  EXPECT_EQ(out(),
            "NAME  USER  CLUSTER  READY  REASON         AUTHENTICATION  SECRET\n"
            "anna  anna  orders   no     NotReconciled  scram-sha-512   anna\n");
  EXPECT_EQ(get(world_, {.has_all_name_spaces = true, .kind = "users"}, *store_, true), kDone);
  EXPECT_FALSE(row(out(), "shop bert bert orders").empty());
  EXPECT_EQ(describe(world_, {.kind = "user", .name = "anna"}, *store_, true), kDone);
  EXPECT_EQ(remove(world_, {.kind = "user", .name = "anna"}, *store_, true), kDone);
}

}  // namespace
}  // namespace millrace::cli
