
#include "operator/controller/execute/secrets.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/desired/user_secret.h"

namespace millrace::controller {
namespace {

struct UserPassTest : ReconcilerTest {
  UserPassTest() { admit("[shop]"); }
  void admit(const std::string& name_spaces) {
    apply(
        cluster("{listeners: [{name: plain, port: 9092, type: internal, authentication: [{type: scram-sha-512}]}], "
                "userNamespaces: " +
                name_spaces + "}"));
    settle();
  }
  void put(const std::string& name_space, Json spec = Json::object(), const std::string& rotation = "") {
    spec["clusterRef"] = {{"name", "orders"}, {"namespace", "default"}};
    if (!spec.contains("authentication")) spec["authentication"] = {{{"type", "scram-sha-512"}}};
    const Json metadata{
        {"name", "anna"}, {"namespace", name_space}, {"annotations", {{std::string(desired::kRotate), rotation}}}};
    const kube::Object user(
        Json{{"apiVersion", "millrace.dev/v1alpha1"}, {"kind", "KafkaUser"}, {"metadata", metadata}, {"spec", spec}});
    ASSERT_TRUE(store_->apply(user, "test"));
  }
  // With a new operator. Returns the state of the user.
  std::string pass(const std::string& name_space = "shop") {
    restart_operator();
    static_cast<void>(reconciler_->reconcile({"KafkaUser", name_space, "anna"}));
    return state("KafkaUser", "anna", name_space);
  }
  desired::SecretData secret() { return read_secret(*store_, "shop", "anna-kafka").value(); }
  void put_secret(const std::string& name, const desired::SecretData& data) {
    ASSERT_TRUE(store_->apply(desired::secret({{"name", name}, {"namespace", "shop"}}, data), "test"));
  }
};

TEST_F(UserPassTest, the_secret_has_the_password_that_the_brokers_know_and_a_second_pass_writes_nothing) {
  put("shop");
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(secret().at("password"), kafka_.user("anna")->password);
  EXPECT_NE(secret().at("client.properties").find("security.protocol=SASL_PLAINTEXT\n"), std::string::npos);
  const int64_t writes = api_->writes();
  pass();
  EXPECT_EQ(api_->writes(), writes);
}

TEST_F(UserPassTest, an_interrupted_rotation_makes_one_password_and_shows_it_only_when_the_brokers_have_it) {
  put("shop");
  pass();
  const std::string before = secret().at("password");
  put("shop", Json::object(), "1");
  kafka_.fail_next("put_user", {Errc::timed_out, ""}, /*after_effect=*/true);
  EXPECT_EQ(pass(), "KafkaUnreachable");
  EXPECT_EQ(secret().at("password"), before);
  const std::string next = kafka_.user("anna")->password;
  EXPECT_NE(next, before);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(secret().at("password"), next);
  EXPECT_EQ(kafka_.user("anna")->password, next);
}

TEST_F(UserPassTest, a_deleted_secret_gets_one_new_password_although_the_pass_is_interrupted) {
  put("shop");
  pass();
  ASSERT_TRUE(store_->remove({"Secret", "shop", "anna-kafka"}, ""));
  kafka_.fail_next("put_user", {Errc::timed_out, ""}, /*after_effect=*/true);
  EXPECT_EQ(pass(), "KafkaUnreachable");
  const std::string next = kafka_.user("anna")->password;
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(secret().at("password"), next);
}

TEST_F(UserPassTest, a_secret_that_was_restored_in_the_middle_of_a_rotation_loses_its_stale_key) {
  put("shop");
  pass();
  put_secret("anna-kafka", {{"next-password", "restored"}});
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(secret().at("password"), "restored");
  EXPECT_FALSE(secret().contains("next-password"));
}

TEST_F(UserPassTest, a_given_password_loses_its_line_end_and_outlives_its_secret) {
  put_secret("given", {{"password", "a\"b\r\n"}});
  put("shop", Json::parse(R"({"authentication": [{"type": "scram-sha-512", "secretRef": {"name": "given"}}]})"));
  EXPECT_EQ(pass(), "ready");
  EXPECT_NE(secret().at("client.properties").find(R"(password="a\\"b";)"), std::string::npos);
  ASSERT_TRUE(store_->remove({"Secret", "shop", "given"}, ""));
  EXPECT_EQ(pass(), "NoCredential");
  EXPECT_EQ(kafka_.user("anna")->password, "a\"b");
}

TEST_F(UserPassTest, a_secret_of_somebody_else_stays_as_it_is) {
  put_secret("anna-kafka", {{"password", "theirs"}});
  put("shop");
  EXPECT_EQ(pass(), "NameTaken");
  EXPECT_EQ(secret(), (desired::SecretData{{"password", "theirs"}}));
}

TEST_F(UserPassTest, only_the_namespace_of_the_cluster_takes_over_an_abandoned_user_of_another_one) {
  admit("[shop, other]");
  put("shop");
  pass();
  for (const char* name_space : {"other", "default"}) {
    put(name_space);
    EXPECT_EQ(pass(name_space), "NameTaken");
  }
  const kube::Object first = store_->get({"KafkaUser", "shop", "anna"}).value();
  ASSERT_TRUE(store_->update(first.without_finalizer("millrace.dev/user")));
  ASSERT_TRUE(store_->remove(first.key(), ""));
  EXPECT_EQ(pass("other"), "NameTaken");
  EXPECT_EQ(pass("default"), "ready");
}

TEST_F(UserPassTest, a_user_that_is_retained_at_the_last_moment_keeps_its_secret) {
  put("shop");
  pass();
  put("shop", {{"deletionPolicy", "Retain"}});
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  EXPECT_EQ(pass(), "gone");
  EXPECT_EQ(secret().get("password"), kafka_.user("anna")->password);
}

TEST_F(UserPassTest, a_namespace_that_leaves_the_list_loses_its_users) {
  put("shop", {{"deletionPolicy", "Retain"}});
  pass();
  admit("[other]");
  EXPECT_EQ(pass(), "NotAllowed");
  EXPECT_FALSE(kafka_.user("anna"));
}

TEST_F(UserPassTest, the_secret_of_a_refused_user_goes_with_it_although_it_has_no_finalizer) {
  put("shop");
  pass();
  admit("[other]");
  EXPECT_EQ(pass(), "NotAllowed");
  EXPECT_FALSE(secret().empty());
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  EXPECT_TRUE(secret().empty());
}

TEST_F(UserPassTest, a_deletion_waits_until_the_brokers_have_removed_the_user) {
  put("shop");
  pass();
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  set_reachable(false);
  EXPECT_EQ(pass(), "KafkaUnreachable");
  set_reachable(true);
  EXPECT_EQ(pass(), "gone");
  EXPECT_FALSE(kafka_.user("anna"));
  EXPECT_TRUE(secret().empty());
}

TEST_F(UserPassTest, a_retained_user_loses_its_access_with_its_namespace) {
  put("shop", {{"deletionPolicy", "Retain"}});
  pass();
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  EXPECT_EQ(pass(), "gone");
  settle();
  EXPECT_TRUE(kafka_.user("anna"));
  admit("[other]");
  EXPECT_FALSE(kafka_.user("anna"));
}

TEST_F(UserPassTest, a_retained_user_loses_its_access_with_its_prefix) {
  put("shop", {{"deletionPolicy", "Retain"}});
  pass();
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  EXPECT_EQ(pass(), "gone");
  admit("['*'], namespacePrefixes: [{namespace: shop, prefixes: [an]}]");
  EXPECT_TRUE(kafka_.user("anna"));
  admit("['*'], namespacePrefixes: [{namespace: bank, prefixes: [an]}]");
  EXPECT_FALSE(kafka_.user("anna"));
}

TEST_F(UserPassTest, a_tenant_does_not_keep_a_retained_user_that_becomes_a_super_user) {
  put("shop", {{"deletionPolicy", "Retain"}});
  pass();
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  EXPECT_EQ(pass(), "gone");
  admit(
      "[shop], namespacePrefixes: [{namespace: shop, prefixes: [an]}], authorization: {enabled: true, superUsers: "
      "[anna]}");
  EXPECT_FALSE(kafka_.user("anna"));
}

TEST_F(UserPassTest, a_tenant_does_not_get_a_name_that_a_broker_still_has_as_a_super_user) {
  const auto set_super_users = [&](const std::string& users) {
    Json pod = all("Pod").at(0).json();
    pod["spec"]["containers"][0]["args"] = {"--set", "super.users=" + users};
    ASSERT_TRUE(store_->update(kube::Object(pod)));
  };
  set_super_users("User:admin;User:anna");
  put("shop");
  EXPECT_EQ(pass(), "NotAllowed");
  EXPECT_FALSE(kafka_.user("anna"));
  set_super_users("User:admin;User:annabel");
  EXPECT_EQ(pass(), "ready");
}

TEST_F(UserPassTest, prefixes_limit_the_name_and_the_acls_of_a_user) {
  admit("[shop], namespacePrefixes: [{namespace: shop, prefixes: [an, shop-]}]");
  put("shop", Json::parse(R"({"acls": [
      {"resource": {"type": "topic", "name": "shop-", "patternType": "prefix"}, "operations": ["All"]},
      {"resource": {"type": "topic", "name": "shop", "patternType": "prefix"}, "operations": ["Read"]},
      {"resource": {"type": "group", "name": "*"}, "operations": ["Read"]},
      {"resource": {"type": "cluster"}, "operations": ["Alter"]}]})"));
  EXPECT_EQ(pass(), "AclNotAllowed");
  ASSERT_EQ(kafka_.user("anna")->acls.size(), 1u);
  EXPECT_EQ(kafka_.user("anna")->acls[0].name, "shop-");
  admit("[shop], namespacePrefixes: [{namespace: shop, prefixes: [shop-]}]");
  EXPECT_EQ(pass(), "NotAllowed");
  EXPECT_FALSE(kafka_.user("anna"));
}

TEST_F(UserPassTest, the_brokers_get_the_limit_of_the_namespace) {
  admit("[shop], namespacePrefixes: [{namespace: '*', prefixes: [an], maxAcls: 7}]");
  put("shop", Json::object());
  pass();
  EXPECT_EQ(kafka_.user("anna")->max_acls, 7);
}

TEST_F(UserPassTest, a_team_declares_only_its_own_groups) {
  const auto put_group = [&](const std::string& name_space, const std::string& group) {
    Json spec = Json::parse(R"({"clusterRef": {"name": "orders", "namespace": "default"}, "acls": [
      {"resource": {"type": "topic", "name": "shop.", "patternType": "prefix"}, "operations": ["Read"]},
      {"resource": {"type": "topic", "name": "shop.secret"}, "operations": ["Read"], "type": "deny"},
      {"resource": {"type": "topic", "name": "*"}, "operations": ["Write"], "type": "deny"},
      {"resource": {"type": "cluster"}, "operations": ["IdempotentWrite"], "type": "deny"}]})");
    spec["group"] = group;
    const Json metadata{{"name", "anna"}, {"namespace", name_space}};
    ASSERT_TRUE(store_->apply(
        kube::Object(Json{
            {"apiVersion", "millrace.dev/v1alpha1"}, {"kind", "KafkaUser"}, {"metadata", metadata}, {"spec", spec}}),
        "test"));
  };
  admit("[shop, bank], namespacePrefixes: [{namespace: '*', prefixes: ['{namespace}.']}]");
  put_group("shop", "shop.dev");
  EXPECT_EQ(pass(), "AclNotAllowed");
  EXPECT_EQ(kafka_.user("Group:shop.dev")->acls.size(), 3u);
  put_group("bank", "admins");
  EXPECT_EQ(pass("bank"), "NotAllowed");
  EXPECT_FALSE(kafka_.user("Group:admins"));
  put_group("default", "/Équipe A/admins");
  EXPECT_EQ(pass("default"), "ready");
  EXPECT_EQ(kafka_.user("Group:/Équipe A/admins")->acls.size(), 4u);
  EXPECT_FALSE(kafka_.user("anna"));
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  static_cast<void>(reconciler_->reconcile({"KafkaUser", "shop", "anna"}));
  EXPECT_FALSE(kafka_.user("Group:shop.dev"));
}

