// What a new primary tells the old one.
#include <gmock/gmock.h>

#include "broker/metadata/image/features.h"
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

}  // namespace
}  // namespace millrace::mirror
