// Secrets that are saved, lost with their namespace, and restored.

#include <gmock/gmock.h>

#include "broker/tls/issuing.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/desired/user_secret.h"

namespace millrace::controller {
namespace {

using desired::SecretData;

struct RestoredSecrets : ReconcilerTest {
  void make_cluster(const std::string& more = "") {
    apply(
        cluster("{userNamespaces: [other], listeners: [{name: tls, port: 9093, type: internal, tls: true, "
                "authentication: [{type: scram-sha-512}, {type: tls}]}]" +
                more + "}"));
    settle();
  }
  void make_user(const Json& metadata = {{"name", "anna"}, {"namespace", "default"}}) {
    Json user = Json::parse(R"({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaUser", "spec": {
        "clusterRef": {"name": "orders", "namespace": "default"},
        "authentication": [{"type": "scram-sha-512"}, {"type": "tls"}]}})");
    user["metadata"] = metadata;
    ASSERT_TRUE(store_->apply(kube::Object(user), "test"));
  }
  // Returns the reason of the user's warning.
  std::string pass(const kube::ObjectKey& key = {"KafkaUser", "default", "anna"}) {
    restart_operator();
    EXPECT_TRUE(reconciler_->reconcile(key));
    EXPECT_EQ(state(key.kind, key.name, key.name_space), "ready");
    const kube::Object user = store_->get(key).value();
    return user.condition("Warning") == nullptr ? "" : user.condition("Warning")->value("reason", "");
  }
  void begin_and_save() {
    make_cluster();
    make_user();
    ASSERT_EQ(pass(), "");
    before_ = secret();
    saved_ = store_->list("Secret", "", {{"millrace.dev/credentials", "orders"}}).value();
    ASSERT_EQ(saved_.size(), 2u);
    ASSERT_EQ(saved_[0].name() + " " + saved_[1].name(), "anna-kafka orders-kafka-ca");
  }
  // The brokers keep their users, as after a restore from the bucket.
  void lose_name_space() {
    ASSERT_TRUE(store_->update(store_->get(anna_)->without_finalizer("millrace.dev/user")));
    for (const char* kind : {"KafkaUser", "KafkaCluster", "Secret"}) {
      for (const kube::Object& object : all(kind)) ASSERT_TRUE(store_->remove(object.key(), ""));
    }
    brokers_.stop_broker(0);
  }
  // Like kubectl replace --force. The store collects garbage at once.
  void restore(const kube::Object& saved) {
    static_cast<void>(store_->remove(saved.key(), "").has_value());
    Json copy = saved.json();
    copy["metadata"].erase("resourceVersion");
    ASSERT_TRUE(store_->create(kube::Object(copy)));
  }
  SecretData secret(const std::string& name_space = "default", const std::string& name = "anna-kafka") {
    return read_secret(*store_, name_space, name).value();
  }
  bool logs_in(const SecretData& data, const std::string& user = "anna") {
    const std::vector<std::string> aliases = kafka_.user(user).value().aliases;
    return std::ranges::count(aliases, "x509:" + tls::facts_of(data.get("user.crt")).at(0).subject) == 1;
  }
  void expect_as_before() {
    EXPECT_EQ(pass(), "");
    EXPECT_EQ(secret(), before_);
    EXPECT_EQ(kafka_.user("anna")->password, before_.at("password"));
    EXPECT_TRUE(logs_in(before_));
  }
  int64_t events(const std::string& reason) {
    int64_t count = 0;
    for (const kube::Object& event : all("Event")) {
      if (event.text_at({"reason"}) == reason) count += event.number_at({"series", "count"}, 1);
    }
    return count;
  }

