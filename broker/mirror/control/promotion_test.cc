#include "broker/mirror/control/promotion.h"

#include <gmock/gmock.h>

#include "broker/metadata/image/features.h"
#include "broker/metadata/image/recovery.h"
#include "broker/mirror/control/control_test_support.h"
#include "broker/protocol/messages/describe_configs.h"
#include "broker/protocol/messages/list_offsets.h"

namespace millrace::mirror {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The copy t has one partition, which has all 100 records of the source.
class PromotionDecisions : public ControlTest {
 protected:
  using Message = MirroredTopic::Message;
  static constexpr PartitionIndex kFirst{0};
  static constexpr Timestamp kNowMs = 50'000;

  PromotionDecisions() {
    create("t", id_, 1);
    put(entry_);
    report() = {.leader_epoch = LeaderEpoch{7},
                .role = metadata::MirrorRole::copy,
                .log_start = Offset{0},
                .high_watermark = Offset{100},
                .last_stable = Offset{100},
                .log_end = Offset{100},
                .inherited_end = Offset{100},
                .is_checked = true,
                .source_start = Offset{0},
                .source_end = Offset{100},
                .incomplete_ms = 0};
  }

  PartitionReport& report() { return survey_.topics[id_][kFirst]; }
  Result<PromotionChoice> choose(Stage stage, bool is_forced) {
    entry_.stage = stage;
    put(entry_);
    request_.force = is_forced;
    response_ = {};
    return choose_promoted(*context_.image(), watch_, request_, selection_of(request_).value(), response_);
  }
  std::string why(const Ends* ends) {
    return why_behind(*context_.image(), watch_, view_, {id_, kFirst}, survey_.find(id_, kFirst), ends);
  }
  Result<TopicStep> planned(Timestamp switch_until_ms) {
    return promoting_as_planned(*context_.image(), entry_, survey_, switch_until_ms, kNowMs);
  }
  std::vector<std::string> losses() { return losses_of(watch_, entry_, kFirst, survey_.find(id_, kFirst), ends_); }

