// What a new primary tells the old one, and what that one makes of it.
#include <gmock/gmock.h>

#include "broker/metadata/image/features.h"
#include "broker/metadata/image/recovery.h"
#include "broker/mirror/control/control_test_support.h"

namespace millrace::mirror {
namespace {

// Topic t was promoted and deleted before the source heard of it. The source acknowledges every message.
class FollowOfDeletedTopic : public ControlTest {
 protected:
  FollowOfDeletedTopic() {
    put({.id = id_,
         .name = "t",
         .mirror = "m",
         .source_id = id_,
         .stage = Stage::promoted,
         .message = MirroredTopic::Message::follow});
    show_at_source("t", id_);
    set_level(metadata::kMirrorsLevel);
    watch_.source_has_mirrors = true;
    server_.serve<Request>([this](const Request& request) {
      follows_ += request.hand_overs.size();
      return request.hand_overs.empty() ? listed_ : Response();
    });
    context_.change_metadata = [this](const metadata::ChangeMirrors& command, const auto& done) {
      for (const TopicStep& step : std::get<metadata::StepTopics>(command.change).steps) put(step.next.value());
      done(ok());
    };
  }

  void set_level(int16_t level) {
    server_.versions.finalized_features = {{std::string(metadata::kVersionFeature), level, level}};
  }
  void set_state_at_source(std::string_view state) {
    listed_.mirrors.resize(1);
    listed_.mirrors.front().topics.resize(1);
    listed_.mirrors.front().topics.front().name = "t";
    listed_.mirrors.front().topics.front().state = state;
  }
  // Returns the topic's problem.
  std::string tell() {
    const Status settled = run(settle_with_source(watch_, source_));
    EXPECT_TRUE(settled) << settled.error().to_string();
    return status_of(watch_, *context_.image(), false).topics.at(0).problem;
  }
  bool is_pending() const { return find_mirrored(*context_.image(), id_)->message != MirroredTopic::Message::none; }

  Response listed_;
  size_t follows_ = 0;
};

TEST_F(FollowOfDeletedTopic, a_status_has_a_bounded_part_of_the_topics_that_are_skipped) {
  for (int i = 0; i < 2000; ++i) watch_.skipped[std::to_string(i) + std::string(8000, 'x')] = std::string(8000, 'y');
  const Response::MirrorStatus status = status_of(watch_, *context_.image(), false);
  size_t bytes = 0;
  for (const auto& topic : status.topics) bytes += topic.name.size() + topic.problem.size();
  EXPECT_LT(bytes, 2U << 20);
  ASSERT_EQ(status.problems.size(), 1U);
  EXPECT_TRUE(status.problems.front().starts_with("2000 topics are skipped"));
}

TEST_F(FollowOfDeletedTopic, it_is_repeated_and_reported_until_an_old_source_is_upgraded) {
  EXPECT_THAT(tell(), ::testing::HasSubstr("may still accept writes"));
  set_level(metadata::kCheckedCopiesLevel);
  EXPECT_EQ(tell(), "");
  EXPECT_EQ(follows_, 2U);
  EXPECT_FALSE(is_pending());
}

TEST_F(FollowOfDeletedTopic, it_ends_when_the_source_has_a_copy) {
  for (const std::string_view state : {protocol::mirror_state::kPromoted, protocol::mirror_state::kReadOnly}) {
    set_state_at_source(state);
    tell();
    EXPECT_TRUE(is_pending()) << state;
  }
  set_state_at_source(protocol::mirror_state::kHalted);
  tell();
  EXPECT_FALSE(is_pending());
}

TEST_F(FollowOfDeletedTopic, it_ends_when_the_source_says_that_it_lacks_the_topic) {
  show_at_source("t", Uuid(), protocol::ErrorCode::topic_authorization_failed);
  tell();
  EXPECT_TRUE(is_pending());
  show_at_source("t", Uuid(), protocol::ErrorCode::unknown_topic_or_partition);
  tell();
  EXPECT_FALSE(is_pending());
}

TEST_F(FollowOfDeletedTopic, an_older_source_is_not_told_to_follow_a_copy_with_another_id) {
  MirroredTopic entry = *find_mirrored(*context_.image(), id_);
  entry.source_id = Uuid::from_random(3, 4);
  put(entry);
  EXPECT_FALSE(run(tell_source(watch_, source_, MirroredTopic::Message::follow)));
  EXPECT_EQ(follows_, 0U);
  listed_.knows_standby_topic_ids = true;
  EXPECT_TRUE(run(tell_source(watch_, source_, MirroredTopic::Message::follow)));
  EXPECT_EQ(follows_, 1U);
}

using TenantsCopyInPrimary = ControlTest;

TEST_F(TenantsCopyInPrimary, it_counts_as_skipped_once_the_standby_has_promoted_it) {
  const Mirror tenants{.name = "shop_old",
                       .properties = {{std::string(protocol::mirror_property::kTenantPrefixes), "t"}}};
  record(metadata::MirrorRecord{tenants.name, std::make_shared<const Mirror>(tenants)});
  create("t", id_, 1);
  put({.id = id_, .name = "t", .mirror = tenants.name, .source_id = Uuid::from_random(3, 4)});
  show_at_source("t", id_);
  watch_.source_has_mirrors = true;
  Response listed;
  auto& at_standby = listed.mirrors.emplace_back().topics.emplace_back();
  at_standby.name = "t";
  server_.serve<Request>([&](const Request&) { return listed; });
  const auto is_skipped = [&](std::string_view state) {
    at_standby.state = state;
    const SourceView view = run(source_.view(std::nullopt)).value();
    EXPECT_TRUE(run(follow_topics(watch_, source_, view, false)));
    return watch_.skipped.contains("t");
  };
  EXPECT_FALSE(is_skipped(protocol::mirror_state::kCopying));
  EXPECT_TRUE(is_skipped(protocol::mirror_state::kPromoted));
}

// This cluster has the topic t with three partitions. Its mirror "back" is of the standby, and m is of a third cluster.
class HandOverDecisions : public ControlTest {
 protected:
  using Message = MirroredTopic::Message;
  static constexpr Timestamp kNowMs = 50'000;