  const kube::ObjectKey anna_{"KafkaUser", "default", "anna"};
  std::vector<kube::Object> saved_;
  SecretData before_;
};

TEST_F(RestoredSecrets, a_new_user_has_no_warning_if_the_first_answer_of_the_brokers_is_lost) {
  make_cluster();
  make_user();
  kafka_.fail_next("put_user", {Errc::timed_out, ""}, /*after_effect=*/true);
  ASSERT_TRUE(reconciler_->reconcile(anna_));
  ASSERT_TRUE(kafka_.user("anna"));
  EXPECT_EQ(pass(), "");
}

TEST_F(RestoredSecrets, a_certificate_that_outlives_its_kafka_user_is_reported_once) {
  begin_and_save();
  ASSERT_TRUE(store_->update(store_->get(anna_)->without_finalizer("millrace.dev/user")));
  ASSERT_TRUE(store_->remove(anna_, ""));
  make_user();
  expect_as_before();
  expect_as_before();
  EXPECT_EQ(events("CertificateInherited"), 1);
}

TEST_F(RestoredSecrets, before_their_resources_they_keep_working_also_after_a_rotation) {
  begin_and_save();
  lose_name_space();
  for (const kube::Object& one : saved_) restore(one);
  make_cluster();
  make_user();
  expect_as_before();

  make_user({{"name", "anna"}, {"namespace", "default"}, {"annotations", {{"millrace.dev/rotate", "1"}}}});
  for (int i = 0; i < 2; ++i) EXPECT_EQ(pass(), "");
  EXPECT_EQ(events("CredentialsRotated"), 1);
  EXPECT_THAT(tls::facts_of(secret().at("user.crt")).at(0).subject, testing::HasSubstr(store_->get(anna_)->uid()));
  EXPECT_TRUE(logs_in(before_) && logs_in(secret()));
  clock_.advance(std::chrono::days(366));
  pass();
  EXPECT_FALSE(logs_in(before_)) << "it has expired";
}

TEST_F(RestoredSecrets, the_user_warns_of_new_credentials_until_the_old_ones_return) {
  begin_and_save();
  lose_name_space();
  make_cluster();
  make_user();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(pass(), "NewCredentials");
  EXPECT_EQ(events("NewCredentials"), 1);
  for (const kube::Object& one : saved_) restore(one);
  settle();
  expect_as_before();

  ASSERT_TRUE(store_->remove(saved_[0].key(), ""));
  EXPECT_EQ(pass(), "NewCredentials");
  clock_.advance(std::chrono::days(7));
  EXPECT_EQ(pass(), "");
}

TEST_F(RestoredSecrets, a_certificate_that_precedes_its_authority_is_replaced_but_works_once_that_returns) {
  begin_and_save();
  lose_name_space();
  restore(saved_[0]);
  make_cluster();
  make_user();
  EXPECT_EQ(pass(), "NewCertificate");
  EXPECT_EQ(secret().at("password"), before_.at("password"));
  restore(saved_[1]);
  settle();
  EXPECT_EQ(pass(), "");
  EXPECT_EQ(secret().at("ca.crt"), before_.at("ca.crt"));
  EXPECT_TRUE(logs_in(before_));
}

TEST_F(RestoredSecrets, a_restore_between_a_read_and_a_write_is_not_overwritten) {
  begin_and_save();
  const kube::Object other = desired::secret(saved_[0].json()["metadata"], {{"password", "generated"}});
  restore(saved_[0]);
  EXPECT_EQ(write_secret(*store_, other, std::nullopt).error().code, Errc::conflict);
  EXPECT_EQ(write_secret(*store_, other, saved_[0]).error().code, Errc::conflict);
  EXPECT_EQ(secret(), before_);
}

TEST_F(RestoredSecrets, those_of_earlier_releases_lose_their_owners_and_still_go_with_their_user) {
  begin_and_save();
  for (const kube::Object& one : saved_) {
    const kube::Object owner = all(one.name() == "anna-kafka" ? "KafkaUser" : "KafkaCluster").at(0);
    Json old = one.json();
    old["metadata"]["labels"].erase("millrace.dev/credentials");
    old["metadata"]["ownerReferences"].push_back(
        {{"apiVersion", "millrace.dev/v1alpha1"}, {"kind", owner.kind()}, {"uid", owner.uid()}, {"controller", true}});
    restore(kube::Object(old));
  }
  settle();
  expect_as_before();
  for (const kube::Object& one : saved_) {
    EXPECT_FALSE(store_->get(one.key())->has({"metadata", "ownerReferences"})) << one.name();
    EXPECT_EQ(store_->get(one.key())->label("millrace.dev/credentials"), "orders");
  }
  ASSERT_TRUE(store_->remove({"KafkaCluster", "default", "orders"}, ""));
  ASSERT_TRUE(store_->remove(anna_, ""));
  ASSERT_TRUE(reconciler_->reconcile(anna_));
  ASSERT_EQ(all("Secret").size(), 1u);
  EXPECT_EQ(all("Secret")[0].name(), "orders-kafka-ca");
}

TEST_F(RestoredSecrets, a_copied_or_forged_certificate_gives_no_login_of_another_user) {
  begin_and_save();
  const tls::KeyPair forged =
      tls::issue({store_->get(anna_)->uid(), "millrace", clock_.wall_ms(), clock_.wall_ms() + 60'000}, nullptr).value();
  make_user({{"name", "eve"}, {"namespace", "other"}});
  const Json metadata{{"name", "eve-kafka"}, {"namespace", "other"}, {"annotations", {{"millrace.dev/user", "eve"}}}};
  for (const tls::KeyPair& keys : {forged, tls::KeyPair{before_.at("user.key"), before_.at("user.crt")}}) {
    restore(desired::secret(metadata, {{"user.key", keys.key}, {"user.crt", keys.chain}}));
    EXPECT_EQ(pass({"KafkaUser", "other", "eve"}), "NewCertificate");
    EXPECT_TRUE(logs_in(secret("other", "eve-kafka"), "eve"));
    EXPECT_FALSE(logs_in(secret("other", "eve-kafka"), "anna") || logs_in(before_, "eve"));
  }
  expect_as_before();
}

TEST_F(RestoredSecrets, without_them_a_cluster_and_its_super_user_warn_once_a_backup_is_selected) {
  const auto report = [&](const Json& restore) {
    const kube::Object object = all("KafkaCluster").at(0);
    Json status = object.json()["status"];
    status["restore"] = restore;
    ASSERT_TRUE(store_->update_status(object.with_status(status)));
  };
  const auto is_warned = [&] {
    return all("KafkaCluster")[0].to_text().find("new certificate authorities") != std::string::npos;
  };
  make_cluster(
      ", authorization: {enabled: true, superUsers: [anna]}, "
      "objectStorage: {bucket: backups, region: r, credentials: {type: environment}}, "
      "restoreFrom: {cluster: orders}");
  report({{"stage", "Selecting"}});
  make_user();
  EXPECT_EQ(pass(), "");
  EXPECT_FALSE(is_warned());
  report({{"stage", "Completed"}, {"backupId", "b"}});
  settle();
  EXPECT_EQ(pass(), "NewCredentials");
  EXPECT_TRUE(is_warned());
}

}  // namespace
}  // namespace millrace::controller
