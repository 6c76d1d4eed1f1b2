#include "broker/backup/backup_test_support.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/protocol/record_batch.h"

namespace millrace::backup {

namespace {

TEST_F(BackupTest, slow_partitions_share_one_pack_and_idle_ones_cost_nothing) {
  pass(seconds(5));
  for (int32_t i = 0; i < 8; ++i) produce(1, i);
  pass(seconds(3));
  const size_t points = keys_with("/points/").size();
  pass(seconds(24));
  EXPECT_EQ(keys_with("/packs/").size(), 1U);
  EXPECT_EQ(keys_with("/points/").size(), points + 2);
}

TEST_F(BackupTest, an_idle_cluster_runs_few_rounds_but_backs_up_the_next_record_at_once) {
  trickle(1);
  int rounds = 0;
  before_step_ = [&](Step step) { rounds += step == Step::prepare ? 1 : 0; };
  pass(seconds(24));
  EXPECT_LE(rounds, 6);
  for (int pause = 3; pause < 6; ++pause) {
    pass(seconds(pause));
    const size_t packs = keys_with("/packs/").size();
    append("plain", {value_at(pause - 2)});
    pass(std::chrono::milliseconds(1100));
    EXPECT_EQ(keys_with("/packs/").size(), packs + 1);
  }
}

TEST_F(BackupTest, commits_wait_while_the_ends_are_noted) {
  create(std::string(metadata::kTransactionsTopic), 1);
  publish_all();
  gates_ = {
      std::make_shared<transactions::CommitGate>(PartitionIndex{0}, find("plain")->leader_epoch(), machine_.clock, 1)};
  trickle(5);
  EXPECT_EQ(state().last_consistent, 0);
  EXPECT_THAT(state().problem, HasSubstr("lacks some of its markers"));

  gates_[0]->end(transactions::CommitGate::kRecovered);
  Step last = Step::prepare;
  std::set<Step> sent_in;
  before_step_ = [&](Step step) {
    if ((last = step) != Step::cut_offsets) return;
    gates_[0]->pass([&](TimePoint began) {
      sent_in.insert(last);
      gates_[0]->end(began);
    });
  };
  trickle(2);
  EXPECT_EQ(sent_in, std::set{Step::release});
  EXPECT_EQ(state().last_consistent, state().last);
  EXPECT_EQ(state().problem, "");
}

// A group could otherwise commit the offset of a record that has arrived between the two steps.
TEST_F(BackupTest, the_ends_of_group_offsets_are_noted_before_those_of_records) {
  std::vector<Step> cuts;
  before_step_ = [&](Step step) {
    if (step == Step::cut_offsets || step == Step::cut_records) cuts.push_back(step);
  };
  trickle(1);
  ASSERT_GE(cuts.size(), 2U);
  EXPECT_EQ(cuts[0], Step::cut_offsets);
  EXPECT_EQ(cuts[1], Step::cut_records);
}

// When the leader of `_schemas` has noted its ends, a slower broker can still take in a record with a new schema.
TEST_F(BackupTest, a_point_has_the_schemas_that_are_registered_while_the_ends_are_noted) {
  create("_schemas", 1);
  publish_all();
  trickle(1);
  Timestamp time = 0;
  after_step_ = [&](Step step) {
    if (step != Step::cut_records || time != 0) return;
    time = machine_.clock.wall_ms();
    append("_schemas", {value_at(0)});
    append("plain", {value_at(2)});
  };
  trickle(1);
  ASSERT_EQ(restore("_schemas", "schemas", time) + restore("plain", "records", time), "");
  EXPECT_EQ(all_of("schemas"), values(0, 1));
  EXPECT_EQ(all_of("records"), values(0, 2));
}

TEST_F(BackupTest, a_restore_avoids_the_point_during_which_the_first_schema_was_registered) {
  trickle(1);
  Timestamp time = 0;
  before_step_ = [&](Step step) {
    if (step != Step::cut_records || time != 0) return;
    time = machine_.clock.wall_ms();
    create("_schemas", 1);
    publish_all();
  };
  trickle(1);
  ASSERT_EQ(restore("plain", "records", time), "");
  EXPECT_EQ(all_of("records"), values(0, 1));
}

TEST_F(BackupTest, an_election_during_a_round_makes_its_point_inconsistent) {
  before_step_ = [this](Step step) {
    if (step == Step::cut_records) elect("plain");
  };
  trickle(3);
  EXPECT_THAT(restore("plain", "copy"), HasSubstr("only inconsistent"));
}

TEST_F(BackupTest, a_client_that_keeps_creating_topics_does_not_spoil_every_round) {
  bool is_held = false;
  int holds = 0, created = 0;
  hold_topics_ = [&](Duration time) {
    is_held = time > Duration::zero();
    holds += is_held ? 1 : 0;
  };
  restart_broker();
  trickle(2);
  EXPECT_EQ(holds, 0);
  before_step_ = [&](Step step) {
    EXPECT_FALSE(is_held && step == Step::upload);
    if (step != Step::prepare || is_held) return;
    create("new" + std::to_string(created++), 1);
    publish_all();
  };
  const Timestamp began = machine_.clock.wall_ms();
  trickle(5);
  EXPECT_GT(created, 1);
  EXPECT_GT(state().last_consistent, began + 3000);
  EXPECT_EQ(state().problem, "");
}

TEST_F(BackupTest, records_that_are_deleted_during_a_round_are_in_its_point) {
  trickle(1);
  Timestamp time = 0;
  before_step_ = [&](Step step) {
    if (step != Step::cut_records || time != 0) return;
    time = machine_.clock.wall_ms();
    EXPECT_TRUE(find("plain")->delete_records(kNoOffset));
  };
  trickle(1);
  ASSERT_EQ(restore("plain", "before", time) + restore("plain", "after"), "");
  EXPECT_EQ(all_of("before"), values(0, 2));
  EXPECT_EQ(find("after")->offsets()->log_start, Offset{2});
}

TEST_F(BackupTest, an_outage_is_reported_and_its_records_follow) {
  trickle(2);
  bucket_.faults.outage = true;
  trickle(20);
  EXPECT_THAT(state().problem, HasSubstr("unavailable"));
  bucket_.faults.outage = false;
  restart_broker();
  pass(seconds(10));
  ASSERT_EQ(state().problem + restore("plain", "copy"), "");
  EXPECT_EQ(all_of("copy"), values(0, 22));
}

TEST_F(BackupTest, a_long_stop_does_not_expire_all_points_at_once) {
  static_values_["millrace.backup.retention.ms"] = "160000";
  pass(seconds(120));
  const std::vector<Timestamp> anchors = state().anchors;
  stop_backups();
  pass(minutes(10));
  restart_broker();
  trickle(3);
  EXPECT_EQ(state().anchors.front(), anchors.at(1));
}

TEST_F(BackupTest, a_cluster_with_another_name_neither_deletes_nor_continues_the_backup) {
  upload(10);
  const metadata::BackupState original = state();
  static_values_.insert({{"millrace.backup.name", "copy"}, {"millrace.backup.retention.ms", "60000"}});
  static_values_["millrace.backup.enable"] = "false";
  upload(10);
  pass(minutes(2));
  static_values_["millrace.backup.enable"] = "true";
  pass(seconds(30));
  EXPECT_NE(state().id, original.id);
  EXPECT_EQ(run(Action::verify, {.source = original.name, .time_ms = original.last}), "");
}

TEST_F(BackupTest, compaction_waits_for_the_archive) {
  trickle(12);
  EXPECT_EQ(find("plain")->offsets_of_log()->replicated_to, Offset{9});
}

TEST_F(BackupTest, a_deleted_key_leaves_the_backup_of_a_small_compacted_topic_in_time) {
  constexpr seconds kLag{160}, kRetention{1280};
  static_values_["millrace.backup.retention.ms"] = "1280000";
  configure("plain", "cleanup.policy", "compact");
  configure("plain", "max.compaction.lag.ms", "160000");
  publish_all();
  const auto put = [&](const std::string& key, std::optional<BytesView> value) {
    protocol::RecordBatchBuilder batch;
    batch.add(machine_.clock.wall_ms(), as_bytes(key), value);
    ASSERT_TRUE(find("plain")->append(batch.build(), replication::Acks::all));
  };
  const std::string secret = "an address";
  const auto copies = [&] {
    return std::count_if(bucket_.objects.begin(), bucket_.objects.end(),
                         [&](const auto& each) { return each.second.text().find(secret) != std::string_view::npos; });
  };
  put("customer", as_bytes(secret));
  for (int i = 0; i < 12; ++i) put(std::to_string(i), as_bytes(value_at(i)));
  pass(seconds(3));
  ASSERT_EQ(copies(), 1);
  put("customer", std::nullopt);
  pass(kLag + kRetention);
  EXPECT_EQ(copies(), 0);
  EXPECT_EQ(verify(machine_.clock.wall_ms() - kRetention / std::chrono::milliseconds(1)), "");
  EXPECT_EQ(verify(), "");

  const uint64_t uploaded = backup_metrics_.uploaded_bytes.value();
  pass(minutes(1));
  EXPECT_EQ(backup_metrics_.uploaded_bytes.value(), uploaded);
}

TEST_F(BackupTest, a_verification_finds_damage_and_has_it_repaired) {
  trickle(12);
  for (const std::string& part : {std::string("/packs/"), tiering::hex_of(plain_)}) {
    ASSERT_EQ(verify(), "");
    for (const std::string& key : keys_with(part)) {
      Bytes& object = bucket_.objects[key];
      object.mutable_data()[object.size() - 1] ^= std::byte{1};
    }
    EXPECT_THAT(verify(), HasSubstr("partition 0 of topic plain"));
    pass(seconds(3));
  }
  EXPECT_EQ(verify(), "");
}

// The time of the oldest point decides which objects are deleted.
TEST(RestorePoint, is_corrupt_if_it_has_another_time_than_its_key) {
  const Bytes bytes = *encode_point({.time = 9});
  ASSERT_TRUE(decode_point(bytes, 9));
  const std::string body = *tiering::decode_section<std::string>(bytes.view(), {9});
  const Result<PointPointer> point = decode_point(tiering::encode_section(body, {5}), 5);
  ASSERT_FALSE(point);
  EXPECT_EQ(point.error().code, Errc::corrupt);
}

TEST_F(BackupTest, the_oldest_point_stays_whole_while_objects_expire) {
  static_values_["millrace.backup.retention.ms"] = "16000";
  configure("plain", "segment.ms", "2000");
  for (const char* topic : {"t", "plain"}) configure(topic, "retention.bytes", "3000");
  publish_all();
  for (int i = 0; i < 30; ++i) {
    produce(5);
    for (int j = 0; j < 9; ++j) append("plain", {value_at(j)});
    trickle(2);
    ASSERT_EQ(verify(state().anchors.front()), "") << i;
  }
  delete_topic("t");
  delete_topic("plain");
  ASSERT_TRUE(change({metadata::PurgeTopic{topic_}}));
  pass(minutes(2));
  EXPECT_THAT(keys_with("/tiers/"), ::testing::IsEmpty());
  EXPECT_THAT(keys_with("/packs/"), ::testing::IsEmpty());
  EXPECT_TRUE(tiers_of(builder_.current()).retired.empty());

  static_values_["millrace.backup.enable"] = "false";
  pass(seconds(30));
  EXPECT_THAT(keys_with("backups/"), ::testing::IsEmpty());
  EXPECT_FALSE(has_backup(builder_.current()));
}

// The source of a mirror chooses the ID, so the earlier topic may be another team's.
TEST(EarlierCopies, a_copy_does_not_inherit_the_backup_of_a_topic_with_its_id_and_another_name) {
  const Uuid id = Uuid::from_random(1, 2);
  const auto image_with = [&](const std::string& name, bool is_copy) {
    metadata::ImageBuilder builder;
    const auto apply = [&](const metadata::MetadataRecord& record) {
      EXPECT_TRUE(builder.apply_encoded(Offset{0}, metadata::encode(record).view()));
    };
    apply(metadata::TopicRecord{.id = id, .name = name});
    if (is_copy)
      apply(metadata::ConfigRecord{static_cast<int8_t>(metadata::ConfigResourceType::topic), name,
                                   std::string(metadata::kCopyId), id.to_string() + "/" + id.to_string()});
    return builder.image();
  };
  PartitionBackups partitions{{{id, PartitionIndex{0}}, {}}};
  drop_earlier_copies(*image_with("shop.x", true), *image_with("shop.x", true), partitions);
  EXPECT_EQ(partitions.size(), 1U);
  drop_earlier_copies(*image_with("billing.pay", false), *image_with("shop.x", true), partitions);
  EXPECT_TRUE(partitions.empty());
}

}  // namespace

}  // namespace millrace::backup
