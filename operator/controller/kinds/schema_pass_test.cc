
#include <gmock/gmock.h>

#include "broker/base/strings.h"
#include "operator/api/kafka_schema.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/desired/keys.h"

namespace millrace::controller {
namespace {

// The subjects of a registry. A text that begins with "breaks" is incompatible unless the level is NONE.
struct ScriptedRegistry {
  Json answer(const std::string& method, const std::vector<std::string_view>& path, const Json& body) {
    const std::string subject(path.at(2));
    const auto error = [](int code, const std::string& why = "") {
      return Json{{"error_code", code}, {"message", why}};
    };
    const bool is_read = method == "GET" || (method == "POST" && path.size() == 3);
    if (!is_read && refusal != 0) return error(refusal);
    if (!is_read) ++writes;
    if (path[1] == "config") {
      if (!is_read) levels[subject] = method == "PUT" ? body.value("compatibility", "") : "";
      return levels[subject].empty() ? error(40408) : Json{{"compatibilityLevel", levels[subject]}};
    }
    std::vector<std::string>& all = texts[subject];
    if (method == "DELETE") return std::exchange(all, {}).empty() ? error(40401) : Json::array();
    const std::string text = method == "POST" ? body.value("schema", "") : all.empty() ? "" : all.back();
    if (!is_read && text.starts_with("breaks") && levels[subject] != "NONE") return error(40901, text);
    if (!is_read) all.push_back(text);
    const auto found = std::find(all.begin(), all.end(), text);
    const auto version = found - all.begin() + 1;
    return found == all.end() ? error(40403) : Json{{"schema", text}, {"version", version}, {"id", 100 + version}};
  }

  std::map<std::string, std::vector<std::string>> texts;
  std::map<std::string, std::string> levels;
  int refusal = 0;  // of all changes
  int writes = 0;
};

struct SchemaPassTest : ReconcilerTest {
  SchemaPassTest() {
    kafka_.on_registry([this](const protocol::CallRegistryRequest& request) {
      const Json body = Json::parse(std::string(request.body.text()), nullptr, false);
      constexpr std::string_view kForTenant = "forTenant=true";
      std::string_view target = request.target;
      EXPECT_EQ(target.ends_with(kForTenant), name_space_ != "default") << target;
      if (target.ends_with(kForTenant)) target.remove_suffix(kForTenant.size() + 1);
      if (during_request_) std::exchange(during_request_, nullptr)();
      const Json reply = registry_.answer(request.method, split(target, '/'), body);
      const int status = reply.contains("error_code") ? reply["error_code"].get<int>() / 100 : 200;
      return protocol::CallRegistryResponse{static_cast<int16_t>(status), Bytes::copy_of(reply.dump())};
    });
    specify("schemaRegistry: {}");
  }
  std::string specify(const std::string& spec) {
    apply(cluster("{storage: {type: persistent-claim, size: 1Gi}, " + spec + "}"));
    settle();
    return state("KafkaCluster", "orders");
  }
  std::string put(const std::string& name, const std::string& spec) {
    apply("apiVersion: millrace.dev/v1alpha1\nkind: KafkaSchema\nmetadata: {name: " + name +
          ", namespace: " + name_space_ + "}\nspec: {clusterRef: {name: orders, namespace: default}, " + spec + "}\n");
    return pass(name);
  }
  std::string remove(const std::string& name) {
    EXPECT_TRUE(store_->remove({"KafkaSchema", name_space_, name}, ""));
    return pass(name);
  }
  std::string pass(const std::string& name) {
    restart_operator();
    EXPECT_TRUE(reconciler_->reconcile({"KafkaSchema", name_space_, name}));
    return state("KafkaSchema", name, name_space_);
  }
  api::KafkaSchemaStatus status(const std::string& name) {
    return api::schema_status_of(*store_->get({"KafkaSchema", name_space_, name}));
  }

