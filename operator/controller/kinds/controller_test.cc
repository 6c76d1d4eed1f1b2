#include "operator/controller/engine/driver.h"
#include "operator/controller/kinds/console_pass.h"
#include "operator/controller/kinds/reconciler_test_support.h"

namespace millrace::controller {
namespace {

class ControllerTest : public ReconcilerTest {
 protected:
  void start() { controller_ = Engine::create(engine_options()).value(); }
  ~ControllerTest() override { controller_.reset(); }

  // Runs until no key is due and no event is pending.
  void run() {
    for (int round = 0; round < 100; ++round) {
      ASSERT_TRUE(store_->pump().has_value());
      const int pods = pods_made_;
      run_pods();
      if (!controller_->work_once(lowest_) && pods == pods_made_) return;
      while (controller_->work_once(lowest_)) {
      }
    }
    ADD_FAILURE() << "it does not come to rest";
  }
  void wait_and_run(Duration time) {
    clock_.advance(std::chrono::duration_cast<std::chrono::milliseconds>(time));
    run();
  }
  // The number of requests to the API server in this time. If `starts_pods` is false, no pod starts.
  int64_t requests_in(std::chrono::seconds time, bool starts_pods) {
    const int64_t before = api_->calls();
    for (std::chrono::milliseconds left = time; left > plan::kCheckSoon; left -= plan::kCheckSoon) {
      clock_.advance(plan::kCheckSoon);
      EXPECT_TRUE(store_->pump().has_value());
      if (starts_pods) run_pods();
      while (controller_->work_once()) {
      }
    }
    return api_->calls() - before;
  }
  uint64_t topic_passes() const { return controller_->metrics().passes.at("KafkaTopic").ok.value(); }
  uint64_t cluster_passes() const { return controller_->metrics().passes.at("KafkaCluster").ok.value(); }

  std::unique_ptr<Engine> controller_;
  Priority lowest_ = Priority::connect;  // Work below it hangs.
};

TEST_F(ControllerTest, two_thousand_topics_are_listed_once) {
  constexpr int kTopics = 2000;
  apply(cluster());
  // The topics exist in Kafka already, which saves writes: the simulated disk is slow with many files.
  for (int i = 0; i < kTopics; ++i) {
    const std::string name = "t" + std::to_string(i);
    kafka_.put_topic({.name = name, .partitions = 1, .replicas = 1});
    ASSERT_TRUE(
        store_
            ->create(kube::Object(Json{{"apiVersion", "millrace.dev/v1alpha1"},
                                       {"kind", "KafkaTopic"},
                                       {"metadata", {{"name", name}}},
                                       {"spec", {{"clusterRef", {{"name", "orders"}}}, {"deletionPolicy", "Retain"}}}}))
            .has_value());
  }
  start();
  run();
  wait_and_run(plan::kCheckSoon);
  EXPECT_EQ(topic_state("t0"), "ready");
  EXPECT_EQ(topic_state("t1999"), "ready");
  EXPECT_EQ(api_->lists("KafkaTopic"), 1);
  EXPECT_EQ(api_->objects_listed("KafkaTopic"), kTopics);
  EXPECT_LE(topic_passes(), 4u * kTopics) << "few looks at each";

  clock_.advance(std::chrono::seconds(5));
  apply(topic("rival", "topicName: t7"));
  run();
  EXPECT_EQ(topic_state("rival"), "TopicNameTaken");
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "t7"}, "").has_value());
  const uint64_t before = topic_passes();
  run();
  EXPECT_EQ(topic_state("rival"), "ready") << "it takes over without waiting for a resync";
  EXPECT_LE(topic_passes() - before, 20u) << "the other topics have nothing to do with it";
  EXPECT_EQ(api_->lists("KafkaTopic"), 1);
}

