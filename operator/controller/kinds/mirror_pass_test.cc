
#include <algorithm>
#include <functional>
#include <utility>

#include <gmock/gmock.h>

#include "broker/protocol/error_code.h"
#include "broker/protocol/mirror_api.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/desired/secret.h"

namespace millrace::controller {
namespace {

using protocol::ErrorCode;
using protocol::MirrorAction;
using testing::HasSubstr;
using Request = protocol::ManageMirrorsRequest;
using Response = protocol::ManageMirrorsResponse;

// The brokers have room for one mirror, whose source has the topic payments.
struct MirrorPassTest : ReconcilerTest {
  MirrorPassTest() {
    kafka_.on_mirrors([this](const Request& request) { return answer(request); });
    apply(cluster());
    settle();
  }

  Result<Response> answer(const Request& request) {
    const auto action = static_cast<MirrorAction>(request.action);
    Response response;
    if (action == MirrorAction::list) {
      ++lists_;
      if (mirror_) response.mirrors.push_back(*mirror_);
      if (after_list_) std::exchange(after_list_, nullptr)();
      return response;
    }
    calls_.push_back(request);
    const bool is_in_use = action == MirrorAction::remove && mirror_->state != "Promoted";
    response.error_code = static_cast<int16_t>(is_in_use ? ErrorCode::policy_violation : error_);
    if (response.error_code != 0) return response;
    if (action == MirrorAction::put) store(request);
    if (action == MirrorAction::pause || action == MirrorAction::resume) {
      set_state(action == MirrorAction::pause ? "Paused" : "Copying");
      if (request.force) mirror_->owner.clear();
    }
    if (action == MirrorAction::remove) mirror_.reset();
    if (action != MirrorAction::promote) return response;
    if (!request.force) response.obstacles = obstacles_;
    if (response.obstacles.empty()) set_state("Promoted");
    if (after_promotion_) TRY(after_promotion_());
    return response;
  }
  void store(const Request& request) {
    if (!mirror_) {
      mirror_.emplace().topics.emplace_back().name = "payments";
      mirror_->knows_topics = true;
      set_state("Copying");
    }
    mirror_->name = request.name;
    mirror_->owner = request.owner;
    mirror_->properties.clear();
    for (const auto& one : request.properties) mirror_->properties.push_back({one.name, one.value});
  }
  void set_state(const char* state) { mirror_->state = mirror_->topics.at(0).state = state; }
  int64_t count(MirrorAction action) const {
    return std::ranges::count(calls_, static_cast<int8_t>(action), &Request::action);
  }

  void specify(const std::string& more, const std::string& source = "") {
    apply("apiVersion: millrace.dev/v1alpha1\nkind: KafkaMirror\nmetadata: {name: old, namespace: " + key_.name_space +
          "}\nspec: {clusterRef: {name: orders, namespace: default}, source: {bootstrapServers: 'old:9092', " + source +
          "}, topics: {pattern: 'pay.*'}, " + more + "}");
  }
  std::string put(const std::string& more = "", const std::string& source = "") {
    specify(more, source);
    return pass();
  }
  void reconcile() {
    clock_.advance(std::chrono::seconds(10));
    static_cast<void>(reconciler_->reconcile(key_));
  }
  std::string pass() {
    reconcile();
    return state(key_.kind, key_.name, key_.name_space);
  }
  std::string remove() {
    EXPECT_TRUE(store_->remove(key_, ""));
    return pass();
  }
  std::string pass_topic() {
    clock_.advance(MirrorViews::kKept);
    EXPECT_TRUE(reconciler_->reconcile({"KafkaTopic", "default", "payments"}));
    const auto object = store_->get({"KafkaTopic", "default", "payments"});
    return object ? object->condition("Ready")->value("reason", "") : "gone";
  }
  void put_secret(const std::string& name_space, const std::string& password) {
    const desired::SecretData data{{"username", "mover"}, {"password", password}};
    ASSERT_TRUE(store_->apply(desired::secret({{"name", "login"}, {"namespace", name_space}}, data), "test"));
  }
  std::string phase() { return store_->get(key_)->text_at({"status", "promotion", "phase"}); }
  std::string condition(const char* type) {
    const kube::Object object = *store_->get(key_);
    return object.condition(type) == nullptr ? "" : object.condition(type)->dump();
  }

