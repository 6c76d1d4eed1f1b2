#include "broker/groups/consumer/consumer_test_support.h"

namespace millrace::coordinator {
namespace {

using namespace std::chrono_literals;
using E = GroupErrc;

TEST_F(ConsumersTest, an_older_epoch_commits_only_partitions_that_the_member_has_owned_since) {
  Client a{"a"}, b{"b"};
  beat(a);
  const Client early = a;
  converge({&a, &b});
  const auto commits = [&](const Client& client, int32_t index) {
    return commit(commit_by(client, at("t", index)))[0];
  };
  EXPECT_EQ(commits(early, 0), E::none);
  EXPECT_EQ(commits(early, 3), E::stale_member_epoch);
  quit(b);
  beat(a);
  restart();
  EXPECT_EQ(commits(early, 0), E::none);
  EXPECT_EQ(commits(early, 3), E::stale_member_epoch) << "another member had it in between";
  EXPECT_EQ(commits(a, 3), E::none);
  EXPECT_EQ(commits(b, 3), E::unknown_member_id);
  EXPECT_EQ(commits({.id = "a", .epoch = a.epoch.next()}, 0), E::stale_member_epoch);
  EXPECT_EQ(commit("t", 1, "a", a.epoch.value()), E::unsupported_version) << "before OffsetCommit 9";
  EXPECT_EQ(commit("t", 1), E::unknown_member_id);
  quit(a);
  EXPECT_EQ(commit("t", 1), E::none) << "tools may reset the offsets of an empty group";
}

TEST_F(ConsumersTest, a_transaction_that_names_a_member_is_checked_by_its_epoch) {
  Client a{"a"}, b{"b"};
  beat(a);
  const Client early = a;
  converge({&a, &b});
  const auto writes = [&](const Client& client, int32_t index, bool is_newest_version) {
    TransactionalCommitCommand command = in_transaction({});
    static_cast<CommitCommand&>(command) = commit_by(client, at("t", index));
    command.knows_group_not_found = is_newest_version;
    return write(command);
  };
  EXPECT_EQ(writes(early, 3, false), E::illegal_generation);
  EXPECT_EQ(writes(early, 3, true), E::stale_member_epoch);
  EXPECT_EQ(writes({.id = "x", .epoch = a.epoch}, 0, false), E::unknown_member_id);
  EXPECT_EQ(writes({.epoch = kNoGeneration}, 1, false), E::none);
  EXPECT_EQ(writes(early, 0, false), E::none);
  EXPECT_EQ(stable_offset("t"), std::nullopt);
  end(end_of(true));
  EXPECT_EQ(stable_offset("t"), 7);
}

TEST_F(ConsumersTest, a_member_fetches_offsets_with_its_current_epoch) {
  Client a{"a"};
  beat(a);
  const auto fetches = [&](const std::string& member, int32_t epoch) {
    const FetchOffsetsCommand command{.group = kG, .member_id = member, .member_epoch = Epoch{epoch}};
    return now(ask<FetchOffsetsReply>([&](auto done) { groups->fetch_offsets(command, done); })).error;
  };
  EXPECT_EQ(fetches("", -1), E::none);
  EXPECT_EQ(fetches("a", 2), E::none);
  EXPECT_EQ(fetches("a", 1), E::stale_member_epoch);
  EXPECT_EQ(fetches("x", 2), E::unknown_member_id);
}

TEST_F(ConsumersTest, offsets_of_subscribed_topics_stay_until_the_group_has_been_empty_for_the_retention) {
  config.offsets_retention_ms = 20'000;
  config.retention_check_interval = 1s;
  restart();
  for (const char* topic : {"t", "expires", "deleted"}) commit(topic, 5);
  Client a{"a", {}, "t"};
  beat(a);
  const DeleteOffsetsCommand command{kG, {{"t", PartitionIndex{0}}, {"deleted", PartitionIndex{0}}}};
  EXPECT_EQ(now(ask<DeleteOffsetsReply>([&](auto done) { groups->delete_offsets(command, done); })).items,
            (std::vector{E::group_subscribed_to_topic, E::none}));
  advance(30s);
  EXPECT_EQ(committed("expires"), -1);
  quit(a);
  restart();
  advance(19s);
  EXPECT_EQ(committed("t"), 5);
  advance(2s);
  EXPECT_TRUE(list().empty());
  EXPECT_EQ(log->replay_compacted(config).live_records(), 0u);
}

TEST_F(ConsumersTest, the_group_is_listed_by_type_and_state_and_can_be_deleted_once_it_is_empty) {
  config.retention_check_interval = 1s;
  restart();
  Client a{"a"};
  beat(a);
  advance(2s);
  EXPECT_EQ(list({{"stable"}, {"Consumer"}}).size(), 1u);
  EXPECT_TRUE(list({{}, {"classic"}}).empty());
  EXPECT_TRUE(list({{"Empty"}, {}}).empty());
  EXPECT_EQ(describe().error, E::group_id_not_found);
  commit(commit_by(a, at("t", 0)));
  EXPECT_EQ(remove(), E::non_empty_group);
  quit(a);
  EXPECT_EQ(remove(), E::none);
  EXPECT_EQ(consumers().error, E::group_id_not_found);
  EXPECT_EQ(log->replay(config).live_records(), 0u);
}

}  // namespace
}  // namespace millrace::coordinator
