#include <gtest/gtest.h>

#include "broker/metadata/config/recovery_config.h"
#include "broker/metadata/controller/cluster_test_support.h"
#include "broker/metadata/controller/recovery_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/image/trash_size.h"

namespace millrace::metadata {

namespace {

class RecoveryDecisions : public ::testing::Test {
 protected:
  RecoveryDecisions() { cluster_.set_level(kTieringLevel); }
  const ClusterImage& image() const { return cluster_.state.image(); }
  void be_new() {
    Decision<Unit> decision;
    add_recovery_defaults(decision.records, cluster_.context());
    static_cast<void>(cluster_.run(std::move(decision)));
  }
  Uuid create_and_delete(const std::string& name, std::vector<std::vector<int>> replicas) {
    cluster_.place(name, std::move(replicas));
    const Uuid id = image().find_topic(name)->id;
    cluster_.run(decide(image(), DeleteTopics{.topics = {name}}, cluster_.context()));
    cluster_.pass(std::chrono::minutes(1));
    return id;
  }
  Status change(const ChangeRecovery& command) {
    return cluster_.run(decide(cluster_.state, command, cluster_.context()));
  }
  void tick() { cluster_.run(decide(cluster_.state, Tick{}, cluster_.context())); }

  TestCluster cluster_{3};
};

TEST_F(RecoveryDecisions, only_new_clusters_keep_deleted_topics_and_only_for_a_day) {
  create_and_delete("old", {{1}});
  EXPECT_TRUE(recovery_of(image()).trash.empty());
  be_new();
  const Uuid id = create_and_delete("t", {{1}});
  tick();
  EXPECT_NE(find_trashed(*cluster_.restored(), id), nullptr);
  cluster_.pass(std::chrono::hours(24));
  tick();
  EXPECT_EQ(change({UndeleteTopic{id, "t"}}).error().code, Errc::unknown_topic_id);
}

TEST_F(RecoveryDecisions, the_trash_knows_the_size_that_the_leaders_have_reported) {
  be_new();
  const Uuid unreported = create_and_delete("unreported", {{1}});
  EXPECT_EQ(estimated_bytes(image(), *find_trashed(image(), unreported)), -1);
  cluster_.place("t", {{1}});
  const Uuid id = image().find_topic("t")->id;
  const PartitionLoad load{.topic = id, .partition = PartitionIndex{0}, .size_bytes = 700, .measured_seconds = 60};
  cluster_.state.loads.note(BrokerId{1}, {&load, 1}, image(), cluster_.now.monotonic);
  cluster_.run(
      decide_deletion(image(), cluster_.state.loads, DeleteTopics{.topics = {std::string("t")}}, cluster_.context()));
  EXPECT_EQ(estimated_bytes(image(), *find_trashed(image(), id)), 700);
  cluster_.pass(std::chrono::minutes(1));
  ASSERT_TRUE(change({UndeleteTopic{id, "t"}}));
  EXPECT_FALSE(image().find_topic("t")->config.contains(kDeletedBytes));
}

TEST_F(RecoveryDecisions, a_restored_subscription_to_client_metrics_needs_and_keeps_its_level) {
  cluster_.static_config[std::string(kRestoreFrom.name)] = "original";
  be_new();
  const ConfigRecord record{static_cast<int8_t>(ConfigResourceType::client_metrics), "s", "metrics", "*"};
  const RestoreSettings settings{.records = {encode(record)}};
  EXPECT_EQ(TestCluster::code(change({settings})), Errc::unsupported_version);
  cluster_.set_level(kClientMetricsLevel);
  ASSERT_TRUE(change({settings}));
  EXPECT_EQ(image().metric_subscription("s"), (ConfigValues{{"metrics", "*"}}));
  EXPECT_EQ(image().cluster_config.at(std::string(kLevelInUse)), "7");
}

TEST_F(RecoveryDecisions, a_restored_copy_does_not_depend_on_a_level_that_the_cluster_can_lack) {
  const Restore restore{.id = cluster_.uuid(), .stage = Restore::Stage::creating};
  cluster_.state.apply(image().applied.next(), RestoreRecord{restore.id, restore});
  TopicImage copy{.id = cluster_.uuid(), .name = "t", .partitions = {{.replicas = {BrokerId{1}}}}, .config = {}};
  copy.config[std::string(kCopyId)] = copy.id.to_string() + "/" + cluster_.uuid().to_string();
  ASSERT_FALSE(copy_id_of(copy).is_zero());
  ASSERT_TRUE(change({RestoreTopic{restore.id, copy, {}}}));
  EXPECT_TRUE(copy_id_of(*image().find_topic(copy.id)).is_zero());
}

TEST_F(RecoveryDecisions, a_backup_and_a_hold_expire_after_the_bucket_was_removed) {
  const auto put = [&](const MetadataRecord& record) { cluster_.state.apply(image().applied.next(), record); };
  const Timestamp now = cluster_.now.wall_ms;
  const Restore restore{.id = cluster_.uuid(), .stage = Restore::Stage::holding, .started_ms = now};
  cluster_.place("t", {{1}});
  put(BackupRecord{{.id = cluster_.uuid(), .claimed = now, .last = now}});
  put(RestoreRecord{restore.id, restore});
  put(ConfigRecord{2, "t", std::string(kRestoreId), restore.id.to_string()});
  tick();
  EXPECT_TRUE(has_backup(image()));
  cluster_.pass(std::chrono::hours(24));
  cluster_.static_config[std::string(kObjectStoreEnableName)] = "true";
  tick();
  EXPECT_TRUE(has_backup(image()));
  EXPECT_EQ(restore_id_of(*image().find_topic("t")), restore.id);
  cluster_.static_config.clear();
  tick();
  EXPECT_FALSE(has_backup(image()));
  EXPECT_TRUE(restore_id_of(*image().find_topic("t")).is_zero());
  EXPECT_TRUE(recovery_of(image()).restores.empty());
}

TEST_F(RecoveryDecisions, a_full_disk_loses_its_oldest_trash_first) {
  be_new();
  tick();
  const Uuid elsewhere = create_and_delete("a", {{2}}), older = create_and_delete("b", {{1}}),
             newer = create_and_delete("c", {{1}});
  cluster_.state.liveness.of(BrokerId{1}).load = {.disk_used_bytes = 85, .disk_free_bytes = 15};
  tick();
  tick();
  EXPECT_EQ(find_trashed(image(), older), nullptr);
  EXPECT_NE(find_trashed(image(), newer), nullptr);
  cluster_.state.liveness.of(BrokerId{1}).load.disk_free_bytes = 1;
  tick();
  EXPECT_EQ(find_trashed(image(), newer), nullptr);
  EXPECT_NE(find_trashed(image(), elsewhere), nullptr);
}

TEST_F(RecoveryDecisions, an_undeletion_that_would_lose_a_partition_must_be_forced) {
  be_new();
  const Uuid id = create_and_delete("t", {{1}, {2}});
  cluster_.state.apply(image().applied.next(), MetadataRecord(UnregisterBrokerRecord{BrokerId{2}}));
  EXPECT_EQ(change({UndeleteTopic{id, "t"}}).error().code, Errc::policy_violation);
  for (int attempt = 0; attempt < 2; ++attempt) ASSERT_TRUE(change({UndeleteTopic{id, "t", true}}));
  EXPECT_NE(image().find_topic("t")->id, id);
  EXPECT_TRUE(cluster_.partition("t", 0).seeks_longest_log());
  EXPECT_FALSE(change({PurgeTopic{id}}));
}

TEST_F(RecoveryDecisions, a_cluster_that_is_to_be_restored_creates_nothing_of_its_own) {
  cluster_.static_config["millrace.restore.from"] = "original";
  be_new();
  EXPECT_TRUE(awaits_restore(*cluster_.restored()));
  EXPECT_FALSE(decide(image(), AllocateProducerIds{BrokerId{1}}).reply);
  EXPECT_FALSE(decide_offsets_topic(image(), cluster_.context()).reply);
}

}  // namespace

}  // namespace millrace::metadata