  kube::ObjectKey key_{"KafkaMirror", "default", "old"};
  std::optional<plan::MirrorReport> mirror_;
  std::vector<Request> calls_;
  std::vector<std::string> obstacles_;
  ErrorCode error_ = ErrorCode::none;
  std::function<Status()> after_promotion_;
  std::function<void()> after_list_;  // runs once
  int lists_ = 0;
};

TEST_F(MirrorPassTest, an_unchanged_mirror_causes_no_write_while_its_lag_varies) {
  EXPECT_EQ(put("bytesPerSecond: 5, principals: [{from: 'User:CN=', to: 'User:'}], topicConfig: {a: 1}"), "ready");
  EXPECT_EQ(plan::properties_of(*mirror_), (ConfigValues{{"bootstrap.servers", "old:9092"},
                                                         {"bytes.per.second", "5"},
                                                         {"principal.User:CN=", "User:"},
                                                         {"topic.a", "1"},
                                                         {"topics.pattern", "pay.*"}}));
  mirror_->lag_ms = 0;
  pass();
  const int64_t writes = api_->writes();
  mirror_->lag_ms = 2'345;
  pass();
  EXPECT_EQ(api_->writes(), writes);
  EXPECT_EQ(calls_.size(), 1u);
  mirror_->lacks_settings = true;
  pass();
  EXPECT_EQ(count(MirrorAction::put), 2);
}

TEST_F(MirrorPassTest, a_changed_secret_reaches_the_brokers_and_no_status_or_event) {
  put_secret("other", "foreign");
  EXPECT_EQ(put("", "secretRef: {name: login}"), "SecretNotFound");
  put_secret("default", "first-password");
  EXPECT_EQ(pass(), "ready");
  put_secret("default", "second-password");
  EXPECT_EQ(pass(), "ready");
  ASSERT_EQ(calls_.size(), 2u);
  EXPECT_THAT(calls_[1].settings.at(0).value, HasSubstr("second-password"));
  EXPECT_EQ(put("", "secretRef: {name: login, key: admin.properties}"), "SecretKeyNotFound");
  for (const char* kind : {"KafkaMirror", "Event"}) {
    for (const kube::Object& object : all(kind))
      EXPECT_THAT(object.json().dump(), testing::Not(HasSubstr("-password")));
  }
}

TEST_F(MirrorPassTest, credentials_in_the_spec_still_work_but_cause_a_warning_that_does_not_repeat_them) {
  const auto config = [](const std::string& mechanism, const std::string& options) {
    return "config: {security.protocol: SASL_SSL, sasl.mechanism: " + mechanism +
           ", sasl.jaas.config: 'a.LoginModule required " + options + ";'}";
  };
  EXPECT_EQ(put("", config("PLAIN", R"(username="mover" password="inline-password")")), "ready");
  EXPECT_THAT(calls_.at(0).settings.at(0).value, HasSubstr("inline-password"));
  EXPECT_THAT(condition("Warning"), testing::AllOf(HasSubstr("CredentialsInSpec"), HasSubstr("sasl.jaas.config"),
                                                   testing::Not(HasSubstr("inline-password"))));
  EXPECT_EQ(put("", config("AWS_MSK_IAM", "")), "ready");
  EXPECT_EQ(condition("Warning"), "");
  EXPECT_EQ(put("", "config: {ssl.key.password: inline-password}"), "ready");
  EXPECT_THAT(condition("Warning"), HasSubstr("ssl.key.password"));
}

TEST_F(MirrorPassTest, a_login_in_the_address_reaches_no_broker_status_or_event) {
  apply(
      "apiVersion: millrace.dev/v1alpha1\nkind: KafkaMirror\nmetadata: {name: old, namespace: default}\nspec: "
      "{clusterRef: {name: orders}, source: {bootstrapServers: 'mover:url-password@old:9092'}, topics: {pattern: a}}");
  EXPECT_EQ(pass(), "InvalidSpec");
  EXPECT_TRUE(calls_.empty());
  EXPECT_THAT(condition("Ready"), testing::Not(HasSubstr("url-password")));
  for (const kube::Object& event : all("Event"))
    EXPECT_THAT(event.json().dump(), testing::Not(HasSubstr("url-password")));
}

TEST_F(MirrorPassTest, conditions_name_halts_and_forgotten_producers_as_printable_text) {
  put();
  set_state("Halted");
  mirror_->topics[0].problem = "diverged \x1b\xff" + std::string(5000, 'x');
  EXPECT_EQ(pass(), "Halted");
  EXPECT_THAT(condition("Stalled"), HasSubstr("topic payments: diverged"));
  EXPECT_LT(condition("Stalled").size(), 1200u);
  set_state("Promoted");
  mirror_->topics[0].records_at_source = 3;
  EXPECT_EQ(pass(), "ready");
  EXPECT_THAT(condition("Warning"), HasSubstr("RecordsAtSource"));
}

TEST_F(MirrorPassTest, it_ends_its_own_pause_but_not_that_of_the_command) {
  put();
  put("paused: true");
  EXPECT_EQ(mirror_->state, "Paused");
  restart_operator();
  put("paused: false");
  EXPECT_EQ(mirror_->state, "Copying");
  set_state("Paused");
  EXPECT_EQ(pass(), "PausedByCommand");
}

TEST_F(MirrorPassTest, a_promotion_waits_happens_once_and_does_not_take_the_topics_back) {
  put();
  obstacles_ = {"Partition payments-0 still grows."};
  EXPECT_EQ(put("promotion: {id: 2}"), "Promoting");
  EXPECT_THAT(condition("Ready"), HasSubstr("still grows"));
  obstacles_.clear();
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(phase(), "Completed");
  set_state("Copying");  // the other cluster has taken over
  restart_operator();
  for (const char* spec : {"promotion: {id: 2, force: true}", "", "promotion: {id: 1}", "promotion: {id: 2}"}) {
    EXPECT_EQ(put(spec), "ready");
    EXPECT_EQ(mirror_->state, "Copying") << spec;
  }
  put("promotion: {id: 3}");
  EXPECT_EQ(mirror_->state, "Promoted");
}

TEST_F(MirrorPassTest, a_restored_resource_does_not_repeat_its_promotion) {
  set_reachable(false);
  EXPECT_EQ(put("promotion: {id: 1, force: true}"), "WaitingForCluster");
  set_reachable(true);
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(phase(), "Ignored");
  EXPECT_THAT(condition("Warning"), HasSubstr("PromotionIgnored"));
  EXPECT_EQ(count(MirrorAction::promote), 0);
}

TEST_F(MirrorPassTest, a_promotion_counts_if_it_is_requested_while_the_cluster_is_still_down) {
  set_reachable(false);
  EXPECT_EQ(put(), "WaitingForCluster");
  specify("promotion: {id: 1, force: true}");
  set_reachable(true);
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(phase(), "Completed");
}

TEST_F(MirrorPassTest, a_promotion_whose_outcome_is_lost_is_never_repeated) {
  put();
  int id = 0;
  for (const bool crashes : {true, false}) {
    for (const bool is_taken_back : {false, true}) {
      set_state("Copying");
      after_promotion_ = [&]() -> Status {
        if (!crashes) return Error{Errc::connection_closed, "lost"};
        // The change makes the operator's write of the status fail.
        TRY(store_->update(store_->get(key_)->with_finalizer("test/" + std::to_string(id))));
        return ok();
      };
      specify("promotion: {force: true, id: " + std::to_string(++id) + "}");
      reconcile();
      EXPECT_EQ(phase(), "Waiting");
      if (crashes) restart_operator();
      if (is_taken_back) set_state("Copying");
      EXPECT_EQ(pass(), is_taken_back ? "PromotionInterrupted" : "ready");
      EXPECT_EQ(count(MirrorAction::promote), id);
    }
  }
}

TEST_F(MirrorPassTest, a_waiting_request_is_not_repeated_after_the_cluster_was_down_for_long) {
  put();
  obstacles_ = {"The source grows."};
  EXPECT_EQ(put("promotion: {id: 1}"), "Promoting");
  clock_.advance(std::chrono::minutes(1));
  obstacles_.clear();
  EXPECT_EQ(pass(), "PromotionInterrupted");
  EXPECT_EQ(count(MirrorAction::promote), 1);
}

TEST_F(MirrorPassTest, a_tenant_does_not_adopt_the_mirror_of_an_administrator) {
  key_.name_space = "shop";
  apply(cluster("{mirrorNamespaces: [shop], namespacePrefixes: [{namespace: shop, prefixes: [shop.]}]}"));
  Request by_hand;
  by_hand.name = "shop_old";
  store(by_hand);
  EXPECT_EQ(put(), "MirrorNameTaken");
  EXPECT_TRUE(calls_.empty());
}

TEST_F(MirrorPassTest, a_request_does_not_linger_on_a_cluster_that_has_nothing_to_promote) {
  put();
  set_state("ReadOnly");
  obstacles_ = {"The standby takes over."};
  EXPECT_EQ(put("promotion: {id: 1}"), "PromotionFailed");
  set_state("Copying");
  EXPECT_EQ(put("promotion: {id: 2}"), "Promoting");
  EXPECT_EQ(put(), "ready");
  EXPECT_EQ(phase(), "Cancelled");
  EXPECT_EQ(count(MirrorAction::promote), 2);
}

TEST_F(MirrorPassTest, a_forced_promotion_needs_neither_the_source_nor_the_secret) {
  put();
  obstacles_ = {"The source cannot be asked."};
  EXPECT_EQ(put("promotion: {id: 1}", "secretRef: {name: lost}"), "SecretNotFound");
  put("promotion: {id: 1, force: true}", "secretRef: {name: lost}");
  EXPECT_EQ(phase(), "Completed");
}

TEST_F(MirrorPassTest, a_deletion_pauses_and_releases_copies_and_removes_a_promoted_mirror) {
  put();
  EXPECT_EQ(remove(), "gone");
  EXPECT_EQ(mirror_->state + mirror_->owner, "Paused");
  EXPECT_EQ(put(), "ready");
  EXPECT_EQ(mirror_->state + mirror_->owner, "Copyingdefault/old");
  put("promotion: {id: 1}");
  EXPECT_EQ(remove(), "gone");
  EXPECT_FALSE(mirror_);
  for (const Request& call : calls_)
    EXPECT_FALSE(call.force && call.action == static_cast<int8_t>(MirrorAction::remove));
}

TEST_F(MirrorPassTest, a_deletion_waits_for_the_brokers) {
  put();
  set_reachable(false);
  ASSERT_TRUE(store_->remove(key_, ""));
  reconcile();
  EXPECT_TRUE(store_->get(key_));
  clock_.advance(std::chrono::hours(1));
  EXPECT_EQ(pass(), "WaitingForCluster");
  set_reachable(true);
  EXPECT_EQ(pass(), "gone");
  EXPECT_EQ(mirror_->state, "Paused");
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

TEST_F(MirrorPassTest, a_kafkatopic_waits_for_its_copy_and_takes_effect_after_the_promotion) {
  error_ = ErrorCode::request_timed_out;
  EXPECT_EQ(put(), "SourceUnreachable");
  apply(topic("payments", "partitions: 2, config: {retention.ms: 5}"));
  EXPECT_EQ(pass_topic(), "WaitingForMirror");
  error_ = ErrorCode::none;
  EXPECT_EQ(pass(), "ready");
  const auto topics = std::exchange(mirror_->topics, {});
  mirror_->knows_topics = false;
  EXPECT_EQ(pass_topic(), "WaitingForMirror");
  mirror_->topics = topics;
  kafka_.put_topic({.name = "payments", .partitions = 2, .replicas = 1});
  const size_t changes = kafka_.changes().size();
  EXPECT_EQ(pass_topic(), "Mirrored");
  set_state("ReadOnly");
  EXPECT_EQ(pass_topic(), "ReadOnly");
  EXPECT_EQ(kafka_.changes().size(), changes);
  set_state("Promoted");
  EXPECT_EQ(pass_topic(), "TopicReady");
  EXPECT_EQ(kafka_.config("payments").at("retention.ms"), "5");
  set_state("Copying");
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "payments"}, ""));
  EXPECT_EQ(pass_topic(), "gone");
  EXPECT_TRUE(kafka_.topic("payments"));
}

TEST_F(MirrorPassTest, a_topic_that_the_source_lacks_is_created_once_the_mirrors_are_known) {
  put();
  mirror_->topics.clear();
  pass();
  apply(topic("payments"));
  kafka_.fail_next("describe_mirrors", {Errc::timed_out, "slow"});
  EXPECT_EQ(pass_topic(), "WaitingForCluster");
  EXPECT_EQ(pass_topic(), "TopicReady");
}

}  // namespace
}  // namespace millrace::controller
