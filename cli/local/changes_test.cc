// apply, delete, `local up` and `local down`.

#include "cli/local/progress.h"
#include "cli/objects/cli_test_support.h"
#include "cli/objects/manifests.h"
#include "cli/output/views.h"

namespace millrace::cli {
namespace {

TEST_F(CliTest, apply_says_what_became_of_each_object) {
  EXPECT_EQ(apply_path("/m"), kDone);
  EXPECT_EQ(out(), "kafkacluster/local created\nkafkatopic/invoices created\n");
  EXPECT_EQ(apply_path("/m"), kDone);
  EXPECT_EQ(out(), "kafkacluster/local unchanged\nkafkatopic/invoices unchanged\n");
  file("/m/b.yaml", kTopic + "  config: {retention.ms: 5}\n");
  EXPECT_EQ(apply_path("/m/b.yaml"), kDone);
  EXPECT_EQ(out(), "kafkatopic/invoices changed\n");
}

TEST_F(CliTest, changes_are_one_json_list_for_programs) {
  const auto results = [this] {
    std::string words;
    for (const Json& row : Json::parse(out())) {
      words += row["kind"].get<std::string>() + "/" + row["name"].get<std::string>() + " " +
               row["result"].get<std::string>() + ";";
    }
    return words;
  };
  EXPECT_EQ(apply(world_, {.path = "/m", .output = Output::json}, *store_, true), kDone);
  EXPECT_EQ(results(), "KafkaCluster/local created;KafkaTopic/invoices created;");
  EXPECT_EQ(apply(world_, {.path = "/m/b.yaml", .output = Output::json}, *store_, false), kDone);
  EXPECT_EQ(results(), "KafkaTopic/invoices unchanged;") << "notes for people go to standard error";
  EXPECT_EQ(remove(world_, {.kind = "topic", .name = "invoices", .output = Output::json}, *store_, true), kDone);
  EXPECT_EQ(results(), "KafkaTopic/invoices deleted;");
  err();
  EXPECT_EQ(remove(world_, {.kind = "topic", .name = "invoices", .output = Output::json}, *store_, true), kFailed);
  EXPECT_EQ(out(), "");
  EXPECT_NE(err(), "");
}

TEST_F(CliTest, a_bad_manifest_changes_nothing_and_names_file_and_line) {
  file("/m/b.yaml", kTopic + "  partitons: 3\n");
  EXPECT_EQ(apply_path("/m"), kUsage);
  EXPECT_EQ(err(),
            "millrace: /m/b.yaml:7: spec.partitons is an unknown field; did you mean partitions?\n"
            "Nothing was changed.\n");
  EXPECT_EQ(store_->list("KafkaCluster", "", {})->size(), 0u);
}

TEST_F(CliTest, one_topic_in_two_files_is_refused) {
  file("/m/c.yaml", kTopic);
  EXPECT_EQ(apply_path("/m"), kUsage);
  EXPECT_NE(err().find("/m/c.yaml:2: KafkaTopic invoices is a duplicate; the first one is at /m/b.yaml:2"),
            std::string::npos);
}

TEST_F(CliTest, what_may_not_change_is_refused_by_the_server) {
  ASSERT_EQ(apply_path("/m"), kDone);
  file("/m/b.yaml", kTopic + "  topicName: other\n");
  EXPECT_EQ(apply_path("/m/b.yaml"), kFailed);
  EXPECT_NE(err().find("spec.topicName cannot change"), std::string::npos);
}

TEST_F(CliTest, a_path_that_is_not_there_is_named_as_what_is_wrong) {
  EXPECT_EQ(apply_path("/nope"), kUsage);
  EXPECT_EQ(err(),
            "millrace: /nope does not exist; -f takes a manifest or a directory of manifests\nNothing was changed.\n");
}

TEST_F(CliTest, nothing_is_applied_to_what_is_being_deleted) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const kube::ObjectKey key{"KafkaTopic", "default", "invoices"};
  ASSERT_TRUE(store_->update(store_->get(key)->with_finalizer("millrace.dev/topic")).has_value());
  ASSERT_TRUE(store_->remove(key, "").has_value());
  EXPECT_EQ(apply_path("/m/b.yaml"), kFailed);
  EXPECT_EQ(err(),
            "millrace: /m/b.yaml:2: kafkatopic/invoices is being deleted, now with this spec. To keep it, apply the "
            "manifest again when the deletion "
            "is done\n");
}

TEST_F(CliTest, delete_names_what_is_missing_and_how_to_find_it) {
  EXPECT_EQ(remove(world_, {.kind = "topic", .name = "nope"}, *store_, true), kFailed);
  EXPECT_EQ(err(),
            "millrace: KafkaTopic default/nope does not exist; `millrace get kafkatopics` lists those that do\n");
  ASSERT_EQ(apply_path("/m"), kDone);
  out();
  EXPECT_EQ(remove(world_, {.kind = "topic", .name = "invoices"}, *store_, false), kDone);
  EXPECT_EQ(out(),
            "kafkatopic/invoices deleted\nThe cluster is stopped. The change takes effect at the next `millrace local "
            "up`.\n");
}

TEST_F(CliTest, progress_waits_for_all_and_stops_at_a_refusal) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const auto manifests = *load_manifests(fs_, "/m", "default");
  EXPECT_EQ(standing_of(*store_, manifests)->now, "0/2 ready; KafkaCluster local: starting");
  const std::string ready = R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"True","reason":"X"}]})";
  set_status("KafkaCluster", "local", ready);
  set_status(
      "KafkaTopic", "invoices",
      R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"False","reason":"KafkaRefused","message":"no"}]})");
  const auto refused = standing_of(*store_, manifests);
  EXPECT_TRUE(refused->is_refused);
  EXPECT_EQ(refused->refusals, std::vector<std::string>{"KafkaTopic invoices: no"});
  set_status("KafkaTopic", "invoices", ready);
  EXPECT_TRUE(standing_of(*store_, manifests)->is_ready);
}