TEST_F(UserPassTest, the_denials_of_a_team_limit_its_own_permissions_and_touch_nothing_else) {
  const auto effect_of = [&](const std::string& rules) {
    put("shop", {{"acls", Json::parse(rules)}});
    std::string effect = pass();
    for (const acl::Acl& one : kafka_.user("anna")->acls)
      effect += (one.allows ? " +" : " -") + one.name + (one.is_prefix ? ">" : "");
    return effect;
  };
  admit("[shop], namespacePrefixes: [{namespace: shop, prefixes: [anna, shop.]}]");
  EXPECT_EQ(
      effect_of(R"([{"resource": {"type": "topic", "name": "bank.secret"}, "operations": ["Read"], "type": "deny"}])"),
      "AclNotAllowed");
  EXPECT_EQ(effect_of(R"([{"resource": {"type": "cluster"}, "operations": ["IdempotentWrite"], "type": "deny"}])"),
            "AclNotAllowed");
  EXPECT_EQ(
      effect_of(
          R"([{"resource": {"type": "topic", "name": "s", "patternType": "prefix"}, "operations": ["Read"], "type": "deny"}])"),
      "ready -shop.>");
  EXPECT_EQ(effect_of(R"([{"resource": {"type": "group", "name": "*"}, "operations": ["Delete"], "type": "deny"},
      {"resource": {"type": "group", "name": "connect-shop.etl"}, "operations": ["All"]}])"),
            "ready +connect-shop.etl -anna> -shop.> -connect-shop.etl");
  EXPECT_EQ(effect_of(R"([{"resource": {"type": "topic", "name": "shop.diverged.17"}, "operations": ["Read"]}])"),
            "AclNotAllowed");
}

