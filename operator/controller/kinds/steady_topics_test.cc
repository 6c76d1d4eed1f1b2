#include "operator/controller/kinds/steady_topics.h"

#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/controller/observe/observe.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::controller {
namespace {

class SteadyTopicsTest : public testing::Test {
 protected:
  SteadyTopicsTest() {
    for (const char* name : {"a", "b", "c"}) note(name);
  }
  void note(const std::string& name) {
    if (!kafka_.topic(name)) {
      kafka_.put_topic({.name = name, .partitions = 1, .replicas = 1, .config = {{"retention.ms", "5"}}});
    }
    const Json object{{"apiVersion", "millrace.dev/v1alpha1"},
                      {"kind", "KafkaTopic"},
                      {"metadata", {{"name", name}, {"namespace", "default"}}},
                      {"spec", {{"clusterRef", {{"name", "orders"}}}, {"partitions", 1}}}};
    const auto topic = api::KafkaTopic::from(kube::Object(object));
    ASSERT_TRUE(topic.has_value()) << topic.error().to_string();
    steady_.note(*topic, topic_facts(*kafka_.topic(name), kafka_.config(name)));
  }
  bool is_left_alone(const std::string& name) {
    return steady_.rest(
               {"KafkaTopic", "default", name}, clock_,
               [this]() -> Result<admin::Client*> {
                 ++questions_;
                 return client_.get();
               },
               readiness_) == plan::kResync;
  }

  io::sim::SimClock clock_;
  admin::FakeCluster kafka_;
  const std::unique_ptr<admin::Client> client_ = kafka_.connector()->connect("h:1").value();
  SteadyTopics steady_;
  int questions_ = 0;
  std::string readiness_ = "True";
};

TEST_F(SteadyTopicsTest, one_question_answers_for_all_of_a_cluster_for_a_while) {
  for (const char* name : {"a", "b", "c"}) EXPECT_TRUE(is_left_alone(name));
  EXPECT_EQ(questions_, 1);
  clock_.advance(SteadyTopics::kAnswerKept);
  EXPECT_TRUE(is_left_alone("b"));
  EXPECT_EQ(questions_, 2);
}

TEST_F(SteadyTopicsTest, an_answer_from_before_a_change_of_readiness_does_not_count) {
  EXPECT_TRUE(is_left_alone("a"));
  kafka_.remove_topic("b");
  readiness_ = "False";
  EXPECT_FALSE(is_left_alone("b"));
  EXPECT_TRUE(is_left_alone("c"));
  EXPECT_EQ(questions_, 2);
}

TEST_F(SteadyTopicsTest, what_somebody_has_changed_is_looked_at_and_nothing_else) {
  const auto client = *kafka_.connector()->connect("h:1");
  ASSERT_TRUE(client->alter_config(admin::topic_resource("a"), {{"retention.ms", "6"}}).has_value());
  EXPECT_FALSE(is_left_alone("a"));
  EXPECT_TRUE(is_left_alone("b"));
  clock_.advance(SteadyTopics::kAnswerKept);
  ASSERT_TRUE(client->grow_topic("b", 2).has_value());
  kafka_.remove_topic("c");
  EXPECT_FALSE(is_left_alone("b"));
  EXPECT_FALSE(is_left_alone("c"));
  note("a");
  EXPECT_TRUE(is_left_alone("a")) << "as it is now";
}

TEST_F(SteadyTopicsTest, topics_of_a_cluster_that_does_not_answer_are_looked_at_one_by_one) {
  kafka_.set_reachable(false);
  EXPECT_FALSE(is_left_alone("a"));
  EXPECT_FALSE(is_left_alone("b"));
}

TEST_F(SteadyTopicsTest, more_topics_than_one_question_holds_are_asked_about_in_several) {
  constexpr size_t kTopics = SteadyTopics::kTopicsAsked + 2;
  for (size_t i = 0; i < kTopics; ++i) note("t" + std::to_string(i));
  kafka_.remove_topic("t" + std::to_string(kTopics - 1));
  kafka_.remove_topic("a");
  EXPECT_TRUE(is_left_alone("t0"));
  EXPECT_FALSE(is_left_alone("a"));
  EXPECT_FALSE(is_left_alone("t" + std::to_string(kTopics - 1)));
  EXPECT_EQ(questions_, 1);
}

}  // namespace
}  // namespace millrace::controller
