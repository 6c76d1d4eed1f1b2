// Flushes that cover many partitions: through the journal, and of the whole volume at a shutdown.
#include "broker/metadata/image/features.h"
#include "broker/replication/manager/partition_manager_test_support.h"

namespace millrace::replication {
namespace {

using testing::PartitionManagerTest;

class WholeSimVolume final : public io::Volume {
 public:
  WholeSimVolume(io::sim::SimFileSystem& fs, int& flushes_left) : fs_(fs), flushes_left_(flushes_left) {}
  bool contains(const std::string& path) const override { return !path.starts_with("/data/elsewhere"); }
  Status flush() override {
    if (flushes_left_-- == 0) return Errc::io;
    for (const std::string& path : fs_.files()) {
      if (!contains(path)) continue;
      TRY(fs_.open(path, io::OpenMode::read_write).value()->flush());
      TRY(fs_.flush_directory(io::parent_path(path)));
    }
    return ok();
  }

 private:
  io::sim::SimFileSystem& fs_;
  int& flushes_left_;
};

class SharedFlushesTest : public PartitionManagerTest {
 protected:
  SharedFlushesTest() {
    static_values_["millrace.journal.bytes"] = "20000";
    open_volume_ = [this](const std::string&) {
      return std::make_unique<WholeSimVolume>(machine_.fs, volume_flushes_left_);
    };
  }
  void set_level(int16_t level) {
    record(metadata::FeatureRecord{.name = std::string(metadata::kVersionFeature), .level = level});
    publish();
  }
  Uuid create_flushed(const std::string& topic, int32_t partitions) {
    set_level(metadata::kJournalLevel);
    const Uuid id = create(topic, partitions);
    configure(topic, "flush.messages", "1");
    return id;
  }
  // Writes each value to all partitions, and expects its acknowledgement.
  void write_everywhere(const Values& values) {
    for (const std::string& value : values) {
      const auto all = manager_->all();
      std::vector<Appended> appended;
      appended.reserve(all.size());
      for (const auto& partition : all)
        appended.push_back(partition->append(make_batch(Values{value}), Acks::all).value());
      scheduler_.run_for(std::chrono::milliseconds(1));
      machine_.flusher.run_due();
      auto next = appended.begin();
      for (const auto& partition : all) ASSERT_TRUE(partition->is_acknowledged(*next++).value());
    }
  }
  void cut_power() {
    machine_.fs.die_at_call(0);
    for (const auto& partition : manager_->all()) partition->abandon();  // The flusher outlives them in this test.
    stop_uncleanly();
    machine_.fs.lose_power();
  }
  void expect_ends(int64_t end) {
    for (const auto& partition : manager_->all()) ASSERT_EQ(partition->offsets()->log_end, Offset(end));
  }

