#include "operator/controller/kinds/user_turns.h"

#include "operator/controller/engine/driver.h"
#include "operator/controller/kinds/reconciler_test_support.h"

namespace millrace::controller {
namespace {

using namespace std::chrono_literals;

kube::ObjectKey numbered_user(int number) { return {"KafkaUser", "shop", "u" + std::to_string(number)}; }

TEST(UserTurnsTest, a_few_users_have_a_turn_in_each_period_and_many_follow_each_other) {
  UserTurns turns;
  const TimePoint now = TimePoint() + 1h;
  constexpr int kFew = UserTurns::kPeriod / UserTurns::kGap;
  for (int i = 0; i <= kFew; ++i) EXPECT_EQ(turns.next(numbered_user(i), now), now + UserTurns::kPeriod);
  for (int i = kFew + 1; i < 10'000; ++i) ASSERT_EQ(turns.next(numbered_user(i), now), now + i * UserTurns::kGap);
  EXPECT_EQ(turns.next(numbered_user(5000), now + 1s), now + 5000 * UserTurns::kGap) << "it keeps its turn";
  EXPECT_EQ(turns.next(numbered_user(0), now + UserTurns::kPeriod), now + 10'000 * UserTurns::kGap);
}

TEST(UserTurnsTest, the_wait_is_limited_and_deleted_users_do_not_add_to_it) {
  UserTurns turns;
  const TimePoint now = TimePoint() + 1h;
  constexpr int kUsers = 40'000;
  for (int i = 0; i < kUsers; ++i) ASSERT_LE(turns.next(numbered_user(i), now), now + UserTurns::kWaitMax);
  for (int i = 0; i < kUsers; ++i) turns.forget(numbered_user(i));
  EXPECT_EQ(turns.next(numbered_user(0), now), now + UserTurns::kPeriod);
}

class SteadyUsersTest : public ReconcilerTest {
 protected:
  SteadyUsersTest() {
    apply(
        cluster("{listeners: [{name: tls, port: 9093, type: internal, tls: true, authentication: [{type: "
                "scram-sha-512}]}], userNamespaces: ['*'], namespacePrefixes: [{namespace: '*', prefixes: "
                "['{namespace}.']}]}"));
    settle();
    engine_ = Engine::create(engine_options()).value();
  }
  ~SteadyUsersTest() override { engine_.reset(); }

  void add_user(const std::string& name_space, const std::string& name, const std::string& acls = "[]") {
    Json user = Json::parse(R"({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaUser", "spec": {
        "clusterRef": {"name": "orders", "namespace": "default"}, "authentication": [{"type": "scram-sha-512"}]}})");
    user["metadata"] = {{"name", name}, {"namespace", name_space}};
    user["spec"]["acls"] = Json::parse(acls);
    ASSERT_TRUE(store_->apply(kube::Object(user), "test"));
  }
  void run_for(std::chrono::seconds time) {
    for (; time > 0s; time -= 1s) {
      clock_.advance(1s);
      ASSERT_TRUE(store_->pump());
      while (engine_->work_once()) {
      }
    }
  }
  // Each user has been reconciled after the last change of its own.
  void add_users(int count) {
    for (int i = 0; i < count; ++i) add_user("default", "u" + std::to_string(i));
    run_for(3s);
  }
  void lose_user(const std::string& name) {
    ASSERT_TRUE(kafka_connector_->connect("a:1").value()->put_user(
        {.name = name, .owner = "default/" + name, .intent = admin::UserChange::Intent::remove}));
    ASSERT_FALSE(kafka_.user(name));
  }
  void report_cluster_as_not_ready() {
    const kube::Object object = all("KafkaCluster").at(0);
    Json status = object.json()["status"];
    for (Json& condition : status["conditions"]) {
      if (condition["type"] == "Ready") condition["status"] = "False";
    }
    ASSERT_TRUE(store_->update_status(object.with_status(status)));
  }

  std::unique_ptr<Engine> engine_;
};

TEST_F(SteadyUsersTest, many_users_wait_for_a_look_at_their_secrets_but_not_for_a_repair_in_the_cluster) {
  constexpr int kUsers = 450;
  add_users(kUsers);
  add_user(
      "shop", "shop.anna",
      R"([{"resource": {"type": "group", "name": "connect-shop.", "patternType": "prefix"}, "operations": ["Read"]}])");
  run_for(3s);
  ASSERT_EQ(state("KafkaUser", "shop.anna", "shop"), "ready");
  const std::string password = kafka_.user("u99")->password;  // the last by name, and so in the line
  lose_user("u99");
  ASSERT_TRUE(store_->remove({"Secret", "default", "u98-kafka"}, ""));
  add_user("connect-shop", "connect-shop.bert");

  const int64_t before = api_->gets("Secret");
  run_for(2min);
  EXPECT_LT(api_->gets("Secret") - before, 400) << "a request for each of 300 users, and some for the cluster";
  ASSERT_TRUE(kafka_.user("u99"));
  EXPECT_EQ(kafka_.user("u99")->password, password);
  EXPECT_EQ(state("KafkaUser", "shop.anna", "shop"), "AclNotAllowed");

  run_for(1min);
  EXPECT_TRUE(store_->get({"Secret", "default", "u98-kafka"}));
}

TEST_F(SteadyUsersTest, a_change_of_readiness_restores_users_and_topics_without_reading_the_secrets_of_users) {
  constexpr int kUsers = 40;
  apply(topic("a"));
  add_users(kUsers);
  run_for(35s);
  lose_user("u7");
  kafka_.remove_topic("a");
  const int64_t before = api_->gets("Secret");
  report_cluster_as_not_ready();
  run_for(1s);
  EXPECT_TRUE(kafka_.user("u7"));
  EXPECT_TRUE(kafka_.topic("a"));
  EXPECT_LT(api_->gets("Secret") - before, kUsers);
}

TEST_F(SteadyUsersTest, a_resting_user_reports_an_outage_and_its_end) {
  add_users(1);
  set_reachable(false);
  run_for(kUnreachableGrace + 10s);
  EXPECT_EQ(state("KafkaUser", "u0"), "KafkaUnreachable");
  set_reachable(true);
  run_for(5s);
  EXPECT_EQ(state("KafkaUser", "u0"), "ready");
}

}  // namespace
}  // namespace millrace::controller