TEST_F(ControllerTest, a_group_follows_its_cluster_and_its_rival_at_once_and_drift_at_the_next_resync) {
  start();
  apply(group("one", "a: 1"));
  run();
  EXPECT_EQ(state("KafkaGroup", "one"), "ClusterNotFound");
  apply(cluster());
  run();
  wait_and_run(plan::kCheckSoon);
  EXPECT_EQ(state("KafkaGroup", "one"), "ready");
  apply(group("two", "a: 2"));
  run();
  EXPECT_EQ(state("KafkaGroup", "two"), "GroupNameTaken");
  ASSERT_TRUE(store_->remove({"KafkaGroup", "default", "one"}, ""));
  run();
  EXPECT_EQ(state("KafkaGroup", "two"), "ready");

  const admin::ConfigResource workers{admin::ConfigResource::Type::group, "shop.workers"};
  const std::unique_ptr<admin::Client> other = kafka_connector_->connect("a:1").value();
  ASSERT_TRUE(other->alter_config(workers, {{"a", "7"}}));
  const int64_t lists = api_->lists("KafkaGroup");
  wait_and_run(plan::kResync);
  EXPECT_EQ(other->describe_config(workers)->at("a"), "2");
  EXPECT_EQ(api_->lists("KafkaGroup"), lists);
}

TEST_F(ControllerTest, a_mirror_takes_no_worker_of_other_kinds_and_keeps_its_topics_from_being_created) {
  lowest_ = Priority::dependent;
  start();
  apply(
      cluster() + topic("payments") + topic("other") +
      "apiVersion: millrace.dev/v1alpha1\nkind: KafkaMirror\nmetadata: {name: old}\nspec: {clusterRef: {name: orders}, "
      "source: {bootstrapServers: 'old:9092'}, topics: {pattern: 'pay.*'}}");
  run();
  wait_and_run(plan::kCheckSoon);
  EXPECT_EQ(topic_state("payments"), "WaitingForMirror");
  EXPECT_EQ(topic_state("other"), "ready");
  EXPECT_EQ(state("KafkaMirror", "old"), "unseen");
  lowest_ = Priority::connect;
  run();
  EXPECT_EQ(state("KafkaMirror", "old"), "FeatureLevelTooLow");
  ASSERT_TRUE(store_->remove({"KafkaMirror", "default", "old"}, ""));
  wait_and_run(plan::kResync);
  EXPECT_EQ(topic_state("payments"), "ready");
}

TEST_F(ControllerTest, news_of_a_cluster_that_topics_have_nothing_to_do_with_are_none_to_them) {
  start();
  apply(cluster() + topic("a"));
  run();
  wait_and_run(plan::kCheckSoon);
  ASSERT_EQ(topic_state("a"), "ready");
  const uint64_t before = topic_passes();
  const auto object = store_->get({"KafkaCluster", "default", "orders"});
  Json status = object->json()["status"];
  status["brokers"][0]["leaders"] = 7;
  ASSERT_TRUE(store_->update_status(object->with_status(status)).has_value());
  run();
  EXPECT_EQ(topic_passes(), before);
  set_reachable(false);
  wait_and_run(plan::kResync);
  EXPECT_EQ(state("KafkaCluster", "orders"), "KafkaUnreachable");
  EXPECT_EQ(topic_state("a"), "ready") << "a restart or a slow call is no outage";
  wait_and_run(kUnreachableGrace);
  EXPECT_EQ(topic_state("a"), "WaitingForCluster");
}

TEST_F(ControllerTest,
       topics_that_nobody_touches_cost_the_api_server_nothing_and_one_that_somebody_changed_is_put_right) {
  start();
  apply(cluster() + topic("a", "config: {retention.ms: 7}") + topic("b"));
  run();
  wait_and_run(plan::kCheckSoon);
  const int64_t gets = api_->gets("KafkaTopic");
  for (int i = 0; i < 4; ++i) wait_and_run(plan::kResync);
  EXPECT_EQ(api_->gets("KafkaTopic"), gets);
  const auto somebody = *kafka_connector_->connect("h:1");
  ASSERT_TRUE(somebody->alter_config(admin::topic_resource("a"), {{"retention.ms", "8"}}).has_value());
  wait_and_run(plan::kResync);
  EXPECT_EQ(kafka_.config("a").at("retention.ms"), "7");
  EXPECT_EQ(api_->gets("KafkaTopic"), gets);
}

