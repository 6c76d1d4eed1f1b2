// The KafkaMirrors of other namespaces than the cluster's.
#include <chrono>
#include <string>
#include <utility>

#include <gmock/gmock.h>

#include "operator/controller/kinds/mirror_test_support.h"

namespace millrace::controller {
namespace {

using testing::HasSubstr;

TEST_F(MirrorPassTest, a_tenant_does_not_adopt_the_mirror_of_an_administrator) {
  key_.name_space = "shop";
  apply(cluster("{mirrorNamespaces: [shop], namespacePrefixes: [{namespace: shop, prefixes: [shop.]}]}"));
  Request by_hand;
  by_hand.name = "shop_old";
  store(by_hand);
  EXPECT_EQ(put(), "MirrorNameTaken");
  EXPECT_TRUE(calls_.empty());
}

TEST_F(MirrorPassTest, a_tenant_needs_permission_and_prefixes_and_stops_when_it_loses_them) {
  const std::string prefixes = "namespacePrefixes: [{namespace: '*', prefixes: ['{namespace}.']}]";
  key_.name_space = "shop";
  apply(cluster("{topicNamespaces: ['*'], " + prefixes + "}"));
  EXPECT_EQ(put(), "NamespaceNotAllowed");
  apply(cluster("{mirrorNamespaces: [shop]}"));
  EXPECT_EQ(pass(), "NamespaceNotAllowed");
  apply(cluster("{mirrorNamespaces: [shop], " + prefixes + "}"));
  put_secret("default", "of-the-cluster");
  EXPECT_EQ(put("", "secretRef: {name: login}"), "SecretNotFound");
  for (const char* spec :
       {"acls: true", "groups: {names: [billing.a]}", "topicConfig: {millrace.owner.namespace: a}"}) {
    EXPECT_EQ(put(spec), "InvalidSpec") << spec;
  }
  EXPECT_TRUE(calls_.empty());
  EXPECT_EQ(put(), "ready");
  EXPECT_EQ(mirror_->name, "shop_old");
  EXPECT_EQ(plan::properties_of(*mirror_).at("tenant.prefixes"), "shop.");

  apply(cluster("{mirrorNamespaces: [shop], namespacePrefixes: [{namespace: shop, prefixes: [shop.eu.]}]}"));
  EXPECT_EQ(put("acls: true"), "InvalidSpec");
  EXPECT_EQ(mirror_->state, "Paused") << "it has the old prefixes";
  EXPECT_EQ(put(), "ready");
  apply(cluster());
  EXPECT_EQ(put("promotion: {id: 1}"), "NamespaceNotAllowed");
  EXPECT_EQ(mirror_->state, "Paused");
}

// The namespace shop has a mirror that is copying.
struct TenantMirrorTest : MirrorPassTest {
  TenantMirrorTest() {
    key_.name_space = "shop";
    allow("shop., pay");
    pass_cluster();
    EXPECT_EQ(put(), "ready");
  }

