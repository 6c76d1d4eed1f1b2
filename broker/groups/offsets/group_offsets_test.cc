#include "broker/groups/coordinator/group_test_support.h"

namespace millrace::coordinator {
namespace {

using namespace std::chrono_literals;
using E = GroupErrc;

// A subscription as consumers send it: version 0, topics, no user data.
std::string subscription(const std::string& topic) {
  std::string bytes("\0\0\0\0\0\1\0", 7);
  bytes += static_cast<char>(topic.size());
  return bytes + topic + "\xff\xff\xff\xff";
}

TEST_F(GroupTest, offsets_without_a_generation_make_a_simple_group) {
  EXPECT_EQ(committed("t"), -1);
  EXPECT_EQ(commit("t", 42), E::none);
  EXPECT_EQ(committed("t"), 42);
  EXPECT_EQ(committed("u"), -1);
  EXPECT_EQ(list(), std::vector<std::string>{kG});
  EXPECT_EQ(describe().protocol_type, "");
  EXPECT_EQ(state(), "Empty");
  const CommittedOffset offset = fetch_all().topics.at(0).second.at(0).second;
  EXPECT_EQ(offset.leader_epoch, LeaderEpoch{3});
  EXPECT_EQ(offset.metadata, "note");
}

TEST_F(GroupTest, a_copied_offset_does_not_undo_the_commit_of_a_client) {
  const auto copy = [&](int64_t offset, Timestamp since, bool overtakes = false) {
    CommitCommand command;
    command.group = kG;
    command.items.push_back({"t", PartitionIndex{0}, Offset{offset}, kNoLeaderEpoch, "", {}, since, overtakes});
    EXPECT_EQ(commit(std::move(command)).at(0), E::none);
    return committed("t");
  };
  EXPECT_EQ(copy(50, 0), 50);
  EXPECT_EQ(copy(20, 0), 20) << "the group was rewound at the source";
  EXPECT_EQ(commit("t", 30), E::none);
  EXPECT_EQ(copy(25, 0, true), 30);
  EXPECT_EQ(copy(40, 0), 30);
  EXPECT_EQ(copy(40, 0, true), 40) << "the group has returned to the source";
  EXPECT_EQ(commit("t", 60), E::none);
  EXPECT_EQ(copy(60, 0, true), 60);
  EXPECT_EQ(copy(55, 0), 60);
  EXPECT_EQ(copy(60, kForEver), 60);
  EXPECT_EQ(copy(55, 0), 55) << "the source had taken over the client's commit";
  EXPECT_EQ(commit("t", 90), E::none);
  EXPECT_EQ(copy(45, kForEver), 45) << "the commit is from the time when this cluster was the primary";
}

TEST_F(GroupTest, a_commit_of_a_generation_needs_the_group) {
  EXPECT_EQ(commit("t", 1, "m", 1), E::illegal_generation);
  CommitCommand command;
  command.group = kG;
  command.generation = Generation{1};
  command.knows_group_not_found = true;
  command.items.push_back({"t", PartitionIndex{0}, Offset{1}, kNoLeaderEpoch, ""});
  EXPECT_EQ(commit(std::move(command)).at(0), E::group_id_not_found);
  EXPECT_EQ(commit("t", 1), E::none);
  EXPECT_EQ(commit("t", 1, "m", 1), E::unknown_member_id);
}

TEST_F(GroupTest, members_commit_in_their_generation_only) {
  auto a = stable(1)[0];
  EXPECT_EQ(commit("t", 5, a.member_id, 1), E::none);
  EXPECT_EQ(commit("t", 6, a.member_id, 2), E::illegal_generation);
  EXPECT_EQ(commit("t", 6, "nobody", 1), E::unknown_member_id);
  EXPECT_EQ(commit("t", 6), E::unknown_member_id) << "a live group takes none from outside";
  EXPECT_EQ(committed("t"), 5);
}

TEST_F(GroupTest, commits_wait_for_the_sync_phase_to_end_but_not_for_the_join_phase) {
  auto a = stable(1)[0];
  auto b = join({});
  EXPECT_EQ(commit("t", 5, a.member_id, 1), E::none) << "what it has read before it rejoins";
  auto again = now(join({.member_id = a.member_id}));
  EXPECT_EQ(commit("t", 6, a.member_id, 2), E::rebalance_in_progress);
}

TEST_F(GroupTest, a_commit_keeps_the_session) {
  auto a = stable(1)[0];
  for (int i = 0; i < 5; ++i) {
    advance(9s);
    EXPECT_EQ(commit("t", i, a.member_id, 1), E::none);
  }
}

TEST_F(GroupTest, too_long_a_note_is_refused_for_its_partition_alone) {
  CommitCommand command;
  command.group = kG;
  command.items.push_back({"t", PartitionIndex{0}, Offset{1}, kNoLeaderEpoch, std::string(4096, 'x')});
  command.items.push_back({"t", PartitionIndex{1}, Offset{1}, kNoLeaderEpoch, std::string(4097, 'x')});
  EXPECT_EQ(commit(std::move(command)), (std::vector{E::none, E::offset_metadata_too_large}));
}

TEST_F(GroupTest, a_commit_larger_than_a_batch_is_refused_whole) {
  log->bytes_max = 900'000;
  CommitCommand command;
  command.group = kG;
  for (int32_t i = 0; i < 300; ++i) {
    command.items.push_back({"t", PartitionIndex{i}, Offset{1}, kNoLeaderEpoch, std::string(4000, 'x')});
  }
  EXPECT_EQ(commit(std::move(command)).at(0), E::invalid_commit_offset_size);
  EXPECT_TRUE(fetch_all().topics.empty());
}

TEST_F(GroupTest, deleting_a_group_removes_its_offsets_however_many) {
  for (int32_t part = 0; part < 5; ++part) {
    CommitCommand command;
    command.group = kG;
    for (int32_t i = 0; i < 1000; ++i) {
      command.items.push_back({"t", PartitionIndex{part * 1000 + i}, Offset{1}, kNoLeaderEpoch, ""});
    }
    commit(std::move(command));
  }
  EXPECT_EQ(remove(), E::none);
  EXPECT_TRUE(fetch_all().topics.empty());
  EXPECT_EQ(remove(), E::group_id_not_found);
  restart();
  EXPECT_EQ(remove(), E::group_id_not_found);
}

TEST_F(GroupTest, what_was_committed_of_deleted_topics_goes_however_much) {
  for (const char* group : {"a", "b", kG}) {
    CommitCommand command;
    command.group = group;
    for (int32_t i = 0; i < 1500; ++i) {
      command.items.push_back({"t", PartitionIndex{i}, Offset{1}, kNoLeaderEpoch, ""});
    }
    command.items.push_back({"other", PartitionIndex{0}, Offset{1}, kNoLeaderEpoch, ""});
    commit(std::move(command));
  }
  groups->forget({{"t", {}}, {"unknown", {}}});
  for (const bool again : {false, true}) {
    if (again) restart();
    for (const char* group : {"a", "b", kG}) {
      ASSERT_EQ(fetch_all(group).topics.size(), 1u);
      EXPECT_EQ(fetch_all(group).topics[0].first, "other");
    }
  }
  EXPECT_EQ(commit("t", 5), E::none) << "of a new one of that name";
  EXPECT_EQ(committed("t"), 5);
}

TEST_F(GroupTest, what_was_committed_of_a_later_topic_of_the_name_stays) {
  const Uuid former = Uuid::from_random(7, 1), now_there = Uuid::from_random(7, 2);
  const auto commit_for = [&](const char* group, const Uuid& topic) {
    CommitCommand command;
    command.group = group;
    command.items.push_back({"t", PartitionIndex{0}, Offset{1}, kNoLeaderEpoch, "", topic});
    EXPECT_EQ(commit(std::move(command)).at(0), E::none);
  };
  commit_for("old", former);
  commit_for("both", former);
  commit_for("both", now_there);
  groups->forget({{"t", former}});
  for (const bool again : {false, true}) {
    if (again) restart();
    EXPECT_TRUE(fetch_all("old").topics.empty());
    EXPECT_EQ(fetch_all("both").topics.size(), 1u);
  }
}

TEST_F(GroupTest, a_step_of_forgetting_that_fails_is_tried_again) {
  commit("t", 5);
  log->bytes_max = 1;
  groups->forget({{"t", {}}});
  EXPECT_EQ(committed("t"), 5);
  log->bytes_max = SIZE_MAX;
  advance(10s);
  EXPECT_EQ(committed("t"), -1);
}

TEST_F(GroupTest, what_was_deleted_before_a_load_is_forgotten_with_it) {
  commit("t", 5);
  commit("u", 6);
  groups->begin_load(PartitionIndex{0});
  Groups replayed = log->replay(config);
  DeletedTopics gone = replayed.find_gone([](const std::string& topic, const Uuid&) { return topic == "u"; });
  ASSERT_EQ(gone.size(), 1u);
  groups->finish_load(PartitionIndex{0}, std::move(replayed), log->end(), log, std::move(gone));
  EXPECT_EQ(committed("t"), -1);
  EXPECT_EQ(committed("u"), 6);
}

class ExpiryTest : public GroupTest {
 protected:
  void SetUp() override {
    config.offsets_retention_ms = 3'600'000;
    config.retention_check_interval = 60s;
    GroupTest::SetUp();
  }
};

TEST_F(ExpiryTest, simple_groups_expire_by_commit_and_go_when_nothing_is_left) {
  commit("t", 1);
  advance(30min);
  commit("u", 1);
  advance(31min);
  EXPECT_EQ(committed("t"), -1);
  EXPECT_EQ(committed("u"), 1);
  advance(31min);
  EXPECT_TRUE(list().empty());
  EXPECT_EQ(metrics.offsets_expired.value(), 2u);
  EXPECT_EQ(metrics.groups_expired.value(), 1u);
  restart();
  EXPECT_TRUE(list().empty());
}

TEST_F(ExpiryTest, a_group_with_members_keeps_what_it_subscribes_to_and_counts_from_when_it_became_empty) {
  auto a = join({.protocols = {{"range", subscription("t")}}, .session = 1800s});
  advance(3s);
  auto member = settle({a})[0];
  commit("t", 1, member.member_id, 1);
  commit("u", 1, member.member_id, 1);
  for (int i = 0; i < 5; ++i) {
    advance(15min);
    heartbeat(member.member_id, 1);
  }
  EXPECT_EQ(committed("t"), 1);
  EXPECT_EQ(committed("u"), -1) << "nobody subscribes to it any more";
  leave(member.member_id);
  advance(59min);
  EXPECT_EQ(committed("t"), 1);
  advance(2min);
  EXPECT_EQ(committed("t"), -1);
  EXPECT_TRUE(list().empty());
}

TEST_F(ExpiryTest, a_group_whose_subscriptions_cannot_be_read_loses_nothing) {
  auto a = join({.protocols = {{"range", "?"}}, .session = 1800s});
  advance(3s);
  auto member = settle({a})[0];
  commit("u", 1, member.member_id, 1);
  for (int i = 0; i < 6; ++i) {
    advance(15min);
    heartbeat(member.member_id, 1);
  }
  EXPECT_EQ(committed("u"), 1);
}

TEST_F(ExpiryTest, a_commit_to_a_group_that_has_long_been_empty_gets_the_whole_retention) {
  const JoinReply member = stable(1).at(0);
  commit("t", 1, member.member_id, 1);
  leave(member.member_id);
  advance(59min);
  commit("u", 1);
  advance(59min);
  EXPECT_EQ(committed("t"), -1);
  EXPECT_EQ(committed("u"), 1);
  advance(3min);
  EXPECT_EQ(committed("u"), -1);
}

TEST_F(ExpiryTest, a_retention_given_with_the_commit_beats_the_configured_one) {
  CommitCommand command;
  command.group = kG;
  command.retention_ms = 120'000;
  command.items.push_back({"t", PartitionIndex{0}, Offset{1}, kNoLeaderEpoch, ""});
  commit(std::move(command));
  restart();
  advance(1min);
  EXPECT_EQ(committed("t"), 1);
  advance(2min);
  EXPECT_EQ(committed("t"), -1);
}

TEST_F(ExpiryTest, a_retention_for_ever_is_for_ever) {
  CommitCommand command;
  command.group = kG;
  command.retention_ms = INT64_MAX;
  command.items.push_back({"t", PartitionIndex{0}, Offset{1}, kNoLeaderEpoch, ""});
  commit(std::move(command));
  for (int i = 0; i < 3; ++i) {
    restart();
    advance(24h);
    EXPECT_EQ(committed("t"), 1);
  }
}

TEST_F(ExpiryTest, a_wall_clock_that_jumps_back_expires_nothing) {
  commit("t", 1);
  clock.set_wall_ms(1'000);
  advance(10min);
  EXPECT_EQ(committed("t"), 1);
}

struct DeleteOffsetsTest : GroupTest {
  std::vector<E> delete_offsets(std::vector<std::pair<std::string, PartitionIndex>> items) {
    std::optional<DeleteOffsetsReply> reply;
    groups->delete_offsets({kG, std::move(items)}, [&](DeleteOffsetsReply deleted) { reply = std::move(deleted); });
    return reply.value().items;
  }
};

TEST_F(DeleteOffsetsTest, more_offsets_are_deleted_than_fit_one_batch_of_records) {
  std::vector<std::pair<std::string, PartitionIndex>> all;
  for (int32_t from = 0; from < 5'000; from += 500) {
    CommitCommand command;
    command.group = kG;
    for (int32_t i = from; i < from + 500; ++i) {
      command.items.push_back({"t", PartitionIndex{i}, Offset{1}, kNoLeaderEpoch, ""});
      all.emplace_back("t", PartitionIndex{i});
    }
    commit(std::move(command));
  }
  EXPECT_EQ(delete_offsets(all), std::vector(all.size(), E::none));
  EXPECT_TRUE(fetch_all().topics.empty());
}

TEST_F(DeleteOffsetsTest, members_keep_the_offsets_of_their_topics_only) {
  auto joined = join({.protocols = {{"range", subscription("t")}}});
  advance(config.initial_rebalance_delay * 4);
  const JoinReply a = settle({joined}).at(0);
  for (const char* topic : {"t", "u"}) EXPECT_EQ(commit(topic, 5, a.member_id, 1), E::none);
  EXPECT_EQ(delete_offsets({{"t", PartitionIndex{0}}, {"u", PartitionIndex{0}}}),
            (std::vector{E::group_subscribed_to_topic, E::none}));
  EXPECT_EQ(committed("t"), 5);
  EXPECT_EQ(committed("u"), -1);
}

}  // namespace
}  // namespace millrace::coordinator