TEST_F(ControllerTest, the_rows_of_brokers_count_partitions_soon_after_topics_change) {
  start();
  apply(cluster() + topic("a"));
  run();
  wait_and_run(std::chrono::seconds(2));
  Json brokers = store_->get({"KafkaCluster", "default", "orders"})->json()["status"]["brokers"];
  EXPECT_EQ(brokers[0]["leaders"], 2) << brokers;
  EXPECT_EQ(brokers[0]["partitions"], 2);
  apply(topic("b", "partitions: 3"));
  run();
  wait_and_run(std::chrono::seconds(2));
  brokers = store_->get({"KafkaCluster", "default", "orders"})->json()["status"]["brokers"];
  EXPECT_EQ(brokers[0]["leaders"], 5) << brokers;
}

TEST_F(ControllerTest, a_cluster_is_not_looked_at_for_what_a_pass_has_written_about_it) {
  start();
  apply(cluster());
  run();
  wait_and_run(plan::kCheckSoon);
  for (int i = 0; i < 4; ++i) {
    const uint64_t before = cluster_passes();
    apply(topic("t" + std::to_string(i)));
    run();
    wait_and_run(std::chrono::seconds(1));
    EXPECT_EQ(cluster_passes(), before + 1) << "it counts the partitions of " << i + 1 << " topics";
  }
}

TEST_F(ControllerTest, a_deleted_secret_of_the_brokers_returns_within_the_pause_of_looks) {
  apply(cluster());
  start();
  run();
  wait_and_run(plan::kCheckSoon);
  const kube::ObjectKey keys{"Secret", "default", "orders-kafka-tls"};
  ASSERT_TRUE(store_->remove(keys, ""));
  wait_and_run(LastLook::kPause);
  EXPECT_TRUE(store_->get(keys));
}

// The lease of the operator costs another request every three seconds.
TEST_F(ControllerTest, a_cluster_whose_pods_do_not_start_costs_the_api_server_less_than_a_request_every_two_seconds) {
  apply(cluster("{replicas: 3}") + topic("a") + topic("b"));
  start();
  constexpr std::chrono::minutes kSettled{1}, kTime{5};
  requests_in(kSettled, false);
  EXPECT_EQ(state("KafkaCluster", "orders"), "BrokersNotReady");
  EXPECT_LT(requests_in(kTime, false), 150);
  run();
  wait_and_run(plan::kCheckSoon);
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready") << "as soon as its pods are ready";
  EXPECT_LT(requests_in(kTime, true), 150) << "a ready one costs no more";
}

TEST_F(ControllerTest, a_watch_that_fell_behind_is_made_again_and_what_went_meanwhile_is_noticed) {
  reopen(/*watch_backlog_max=*/3);
  start();
  apply(cluster() + topic("first", "topicName: t, deletionPolicy: Retain"));
  clock_.advance(std::chrono::seconds(5));
  apply(topic("second", "topicName: t"));
  run();
  wait_and_run(plan::kCheckSoon);
  ASSERT_EQ(topic_state("first"), "ready");
  ASSERT_EQ(topic_state("second"), "TopicNameTaken");
  // More changes than the watch can hold. It never reports the deletion among them.
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "first"}, "").has_value());
  for (const char* name : {"c", "d", "e", "f"}) apply(topic(name));
  run();
  EXPECT_EQ(topic_state("second"), "ready");
  EXPECT_EQ(topic_state("f"), "ready");
  EXPECT_EQ(controller_->cache().keys("KafkaTopic", true).size(), 5u) << "the deleted topic has no metrics";
  apply(topic("g"));
  run();
  EXPECT_EQ(topic_state("g"), "ready") << "the new watch tells of what comes";
}

TEST_F(ControllerTest, the_conditions_of_a_resource_are_known_until_it_is_deleted) {
  start();
  apply(cluster() + topic("a") + topic("b", "replicas: 5"));
  run();
  wait_and_run(plan::kCheckSoon);
  EXPECT_EQ(controller_->cache().keys("KafkaTopic", false).at(0).name, "b");
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "b"}, "").has_value());
  run();
  EXPECT_EQ(controller_->cache().keys("KafkaTopic").size(), 1u);
}

TEST_F(ControllerTest, a_mistyped_property_is_not_a_failure_of_the_operator) {
  start();
  apply(cluster());
  run();
  wait_and_run(plan::kCheckSoon);
  kafka_.fail_next("create_topic", {Errc::invalid_config, "topic a: no such key"});
  apply(topic("a", "config: {retension.ms: 1}"));
  run();
  EXPECT_EQ(controller_->metrics().passes.at("KafkaTopic").invalid.value(), 1u);
  EXPECT_EQ(controller_->metrics().passes.at("KafkaTopic").failed.value(), 0u);
}