  HandOverDecisions() {
    create("t", id_, 3);
    record(metadata::MirrorRecord{"back",
                                  std::make_shared<const Mirror>(Mirror{.name = "back", .source_cluster = "standby"})});
    request_.cluster_id = "standby";
    request_.metadata_offset = 20;
    told_.topic_id = id_;
    told_.first_epoch = 100;
    told_.promoted_ms = 40'000;
  }

  Result<std::optional<TopicStep>> take(Message message) {
    told_.message = static_cast<int8_t>(message);
    return step_for(*context_.image(), request_, told_, kNowMs);
  }
  MirroredTopic after(Message message) { return take(message).value().value().next.value(); }
  bool ignores(Message message) {
    const auto step = take(message);
    return step && !*step;
  }
  bool refuses(Message message, Errc code) {
    const auto step = take(message);
    return !step && step.error().code == code;
  }

  Request request_;
  Request::TopicHandOver told_;
};

TEST_F(HandOverDecisions, a_topic_with_the_same_id_and_another_name_is_left_alone) {
  told_.name = "of-a-tenant";
  EXPECT_TRUE(ignores(Message::refuse_writes));
  EXPECT_TRUE(ignores(Message::follow));
}

TEST_F(HandOverDecisions, a_topic_is_read_only_until_the_same_standby_takes_that_back) {
  EXPECT_TRUE(ignores(Message::accept_writes));
  MirroredTopic entry = after(Message::refuse_writes);
  EXPECT_EQ(entry.stage, Stage::read_only);
  EXPECT_EQ(entry.told_at, Offset{20});
  entry.mirror = "back";
  put(entry);
  const TopicStep step = take(Message::accept_writes).value().value();
  EXPECT_EQ(step.expected, entry);
  EXPECT_FALSE(step.next);
}

TEST_F(HandOverDecisions, a_tenants_mirror_that_names_the_standby_gets_only_what_a_tenant_hands_over) {
  const auto define = [&](const std::string& name, const std::string& owner, bool is_of_tenant, bool is_paused) {
    Mirror mirror = *find_mirror(*context_.image(), "m");
    mirror.name = name;
    mirror.source_cluster = "standby";
    mirror.owner = owner;
    mirror.is_paused = is_paused;
    if (is_of_tenant) mirror.properties[std::string(protocol::mirror_property::kTenantPrefixes)] = "t";
    record(metadata::MirrorRecord{name, std::make_shared<const Mirror>(mirror)});
  };
  told_.message = static_cast<int8_t>(Message::accept_writes);
  request_.hand_overs = {told_};
  const auto chosen = [&] {
    Response response;
    return run(take_hand_over(context_, request_, "", response)).value();
  };
  define("a", "shop/a", true, false);
  define("back", "", false, false);
  EXPECT_EQ(chosen(), "back");
  request_.properties = {{std::string(protocol::mirror_property::kTenantPrefixes), "t"}};
  EXPECT_EQ(chosen(), "a");
  define("a", "", true, true);
  EXPECT_EQ(chosen(), "back");
}

TEST_F(HandOverDecisions, a_mirror_that_selects_some_of_the_topics_takes_all_of_them) {
  Mirror mirror{.name = "back", .source_cluster = "standby"};
  mirror.properties = {{"bootstrap.servers", "west:9092"}, {"topics.pattern", "t"}};
  record(metadata::MirrorRecord{"back", std::make_shared<const Mirror>(mirror)});
  told_.message = static_cast<int8_t>(Message::accept_writes);
  request_.hand_overs = {told_, told_};
  request_.hand_overs[1].topic_id = Uuid::from_random(7, 8);
  create("unselected", request_.hand_overs[1].topic_id, 1);
  Response response;
  EXPECT_EQ(run(take_hand_over(context_, request_, "", response)).value(), "back");
}

TEST_F(HandOverDecisions, a_delayed_message_is_refused_unless_it_is_follow) {
  put({.id = id_, .name = "t", .mirror = "back", .stage = Stage::read_only, .told_at = Offset{21}});
  EXPECT_TRUE(refuses(Message::accept_writes, Errc::conflict));
  EXPECT_TRUE(refuses(Message::refuse_writes, Errc::conflict));
  EXPECT_EQ(after(Message::follow).stage, Stage::saving);
}

TEST_F(HandOverDecisions, a_topic_with_another_primary_or_standby_does_not_change) {
  for (const Stage stage : {Stage::copying, Stage::read_only, Stage::saving, Stage::truncating, Stage::receiving}) {
    SCOPED_TRACE(static_cast<int>(stage));
    put({.id = id_, .name = "t", .mirror = "m", .stage = stage});
    EXPECT_TRUE(refuses(Message::refuse_writes, Errc::policy_violation));
    EXPECT_TRUE(ignores(Message::accept_writes));
    EXPECT_TRUE(ignores(Message::follow));
  }
}

TEST_F(HandOverDecisions, follow_cuts_each_partition_at_its_end_and_empties_unknown_ones) {
  told_.ends = {70, -5};
  const MirroredTopic entry = after(Message::follow);
  EXPECT_EQ(entry.stage, Stage::saving);
  EXPECT_THAT(entry.cuts,
              ::testing::ElementsAre(std::pair(PartitionIndex{0}, Offset{70}), std::pair(PartitionIndex{1}, Offset{0}),
                                     std::pair(PartitionIndex{2}, Offset{0})));
  EXPECT_TRUE(entry.cuts_by_epoch);
  EXPECT_EQ(entry.complete_ms, told_.promoted_ms);
  EXPECT_EQ(take(Message::follow).value().value().epoch_min, LeaderEpoch{100});
  told_.promoted_ms = kNowMs + 1;
  EXPECT_EQ(after(Message::follow).complete_ms, kNowMs);
}

TEST_F(HandOverDecisions, a_repeated_follow_cuts_neither_a_copy_nor_a_topic_that_was_promoted_since) {
  put({.id = id_, .name = "t", .mirror = "back"});
  EXPECT_TRUE(ignores(Message::follow));
  put({.id = id_, .name = "t", .mirror = "back", .stage = Stage::promoted});
  record(metadata::ConfigRecord{2, "t", std::string(metadata::kFirstEpoch), "100"});
  EXPECT_TRUE(ignores(Message::follow));
}

TEST_F(HandOverDecisions, a_topic_that_the_new_primary_has_deleted_becomes_a_copy_and_keeps_its_records) {
  told_.first_epoch = 0;
  EXPECT_EQ(after(Message::follow).stage, Stage::copying);
  EXPECT_TRUE(after(Message::follow).cuts.empty());
  put({.id = id_, .name = "t", .mirror = "back", .stage = Stage::promoted, .promoted_ms = told_.promoted_ms + 1});
  EXPECT_TRUE(ignores(Message::follow));
}

TEST_F(HandOverDecisions, a_message_that_is_owed_to_a_third_cluster_is_not_dropped_silently) {
  put({.id = id_, .name = "t", .mirror = "m", .stage = Stage::promoted, .message = Message::follow});
  EXPECT_TRUE(refuses(Message::refuse_writes, Errc::policy_violation));
  const auto has_note = ::testing::ElementsAre(::testing::HasSubstr("mirror m was not told"));
  EXPECT_THAT(after(Message::follow).notes, has_note);
  told_.first_epoch = 0;
  EXPECT_THAT(after(Message::follow).notes, has_note);
}

TEST_F(HandOverDecisions, unknown_messages_and_unknown_or_internal_topics_change_nothing) {
  EXPECT_TRUE(refuses(Message::none, Errc::invalid_argument));
  told_.topic_id = Uuid::from_random(3, 4);
  EXPECT_TRUE(ignores(Message::follow));
  create("__consumer_offsets", told_.topic_id, 1);
  EXPECT_TRUE(ignores(Message::follow));
}

}  // namespace
}  // namespace millrace::mirror
