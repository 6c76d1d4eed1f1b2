// A KafkaMirror: its definition, status, pause and deletion, and the KafkaTopics of its copies.
#include <string>
#include <utility>

#include <gmock/gmock.h>

#include "operator/controller/kinds/mirror_test_support.h"

namespace millrace::controller {
namespace {

using testing::HasSubstr;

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

TEST_F(MirrorPassTest, a_paused_resource_says_whether_its_mirror_exists_and_copies) {
  EXPECT_EQ(put("paused: true"), "ready");
  EXPECT_THAT(condition("Ready"), HasSubstr("has not been created"));
  Request by_hand;
  by_hand.name = "old";
  store(by_hand);
  EXPECT_EQ(pass(), "NotPaused");
  EXPECT_THAT(condition("Ready"), HasSubstr("has the state Copying"));
  EXPECT_TRUE(calls_.empty());
}

}  // namespace
}  // namespace millrace::controller