TEST_F(UserPassTest, denials_that_are_too_many_to_narrow_leave_no_permission) {
  admit("[shop], namespacePrefixes: [{namespace: shop, prefixes: [anna, shop.]}]");
  Json acls = Json::array();
  for (int i = 0; i < 80; ++i) {
    acls.push_back(
        {{"resource", {{"type", "group"}, {"name", "connect-shop." + std::to_string(i)}}}, {"operations", {"Read"}}});
    acls.push_back({{"resource", {{"type", "group"}, {"name", "*"}}},
                    {"operations", {"Read"}},
                    {"type", "deny"},
                    {"host", "10.0.0." + std::to_string(i)}});
  }
  put("shop", {{"acls", acls}});
  EXPECT_EQ(pass(), "AclNotAllowed");
  EXPECT_EQ(kafka_.user("anna")->acls.size(), 0u);
}

TEST_F(UserPassTest, a_team_may_use_the_names_that_connect_derives_unless_they_belong_to_another_team) {
  const auto with_acl = [&](const char* type, const char* name) {
    const Json acl{{"resource", {{"type", type}, {"name", name}, {"patternType", "prefix"}}}, {"operations", {"All"}}};
    put("shop", {{"acls", Json::array({acl})}});
    std::string state = pass();
    EXPECT_EQ(kafka_.user("anna")->acls.size(), state == "ready" ? 1u : 0u) << name;
    return state;
  };
  admit(
      "['*'], namespacePrefixes: [{namespace: shop, prefixes: [anna, shop.]}, {namespace: bank, prefixes: "
      "[connect-anna-b]}, {namespace: '*', prefixes: ['{namespace}.']}]");
  EXPECT_EQ(with_acl("group", "connect-shop."), "ready");
  EXPECT_EQ(with_acl("transactionalId", "connect-cluster-shop.etl"), "ready");
  EXPECT_EQ(with_acl("topic", "connect-shop."), "AclNotAllowed");
  EXPECT_EQ(with_acl("transactionalId", "connect-shop."), "AclNotAllowed");
  for (const char* const name : {"connect-", "connect-shop", "connect-hr.", "connect-anna", "connect-anna-bc"}) {
    EXPECT_EQ(with_acl("group", name), "AclNotAllowed") << name;
  }
  put("connect-shop");
  EXPECT_EQ(with_acl("group", "connect-shop."), "AclNotAllowed");
}