TEST_F(CliTest, progress_goes_on_without_an_object_that_was_deleted) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const auto manifests = *load_manifests(fs_, "/m", "default");
  ASSERT_TRUE(store_->remove({"KafkaTopic", "default", "invoices"}, "").has_value());
  const auto standing = standing_of(*store_, manifests);
  ASSERT_TRUE(standing.has_value()) << standing.error().to_string();
  EXPECT_EQ(standing->now, "0/1 ready, 1 deleted; KafkaCluster local: starting");
}

TEST_F(CliTest, what_was_being_deleted_is_made_anew_once_it_is_gone) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const kube::ObjectKey key{"KafkaTopic", "default", "invoices"};
  ASSERT_TRUE(store_->update(store_->get(key)->with_finalizer("millrace.dev/topic")).has_value());
  ASSERT_TRUE(store_->remove(key, "").has_value());
  std::vector<api::Manifest> leaving = *load_manifests(fs_, "/m/b.yaml", "default");
  EXPECT_FALSE(apply_when_gone(*store_, leaving));
  ASSERT_TRUE(store_->update(store_->get(key)->without_finalizer("millrace.dev/topic")).has_value());
  EXPECT_TRUE(apply_when_gone(*store_, leaving));
  EXPECT_FALSE(store_->get(key)->is_deleting());
  ASSERT_TRUE(store_->remove(key, "").has_value());
  EXPECT_TRUE(apply_when_gone(*store_, leaving));
  EXPECT_FALSE(store_->get(key).has_value()) << "a later deletion holds";
}

TEST_F(CliTest, a_cluster_that_cannot_shrink_is_refused_once_its_topics_are_there) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const auto manifests = *load_manifests(fs_, "/m", "default");
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"False","reason":"CannotScaleDown",
                 "message":"topic t has 3 replicas"}]})");
  EXPECT_FALSE(standing_of(*store_, manifests)->is_refused);
  set_status("KafkaTopic", "invoices",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"True","reason":"X"}]})");
  EXPECT_TRUE(standing_of(*store_, manifests)->is_refused);
}

TEST_F(CliTest, a_refused_cluster_ends_the_wait_although_its_topics_wait) {
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"False","reason":"NotSupported",
                 "message":"three is too many"}],"rollout":{"blockedBy":[{"rule":"NotSupported",
                 "object":"KafkaCluster local","message":"three is too many"}]}})");
  EXPECT_TRUE(standing_of(*store_, *load_manifests(fs_, "/m", "default"))->is_refused);
  out();
  EXPECT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
  const std::string said = out();
  EXPECT_EQ(said.find("three"), said.rfind("three")) << "said once:\n" << said;
}

TEST_F(CliTest, readiness_of_a_run_that_has_ended_is_forgotten_and_what_was_learned_is_kept) {
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status("KafkaTopic", "invoices",
             R"({"observedGeneration":1,"topicId":"x","conditions":[{"type":"Ready","status":"True","reason":"X"}]})");
  ASSERT_TRUE(forget_readiness(*store_).has_value());
  EXPECT_EQ(store_->get({"KafkaTopic", "default", "invoices"})->json()["status"].dump(),
            R"({"observedGeneration":1,"topicId":"x"})");
}

TEST_F(CliTest, that_replicas_were_being_spread_outlives_the_run) {
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"True","reason":"X"},
                 {"type":"Progressing","status":"True","reason":"Rebalancing"}]})");
  ASSERT_TRUE(forget_readiness(*store_).has_value());
  const std::vector<ConditionView> left = conditions_of(*store_->get({"KafkaCluster", "default", "local"}));
  ASSERT_EQ(left.size(), 1u);
  EXPECT_EQ(left[0].reason, "Rebalancing");
}

TEST_F(CliTest, purge_removes_the_local_cluster_and_nothing_else) {
  ASSERT_TRUE(fs_.create_directories("/d/notes").has_value());
  file("/d/notes/mine", "x");
  ASSERT_TRUE(fs_.create_directories("/other/logs").has_value());
  file("/other/logs/mine", "x");
  store_.reset();
  EXPECT_TRUE(StateDir(world_, "/d").purge().has_value());
  EXPECT_FALSE(*fs_.exists("/d/api"));
  EXPECT_TRUE(*fs_.exists("/d/notes/mine"));
  EXPECT_FALSE(StateDir(world_, "/other").purge().has_value()) << "no local cluster was ever there";
  EXPECT_TRUE(*fs_.exists("/other/logs/mine"));
}

}  // namespace
}  // namespace millrace::cli
