// Crashes and disk errors while logs move to the trash and back, or give their names to new logs.
#include "broker/metadata/image/mirrors.h"
#include "broker/replication/manager/partition_manager_test_support.h"

namespace millrace::replication {
namespace {

using namespace testing;

class TrashCrashTest : public PartitionManagerTest, public PartitionListener {
 protected:
  static constexpr int32_t kPartitions = 2;

  TrashCrashTest() { listener_ = this; }
  void SetUp() override {
    start();
    create("other", 1);
    id_ = create("t", kPartitions);
    fill();
  }
  void fill() {
    for (const auto& partition : manager_->all()) {
      ASSERT_TRUE(partition->append(make_batch(Values{"deleted", "kept"}), Acks::leader));
      ASSERT_TRUE(partition->delete_records(Offset(1)));
    }
    stop_cleanly();
    start();
  }
  // The background loop may write a checkpoint at any time.
  void on_progress(const Partition& /*partition*/) override {
    if (!at_progress_) return;
    std::exchange(at_progress_, nullptr)();
    scheduler_.run_for(std::chrono::milliseconds(1));
  }
  void record_deletion() {
    record(metadata::RemoveTopicRecord{.id = id_});
    record(metadata::TrashRecord{id_, metadata::TrashedTopic{.id = id_, .name = "t"}});
  }
  void record_undeletion(const std::string& name = "t") {
    const Uuid before = std::exchange(id_, random_.uuid());
    record(metadata::TrashRecord{before, metadata::TrashedTopic{.id = before, .name = "t", .successor = id_}});
    record_creation(name);
  }
  void record_replacement(bool uses_trash) {
    uses_trash ? record_deletion() : record(metadata::RemoveTopicRecord{.id = id_});
    id_ = random_.uuid();
    record_creation();
  }
  void record_creation(const std::string& name = "t") {
    record(metadata::TopicRecord{.id = id_, .name = name});
    for (int32_t i = 0; i < kPartitions; ++i) {
      record(metadata::PartitionRecord{.topic = id_, .index = PartitionIndex(i), .state = led_by(kSelf)});
    }
  }
  // Returns whether the image was applied completely before the crash.
  bool publish_and_crash(uint64_t round) {
    machine_.fs.die_at_call(round / 2);
    publish();
    const bool is_complete = machine_.fs.flush_directory("/data").has_value();
    machine_.fs.die_at_call(0);
    stop_uncleanly();
    round % 2 == 0 ? machine_.fs.lose_power() : machine_.fs.restart();
    start();
    return is_complete;
  }
  void restart_without_opening() {
    stop_cleanly();
    machine_.fs.fail_opens("/data/t-0");
    start();
    machine_.fs.fail_opens("");
    ASSERT_EQ(find("t"), nullptr);
  }
  void expect_only_kept_records() {
    ASSERT_EQ(manager_->all().size(), kPartitions + 1U);
    for (const auto& partition : manager_->all()) {
      ASSERT_EQ(partition->offsets()->log_start, Offset(1));
      ASSERT_EQ(partition->offsets()->log_end, Offset(2));
    }
  }