  ScriptedRegistry registry_;
  std::string name_space_ = "default";
  std::function<void()> during_request_;
};

TEST_F(SchemaPassTest, the_registry_has_a_service_and_a_certificate_until_it_is_turned_off) {
  const std::string tls = "listeners: [{name: tls, port: 9093, type: internal, tls: true}]";
  const auto url = [&] {
    Json pod = all("Pod").at(0).json();  // The fixture's pods have no containers.
    pod["spec"] = all("StatefulSet").at(0).json()["spec"]["template"]["spec"];
    EXPECT_TRUE(store_->update(kube::Object(pod)));
    settle();
    return all("KafkaCluster").at(0).text_at({"status", "schemaRegistry", "url"});
  };
  EXPECT_EQ(url(), "http://orders-kafka-schemas.default.svc:8081");
  EXPECT_EQ(specify("schemaRegistry: {listener: missing}"), "InvalidSpec");
  EXPECT_EQ(specify("schemaRegistry: {port: 9092}"), "InvalidSpec");
  EXPECT_EQ(specify("schemaRegistry: {port: 8085}, " + tls), "ready");
  EXPECT_EQ(url(), "https://orders-kafka-schemas.default.svc:8085");
  EXPECT_THAT(all("StatefulSet").at(0).json().dump(), testing::HasSubstr("millrace.schemas.security.listener=TLS"));
  const auto keys = desired::data_of(*store_->get({"Secret", "default", desired::keys_secret_name("orders")}));
  EXPECT_THAT(join(tls::facts_of(tls::read_keystore(keys.get("listener-tls.pem"))->chain).at(0).hosts, " "),
              testing::HasSubstr("orders-kafka-schemas.default.svc"));
  EXPECT_TRUE(store_->get({"Service", "default", "orders-kafka-schemas"}));
  EXPECT_EQ(specify(tls), "ready");
  EXPECT_FALSE(store_->get({"Service", "default", "orders-kafka-schemas"}));
  EXPECT_EQ(url(), "");
  EXPECT_EQ(put("a", "schema: one"), "RegistryDisabled");
}

TEST_F(SchemaPassTest, no_kafka_topic_manages_the_topic_of_the_registry) {
  apply(topic("schemas", "topicName: _schemas"));
  settle();
  EXPECT_EQ(topic_state("schemas"), "InternalTopic");
}

TEST_F(SchemaPassTest, changes_add_versions_and_an_incompatible_one_is_explained) {
  EXPECT_EQ(put("a", "schema: one"), "ready");
  EXPECT_EQ(put("a", "schema: breaks a field"), "Incompatible");
  EXPECT_EQ(status("a").conditions.at(0).message, "breaks a field");
  EXPECT_EQ(status("a").id, 101);
  EXPECT_EQ(put("a", "schema: breaks a field, compatibility: NONE"), "ready");
  const auto before = std::pair(api_->writes(), registry_.writes);
  EXPECT_EQ(pass("a"), "ready");
  EXPECT_EQ(std::pair(api_->writes(), registry_.writes), before);
  EXPECT_EQ(put("a", "schema: one"), "ready");
  EXPECT_EQ(status("a").conditions.at(0).reason, "NotLatest");
  EXPECT_EQ(status("a").latest_version, 2);
  EXPECT_EQ(registry_.levels["a"], "");
  registry_.levels["a"] = "FULL";  // set by somebody else
  pass("a");
  EXPECT_EQ(remove("a"), "gone");
  EXPECT_EQ(registry_.levels["a"], "FULL");
  EXPECT_EQ(registry_.texts["a"].size(), 2U);
}

TEST_F(SchemaPassTest, a_long_refusal_is_cut_to_valid_text) {
  std::string text = "breaks ";
  while (text.size() < 20'000) text += "\xc3\xa4";
  EXPECT_EQ(put("a", "schema: " + text), "Incompatible");
  EXPECT_LT(all("KafkaSchema").at(0).condition("Ready")->dump().size(), 9'000U);
}

TEST_F(SchemaPassTest, a_second_resource_waits_and_then_inherits_the_subject) {
  EXPECT_EQ(put("a", "schema: one, deletionPolicy: Delete"), "ready");
  EXPECT_EQ(put("b", "subject: a, schema: two, deletionPolicy: Delete, compatibility: FULL"), "SubjectTaken");
  EXPECT_EQ(registry_.levels["a"], "");
  EXPECT_EQ(remove("a"), "gone");
  EXPECT_EQ(pass("b"), "ready");
  EXPECT_EQ(status("b").version, 2);
  EXPECT_EQ(remove("b"), "gone");
  EXPECT_TRUE(registry_.texts["a"].empty());
  EXPECT_EQ(registry_.levels["a"], "");
}

TEST_F(SchemaPassTest, a_resource_that_registered_nothing_deletes_nothing) {
  registry_.texts["a"] = {"one"};
  EXPECT_EQ(put("a", "schema: breaks, deletionPolicy: Delete"), "Incompatible");
  EXPECT_EQ(remove("a"), "gone");
  EXPECT_EQ(registry_.texts["a"].size(), 1U);
}

TEST_F(SchemaPassTest, a_deletion_that_cannot_succeed_ends_and_keeps_the_subject) {
  for (const auto& [code, reason] : {std::pair{42206, "StillReferenced"}, {42205, "RegistryReadOnly"}}) {
    EXPECT_EQ(put("a", "schema: one, deletionPolicy: Delete"), "ready");
    registry_.refusal = code;
    EXPECT_EQ(remove("a"), reason);
    clock_.advance(std::chrono::minutes(1));
    EXPECT_EQ(pass("a"), "gone");
  }
  registry_.refusal = 0;
  put("a", "schema: one, deletionPolicy: Delete");
  terminate_name_space();
  EXPECT_EQ(remove("a"), "gone");
  EXPECT_EQ(registry_.texts["a"].size(), 1U);
}

TEST_F(SchemaPassTest, a_standby_waits_until_its_mirror_has_brought_the_schema) {
  registry_.refusal = 42205;
  EXPECT_EQ(put("a", "schema: one"), "RegistryReadOnly");
  registry_.refusal = 0;
  apply(
      "apiVersion: millrace.dev/v1alpha1\nkind: KafkaMirror\nmetadata: {name: old}\n"
      "spec: {clusterRef: {name: orders}, source: {bootstrapServers: 'a:1'}, topics: {names: [_schemas]}}\n");
  EXPECT_TRUE(reconciler_->reconcile({"KafkaSchema", "default", "a"}));
  EXPECT_EQ(state("KafkaSchema", "a"), "WaitingForMirror");
  registry_.texts["a"] = {"one"};
  EXPECT_EQ(pass("a"), "ready");
  EXPECT_EQ(registry_.writes, 0);
}

TEST_F(SchemaPassTest, no_id_is_taken_before_the_brokers_know_an_importing_mirror) {
  registry_.refusal = 42205;
  EXPECT_EQ(put("a", "schema: one"), "RegistryReadOnly");
  registry_.refusal = 0;
  apply(
      "apiVersion: millrace.dev/v1alpha1\nkind: KafkaMirror\nmetadata: {name: old}\n"
      "spec: {clusterRef: {name: orders}, topics: {names: [a]},\n"
      "  source: {bootstrapServers: 'a:1', schemaRegistry: {url: 'http://a'}}}\n");
  EXPECT_TRUE(reconciler_->reconcile({"KafkaSchema", "default", "a"}));
  EXPECT_EQ(state("KafkaSchema", "a"), "WaitingForMirror");
  EXPECT_EQ(registry_.writes, 0);
}

TEST_F(SchemaPassTest, prefixes_apply_to_subjects_contexts_and_references) {
  EXPECT_EQ(put("all", "subject: __GLOBAL, schema: one, compatibility: NONE"), "NameNotAllowed");
  name_space_ = "shop";
  EXPECT_EQ(put("shop-a", "schema: one"), "NamespaceNotAllowed");
  specify("schemaRegistry: {}, topicNamespaces: [shop], namespacePrefixes: [{namespace: shop, prefixes: [shop-]}]");
  EXPECT_EQ(put("bank-a", "schema: one"), "NameNotAllowed");
  EXPECT_EQ(put("shop-value", "schema: one"), "NameNotAllowed") << "it belongs to the topic shop";
  EXPECT_EQ(put("b", "subject: ':.bank:shop-a', schema: one"), "NameNotAllowed");
  EXPECT_EQ(put("c", "subject: ':.shop-x:bank-a', schema: one"), "NameNotAllowed");
  EXPECT_EQ(put("shop-d", "schema: one, references: [{name: A, subject: bank-a}]"), "NameNotAllowed");
  EXPECT_EQ(put("shop-d", "schema: one, references: [{name: A, subject: shop-a}]"), "WaitingForReference");
  EXPECT_EQ(registry_.writes, 0);
  EXPECT_EQ(pass("shop-a"), "ready");
  EXPECT_EQ(pass("shop-d"), "ready");
  EXPECT_EQ(put("e", "subject: ':.shop-x:shop-a', schema: one"), "ready");
}

TEST_F(SchemaPassTest, a_slow_pass_does_not_use_a_permission_that_the_cluster_has_taken_away) {
  name_space_ = "shop";
  specify("schemaRegistry: {}, topicNamespaces: [shop]");
  apply(
      "apiVersion: millrace.dev/v1alpha1\nkind: KafkaSchema\nmetadata: {name: a, namespace: shop}\nspec: {clusterRef: "
      "{name: orders, namespace: default}, schema: one}\n");
  restart_operator();
  during_request_ = [this] {
    apply(cluster("{storage: {type: persistent-claim, size: 1Gi}, schemaRegistry: {}}"));
    EXPECT_TRUE(reconciler_->reconcile({"KafkaCluster", "default", "absent"}));  // fills the cache, as a watch would
  };
  [[maybe_unused]] const auto outcome = reconciler_->reconcile({"KafkaSchema", "shop", "a"});
  EXPECT_EQ(pass("a"), "NamespaceNotAllowed");
  EXPECT_EQ(registry_.writes, 0);
}

TEST_F(SchemaPassTest, without_prefixes_a_subject_belongs_to_the_owner_of_its_topic) {
  specify("schemaRegistry: {}, topicNamespaces: ['*']");
  name_space_ = "shop";
  EXPECT_EQ(put("loans-value", "schema: one, deletionPolicy: Delete"), "ready");
  apply(topic_from("bank", "loans"));
  settle();
  name_space_ = "bank";
  EXPECT_EQ(put("loans-value", "schema: two"), "ready");
  EXPECT_EQ(remove("loans-value"), "gone");
  name_space_ = "shop";
  EXPECT_EQ(remove("loans-value"), "gone");
  EXPECT_EQ(registry_.texts["loans-value"].size(), 2U);
  EXPECT_EQ(put("loans-key", "schema: one"), "NameNotAllowed");
}

}  // namespace
}  // namespace millrace::controller