TEST_F(UserPassTest, a_paused_cluster_keeps_its_users) {
  put("shop");
  pass();
  Json paused = all("KafkaCluster")[0].json();
  paused["metadata"]["annotations"]["millrace.dev/paused"] = "true";
  ASSERT_TRUE(store_->update(kube::Object(paused)));
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  EXPECT_EQ(pass(), "ClusterPaused");
  EXPECT_TRUE(kafka_.user("anna"));
}

TEST_F(UserPassTest, a_secret_of_another_owner_does_not_keep_refused_acls_alive) {
  put("shop", Json::parse(R"({"acls": [{"resource": {"type": "topic", "name": "*"}, "operations": ["All"]}]})"));
  EXPECT_EQ(pass(), "ready");
  ASSERT_TRUE(store_->remove({"Secret", "shop", "anna-kafka"}, ""));
  put_secret("anna-kafka", {{"a", "b"}});
  admit("[shop], namespacePrefixes: [{namespace: shop, prefixes: [an]}]");
  EXPECT_EQ(pass(), "NameTaken");
  EXPECT_FALSE(kafka_.user("anna"));
}

TEST_F(UserPassTest, refused_acls_end_although_the_secret_cannot_be_changed_or_read) {
  const Json wide = Json::parse(R"({"acls": [{"resource": {"type": "topic", "name": "*"}, "operations": ["All"]}]})");
  for (const bool is_readable : {true, false}) {
    admit("[shop]");
    put("shop", wide);
    as_stored_ = {};
    ASSERT_EQ(pass(), "ready");
    admit("[shop], namespacePrefixes: [{namespace: shop, prefixes: [an]}]");
    put("shop", wide, "1");
    as_stored_ = [](const kube::Object& object) {
      return object.key().name == "anna-kafka" ? Result<kube::Object>(Error{Errc::invalid_argument, "immutable"})
                                               : object;
    };
    if (!is_readable) api_->forbid_get("Secret");
    EXPECT_EQ(pass(), "Refused");
    EXPECT_FALSE(kafka_.user("anna"));
  }
}

