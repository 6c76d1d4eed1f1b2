#include "broker/groups/share/share_test_support.h"
#include "broker/groups/share_lag.h"

namespace millrace::coordinator {
namespace {

TEST_F(ShareTest, only_the_last_owner_writes_and_only_in_sequence) {
  subscribe();
  Leader old = lead(0, 3);
  ASSERT_EQ(write(old, 10, {{0, "a"}}), Code::none);
  restart();
  const ShareStateCommand first = old.last;
  const size_t logged = log->records.size();
  EXPECT_EQ(access(first, Kind::write).error, Code::none);
  EXPECT_EQ(log->records.size(), logged);
  EXPECT_EQ(write(old, 10, {{0, "a"}, {1, ""}}), Code::none);
  EXPECT_EQ(log->records.size(), logged + 1);  // only the head
  EXPECT_EQ(access(first, Kind::write).error, Code::fenced_state_epoch);
  EXPECT_EQ(lead(0, 2).error, Code::fenced_leader_epoch);
  EXPECT_EQ(access(first, Kind::check).error, Code::none);

  Leader next = lead(0, 3);
  EXPECT_EQ(next.head, first.head);
  EXPECT_EQ(next.pages, (Pages{{0, "a"}}));
  for (const Kind kind : {Kind::read, Kind::write, Kind::check}) {
    EXPECT_EQ(access(first, kind).error, Code::fenced_state_epoch);
  }
  ++next.last.sequence;
  EXPECT_EQ(write(next, 20), Code::fenced_state_epoch);
  log->current = false;
  EXPECT_EQ(access(next.last, Kind::check).error, Code::not_coordinator);
}

TEST_F(ShareTest, a_write_in_a_later_epoch_fences_the_late_load_of_a_leader_in_between) {
  subscribe();
  Leader owner = lead(0, 5);
  owner.last.leader_epoch = LeaderEpoch{7};
  ASSERT_EQ(write(owner, 10), Code::none);
  EXPECT_EQ(lead(0, 6).error, Code::fenced_leader_epoch);
  EXPECT_EQ(write(owner, 20), Code::none);
}

TEST_F(ShareTest, a_repeated_write_waits_for_the_commit_of_the_original) {
  subscribe();
  ShareStateCommand command = lead().last;
  command.kind = Kind::write;
  command.sequence = 1;
  log->holds_commits = true;
  const auto begin = [&](auto done) { groups->access_share_state(command, done); };
  const auto original = ask<ShareStateReply>(begin), repeated = ask<ShareStateReply>(begin);
  EXPECT_TRUE(waits(original) && waits(repeated));
  log->commit_held();
  EXPECT_EQ(now(repeated).error, Code::none);
}

TEST_F(ShareTest, a_partition_that_is_added_to_a_known_topic_begins_at_zero) {
  subscribe({"other"});
  EXPECT_EQ(lead().error, Code::unknown_topic_or_partition);
  subscribe();
  EXPECT_EQ(lead(2).error, Code::unknown_topic_or_partition);
  cluster->set("t", 3);
  subscribe();
  EXPECT_EQ(lead(1).head.end, kNoOffset);
  EXPECT_EQ(lead(2).head.end, Offset{0});
}

TEST_F(ShareTest, a_reset_hides_all_pages_at_once_and_the_next_coordinator_completes_their_removal) {
  log->bytes_max = 200'000;
  subscribe();
  Leader leader = lead();
  for (int64_t first = 0; first < 5'000; first += 1'000) {
    Pages pages;
    for (int64_t i = 0; i < 1'000; ++i) pages[first + i] = "old";
    ASSERT_EQ(write(leader, 9, pages), Code::none);
  }
  EXPECT_TRUE(access(leader.last, Kind::read).more);
  leader = lead();
  EXPECT_EQ(leader.pages.size(), 5'000u);
  ASSERT_EQ(reset(4), Code::none);
  EXPECT_EQ(write(leader, 9), Code::fenced_state_epoch);
  leader = lead();
  EXPECT_EQ(leader.head, (ShareHead{Offset{4}, Offset{4}}));
  EXPECT_EQ(leader.pages, Pages{});
  ASSERT_EQ(write(leader, 9, {{4'999, "new"}}), Code::none);

  log->appends_until_failure = 1;
  advance(Millis(0));
  EXPECT_EQ(live_records(), 3'004u);
  log->appends_until_failure.reset();
  restart();
  advance(Millis(0));
  EXPECT_EQ(live_records(), 4u);
  EXPECT_EQ(lead().pages, (Pages{{4'999, "new"}}));
}

TEST_F(ShareTest, a_reset_of_many_partitions_creates_the_group) {
  log->bytes_max = 200'000;
  cluster->set("t", 3'000);
  EXPECT_EQ(reset(-2), Code::invalid_request);
  EXPECT_EQ(reset(0, 3'000), Code::unknown_topic_or_partition);
  ShareOffsetsChange command{kG};
  for (int32_t i = 0; i < 3'000; ++i) command.items.push_back({id_of("t"), PartitionIndex{i}, Offset{i}});
  ASSERT_EQ(change(command), Code::none);
  EXPECT_EQ(described().state, "Empty");
  EXPECT_EQ(offsets().topics.at(id_of("t")).at(2'999).head.start, Offset{2'999});
  EXPECT_EQ(delete_offsets(), Code::none);
  EXPECT_EQ(delete_offsets(), Code::unknown_topic_or_partition);
  advance(Millis(0));
  EXPECT_EQ(live_records(), 1u);
}

TEST_F(ShareTest, a_member_that_subscribes_during_an_undeletion_continues_with_the_old_progress) {
  subscribe();
  Leader old = lead(0, 7);
  write(old, 10, {{0, "a"}});
  const DeletedTopic moved = trash_and_undelete();
  EXPECT_EQ(offsets().topics.at(id_of("t")).at(0).head.end, Offset{10});
  subscribe();
  old.last.id.topic = id_of("t");
  EXPECT_EQ(write(old, 11), Code::fenced_state_epoch);
  Leader next = lead(0, 0);
  EXPECT_EQ(next.head.end, Offset{10});
  groups->forget({moved});
  advance(Millis(0));
  EXPECT_EQ(write(next, 12), Code::none);
  EXPECT_EQ(lead().pages, (Pages{{0, "a"}}));
}

TEST_F(ShareTest, a_load_finds_the_state_of_deleted_topics) {
  subscribe();
  Leader leader = lead();
  write(leader, 10, {{0, "a"}});
  groups->forget(log->replay(config).find_gone([](const std::string&, const Uuid&) { return false; }));
  advance(Millis(0));
  EXPECT_EQ(live_records(), 1u);
}

TEST(ShareLagTest, the_lag_counts_only_offsets_that_the_log_has) {
  const ShareHead head{.end = Offset{50}, .start = Offset{10}, .unfinished = 5};
  EXPECT_EQ(share_lag(head, Offset{0}, Offset{60}), 15);
  EXPECT_EQ(share_lag(head, Offset{48}, Offset{60}), 12);
  EXPECT_EQ(share_lag(head, Offset{55}, Offset{60}), 5);
  EXPECT_EQ(share_lag(head, Offset{0}, Offset{12}), 2);
  EXPECT_EQ(share_lag(head, Offset{0}, Offset{3}), 0);
}

}  // namespace
}  // namespace millrace::coordinator