TEST_F(ControllerTest, news_that_come_twice_change_nothing) {
  api_->repeat_events();
  start();
  apply(cluster() + topic("a") + topic("b"));
  run();
  wait_and_run(plan::kCheckSoon);
  EXPECT_EQ(topic_state("a"), "ready");
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "b"}, "").has_value());
  run();
  EXPECT_EQ(topic_state("b"), "gone");
  EXPECT_EQ(kafka_.changes(), (std::vector<std::string>{"create_topic a", "create_topic b", "delete_topic b"}));
}

TEST_F(ControllerTest, a_broken_connection_to_the_api_server_hides_nothing) {
  start();
  apply(cluster() + topic("a"));
  run();
  wait_and_run(plan::kCheckSoon);
  ASSERT_EQ(topic_state("a"), "ready");
  api_->lose_watches();
  // No watch reports these changes: a deleted StatefulSet and a new topic.
  ASSERT_TRUE(store_->remove({"StatefulSet", "default", "orders-kafka"}, "").has_value());
  brokers_.stop_broker(0);
  apply(topic("b"));
  run();
  wait_and_run(plan::kCheckSoon);
  EXPECT_EQ(state("StatefulSet", "orders-kafka"), "unseen") << "it is there again";
  EXPECT_EQ(topic_state("b"), "ready");
}

TEST_F(ControllerTest, it_is_ready_while_watches_tell_of_changes_and_passes_end) {
  start();
  apply(cluster());
  run();
  EXPECT_EQ(controller_->why_not_ready(), "");
  api_->set_reachable(false);
  api_->lose_watches();
  EXPECT_EQ(controller_->why_not_ready(), "the watch of KafkaCluster was lost and is being restarted");
  run();
  EXPECT_NE(controller_->why_not_ready(), "") << "nobody answered";
  api_->set_reachable(true);
  wait_and_run(Queue::kRetryMin);
  EXPECT_EQ(controller_->why_not_ready(), "");

  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  controller_->queue().add(key, Priority::cluster);
  ASSERT_EQ(controller_->queue().take_due(), key);
  clock_.advance(std::chrono::minutes(1));
  EXPECT_EQ(controller_->why_not_ready(), "");
  clock_.advance(std::chrono::minutes(2));
  EXPECT_EQ(controller_->why_not_ready(), "a reconciliation has been running for more than 120 s");
  controller_->queue().done(key);
  EXPECT_EQ(controller_->why_not_ready(), "");
}

TEST_F(ControllerTest, a_watch_that_cannot_be_made_again_yet_is_tried_until_it_can) {
  start();
  apply(cluster());
  run();
  wait_and_run(plan::kCheckSoon);
  api_->lose_watches();
  api_->set_reachable(false);
  apply(topic("a"));
  run();
  wait_and_run(Queue::kRetryMin);
  EXPECT_EQ(topic_state("a"), "unseen");
  api_->set_reachable(true);
  wait_and_run(Queue::kRetryMin * 2);
  EXPECT_EQ(topic_state("a"), "ready");
}

TEST_F(ControllerTest, the_status_is_corrected_while_a_pass_hangs_and_shows_when_it_was_checked) {
  const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
  const auto check = [&] {
    clock_.advance(kCheckInterval);
    ASSERT_TRUE(store_->pump());
    ASSERT_TRUE(controller_->work_once(Priority::check));
  };
  start();
  apply(cluster());
  run();
  wait_and_run(plan::kCheckSoon);
  controller_->queue().add(key, Priority::cluster);
  ASSERT_EQ(controller_->queue().take_due(), key);  // the pass begins, and does not end
  check();
  EXPECT_TRUE(store_->get(key)->has({"status", "checkedAt"}));
  const int64_t calls = api_->calls();
  check();
  EXPECT_EQ(api_->calls(), calls);
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  set_reachable(false);
  check();
  EXPECT_EQ(state("KafkaCluster", "orders"), "KafkaUnreachable");
  set_reachable(true);
  controller_->queue().done(key);
  run();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  EXPECT_TRUE(store_->get(key)->has({"status", "checkedAt"}));
}

}  // namespace
}  // namespace millrace::controller
