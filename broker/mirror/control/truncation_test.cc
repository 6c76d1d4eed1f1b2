#include "broker/mirror/control/truncation.h"

#include <gmock/gmock.h>

#include "broker/metadata/image/tiers.h"
#include "broker/mirror/control/control_test_support.h"

namespace millrace::mirror {
namespace {

// Both partitions of the copy t have the offsets from 10 to 100.
class TruncationDecisions : public ControlTest {
 protected:
  static constexpr PartitionIndex kFirst{0}, kSecond{1};
  static constexpr Timestamp kSurveyedMs = 50'000;

  TruncationDecisions() {
    create("t", id_, 2);
    first() = second() = {.leader_epoch = LeaderEpoch{7},
                          .role = metadata::MirrorRole::copy,
                          .log_start = Offset{10},
                          .high_watermark = Offset{100},
                          .last_stable = Offset{100},
                          .log_end = Offset{100},
                          .inherited_end = Offset{0},
                          .is_checked = true};
  }

  PartitionReport& first() { return survey_.topics[id_][kFirst]; }
  PartitionReport& second() { return survey_.topics[id_][kSecond]; }
  void diverge_first() {
    first().halt = Halt::diverged;
    first().diverged_at = Offset{60};
    first().is_checked = false;
  }
  void tier_to(int64_t end) {
    const Uuid tier = Uuid::from_random(3, 4);
    record(metadata::ConfigRecord{2, "t", std::string(metadata::kTierId), tier.to_string()});
    metadata::RemoteLog log;
    log.id = {tier, kFirst};
    log.all.end = Offset{end};
    record(metadata::RemoteLogRecord{log});
  }
  void add_replica_out_of_sync() {
    record(metadata::PartitionChangeRecord{
        id_,
        kFirst,
        {.leader = kLeader, .leader_epoch = LeaderEpoch{7}, .replicas = {kLeader, BrokerId{2}}, .isr = {kLeader}}});
  }
  // As after `follow`.
  void cut_first_at(Offset cut) {
    entry_.stage = Stage::saving;
    entry_.cuts = {{kFirst, cut}};
    entry_.cuts_by_epoch = true;
    entry_.saved_in = Uuid::from_random(5, 6);
  }

  Result<std::optional<TopicStep>> start() {
    return start_of_truncation(*context_.image(), entry_, survey_, kSurveyedMs);
  }
  MirroredTopic started() { return start().value().value().next.value(); }
  TruncationPlan plan() { return plan_truncation(entry_, survey_).value(); }
  // Returns what the truncation waits for.
  std::string wait(bool can_copy = true) {
    const Result<TruncationPlan> planned = plan_truncation(entry_, survey_);
    const Status checked = planned ? check_truncation(*context_.image(), *planned, can_copy) : planned.error();
    if (checked) return "";
    EXPECT_EQ(checked.error().code, Errc::would_block);
    return checked.error().context;
  }