  void allow(const std::string& prefixes) {
    apply(cluster("{mirrorNamespaces: [shop], namespacePrefixes: [{namespace: shop, prefixes: [" + prefixes + "]}]}"));
  }
  void pass_cluster(std::chrono::seconds later = std::chrono::seconds(10)) {
    clock_.advance(later);
    EXPECT_TRUE(reconciler_->reconcile({"KafkaCluster", "default", "orders"}));
  }
  void abandon() {
    ASSERT_TRUE(store_->update(store_->get(key_)->without_finalizer("millrace.dev/mirror")));
    ASSERT_TRUE(store_->remove(key_, ""));
  }
  std::string events() {
    std::string notes;
    for (const kube::Object& event : all("Event")) {
      if (event.text_at({"reason"}) == "MirrorPaused") notes += event.text_at({"note"});
    }
    return notes;
  }
};

TEST_F(TenantMirrorTest, an_invalid_resource_does_not_keep_a_prefix_and_continues_when_it_is_corrected) {
  const Json valid = store_->get(key_)->json()["spec"];
  make_invalid(key_, "topicConfig");
  allow("shop.");
  EXPECT_EQ(pass(), "InvalidSpec");
  pass_cluster();
  EXPECT_EQ(mirror_->state, "Paused");
  EXPECT_THAT(events(), testing::AllOf(HasSubstr("shop_old"), HasSubstr("'pay'")));
  restart_operator();
  Json corrected = store_->get(key_)->json();
  corrected["spec"] = valid;
  ASSERT_TRUE(store_->update(kube::Object(corrected)));
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(mirror_->state + mirror_->owner, "Copyingshop/old");
  EXPECT_EQ(plan::properties_of(*mirror_).at("tenant.prefixes"), "shop.");
}

TEST_F(TenantMirrorTest, a_mirror_without_a_resource_stops_when_a_setting_is_removed) {
  abandon();
  for (const char* spec :
       {"{}", "{mirrorNamespaces: [shop]}", "{namespacePrefixes: [{namespace: shop, prefixes: [shop., pay]}]}"}) {
    set_state("Copying");
    mirror_->owner = "shop/old";
    apply(cluster(spec));
    pass_cluster();
    EXPECT_EQ(mirror_->state, "Paused") << spec;
  }
}

TEST_F(TenantMirrorTest, a_new_operator_tries_until_the_mirror_is_paused_and_the_cluster_stays_ready) {
  abandon();
  apply(cluster());
  restart_operator();
  set_reachable(false);
  pass_cluster();
  set_reachable(true);
  kafka_.fail_next("describe_mirrors", {Errc::timed_out, "slow"});
  pass_cluster();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  error_ = ErrorCode::not_controller;
  pass_cluster();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  EXPECT_EQ(mirror_->state + events(), "Copying");
  error_ = ErrorCode::none;
  pass_cluster();
  EXPECT_EQ(mirror_->state, "Paused");
}

TEST_F(TenantMirrorTest, a_valid_resource_continues_whenever_the_cluster_pauses_its_mirror) {
  const auto expect_copying = [&](const char* prefixes) {
    EXPECT_EQ(pass(), "ready") << prefixes;
    EXPECT_EQ(mirror_->state + mirror_->owner, "Copyingshop/old") << prefixes;
    EXPECT_EQ(plan::properties_of(*mirror_).at("tenant.prefixes"), prefixes);
  };
  allow("a");  // before the resource looks
  pass_cluster();
  EXPECT_EQ(mirror_->state, "Paused");
  expect_copying("a");

  allow("b");  // between its look and its update
  after_list_ = [&] { pass_cluster(); };
  reconcile();
  expect_copying("b");

  allow("c");  // after its update, from an older list
  after_list_ = [&] { reconcile(); };
  pass_cluster();
  EXPECT_EQ(mirror_->state, "Paused");
  expect_copying("c");
}

TEST_F(TenantMirrorTest, a_pause_by_the_command_outlasts_a_change_of_the_prefixes) {
  set_state("Paused");
  allow("shop.");
  pass_cluster();
  EXPECT_EQ(pass(), "PausedByCommand");
}

TEST_F(TenantMirrorTest, a_deletion_removes_a_promoted_mirror_that_the_cluster_has_paused) {
  apply(cluster());
  pass_cluster();
  EXPECT_EQ(pass(), "NamespaceNotAllowed");
  EXPECT_EQ(store_->get(key_)->text_at({"status", "state"}), "Paused");
  set_state("Promoted");
  EXPECT_EQ(remove(), "gone");
  EXPECT_FALSE(mirror_);
}

TEST_F(TenantMirrorTest, the_cluster_looks_again_for_a_late_update_and_then_rests) {
  abandon();
  const auto late = std::exchange(mirror_, std::nullopt);
  apply(cluster());
  pass_cluster();
  mirror_ = late;
  pass_cluster(std::chrono::minutes(2));
  EXPECT_EQ(mirror_->state, "Paused");
  const int lists = lists_;
  for (int i = 0; i < 3; ++i) pass_cluster(std::chrono::hours(1));
  EXPECT_EQ(lists_, lists);
}

TEST_F(TenantMirrorTest, the_cluster_leaves_permitted_mirrors_and_those_of_administrators_alone) {
  allow("shop, pay, more.");
  pass_cluster();
  for (const char* owner : {"", "default/old"}) {
    mirror_->owner = owner;
    apply(cluster());
    restart_operator();
    pass_cluster();
  }
  EXPECT_EQ(count(MirrorAction::pause), 0);
}

TEST_F(TenantMirrorTest, a_paused_resource_reports_the_mirror_that_the_cluster_has_released) {
  allow("shop.");
  pass_cluster();
  EXPECT_EQ(put("paused: true"), "ready");
  EXPECT_EQ(mirror_->state + mirror_->owner, "Paused");
  EXPECT_THAT(condition("Ready"), HasSubstr("mirror shop_old has the state Paused"));
  EXPECT_EQ(put(), "ready");
  EXPECT_EQ(mirror_->state + mirror_->owner, "Copyingshop/old");
}

TEST_F(TenantMirrorTest, a_namespace_gets_no_ninth_mirror_but_keeps_those_that_it_has) {
  others_.emplace_back().name = "shop-eu_old";
  for (int i = 0; i < 8; ++i) {
    others_.emplace_back().name = "shop_" + std::to_string(i);
    if (i % 2 == 0) others_.back().owner = "shop/" + std::to_string(i);
  }
  EXPECT_EQ(put("bytesPerSecond: 5"), "ready");
  EXPECT_EQ(remove(), "gone");
  EXPECT_EQ(put(), "ready") << "it adopts the released mirror";
  set_state("Promoted");
  EXPECT_EQ(remove(), "gone");

  EXPECT_EQ(put(), "TooManyMirrors");
  EXPECT_THAT(condition("Stalled"), testing::AllOf(HasSubstr("at most 8"), HasSubstr("has shop_0, shop_1")));
  EXPECT_FALSE(mirror_);
  others_.pop_back();
  EXPECT_EQ(pass(), "ready");
}

}  // namespace
}  // namespace millrace::controller
