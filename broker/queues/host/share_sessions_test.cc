#include "broker/queues/host/share_sessions.h"

#include <gtest/gtest.h>

namespace millrace::queues {

namespace {

using protocol::ErrorCode;
using Partitions = std::vector<TopicIdPartition>;

TopicIdPartition partition(size_t index) { return {Uuid(), PartitionIndex(static_cast<int32_t>(index))}; }

class ShareSessionsTest : public testing::Test {
 protected:
  ShareSessions::Step step(int32_t epoch, const Partitions& named = {}, const Partitions& forgotten = {}) {
    return sessions_.advance("g", "m", epoch, named, forgotten, true);
  }

  ShareSessions sessions_{1};
};

TEST_F(ShareSessionsTest, only_the_next_epoch_continues_a_session) {
  EXPECT_EQ(step(1).error, ErrorCode::share_session_not_found);
  step(0, {partition(0), partition(1)});
  for (const int32_t epoch : {2, -2, INT32_MAX}) EXPECT_EQ(step(epoch).error, ErrorCode::invalid_share_session_epoch);
  EXPECT_EQ(step(1, {partition(2)}, {partition(0)}).partitions, (Partitions{partition(2), partition(1)}));
  EXPECT_NE(step(-1).ended, nullptr);
  EXPECT_EQ(step(-1).error, ErrorCode::share_session_not_found);
}

TEST_F(ShareSessionsTest, the_late_close_of_an_old_connection_spares_the_new_session) {
  const SessionPointer old = step(0).session;
  EXPECT_EQ(step(0).ended, old);
  EXPECT_FALSE(sessions_.end(*old));
  EXPECT_EQ(step(1).error, ErrorCode::none);
}

TEST_F(ShareSessionsTest, sessions_and_their_partitions_are_limited) {
  Partitions all;
  for (size_t i = 0; i < ShareSessions::kPartitionsMax; ++i) all.push_back(partition(i));
  EXPECT_EQ(step(0, all).error, ErrorCode::none);
  EXPECT_EQ(step(1, {partition(all.size())}).error, ErrorCode::share_session_limit_reached);
  EXPECT_EQ(step(1, {partition(0)}).error, ErrorCode::none);
  EXPECT_EQ(sessions_.advance("g", "other", 0, {}, {}, true).error, ErrorCode::share_session_limit_reached);
}

TEST(ShareSessionLimits, groups_that_compete_for_sessions_end_with_equal_shares) {
  ShareSessions sessions(5);
  const auto open = [&](const std::string& group, int member) {
    return sessions.advance(group, std::to_string(member), 0, {}, {}, true);
  };
  for (int member = 0; member < 5; ++member) ASSERT_EQ(open("large", member).error, ErrorCode::none);
  for (int member = 0; member < 2; ++member) {
    const ShareSessions::Step step = open("small", member);
    ASSERT_EQ(step.error, ErrorCode::none);
    EXPECT_EQ(step.evicted->group, "large");
    EXPECT_TRUE(step.evicted->has_ended);
  }
  EXPECT_EQ(open("small", 2).error, ErrorCode::share_session_limit_reached);
  EXPECT_EQ(open("large", 0).error, ErrorCode::share_session_limit_reached);
  EXPECT_EQ(sessions.size(), 5u);
}

TEST(ShareSessionLimits, one_group_cannot_keep_all_partitions) {
  ShareSessions sessions(100);
  Partitions all;
  for (size_t i = 0; i < ShareSessions::kPartitionsMax; ++i) all.push_back(partition(i));
  for (size_t member = 0; member < ShareSessions::kAllPartitionsMax / all.size(); ++member) {
    ASSERT_EQ(sessions.advance("large", std::to_string(member), 0, all, {}, false).error, ErrorCode::none);
  }
  const Partitions one{partition(0)};
  EXPECT_EQ(sessions.advance("large", "more", 0, one, {}, false).error, ErrorCode::share_session_limit_reached);
  EXPECT_EQ(sessions.advance("small", "m", 0, one, {}, false).error, ErrorCode::none);
}

}  // namespace

}  // namespace millrace::queues