  Uuid id_;
  std::function<void()> at_progress_;
};

TEST_F(TrashCrashTest, unflushed_records_in_the_trash_survive_a_later_power_loss) {
  for (int64_t end = 3; end < 20; ++end) {  // A power loss spares some unflushed writes at random.
    ASSERT_TRUE(find("t")->append(make_batch(Values{"unflushed"}), Acks::leader));
    record_deletion();
    publish();
    scheduler_.run_for(std::chrono::milliseconds(100));
    stop_uncleanly();
    machine_.fs.lose_power();
    start();
    record_undeletion();
    publish();
    ASSERT_EQ(find("t")->offsets()->log_end, Offset(end));
  }
}

// The source of a mirror chooses the ID, so the earlier topic may be another team's.
TEST_F(TrashCrashTest, an_undeleted_copy_does_not_get_the_logs_of_an_earlier_topic_with_its_id) {
  const auto record_copy = [&](const Uuid& first_id, const std::string& copy) {
    record(metadata::ConfigRecord{static_cast<int8_t>(metadata::ConfigResourceType::topic), "u",
                                  std::string(metadata::kCopyId), first_id.to_string() + "/" + copy});
  };
  const auto delete_and_undelete = [&](const std::string& copy) {
    const Uuid first_id = id_;
    record_deletion();
    record_undeletion("u");
    record_copy(first_id, copy);
    publish();
  };
  delete_and_undelete(random_.uuid().to_string());
  EXPECT_EQ(find("u")->offsets()->log_end, Offset(0));

  record_deletion();
  publish();
  id_ = random_.uuid();
  const std::string copy = random_.uuid().to_string();
  record_creation("u");
  record_copy(id_, copy);
  publish();
  ASSERT_TRUE(find("u")->append(make_batch(Values{"own"}), Acks::leader));
  delete_and_undelete(copy);
  EXPECT_EQ(find("u")->offsets()->log_end, Offset(1));
}

TEST_F(TrashCrashTest, a_crash_during_a_deletion_brings_no_deleted_records_back) {
  bool is_complete = false;
  for (uint64_t round = 0; !is_complete; ++round) {
    record_deletion();
    at_progress_ = [this] { manager_->keep_log_starts([](const Status&) {}); };
    is_complete = publish_and_crash(round);
    record_undeletion();
    publish();
    ASSERT_NO_FATAL_FAILURE(expect_only_kept_records()) << round;
  }
}

TEST_F(TrashCrashTest, a_crash_during_an_undeletion_brings_no_deleted_records_back) {
  bool is_complete = false;
  for (uint64_t round = 0; !is_complete; ++round) {
    record_deletion();
    publish();
    record_undeletion();
    is_complete = publish_and_crash(round);
    ASSERT_NO_FATAL_FAILURE(expect_only_kept_records()) << round;
  }
}

TEST_F(TrashCrashTest, a_crash_during_a_replacement_leaves_no_offsets_to_the_new_topic) {
  for (const bool uses_trash : {false, true}) {
    bool is_complete = false;
    for (uint64_t round = 0; !is_complete; ++round) {
      record_replacement(uses_trash);
      is_complete = publish_and_crash(round);
      for (int32_t i = 0; i < kPartitions; ++i) ASSERT_EQ(find("t", i)->offsets()->log_end, Offset(0)) << round;
      fill();
    }
  }
}

TEST_F(TrashCrashTest, a_new_topic_takes_no_records_while_the_checkpoints_have_the_offsets_of_the_old_one) {
  for (const int variant : {0, 1, 2, 3}) {
    SCOPED_TRACE(variant);
    const bool is_down = variant >= 2;
    if (is_down) stop_cleanly();
    record_replacement(variant % 2 == 0);
    machine_.fs.fail_opens("/data/log-start-offset-checkpoint.");
    is_down ? start() : publish();
    EXPECT_EQ(find("t"), nullptr);
    EXPECT_NE(find("other"), nullptr);

    machine_.fs.fail_opens("");
    scheduler_.run_for(std::chrono::seconds(2));
    ASSERT_NE(find("t"), nullptr);
    append("t", {"new"});
    stop_uncleanly();
    machine_.fs.restart();
    start();
    EXPECT_EQ(read("t"), Values{"new"});
    EXPECT_EQ(find("other")->offsets()->log_start, Offset(1));
    fill();
  }
}

TEST_F(TrashCrashTest, no_failed_disk_call_of_a_deletion_or_an_undeletion_changes_the_records) {
  bool is_complete = false;
  for (uint64_t call = 0; !is_complete; ++call) {
    machine_.fs.fail_call(call);
    record_deletion();
    publish();
    record_undeletion();
    publish();
    is_complete = !machine_.fs.flush_directory("/data");
    scheduler_.run_for(std::chrono::minutes(2));
    publish();
    ASSERT_NO_FATAL_FAILURE(expect_only_kept_records()) << call;
    ASSERT_LT(call, 1000U);
  }
}

TEST_F(TrashCrashTest, a_log_that_cannot_move_to_the_trash_waits_with_its_offsets) {
  for (const bool restarts : {false, true}) {
    stop_cleanly();
    record_deletion();
    machine_.fs.fail_opens("/data/t-0");
    start();
    record_undeletion();
    publish();
    EXPECT_EQ(find("t"), nullptr);
    machine_.fs.fail_opens("");
    if (restarts) {
      stop_uncleanly();
      start();
    }
    scheduler_.run_for(std::chrono::seconds(2));
    ASSERT_NO_FATAL_FAILURE(expect_only_kept_records()) << restarts;
  }
}

TEST_F(TrashCrashTest, an_undeleted_topic_does_not_get_the_log_of_an_earlier_one) {
  record_replacement(false);
  restart_without_opening();
  record_deletion();
  publish();
  record_undeletion();
  publish();
  EXPECT_EQ(find("t")->offsets()->log_end, Offset(0));
}

TEST_F(TrashCrashTest, an_unreadable_log_is_not_taken_for_that_of_a_later_topic) {
  stop_cleanly();
  record_replacement(true);
  machine_.fs.fail_opens("/data/t-0");
  start();
  record_deletion();
  publish();
  machine_.fs.fail_opens("");
  record_undeletion();
  publish();
  EXPECT_EQ(find("t")->offsets()->log_end, Offset(0));
}

TEST_F(TrashCrashTest, an_undeletion_under_another_name_waits_for_an_unreadable_log) {
  stop_cleanly();
  const Uuid deleted = id_;
  record_replacement(true);
  id_ = deleted;
  record_undeletion("u");
  machine_.fs.fail_opens("/data/t-0");
  start();
  ASSERT_EQ(find("u"), nullptr);
  machine_.fs.fail_opens("");
  scheduler_.run_for(std::chrono::seconds(3));
  ASSERT_NE(find("u"), nullptr);
  EXPECT_EQ(find("u")->offsets()->log_start, Offset(1));
  EXPECT_EQ(find("u")->offsets()->log_end, Offset(2));
  EXPECT_EQ(find("t")->offsets()->log_end, Offset(0));
}

TEST_F(TrashCrashTest, a_log_that_opens_late_gets_the_current_defaults) {
  restart_without_opening();
  record(metadata::ConfigRecord{.resource_type = 4, .resource = "", .name = "message.max.bytes", .value = "100"});
  publish();
  EXPECT_FALSE(find("t")->append(make_batch({std::string(200, 'x')}), Acks::leader));
}

TEST_F(TrashCrashTest, an_unopened_replica_that_leaves_and_returns_has_no_deleted_records) {
  restart_without_opening();
  for (const BrokerId broker : {kOther, kSelf}) {
    record(metadata::PartitionChangeRecord{.topic = id_, .index = PartitionIndex(0), .state = led_by(broker)});
    publish();
  }
  EXPECT_EQ(find("t")->offsets()->log_end, Offset(0));
}

TEST_F(TrashCrashTest, a_stray_of_the_longest_topic_name_has_a_valid_file_name) {
  record(metadata::RemoveTopicRecord{.id = create(std::string(249, 'x'), 1)});
  stop_cleanly();
  start();
  const std::string stray = *directories().rbegin();
  EXPECT_TRUE(stray.ends_with("x-0-stray"));
  EXPECT_LE(stray.size(), 255U);
}

TEST_F(TrashCrashTest, a_deletion_of_records_that_the_trash_misses_is_not_confirmed) {
  const std::shared_ptr<Partition> last = find("t", kPartitions - 1);
  std::optional<bool> is_confirmed;
  at_progress_ = [&] {
    ASSERT_TRUE(last->delete_records(Offset(2)));
    manager_->keep_log_starts([&](const Status& kept) { is_confirmed = kept && last->delete_records(Offset(2)); });
  };
  record_deletion();
  publish();
  scheduler_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(is_confirmed, false);
}

TEST_F(TrashCrashTest, a_log_that_a_user_removes_after_a_failed_undeletion_starts_over) {
  record_deletion();
  publish();
  record_undeletion();
  machine_.fs.fail_opens("/data/log-start-offset-checkpoint.");
  publish();
  ASSERT_EQ(find("t"), nullptr);
  for (const std::string& name : directories()) {
    if (!name.ends_with("-trash")) continue;
    ASSERT_TRUE(machine_.fs.remove_all("/data/" + name));
  }
  machine_.fs.fail_opens("");
  manager_->keep_log_starts([](const Status&) {});
  scheduler_.run_for(std::chrono::milliseconds(1));
  publish();
  append("t", {"new"});
  stop_uncleanly();
  machine_.fs.restart();
  start();
  EXPECT_EQ(read("t"), Values{"new"});
}

}  // namespace
}  // namespace millrace::replication