  MirroredTopic entry_{.id = id_, .name = "t", .mirror = "m"};
  Survey survey_;
  SourceView view_;
  Ends ends_{{id_, {Offset{100}}}};
  Request request_;
  Response response_;
};

TEST_F(PromotionDecisions, only_copies_are_promoted) {
  EXPECT_EQ(choose(Stage::copying, false).value().topics.size(), 1U);
  EXPECT_THAT(response_.obstacles, IsEmpty());
  EXPECT_THAT(choose(Stage::promoted, true).value().topics, IsEmpty());
  EXPECT_THAT(choose(Stage::receiving, true).value().topics, IsEmpty());
  record(metadata::RemoveTopicRecord{.id = id_});
  EXPECT_THAT(choose(Stage::copying, true).value().topics, IsEmpty());
  EXPECT_THAT(response_.warnings, ElementsAre(HasSubstr("its copy was deleted")));
}

TEST_F(PromotionDecisions, force_passes_the_saving_of_records_but_not_their_truncation) {
  const auto is_refused = ElementsAre(HasSubstr("are being truncated"));
  ASSERT_TRUE(choose(Stage::saving, false));
  EXPECT_THAT(response_.obstacles, is_refused);
  EXPECT_EQ(choose(Stage::saving, true).value().topics.size(), 1U);
  EXPECT_THAT(response_.obstacles, IsEmpty());
  ASSERT_TRUE(choose(Stage::truncating, true));
  EXPECT_THAT(response_.obstacles, is_refused);
}

TEST_F(PromotionDecisions, only_force_makes_a_read_only_source_writable) {
  EXPECT_THAT(choose(Stage::read_only, false).value().read_only, IsEmpty());
  EXPECT_THAT(response_.obstacles, ElementsAre(HasSubstr("is read-only")));
  const PromotionChoice choice = choose(Stage::read_only, true).value();
  EXPECT_THAT(choice.topics, IsEmpty());
  ASSERT_EQ(choice.read_only.size(), 1U);
  EXPECT_FALSE(choice.read_only.front().next);
}

TEST_F(PromotionDecisions, a_selected_topic_that_is_not_copied_stops_a_planned_promotion) {
  watch_.skipped["u"] = "it is too large";
  const auto names_it = ElementsAre("Topic u is not copied: it is too large.");
  ASSERT_TRUE(choose(Stage::copying, false));
  EXPECT_THAT(response_.obstacles, names_it);
  ASSERT_TRUE(choose(Stage::copying, true));
  EXPECT_THAT(response_.obstacles, IsEmpty());
  EXPECT_THAT(response_.warnings, names_it);
  request_.topic_names = {"t"};
  ASSERT_TRUE(choose(Stage::copying, false));
  EXPECT_THAT(response_.obstacles, IsEmpty());
}

TEST_F(PromotionDecisions, a_selection_of_unknown_topics_is_an_error) {
  request_.topic_names = {"u"};
  const Result<PromotionChoice> choice = choose(Stage::copying, false);
  ASSERT_FALSE(choice);
  EXPECT_EQ(choice.error().code, Errc::invalid_config);
}

TEST_F(PromotionDecisions, a_partition_must_be_reported_compared_and_without_a_problem) {
  EXPECT_EQ(why(&ends_), "");
  report().is_checked = false;
  EXPECT_EQ(why(&ends_), "it has not been compared with the source yet");
  report().problem = "it has diverged";
  EXPECT_EQ(why(&ends_), "it has diverged");
  survey_.topics.clear();
  EXPECT_EQ(why(&ends_), "its leader has not reported");
}

TEST_F(PromotionDecisions, a_partition_with_gaps_waits_for_the_check_of_its_keys) {
  record(metadata::FeatureRecord{std::string(metadata::kVersionFeature), metadata::kCheckedCopiesLevel});
  entry_.ends = {Offset{50}};
  put(entry_);
  EXPECT_EQ(why(&ends_), kKeysUnchecked);
}

TEST_F(PromotionDecisions, producers_are_paused_only_for_a_copy_that_is_close) {
  report().source_end = Offset{200};
  report().incomplete_ms = 5'000;
  EXPECT_EQ(why(nullptr), "");
  report().incomplete_ms = 6'000;
  EXPECT_EQ(why(nullptr), "it lags by 6 s");
}

TEST_F(PromotionDecisions, the_committed_records_must_be_exactly_those_of_the_source) {
  report().high_watermark = Offset{99};
  EXPECT_THAT(why(&ends_), HasSubstr("up to offset 99, and the source ends at 100"));
  report().high_watermark = Offset{100};
  report().log_end = Offset{101};
  EXPECT_NE(why(&ends_), "");
  report().log_end = Offset{100};
  report().source_start = Offset{1};
  EXPECT_EQ(why(&ends_), "it has records that the source has deleted");
}

TEST_F(PromotionDecisions, a_partition_that_the_source_lacks_is_ready_only_while_it_is_empty) {
  view_.topics["t"] = {};
  report().is_checked = false;
  report().problem = "the source lacks this partition";
  EXPECT_EQ(why(&ends_), report().problem);
  report().log_end = Offset{0};
  EXPECT_EQ(why(&ends_), "");
}

TEST_F(PromotionDecisions, a_planned_promotion_holds_only_in_the_epochs_that_were_checked) {
  const TopicStep step = planned(0).value();
  EXPECT_EQ(step.expected, entry_);
  EXPECT_EQ(step.next,
            (MirroredTopic{.id = id_, .name = "t", .mirror = "m", .stage = Stage::promoted, .promoted_ms = kNowMs}));
  EXPECT_EQ(step.expected_epochs.at(kFirst), LeaderEpoch{7});
  survey_.topics.clear();
  EXPECT_EQ(planned(0).value().expected_epochs.at(kFirst), kNoLeaderEpoch);
}

TEST_F(PromotionDecisions, a_switch_commits_only_while_its_own_refusal_of_writes_is_stored) {
  entry_.message = Message::refuse_writes;
  entry_.switch_until_ms = 60'000;
  const MirroredTopic next = planned(60'000).value().next.value();
  EXPECT_EQ(next.message, Message::follow);
  EXPECT_TRUE(next.is_followed);
  EXPECT_FALSE(planned(59'000));
  entry_.message = Message::accept_writes;
  EXPECT_FALSE(planned(60'000));
}

TEST_F(PromotionDecisions, a_source_that_will_not_follow_is_made_writable_again) {
  entry_.stage = Stage::saving;
  entry_.message = Message::refuse_writes;
  entry_.ends = {Offset{50}};
  entry_.cuts[kFirst] = Offset{60};
  const MirroredTopic next = promoting(entry_, kNowMs, true, Message::none).next.value();
  EXPECT_EQ(next.message, Message::accept_writes);
  EXPECT_TRUE(next.was_forced);
  EXPECT_THAT(next.ends, IsEmpty());
  EXPECT_THAT(next.cuts, IsEmpty());
}

TEST_F(PromotionDecisions, a_forced_promotion_names_what_is_lost) {
  EXPECT_THAT(losses(), IsEmpty());
  ends_[id_] = {Offset{110}};
  report().halt = Halt::lost_tombstone;
  report().open_producer = ProducerId{4};
  EXPECT_THAT(losses(), ElementsAre("Partition t-0 lacks offsets 100 to 109.", HasSubstr("may have keys"),
                                    "The open transaction of producer 4 in t-0 is aborted."));
  report().source_end = Offset{120};
  report().halt = Halt::none;
  entry_.ends = {Offset{50}};
  EXPECT_THAT(losses(), ElementsAre(HasSubstr("100 to 119"), HasSubstr("may have keys"), HasSubstr("is aborted")));
  survey_.topics.clear();
  EXPECT_THAT(losses(), ElementsAre(HasSubstr("has no leader")));
}

TEST_F(PromotionDecisions, groups_that_would_skip_or_repeat_records_are_named) {
  const std::vector<GroupHere> here{{"at-end", false, id_, {{kFirst, {Offset{100}}}}},
                                    {"beyond", true, id_, {{kFirst, {Offset{101}}}}}};
  EXPECT_THAT(groups_beyond_ends(here, survey_), ElementsAre("beyond"));

  const SourceGroup::Commit early{Offset{5}, kNoLeaderEpoch, ""}, last{Offset{9}, kNoLeaderEpoch, ""};
  watch_.groups["copied"].positions[{id_, kFirst}] = {.at_source = last, .copied = last};
  watch_.groups["earlier"].positions[{id_, kFirst}] = {.at_source = last, .copied = early};
  watch_.groups["elsewhere"].positions[{Uuid::from_random(3, 4), kFirst}] = {.at_source = last};
  watch_.groups["never"].positions[{id_, kFirst}] = {.at_source = last};
  for (auto& each : watch_.groups) each.second.is_selected = true;
  watch_.groups["left-out"].positions[{id_, kFirst}] = {.at_source = last};
  EXPECT_THAT(groups_behind_source(watch_, {id_}), ElementsAre("earlier", "never"));
}

TEST_F(PromotionDecisions, the_ends_are_stored_once_a_promoted_leader_has_committed_them) {
  record(metadata::ConfigRecord{2, "t", std::string(metadata::kFirstEpoch), "7"});
  const auto ends = [this] { return inherited_ends(*context_.image()->find_topic(id_), survey_); };
  EXPECT_FALSE(ends());
  report().role = metadata::MirrorRole::none;
  EXPECT_EQ(ends(), ends_.at(id_));
  report().high_watermark = Offset{99};
  EXPECT_FALSE(ends());
  report().high_watermark = Offset{100};
  report().leader_epoch = LeaderEpoch{6};
  EXPECT_FALSE(ends());
}

// The source is not Millrace, and has one record more than the copy. Only the copy has a second, empty partition.
class PlannedPromotion : public PromotionDecisions {
 protected:
  PlannedPromotion() {
    constexpr LeaderEpoch kEpoch{30};
    const metadata::PartitionImage led{
        .leader = kLeader, .leader_epoch = kEpoch, .replicas = {kLeader}, .isr = {kLeader}};
    record(metadata::PartitionChangeRecord{id_, kFirst, led});
    record(metadata::PartitionRecord{id_, kFirst.next(), led});
    report().leader_epoch = kEpoch;
    PartitionReport& empty = survey_.topics[id_][kFirst.next()] = report();
    empty.high_watermark = empty.last_stable = empty.log_end = empty.source_end = Offset{0};
    show_at_source("t", id_);
    server_.serve<protocol::DescribeConfigsRequest>([](const auto&) { return protocol::DescribeConfigsResponse(); });
    server_.serve<protocol::ListOffsetsRequest>([this](const auto& request) { return list_ends(request); });
    context_.config.static_values = &static_values_;
    context_.call_broker = [this](BrokerId, Step, const Bytes&, Duration, const auto& done) {
      done(metadata::encode_value(SurveyResponse{survey_.topics, {}}));
    };
    context_.change_metadata = [this](const metadata::ChangeMirrors& command, const auto& done) {
      if (const auto* const stepped = std::get_if<metadata::StepTopics>(&command.change)) {
        for (const TopicStep& step : stepped->steps) put(step.next.value());
      }
      if (const auto* const set = std::get_if<metadata::SetMirror>(&command.change); set != nullptr && set->next)
        record(metadata::MirrorRecord{set->name, std::make_shared<const Mirror>(*set->next)});
      done(ok());
    };
    request_.topic_names = {"t"};
  }

  // The source gets the second partition after its first answer.
  protocol::ListOffsetsResponse list_ends(const protocol::ListOffsetsRequest& request) {
    protocol::ListOffsetsResponse response;
    response.topics.emplace_back().name = "t";
    for (const auto& asked : request.topics.at(0).partitions) {
      auto& told = response.topics.back().partitions.emplace_back();
      told.partition_index = asked.partition_index;
      told.offset = asked.partition_index == 0 ? source_end_ : 0;
    }
    at_source_.topics.front().partitions.resize(2);
    at_source_.topics.front().partitions.back().partition_index = 1;
    return response;
  }

  ConfigValues static_values_;
  int64_t source_end_ = 101;
};

TEST_F(PlannedPromotion, it_waits_for_the_last_record_even_if_the_source_gets_a_partition_meanwhile) {
  const Response response = run(promote(watch_, request_)).value();
  EXPECT_THAT(response.obstacles, ElementsAre(HasSubstr("up to offset 100, and the source ends at 101")));
  EXPECT_EQ(find_mirrored(*context_.image(), id_)->stage, Stage::copying);
}

TEST_F(PlannedPromotion, a_forced_one_leaves_out_a_copy_that_is_deleted_meanwhile) {
  server_.serve<protocol::ListOffsetsRequest>([this](const auto& request) {
    if (context_.image()->find_topic(id_) != nullptr) record(metadata::RemoveTopicRecord{.id = id_});
    return list_ends(request);
  });
  request_.force = true;
  EXPECT_THAT(run(promote(watch_, request_)).value().warnings, testing::Contains(HasSubstr("t is left out")));
}

TEST_F(PlannedPromotion, a_full_one_names_a_copy_that_has_appeared_meanwhile) {
  server_.serve<protocol::ListOffsetsRequest>([this](const auto& request) {
    const MirroredTopic late{.id = Uuid::from_random(8, 9), .name = "late", .mirror = "m"};
    if (context_.image()->find_topic(late.id) == nullptr) create(late.name, late.id, 1);
    put(late);
    return list_ends(request);
  });
  request_.topic_names.clear();
  request_.force = true;
  EXPECT_THAT(run(promote(watch_, request_)).value().warnings, testing::Contains(HasSubstr("late has appeared")));
}

TEST_F(PlannedPromotion, it_outdates_earlier_requests_for_the_settings_of_topics_and_of_groups) {
  source_end_ = 100;
  at_source_.topics.front().partitions.emplace_back().partition_index = 1;
  copy_access();
  EXPECT_THAT(run(promote(watch_, request_)).value().promoted, ElementsAre("t"));
  EXPECT_EQ(watch_.final_config_readings, 2U);
}

// The driver reads settings, and a promotion may begin its own reading before the source has answered.
class LateSettings : public PlannedPromotion {
 protected:
  void answer_with(const std::string& key, const std::string& value, metadata::ConfigSource origin) {
    server_.serve<protocol::DescribeConfigsRequest>([this, key, value, origin](const auto& request) {
      if (is_overtaken_) ++watch_.final_config_readings;
      protocol::DescribeConfigsResponse response;
      response.results.emplace_back().resource_name = request.resources.at(0).resource_name;
      auto& setting = response.results.back().configs.emplace_back();
      setting.name = key;
      setting.value = value;
      setting.config_source = static_cast<int8_t>(origin);
      return response;
    });
  }

  bool is_overtaken_ = true;
  int changes_ = 0;
};

TEST_F(LateSettings, those_of_a_topic_are_dropped) {
  answer_with("retention.ms", "3600000", metadata::ConfigSource::topic);
  context_.change_metadata = [this](const metadata::ChangeMirrors&, const auto& done) {
    ++changes_;
    done(Status(Errc::conflict));
  };
  const SourceView view = run(source_.view(std::nullopt)).value();
  EXPECT_FALSE(run(follow_topics(watch_, source_, view, true)));
  EXPECT_EQ(changes_, 0);
  is_overtaken_ = false;
  EXPECT_TRUE(run(follow_topics(watch_, source_, view, true)));
  EXPECT_EQ(changes_, 1);
}

TEST_F(LateSettings, those_of_a_group_are_dropped) {
  answer_with("errors.deadletterqueue.copy.record.enable", "true", metadata::ConfigSource::group);
  context_.alter_configs = [this](const metadata::AlterConfigs&, const auto& done) {
    ++changes_;
    done(metadata::AlterConfigsReply());
  };
  watch_.groups["jobs"].is_share = true;
  EXPECT_TRUE(run(follow_group_configs(watch_, source_)));
  EXPECT_EQ(changes_, 0);
  EXPECT_THAT(watch_.group_configs, IsEmpty());
  is_overtaken_ = false;
  EXPECT_TRUE(run(follow_group_configs(watch_, source_)));
  EXPECT_EQ(changes_, 1);
}

// The copy is complete. The source has a permission for t, and the trash has another topic with that name.
class PromotionBesideTrash : public PlannedPromotion {
 protected:
  PromotionBesideTrash() {
    source_end_ = 100;
    at_source_.topics.front().partitions.emplace_back().partition_index = 1;
    copy_access();
    acls_at_source_ = {{.name = "t", .principal = "User:ann", .host = "*"}};
    record(metadata::TrashRecord{trashed_, metadata::TrashedTopic{.id = trashed_, .name = "t"}});
  }

  Response attempt() { return run(promote(watch_, request_)).value(); }

  const Uuid trashed_ = Uuid::from_random(8, 9);
};

TEST_F(PromotionBesideTrash, it_waits_for_the_purge) {
  EXPECT_THAT(attempt().obstacles, ElementsAre(HasSubstr("`millrace topic purge`")));
  EXPECT_EQ(find_mirrored(*context_.image(), id_)->stage, Stage::copying);
  record(metadata::TrashRecord{trashed_, std::nullopt});
  EXPECT_THAT(attempt().promoted, ElementsAre("t"));
}

TEST_F(PromotionBesideTrash, it_goes_on_once_the_permission_is_granted_here) {
  EXPECT_THAT(attempt().obstacles, ElementsAre(HasSubstr("would lose their access")));
  record(metadata::AclRecord{acls_at_source_.front(), true});
  EXPECT_THAT(attempt().promoted, ElementsAre("t"));
}

TEST_F(PromotionBesideTrash, it_can_be_forced) {
  EXPECT_THAT(attempt().obstacles, ElementsAre(HasSubstr("would lose their access")));
  request_.force = true;
  EXPECT_THAT(attempt().promoted, ElementsAre("t"));
}

TEST_F(PromotionBesideTrash, a_millrace_source_is_not_made_read_only_in_vain) {
  auto& feature = server_.versions.finalized_features.emplace_back();
  feature.name = metadata::kVersionFeature;
  feature.max_version_level = metadata::kMirrorsLevel;
  server_.serve<Request>([](const Request& request) {
    EXPECT_TRUE(request.hand_overs.empty());
    return Response();
  });
  request_.waits = true;
  EXPECT_THAT(attempt().obstacles, ElementsAre(HasSubstr("`millrace topic purge`")));
  EXPECT_TRUE(watch_.source_has_mirrors);
  EXPECT_EQ(find_mirrored(*context_.image(), id_)->message, Message::none);
}

}  // namespace
}  // namespace millrace::mirror