TEST_F(UserPassTest, a_short_lack_of_permissions_does_not_end_a_deletion_that_has_waited_long) {
  put("shop");
  pass();
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  clock_.advance(std::chrono::hours(1));
  api_->forbid_get("KafkaCluster");
  restart_operator();
  EXPECT_FALSE(reconciler_->reconcile({"KafkaUser", "shop", "anna"}));
  clock_.advance(std::chrono::minutes(1));
  EXPECT_TRUE(reconciler_->reconcile({"KafkaUser", "shop", "anna"}));
  EXPECT_EQ(state("KafkaUser", "anna", "shop"), "gone") << "the operator's Role has gone with the cluster's namespace";
}

TEST_F(UserPassTest, a_user_stays_in_a_cluster_whose_namespace_is_being_deleted) {
  put("default");
  pass("default");
  terminate_name_space();
  ASSERT_TRUE(store_->remove({"KafkaUser", "default", "anna"}, ""));
  EXPECT_EQ(pass("default"), "gone");
  EXPECT_TRUE(kafka_.user("anna"));
}

TEST_F(UserPassTest, only_super_users_do_not_wait_for_a_restore) {
  set_restore_stage("Selecting");
  put("default");
  EXPECT_EQ(pass("default"), "ClusterRestoring");
  admit("[shop], authorization: {enabled: true, superUsers: [anna]}");
  set_restore_stage("Selecting");
  EXPECT_EQ(pass("default"), "ready");
}

TEST_F(UserPassTest, an_invalid_resource_can_be_deleted_and_follows_its_policy) {
  for (const std::string policy : {"Delete", "Retain"}) {
    put("shop", {{"deletionPolicy", policy}});
    ASSERT_EQ(pass(), "ready");
    make_invalid({"KafkaUser", "shop", "anna"}, "acls");
    EXPECT_EQ(pass(), "InvalidSpec");
    ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
    EXPECT_EQ(pass(), "gone");
    EXPECT_EQ(kafka_.user("anna").has_value(), policy == "Retain");
    EXPECT_EQ(secret().contains("password"), policy == "Retain");
  }
}

TEST_F(UserPassTest, a_deletion_waits_for_an_invalid_cluster_unless_that_goes_too) {
  put("shop");
  pass();
  make_invalid({"KafkaCluster", "default", "orders"});
  ASSERT_TRUE(store_->remove({"KafkaUser", "shop", "anna"}, ""));
  EXPECT_EQ(pass(), "KafkaUnreachable");
  terminate_name_space();
  EXPECT_EQ(pass(), "gone");
}

}  // namespace
}  // namespace millrace::controller