  int volume_flushes_left_ = 2;
};

TEST_F(SharedFlushesTest, one_flush_makes_all_partitions_durable) {
  create_flushed("t", 20);
  write_everywhere(Values(31, "v"));
  EXPECT_EQ(metrics_.journal_flushes.value(), 30U) << "all but the first record, which creates files";
  cut_power();
  start();
  expect_ends(31);
  write_everywhere({"a", "b"});
  stop_cleanly();
  for (const std::string& file : machine_.fs.files()) EXPECT_EQ(file.find("journal"), std::string::npos) << file;
}

TEST_F(SharedFlushesTest, the_journal_waits_for_its_feature_level) {
  create_flushed("t", 1);
  set_level(metadata::kJournalLevel - 1);
  write_everywhere({"a", "b"});
  EXPECT_EQ(metrics_.journal_flushes.value(), 0U);
  set_level(metadata::kJournalLevel);
  write_everywhere({"c", "d"});
  EXPECT_EQ(metrics_.journal_flushes.value(), 1U);
}

TEST_F(SharedFlushesTest, a_new_topic_gets_no_records_of_a_deleted_one) {
  const Uuid id = create_flushed("t", 1);
  write_everywhere({"a", "b", "c"});
  remove(id);
  create_flushed("t", 1);
  write_everywhere({"x"});
  cut_power();
  start();
  machine_.flusher.run_due();
  EXPECT_EQ(read("t"), Values{"x"});
}

TEST_F(SharedFlushesTest, a_log_that_cannot_be_written_gets_its_records_at_a_later_start) {
  create_flushed("bad", 10);
  create_flushed("good", 1);
  write_everywhere({"a", "b", "c"});
  cut_power();
  machine_.fs.fail_opens("/data/bad");
  start();
  EXPECT_EQ(find("bad"), nullptr);
  machine_.flusher.run_due();
  EXPECT_EQ(read("good"), (Values{"a", "b", "c"}));
  cut_power();
  machine_.fs.fail_opens("");
  start();
  EXPECT_EQ(manager_->all().size(), 11U);
  expect_ends(3);
}

TEST_F(SharedFlushesTest, a_log_on_a_file_system_that_is_not_mounted_gets_its_records_at_a_later_start) {
  create_flushed("t", 1);
  write_everywhere({"a", "b", "c"});
  cut_power();
  ASSERT_TRUE(machine_.fs.rename("/data/t-0", "/data/away"));
  ASSERT_TRUE(machine_.fs.open("/data/t-0", io::OpenMode::create));  // like a dangling link, it is no directory
  start();
  EXPECT_TRUE(machine_.fs.exists("/data/.millrace_journal.0").value());
  stop_uncleanly();
  ASSERT_TRUE(machine_.fs.remove("/data/t-0"));
  ASSERT_TRUE(machine_.fs.rename("/data/away", "/data/t-0"));
  start();
  EXPECT_EQ(find("t")->offsets()->log_end, Offset(3));
}

TEST_F(SharedFlushesTest, a_log_opens_once_its_dangling_link_is_removed) {
  create_flushed("t", 1);
  write_everywhere({"a", "b"});
  cut_power();
  ASSERT_TRUE(machine_.fs.remove_all("/data/t-0"));
  ASSERT_TRUE(machine_.fs.open("/data/t-0", io::OpenMode::create));
  start();
  EXPECT_EQ(find("t"), nullptr);
  ASSERT_TRUE(machine_.fs.remove("/data/t-0"));
  publish();
  EXPECT_NE(find("t"), nullptr);
}

TEST_F(SharedFlushesTest, a_shutdown_flushes_journaled_logs_together_too) {
  static_values_["millrace.journal.bytes"] = "1000000";
  stop_cleanly();
  start();
  create_flushed("t", 256);
  write_everywhere({"a", "b"});
  const uint64_t before = metrics_.flushes.value();
  machine_.flusher.stop();
  stop_cleanly();
  EXPECT_EQ(metrics_.flushes.value(), before);
  machine_.fs.lose_power();
  start();
  expect_ends(2);
}

TEST_F(SharedFlushesTest, a_shutdown_with_many_logs_flushes_the_volume) {
  const Uuid id = create("t", 256);
  create("elsewhere", 10);
  write_everywhere({"a"});
  ASSERT_TRUE(machine_.flusher.flush_now(*find("t")));
  const LeaderEpoch epoch = find("t")->epoch_at(Offset(0));
  metadata::PartitionImage next = testing::led_by(kSelf);
  next.leader_epoch = epoch.next();
  record(metadata::PartitionChangeRecord{.topic = id, .index = PartitionIndex(0), .state = next});
  publish();
  write_everywhere({"b"});
  stop_cleanly();
  EXPECT_EQ(metrics_.flushes.value(), 11U);
  machine_.fs.lose_power();
  start();
  EXPECT_TRUE(dir_->was_clean());
  expect_ends(2);
  EXPECT_EQ(find("t")->epoch_at(Offset(1)), epoch.next());
  for (const auto& partition : manager_->all()) ASSERT_EQ(partition->epoch_at(Offset(0)), epoch);
}

TEST_F(SharedFlushesTest, a_failed_flush_of_the_volume_makes_the_shutdown_unclean) {
  create("t", 256);
  write_everywhere({"a"});
  volume_flushes_left_ = 1;
  loop_->stop();
  EXPECT_FALSE(manager_->close());
  EXPECT_EQ(dir_->read_recovery_points()->at({"t", PartitionIndex(0)}), Offset(0));
  stop_uncleanly();
  start();
  EXPECT_FALSE(dir_->has_everything());
}

TEST_F(SharedFlushesTest, idle_logs_soon_need_no_journal) {
  create_flushed("t", 20);
  write_everywhere({"a", "b", "c"});
  scheduler_.run_for(std::chrono::seconds(25));
  machine_.flusher.run_due();
  cut_power();
  ASSERT_TRUE(machine_.fs.remove("/data/.millrace_journal.0"));
  start();
  expect_ends(3);
}

TEST_F(SharedFlushesTest, an_unreadable_journal_spares_other_topics) {
  const Uuid id = create_flushed("t", 1);
  write_everywhere({"a", "b"});
  create("plain", 1);
  cut_power();
  machine_.fs.fail_opens("/data/.millrace_journal");
  ASSERT_NO_FATAL_FAILURE(start());
  EXPECT_EQ(find("t"), nullptr);
  EXPECT_NE(find("plain"), nullptr);
  remove(id);
  create("t", 1);
  EXPECT_NE(find("t"), nullptr) << "a new topic of the same name";
}

}  // namespace
}  // namespace millrace::replication
