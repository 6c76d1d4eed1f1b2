#include "broker/groups/consumer/consumer_test_support.h"

namespace millrace::coordinator {
namespace {

using namespace std::chrono_literals;
using E = GroupErrc;

struct MigrationTest : ConsumersTest {
  Client old, fresh{"fresh"};

  // Joins and syncs as a classic member. As the leader it assigns `mine` to itself.
  std::string rejoin(Client& client, const std::string& mine = "", const std::string& assignor = "range") {
    const JoinReply joined = now(join(classic(client, assignor)));
    client.id = joined.member_id;
    client.epoch = joined.generation;
    const SyncReply synced = now(sync(joined, {{client.id, mine}}));
    if (synced.error != E::none) return "error " + std::to_string(static_cast<int>(synced.error));
    client.owned = partitions_in(synced.assignment);
    return text(client.owned);
  }
  E pulse(const Client& client) { return heartbeat(client.id, client.epoch.value(), client.instance); }
  std::string everything(std::string_view user_data = "") {
    return classic_assignment({at("t", 0), at("t", 1), at("t", 2), at("t", 3)}, user_data);
  }
  void mix() {
    rejoin(old, everything());
    beat(fresh);
    old.owned.clear();
    EXPECT_EQ(rejoin(old), "t0 t1");
    EXPECT_EQ(beat(fresh), "t2 t3");
  }
};

TEST_F(MigrationTest, a_classic_member_keeps_its_partitions_and_commits_while_its_group_is_converted) {
  rejoin(old, everything());
  EXPECT_EQ(beat(fresh), "");
  restart_compacted();
  EXPECT_EQ(commit("t", 5, old.id, old.epoch.value()), E::none);
  EXPECT_EQ(pulse(old), E::rebalance_in_progress);
  EXPECT_EQ(rejoin(old), "t0 t1");
  EXPECT_EQ(beat(fresh), "");
  EXPECT_EQ(rejoin(old), "t0 t1");
  EXPECT_EQ(beat(fresh), "t2 t3");
  EXPECT_EQ(pulse(old), E::none);
  EXPECT_EQ(heartbeat(old.id, 1), E::illegal_generation);
  EXPECT_EQ(pulse(fresh), E::unknown_member_id) << "it is not a classic member";
  EXPECT_EQ(metrics.groups_converted.value(), 1u);
}

TEST_F(MigrationTest, partitions_that_a_cooperative_member_still_revokes_are_not_free_after_the_conversion) {
  rejoin(old, everything());
  EXPECT_EQ(rejoin(old, classic_assignment({at("t", 0), at("t", 1)})), "t0 t1");
  EXPECT_EQ(beat(fresh), "");
  rejoin(old);
  EXPECT_EQ(beat(fresh), "t2 t3");
}

TEST_F(MigrationTest, a_join_that_waits_during_the_conversion_is_told_to_join_again) {
  rejoin(old, everything());
  const auto waiting = join(classic({}));
  beat(fresh);
  EXPECT_EQ(now(waiting).error, E::rebalance_in_progress);
  EXPECT_EQ(consumers().members.size(), 3u);
}

TEST_F(MigrationTest, groups_that_the_coordinator_cannot_serve_stay_classic) {
  JoinAs worker = classic({});
  worker.type = "connect";
  for (const JoinAs& as : {worker, JoinAs{.protocols = {{"range", "malformed"}}}}) {
    const JoinReply joined = now(join(as));
    EXPECT_EQ(beat(fresh), "error 69");
    EXPECT_EQ(leave(joined.member_id), E::none);
  }
  rejoin(old, everything("tasks"), "stream");
  EXPECT_EQ(beat(fresh), "error 69");
  EXPECT_EQ(leave(old.id), E::none);
  old = {};
  rejoin(old, everything("history"), "cooperative-sticky");
  config.consumer.may_upgrade = false;
  restart();
  EXPECT_EQ(beat(fresh), "error 69");
  config.consumer.may_upgrade = true;
  restart();
  EXPECT_EQ(beat(fresh), "");
}

TEST_F(MigrationTest, a_classic_member_joins_a_consumer_group_and_is_called_when_its_partitions_are_free) {
  beat(fresh);
  JoinAs as = classic(old);
  as.v4 = true;
  const JoinReply named = now(join(as));
  EXPECT_EQ(named.error, E::member_id_required);
  old.id = named.member_id;
  EXPECT_EQ(rejoin(old), "");
  beat(fresh);
  EXPECT_EQ(pulse(old), E::none);
  beat(fresh);
  EXPECT_EQ(pulse(old), E::rebalance_in_progress);
  EXPECT_EQ(rejoin(old), "t2 t3");
  EXPECT_EQ(now(join(JoinAs{.protocols = {{"range", ""}}, .v4 = true})).error, E::member_id_required);
  JoinAs wordy = as;
  wordy.protocols.resize(101);
  as.type = "connect";
  for (const JoinAs& refused : {as, wordy, classic({}, "other"), JoinAs{.protocols = {{"range", "malformed"}}}}) {
    EXPECT_EQ(now(join(refused)).error, E::inconsistent_group_protocol);
  }
  config.consumer.may_upgrade = config.consumer.may_downgrade = false;
  restart();
  EXPECT_EQ(now(join(classic({}))).error, E::inconsistent_group_protocol);
}

TEST_F(MigrationTest, a_classic_member_that_does_not_join_when_called_is_removed) {
  rejoin(old, everything());
  for (int i = 0; i < 12; ++i) {
    EXPECT_EQ(beat(fresh), "");
    EXPECT_EQ(pulse(old), E::rebalance_in_progress);
    advance(5s);
  }
  EXPECT_EQ(beat(fresh), "t0 t1 t2 t3");
}

TEST_F(MigrationTest, the_group_becomes_classic_and_rebalances_even_if_its_coordinator_restarts) {
  mix();
  quit(fresh);
  EXPECT_EQ(state(), "PreparingRebalance");
  restart_compacted();
  EXPECT_EQ(commit("t", 5, old.id, old.epoch.value()), E::none);
  EXPECT_EQ(pulse(old), E::rebalance_in_progress);
  EXPECT_EQ(rejoin(old, everything()), "t0 t1 t2 t3");
  EXPECT_EQ(log->replay(config).live_records(), 2u);
  EXPECT_EQ(beat(fresh), "error 25") << "after which a client joins again";
}

TEST_F(MigrationTest, the_group_becomes_classic_only_when_all_members_have_its_epoch) {
  rejoin(old, everything());
  beat(fresh);
  quit(fresh);
  EXPECT_EQ(pulse(old), E::rebalance_in_progress);
  EXPECT_EQ(consumers().error, E::none);
  EXPECT_EQ(rejoin(old), "error 27");
  EXPECT_EQ(rejoin(old, everything()), "t0 t1 t2 t3");
  EXPECT_EQ(state(), "Stable");
}

TEST_F(MigrationTest, without_a_downgrade_the_coordinator_keeps_assigning_to_classic_members) {
  config.consumer.may_downgrade = false;
  restart();
  mix();
  EXPECT_EQ(leave(fresh.id), E::none) << "by an administrator";
  EXPECT_EQ(rejoin(old), "t0 t1 t2 t3");
  cluster->set("t", 5);
  EXPECT_EQ(pulse(old), E::rebalance_in_progress);
  EXPECT_EQ(rejoin(old), "t0 t1 t2 t3 t4");
}

TEST_F(MigrationTest, a_static_member_changes_its_protocol_and_keeps_its_partitions) {
  old.instance = "i";
  mix();
  Client upgraded{.id = "upgraded", .instance = "i"}, downgraded{.instance = "i"};
  EXPECT_EQ(beat(upgraded), "t0 t1");
  EXPECT_EQ(pulse(old), E::fenced_instance_id);
  CommitCommand late = commit_by(old, at("t", 0));
  late.instance_id = "i";
  EXPECT_EQ(commit(late).at(0), E::fenced_instance_id);
  quit(upgraded, kAwayEpoch);
  EXPECT_EQ(rejoin(downgraded), "t0 t1");
  EXPECT_EQ(downgraded.epoch, old.epoch);
  EXPECT_EQ(leave({LeavingMember{"", "i"}, LeavingMember{"", "i"}}), (std::vector{E::none, E::unknown_member_id}));
}

TEST_F(MigrationTest, an_empty_group_takes_the_type_of_its_next_member_and_keeps_its_offsets) {
  config.consumer.may_upgrade = config.consumer.may_downgrade = false;
  restart();
  commit("t", 5);
  beat(fresh);
  quit(fresh);
  EXPECT_EQ(leave("stranger"), E::unknown_member_id);
  EXPECT_EQ(consumers().state, "Empty");
  EXPECT_EQ(rejoin(old, everything()), "t0 t1 t2 t3");
  EXPECT_TRUE(consumers().is_classic);
  leave(old.id);
  fresh = {"fresh"};
  EXPECT_EQ(beat(fresh), "t0 t1 t2 t3");
  EXPECT_GT(fresh.epoch, old.epoch);
  restart_compacted();
  EXPECT_EQ(committed("t"), 5);
}

TEST_F(MigrationTest, an_expired_classic_member_learns_that_it_has_lost_its_partitions) {
  mix();
  for (int i = 0; i < 4; ++i) {
    advance(4s);
    beat(fresh);
  }
  ASSERT_EQ(consumers().members.size(), 1u);
  EXPECT_EQ(now(join(classic(old))).error, E::unknown_member_id);

  JoinAs again = classic({});
  again.v4 = true;
  const JoinReply named = now(join(again));
  ASSERT_EQ(named.error, E::member_id_required);
  again.member_id = named.member_id;
  EXPECT_EQ(now(join(again)).error, E::none);
  leave(named.member_id);
  EXPECT_EQ(now(join(again)).error, E::unknown_member_id) << "an id is valid for one membership";
}

}  // namespace
}  // namespace millrace::coordinator
