#include "operator/plan/topics/topic_plan.h"

#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

namespace millrace::plan {
namespace {

using kube::Json;

// A KafkaTopic `payments` with 3 partitions, and its observed state. Each test changes a part of them.
class TopicPlan : public testing::Test {
 protected:
  TopicPlan() {
    object_ = Json::parse(R"({"apiVersion":"millrace.dev/v1alpha1","kind":"KafkaTopic",
      "metadata":{"name":"payments","namespace":"shop","uid":"u1","finalizers":["millrace.dev/topic"]},
      "spec":{"clusterRef":{"name":"orders"},"partitions":3,"replicas":1},
      "status":{"topicId":"id1"}})");
    seen_.brokers = 1;
    seen_.ready_brokers = 1;
    seen_.topic = TopicFacts{.id = "id1", .partitions = 3, .replicas = 1};
  }
  Json& spec() { return object_["spec"]; }
  api::KafkaTopic topic() { return *api::KafkaTopic::from(kube::Object(object_)); }
  void mark_deleted() { object_["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"; }

  // The steps in words, separated by ", ". Without steps, the reason why Ready is false, or "ready".
  std::string planned() {
    const Plan plan = plan_topic(topic(), seen_);
    // In the order of the driver.
    const bool had_finalizer = topic().object.has_finalizer(kTopicFinalizer);
    const bool has_finalizer =
        topic().is_deleting ? had_finalizer && !plan.conditions.empty() : plan.has_finalizer.value_or(had_finalizer);
    std::string words = has_finalizer && !had_finalizer ? "add the finalizer" : "";
    for (const Step& step : plan.steps) words += (words.empty() ? "" : ", ") + to_string(step);
    if (had_finalizer && !has_finalizer) words += words.empty() ? "remove the finalizer" : ", remove the finalizer";
    if (!words.empty() || plan.conditions.empty()) return words;
    return plan.conditions[0].status == ConditionStatus::yes ? "ready" : plan.conditions[0].reason;
  }

  Json object_;
  TopicObserved seen_;
};

TEST_F(TopicPlan, equal_to_its_specification_is_ready_and_needs_nothing) { EXPECT_EQ(planned(), "ready"); }

TEST_F(TopicPlan, a_missing_topic_is_made_after_the_finalizer) {
  seen_.topic.reset();
  object_["metadata"].erase("finalizers");
  EXPECT_EQ(planned(), "add the finalizer, create topic payments");
}

TEST_F(TopicPlan, the_topic_may_have_another_name_than_the_object) {
  seen_.topic.reset();
  spec()["topicName"] = "Pay.Ments";
  EXPECT_EQ(planned(), "create topic Pay.Ments");
}

TEST_F(TopicPlan, the_brokers_own_topics_are_left_alone) {
  spec()["topicName"] = "__consumer_offsets";
  EXPECT_EQ(planned(), "InternalTopic");
  mark_deleted();
  EXPECT_EQ(planned(), "remove the finalizer");
}

TEST_F(TopicPlan, is_not_ready_while_a_partition_has_no_leader) {
  seen_.topic->leaderless = 1;
  const Plan plan = plan_topic(topic(), seen_);
  EXPECT_EQ(plan.conditions[0].reason, "PartitionsWithoutLeader");
  EXPECT_EQ(plan.check_again, kCheckSoon);
}

TEST_F(TopicPlan, partitions_grow) {
  spec()["partitions"] = 5;
  EXPECT_EQ(planned(), "grow topic payments to 5 partitions");
}

TEST_F(TopicPlan, partitions_do_not_shrink_and_the_condition_says_why) {
  spec()["partitions"] = 2;
  spec()["config"] = {{"retention.ms", 5}};
  const Plan plan = plan_topic(topic(), seen_);
  EXPECT_TRUE(plan.steps.empty()) << "refused whole";
  EXPECT_EQ(plan.conditions[0].reason, "PartitionsCannotShrink");
  EXPECT_NE(plan.conditions[0].message.find("set spec.partitions to 3 or higher"), std::string::npos);
}

TEST_F(TopicPlan, more_replicas_than_brokers_are_refused_before_kafka_is_asked) {
  seen_.topic.reset();
  spec()["replicas"] = 3;
  const Plan plan = plan_topic(topic(), seen_);
  EXPECT_TRUE(plan.steps.empty());
  EXPECT_EQ(plan.conditions[0].reason, "TooFewBrokers");
  EXPECT_EQ(plan.conditions[0].message,
            "spec.replicas is 3, but KafkaCluster orders has 1 broker, and each replica needs its own broker: set "
            "spec.replicas to 1 or lower");
}

TEST_F(TopicPlan, a_topic_waits_for_the_brokers_that_its_replicas_need) {
  seen_.topic.reset();
  spec()["replicas"] = 3;
  seen_.brokers = 5;
  seen_.ready_brokers = 2;
  EXPECT_EQ(planned(), "WaitingForBrokers");
  EXPECT_EQ(plan_topic(topic(), seen_).check_again, kCheckSoon);
  seen_.ready_brokers = 3;
  EXPECT_EQ(planned(), "create topic payments") << "not for all of them";
}

class TopicReplicas : public TopicPlan {
 protected:
  TopicReplicas() {
    spec()["replicas"] = 2;
    seen_.brokers = seen_.ready_brokers = 3;
    seen_.places.emplace();
    for (const int32_t id : {0, 1, 2}) {
      seen_.places->brokers[id].replicas = 1;
      seen_.places->partitions.push_back({.replicas = {id}, .in_sync = {id}});
    }
  }
};

TEST_F(TopicReplicas, another_number_of_them_is_moved_to) {
  EXPECT_EQ(planned(), "change the replicas of topic payments");
  const Plan plan = plan_topic(topic(), seen_);
  EXPECT_EQ(std::get<ChangeReplicas>(plan.steps[0]).replicas, (Replicas{{0, {0, 1}}, {1, {1, 0}}, {2, {2, 0}}}));
  EXPECT_EQ(plan.notes.at(0).message,
            "topic payments had 3 partitions and replication factor 1; its replication factor changes to 2");
}

TEST_F(TopicReplicas, it_is_ready_meanwhile_and_says_how_far_that_is) {
  seen_.topic->replicas = 2;
  seen_.topic->changing = 2;
  const Plan plan = plan_topic(topic(), seen_);
  EXPECT_TRUE(plan.steps.empty());
  EXPECT_EQ(plan.conditions.at(0),
            (Condition{"Ready", ConditionStatus::yes, "ReplicasChange",
                       "1 of 3 partitions have the new number of replicas; the others are changing"}));
  EXPECT_EQ(plan.check_again, kCheckMoves);
  object_["status"]["replicas"] = 1;
  EXPECT_EQ(topic_status(topic(), seen_)["replicas"], 1) << "until all have them";
}

TEST_F(TopicReplicas, without_a_number_they_are_the_clusters_and_what_others_make_of_them) {
  spec().erase("replicas");
  EXPECT_EQ(planned(), "ready");
  seen_.topic.reset();
  EXPECT_EQ(std::get<CreateTopic>(plan_topic(topic(), seen_).steps[0]).replicas, -1);
  seen_.places->brokers.erase(2);
  EXPECT_EQ(planned(), "WaitingForBrokers") << "a cluster of three gives three";
}

TEST_F(TopicReplicas, more_than_there_are_brokers_are_refused_and_those_that_are_down_waited_for) {
  seen_.places->brokers.erase(2);
  spec()["replicas"] = 3;
  EXPECT_EQ(planned(), "WaitingForBrokers");
  spec()["replicas"] = 4;
  EXPECT_EQ(planned(), "TooFewBrokers");
}

TEST_F(TopicReplicas, of_a_topic_that_is_not_this_objects_they_stay) {
  object_.erase("status");
  EXPECT_EQ(planned(), "TopicExists");
}

TEST_F(TopicPlan, configuration_is_set_removed_and_left_to_others) {
  spec()["config"] = {{"retention.ms", 5}, {"cleanup.policy", "compact"}};
  object_["status"]["configKeys"] = {"segment.ms", "retention.ms"};
  seen_.topic->config = {{"cleanup.policy", "delete"}, {"segment.ms", "9"}, {"others.key", "1"}};
  const Plan plan = plan_topic(topic(), seen_);
  ASSERT_EQ(plan.steps.size(), 1u);
  const auto& changes = std::get<AlterTopicConfig>(plan.steps[0]).changes;
  EXPECT_EQ(changes, (std::map<std::string, std::optional<std::string>>{
                         {"cleanup.policy", "compact"}, {"retention.ms", "5"}, {"segment.ms", std::nullopt}}));
}

TEST_F(TopicPlan, values_that_brokers_keep_in_another_form_are_no_change) {
  spec()["config"] = {{"cleanup.policy", "compact, delete"}, {"retention.ms", " 0600"}, {"segment.ms", "7"}};
  seen_.topic->config = {{"cleanup.policy", "compact,delete"}, {"retention.ms", "600"}, {"segment.ms", "7"}};
  EXPECT_EQ(planned(), "ready");
  seen_.topic->config["cleanup.policy"] = "compact";
  EXPECT_EQ(planned(), "change the configuration of topic payments");
}

TEST_F(TopicPlan, a_key_to_be_removed_is_remembered_until_it_is) {
  object_["status"]["configKeys"] = {"segment.ms"};
  seen_.topic->config = {{"segment.ms", "9"}};
  EXPECT_EQ(topic_status(topic(), seen_)["configKeys"], Json({"segment.ms"}));
  seen_.topic->config.clear();
  EXPECT_FALSE(topic_status(topic(), seen_).contains("configKeys"));
}

TEST_F(TopicPlan, an_existing_topic_of_the_same_shape_is_adopted) {
  object_.erase("status");
  EXPECT_EQ(planned(), "ready");
  EXPECT_EQ(topic_status(topic(), seen_)["topicId"], "id1");
}

TEST_F(TopicPlan, an_existing_topic_of_another_shape_is_left_alone) {
  object_.erase("status");
  seen_.topic->partitions = 2;
  EXPECT_EQ(planned(), "TopicExists");
  EXPECT_FALSE(topic_status(topic(), seen_).contains("topicId"));
}

TEST_F(TopicPlan, the_younger_of_two_objects_for_one_topic_is_refused_and_deletes_nothing) {
  seen_.rival = "older";
  EXPECT_EQ(planned(), "TopicNameTaken");
  mark_deleted();
  EXPECT_EQ(planned(), "remove the finalizer");
}

TEST_F(TopicPlan, deletion_takes_the_topic_then_lets_go) {
  mark_deleted();
  EXPECT_EQ(planned(), "delete topic payments, remove the finalizer");
  seen_.topic.reset();
  EXPECT_EQ(planned(), "remove the finalizer");
}

TEST_F(TopicPlan, deletion_with_policy_retain_keeps_the_topic) {
  spec()["deletionPolicy"] = "Retain";
  mark_deleted();
  EXPECT_EQ(planned(), "remove the finalizer");
}

TEST_F(TopicPlan, deletion_of_a_protected_topic_keeps_it_while_it_has_records) {
  mark_deleted();
  object_["metadata"]["annotations"] = {{"millrace.dev/protect", "true"}};
  EXPECT_EQ(planned(), "remove the finalizer");
  seen_.topic->has_records = false;
  EXPECT_EQ(planned(), "delete topic payments, remove the finalizer");
}

TEST_F(TopicPlan, deletion_takes_a_topic_that_was_made_a_moment_ago_and_not_yet_recorded) {
  object_.erase("status");
  mark_deleted();
  EXPECT_EQ(planned(), "delete topic payments, remove the finalizer");
  seen_.topic->partitions = 7;  // so this object did not create it
  EXPECT_EQ(planned(), "remove the finalizer");
}

TEST_F(TopicPlan, deletion_spares_a_topic_that_somebody_made_again) {
  mark_deleted();
  seen_.topic->id = "id2";
  EXPECT_EQ(planned(), "remove the finalizer");
}

TEST_F(TopicPlan, carrying_out_a_plan_leads_to_ready_from_any_start) {
  for (const int32_t partitions : {0, 1, 2, 3}) {
    for (const bool finalizer : {false, true}) {
      object_["metadata"]["finalizers"] = finalizer ? Json{"millrace.dev/topic"} : Json::array();
      object_["spec"]["config"] = {{"retention.ms", 5}};
      seen_.topic.reset();
      if (partitions > 0) seen_.topic = TopicFacts{.id = "id1", .partitions = partitions, .replicas = 1};
      int rounds = 0;
      while (planned() != "ready") {
        ASSERT_LT(++rounds, 3) << partitions << finalizer << planned();
        if (plan_topic(topic(), seen_).has_finalizer == true)
          object_["metadata"]["finalizers"] = {"millrace.dev/topic"};
        for (const Step& step : plan_topic(topic(), seen_).steps) {
          if (const auto* made = std::get_if<CreateTopic>(&step)) {
            seen_.topic =
                TopicFacts{.id = "id1", .partitions = made->partitions, .replicas = 1, .config = made->config};
          }
          if (const auto* grown = std::get_if<GrowTopic>(&step)) seen_.topic->partitions = grown->partitions;
          if (const auto* altered = std::get_if<AlterTopicConfig>(&step)) {
            for (const auto& [key, value] : altered->changes) seen_.topic->config[key] = *value;
          }
        }
      }
    }
  }
}

TEST_F(TopicPlan, a_boolean_in_another_spelling_is_not_sent_again) {
  spec()["config"] = {{"unclean.leader.election.enable", "False"}};
  seen_.topic->config = {{"unclean.leader.election.enable", "false"}};
  EXPECT_EQ(planned(), "ready");
}

}  // namespace
}  // namespace millrace::plan