  MirroredTopic entry_{.id = id_, .name = "t", .mirror = "m"};
  Survey survey_;
};

TEST_F(TruncationDecisions, only_divergence_and_lost_tombstones_are_cut) {
  second().halt = Halt::refused;
  EXPECT_FALSE(start().value());
  diverge_first();
  entry_.cuts_by_epoch = true;  // from an earlier switch
  EXPECT_EQ(started().cuts, (Cuts{{kFirst, Offset{60}}}));
  EXPECT_EQ(started().stage, Stage::saving);
  EXPECT_FALSE(started().cuts_by_epoch);
  second().halt = Halt::lost_tombstone;
  EXPECT_EQ(started().cuts, (Cuts{{kFirst, Offset{60}}, {kSecond, kNoOffset}}));
}

TEST_F(TruncationDecisions, no_records_are_saved_once_the_id_has_passed_to_another_topic) {
  cut_first_at(Offset{60});
  create("t.diverged.1", entry_.saved_in, 2);
  put(entry_);
  survey_.topics[entry_.saved_in][kFirst] = {.log_start = Offset{0}, .high_watermark = Offset{0}, .log_end = Offset{0}};
  bool passes = false;
  int saves = 0;
  context_.call_broker = [&](BrokerId, Step step, const Bytes&, Duration, const auto& done) {
    if (step == Step::save) {
      ++saves;
      return done(metadata::encode_value(Offset{100}));
    }
    if (passes) {
      record(metadata::RemoveTopicRecord{.id = id_});
      create("of.another.team", id_, 2);
    }
    done(metadata::encode_value(ReadResponse()));
  };
  EXPECT_TRUE(run(continue_truncation(watch_, survey_)));
  EXPECT_EQ(saves, 1);
  passes = true;
  EXPECT_FALSE(run(continue_truncation(watch_, survey_)));
  EXPECT_EQ(saves, 1);
}

TEST_F(TruncationDecisions, only_a_topic_that_is_being_copied_is_cut) {
  diverge_first();
  for (const Stage stage : {Stage::promoted, Stage::read_only, Stage::saving, Stage::truncating, Stage::receiving}) {
    entry_.stage = stage;
    EXPECT_FALSE(start().value()) << static_cast<int>(stage);
  }
}

TEST_F(TruncationDecisions, a_tiered_topic_waits_until_all_other_partitions_are_compared) {
  diverge_first();
  second().is_checked = false;
  EXPECT_TRUE(start());
  tier_to(50);
  ASSERT_FALSE(start());
  EXPECT_EQ(start().error().code, Errc::timed_out);
  second().is_checked = true;
  EXPECT_TRUE(start());
}

// A partition in which the check of keys has found a deleted one stays compared.
TEST_F(TruncationDecisions, a_halted_partition_does_not_stand_in_for_one_that_is_not_compared) {
  tier_to(50);
  first().halt = Halt::lost_tombstone;
  EXPECT_TRUE(start());
  second().is_checked = false;
  EXPECT_FALSE(start());
}

TEST_F(TruncationDecisions, tombstones_are_needed_since_the_longest_lag_of_the_partitions_that_stay) {
  entry_.complete_ms = 1'000;
  first().halt = Halt::lost_tombstone;
  first().incomplete_ms = 40'000;
  EXPECT_EQ(started().complete_ms, 1'000);  // The other lag is unknown.
  second().incomplete_ms = 3'000;
  EXPECT_EQ(started().complete_ms, kSurveyedMs - 3'000);
  survey_.topics[id_].erase(kSecond);
  EXPECT_EQ(started().complete_ms, 1'000);
}

TEST_F(TruncationDecisions, the_records_above_a_cut_are_saved_in_the_epochs_of_their_reports) {
  cut_first_at(Offset{60});
  entry_.cuts[kSecond] = Offset{100};
  const TruncationPlan planned = plan();
  const Cuts cuts{{kFirst, Offset{60}}};
  EXPECT_EQ(planned.to_save, cuts);
  EXPECT_EQ(planned.diverged, cuts);
  EXPECT_EQ(planned.offsets, 40);
  EXPECT_EQ(planned.next.cuts, cuts);
  EXPECT_EQ(planned.next.stage, Stage::truncating);
  EXPECT_TRUE(planned.next.cuts_by_epoch);
  EXPECT_EQ(planned.step.expected, entry_);
  EXPECT_THAT(planned.step.expected_epochs,
              ::testing::ElementsAre(std::pair(kFirst, LeaderEpoch{7}), std::pair(kSecond, LeaderEpoch{7})));
}

TEST_F(TruncationDecisions, a_topic_without_records_above_its_cuts_is_copied_at_once) {
  cut_first_at(Offset{100});
  EXPECT_EQ(plan().next.stage, Stage::copying);
  EXPECT_TRUE(plan().to_save.empty());
}

TEST_F(TruncationDecisions, a_compacted_partition_is_saved_from_its_cut_and_copied_again) {
  cut_first_at(Offset{60});
  first().may_be_compacted = true;
  EXPECT_EQ(plan().to_save, entry_.cuts);
  EXPECT_EQ(plan().next.cuts, (Cuts{{kFirst, Offset{0}}}));
  EXPECT_FALSE(plan().next.cuts_by_epoch);
}

TEST_F(TruncationDecisions, a_partition_that_lacks_tombstones_is_emptied_and_its_groups_keep_their_offsets) {
  cut_first_at(kNoOffset);
  EXPECT_EQ(plan().next.cuts, (Cuts{{kFirst, Offset{0}}}));
  EXPECT_TRUE(plan().to_save.empty());
  EXPECT_TRUE(plan().diverged.empty());
  EXPECT_TRUE(is_saved(entry_, kFirst, survey_));
}

TEST_F(TruncationDecisions, nothing_is_planned_until_the_log_is_final_and_committed) {
  cut_first_at(Offset{60});
  first().high_watermark = Offset{99};
  EXPECT_EQ(wait(), "t-0 waits for enough in-sync replicas");
  first().role = metadata::MirrorRole::none;
  EXPECT_EQ(wait(), "t-0 waits for its leader");
  survey_.topics.clear();
  EXPECT_EQ(wait(), "t-0 waits for its leader");
}

TEST_F(TruncationDecisions, records_count_as_saved_once_they_are_committed_in_the_other_topic) {
  cut_first_at(Offset{60});
  EXPECT_FALSE(is_saved(entry_, kFirst, survey_));
  PartitionReport& saved = survey_.topics[entry_.saved_in][kFirst];
  saved.log_start = Offset{60};
  saved.high_watermark = Offset{99};
  saved.log_end = Offset{100};
  EXPECT_FALSE(is_saved(entry_, kFirst, survey_));
  saved.high_watermark = Offset{100};
  EXPECT_TRUE(is_saved(entry_, kFirst, survey_));
  saved.log_start = Offset{0};
  EXPECT_FALSE(is_saved(entry_, kFirst, survey_));
}

TEST_F(TruncationDecisions, what_must_be_copied_again_waits_for_the_source) {
  const std::string waiting = "topic t must be copied again, and waits until that is possible";
  cut_first_at(Offset{60});
  tier_to(60);
  EXPECT_EQ(wait(false), "");
  first().may_be_compacted = true;
  EXPECT_EQ(wait(false), waiting);
  first().may_be_compacted = false;
  tier_to(61);
  EXPECT_EQ(wait(false), waiting);
  EXPECT_EQ(wait(true), "");
}

TEST_F(TruncationDecisions, a_replica_may_be_missing_only_if_its_epochs_will_show_it_the_cut) {
  const std::string waiting = "t-0 waits until all its replicas are in sync";
  cut_first_at(Offset{60});
  add_replica_out_of_sync();
  EXPECT_EQ(wait(), "");
  entry_.cuts_by_epoch = false;
  EXPECT_EQ(wait(), waiting);
  entry_.cuts_by_epoch = true;
  tier_to(61);
  EXPECT_EQ(wait(), waiting);
}

TEST_F(TruncationDecisions, the_copy_continues_when_all_leaders_have_truncated) {
  entry_.stage = Stage::truncating;
  entry_.cuts = {{kFirst, Offset{60}}, {kSecond, Offset{70}}};
  first().is_cut = true;
  EXPECT_FALSE(end_of_truncation(entry_, survey_));
  second().is_cut = true;
  const TopicStep step = end_of_truncation(entry_, survey_).value();
  EXPECT_EQ(step.next, (MirroredTopic{.id = id_, .name = "t", .mirror = "m"}));
  EXPECT_EQ(step.expected_epochs.size(), 2U);
  survey_.topics[id_].erase(kSecond);
  EXPECT_FALSE(end_of_truncation(entry_, survey_));
}

}  // namespace
}  // namespace millrace::mirror
