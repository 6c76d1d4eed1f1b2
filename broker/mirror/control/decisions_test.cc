// The pure decisions of a mirror about groups and gaps.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/mirror/control/tasks.h"
#include "broker/mirror/copy/group_offsets.h"

namespace millrace::mirror {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

SourceGroup::Commit commit_at(int64_t offset) { return {Offset{offset}, LeaderEpoch{3}, "own"}; }

TEST(CopiedCommits, a_group_that_is_ahead_of_the_copy_gets_its_end_and_then_its_own_commits) {
  SourceGroup::Position position{commit_at(200)};
  position.copied = choose_commit(position, Offset{5});
  EXPECT_EQ(position.copied, (SourceGroup::Commit{Offset{5}, kNoLeaderEpoch, ""}));
  position.at_source = commit_at(300);
  EXPECT_EQ(choose_commit(position, Offset{199}), std::nullopt);
  EXPECT_EQ(choose_commit(position, Offset{250}), commit_at(200));
  EXPECT_EQ(choose_commit(position, Offset{300}), commit_at(300));
}

TEST(CopiedCommits, a_share_group_keeps_the_progress_that_it_has_made_here) {
  MirroredTopic entry;
  const coordinator::ShareHead own{.end = Offset{20}, .start = Offset{10}};
  const coordinator::ShareHead copied{Offset{10}, Offset{10}, 0, coordinator::ShareHead::copied_epochs()};
  EXPECT_EQ(share_copy_of({}, Offset{0}, entry), ShareCopy::replaces);
  EXPECT_EQ(share_copy_of(copied, Offset{5}, entry), ShareCopy::replaces);
  EXPECT_EQ(share_copy_of(own, Offset{5}, entry), ShareCopy::same);
  EXPECT_EQ(share_copy_of(own, Offset{15}, entry), ShareCopy::replaces);
  const coordinator::ShareHead idle{.end = Offset{10}, .start = Offset{10}};
  EXPECT_EQ(share_copy_of(idle, Offset{10}, entry), ShareCopy::same);
  entry.told_at = Offset{1};
  EXPECT_EQ(share_copy_of(idle, Offset{10}, entry), ShareCopy::marks);
  EXPECT_EQ(share_copy_of(own, Offset{10}, entry), ShareCopy::same);
  EXPECT_EQ(share_copy_of(copied, Offset{10}, entry), ShareCopy::same);
  EXPECT_EQ(share_copy_of(own, Offset{5}, entry), ShareCopy::differs);
  entry.stage = Stage::promoted;
  EXPECT_EQ(share_copy_of(own, Offset{15}, entry), ShareCopy::same);
  EXPECT_EQ(share_copy_of(copied, Offset{15}, entry), ShareCopy::replaces);
}

std::vector<std::string> changes(const ConfigValues& here, const ConfigValues& seen, const ConfigValues& source,
                                 bool is_partly_promoted) {
  std::vector<std::string> words;
  for (const metadata::ConfigChange& one : group_config_changes(here, seen, source, is_partly_promoted))
    words.push_back(one.name + "=" + one.value.value_or("none"));
  return words;
}

TEST(GroupConfigs, the_keys_of_the_source_follow_it_and_others_stay) {
  EXPECT_THAT(changes({{"a", "1"}, {"b", "1"}, {"c", "1"}}, {{"b", "1"}}, {{"a", "2"}, {"d", "1"}}, false),
              ElementsAre("a=2", "d=1", "b=none"));
}

TEST(GroupConfigs, after_the_first_promotion_only_changes_follow) {
  EXPECT_THAT(changes({{"a", "2"}}, {{"a", "1"}, {"b", "1"}}, {{"a", "1"}, {"b", "1"}}, true), IsEmpty());
  EXPECT_THAT(changes({{"a", "2"}}, {}, {{"a", "1"}}, true), IsEmpty());
  EXPECT_THAT(changes({{"a", "2"}}, {{"a", "1"}}, {{"a", "3"}, {"b", "1"}}, true), ElementsAre("a=3", "b=1"));
}

TEST(Gaps, a_leader_changes_only_the_value_that_it_has_seen) {
  const PartitionIndex second{1};
  const MirroredTopic entry = with_gaps({}, {{second, {LeaderEpoch{1}, Offset{0}, Offset{50}}}});
  EXPECT_THAT(entry.ends, ElementsAre(Offset{0}, Offset{50}));
  EXPECT_EQ(with_gaps(entry, {{second, {LeaderEpoch{1}, Offset{40}, Offset{0}}}}), entry);
  EXPECT_THAT(with_gaps(entry, {{second, {LeaderEpoch{1}, Offset{50}, Offset{0}}}}).ends, IsEmpty());
}

}  // namespace
}  // namespace millrace::mirror
