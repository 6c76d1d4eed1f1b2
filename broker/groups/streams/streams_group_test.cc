#include "broker/groups/streams/streams_test_support.h"
#include "broker/groups/streams/topic_creation.h"

namespace millrace::coordinator::streams {
namespace {

using namespace std::chrono_literals;

struct StreamsGroupTest : StreamsTest {
  Thread a{"a"}, b{"b"}, c{"c"};
};

TEST_F(StreamsGroupTest, a_task_moves_only_after_its_owner_has_given_it_up) {
  EXPECT_EQ(beat(a), "0_0 0_1");
  EXPECT_EQ(beat(b), "");
  EXPECT_EQ(last.heartbeat_interval, 250ms);
  EXPECT_EQ(beat(a), "0_0");
  EXPECT_EQ(beat(b), "");
  EXPECT_EQ(described().state, "Reconciling");
  beat(a);
  EXPECT_EQ(beat(b), "0_1");
  const size_t records = log->records.size();
  advance(5s);
  converge({&a, &b});
  EXPECT_EQ(last.heartbeat_interval, 5s);
  EXPECT_EQ(log->records.size(), records);
}

TEST_F(StreamsGroupTest, a_task_does_not_move_while_its_owner_is_still_starting_it) {
  beat(a);
  beat(b);
  a.owned.clear();
  const Heartbeat outdated = full(a);
  EXPECT_EQ(beat(a, outdated), "0_0 0_1");
  EXPECT_EQ(beat(b), "");
  EXPECT_EQ(beat(a, brief(a)), "0_0");
  restart();
  EXPECT_EQ(beat(a, outdated), "0_0");
  EXPECT_EQ(beat(b), "");
  beat(a);
  EXPECT_EQ(beat(b), "0_1");
}

TEST_F(StreamsGroupTest, a_member_that_never_starts_its_tasks_holds_them_only_for_the_rebalance_timeout) {
  beat(a);
  a.owned.clear();
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(beat(b), "");
    EXPECT_EQ(send(full(a)).error, E::none);
    advance(Millis(kRevocationMs / 2));
  }
  EXPECT_EQ(beat(b), "0_0 0_1");
}

TEST_F(StreamsGroupTest, the_current_epoch_cannot_commit_for_the_task_of_another_member) {
  beat(a);
  beat(b);
  beat(a);
  EXPECT_EQ(commit(commit_by(a, 1)).at(0), E::none);  // `a` is revoking the task
  EXPECT_EQ(commit(commit_by(b, 1)).at(0), E::stale_member_epoch);
  converge({&a, &b});
  load_from(log->replay_compacted(config));
  EXPECT_EQ(commit(commit_by(a, 1)).at(0), E::stale_member_epoch);
  TransactionalCommitCommand command = in_transaction({{"t", 9}});
  command.generation = a.epoch;
  command.member_id = "b";
  EXPECT_EQ(write(command), E::illegal_generation);
  command.member_id = "a";
  EXPECT_EQ(write(command), E::none);
}

TEST_F(StreamsGroupTest, a_group_has_no_tasks_while_topics_are_missing) {
  cluster->erase("t");
  cluster->erase("log");
  EXPECT_EQ(beat(a), "");
  EXPECT_EQ(statuses(), Codes{1});
  EXPECT_EQ(last.heartbeat_interval, 5s);
  cluster->set("t", 2);
  beat(a);
  ASSERT_EQ(statuses(), Codes{3});
  EXPECT_EQ(last.layout->missing.at(0).name, "log");
  EXPECT_EQ(described().state, "NotReady");
  cluster->set("log", 2);
  EXPECT_EQ(beat(a), "0_0 0_1");
  EXPECT_EQ(statuses(), Codes{});
  cluster->erase("t");
  EXPECT_EQ(beat(a), "");
}

TEST_F(StreamsGroupTest, members_share_their_attempts_to_create_topics) {
  cluster->erase("log");
  EXPECT_TRUE(send(full(a)).creation->begin(clock.now()));
  EXPECT_FALSE(send(full(b)).creation->begin(clock.now() + 5s));
  last.creation->end("");
  EXPECT_FALSE(last.creation->begin(clock.now()));
  EXPECT_TRUE(last.creation->begin(clock.now() + 1s));
}

TEST_F(StreamsGroupTest, the_initial_delay_and_the_assignment_interval_collect_members) {
  settings.initial_delay = 3s;
  settings.times.assignment_interval = 1s;
  EXPECT_EQ(beat(a), "");
  EXPECT_EQ(a.epoch, Epoch{1});
  advance(1s);
  beat(b);
  EXPECT_EQ(statuses(), Codes{5});
  EXPECT_EQ(last.heartbeat_interval, 2s);
  EXPECT_EQ(described().state, "Assigning");
  advance(2s);
  EXPECT_EQ(beat(b), "0_1");
  quit(a);
  EXPECT_EQ(beat(b), "0_1");
  advance(1s);
  EXPECT_EQ(beat(b), "0_0 0_1");
  EXPECT_EQ(metrics.rebalances_completed.value(), 2u);
}

// KAFKA-19661
TEST_F(StreamsGroupTest, a_new_coordinator_describes_a_stable_group_as_stable_and_changes_nothing) {
  settings.standby_replicas = 1;
  converge({&a, &b});
  const size_t records = log->records.size();
  load_from(log->replay_compacted(config));
  EXPECT_EQ(described().state, "Stable");
  EXPECT_EQ(described().layout->partitions.at("log"), 2);
  converge({&a, &b});
  EXPECT_EQ(log->records.size(), records);
}

// KAFKA-19779
TEST_F(StreamsGroupTest, an_older_epoch_can_commit_for_tasks_that_have_been_active_ever_since) {
  settings.standby_replicas = 1;
  beat(a);
  const Thread before = a;
  converge({&a, &b});
  EXPECT_EQ(commit(commit_by(before, 1)).at(0), E::stale_member_epoch);
  quit(b);
  converge({&a});
  restart();
  EXPECT_EQ(commit(commit_by(before, 0)).at(0), E::none);
  EXPECT_EQ(commit(commit_by(before, 1)).at(0), E::stale_member_epoch);
  EXPECT_EQ(commit(commit_by(before, 0, "log")).at(0), E::stale_member_epoch);
  TransactionalCommitCommand command = in_transaction({{"t", 9}});
  command.member_id = "a";
  command.generation = before.epoch;
  EXPECT_EQ(write(command), E::none);
  command.items[0].partition = PartitionIndex{1};
  EXPECT_EQ(write(command), E::illegal_generation);
  command.member_id = "b";
  EXPECT_EQ(write(command), E::unknown_member_id);
  end(end_of(true));
  EXPECT_EQ(committed("t"), 9);
}

TEST_F(StreamsGroupTest, only_members_use_the_offsets_of_a_group_with_members) {
  beat(a);
  EXPECT_EQ(commit("t", 1), E::unknown_member_id);
  EXPECT_EQ(commit("t", 1, "a", a.epoch.value()), E::unsupported_version);
  const auto fetch_as = [&](const std::string& member, Epoch epoch) {
    return now(ask<FetchOffsetsReply>([&](auto done) {
             groups->fetch_offsets({kG, {}, false, member, epoch}, done);
           }))
        .error;
  };
  EXPECT_EQ(fetch_as("a", a.epoch), E::none);
  EXPECT_EQ(fetch_as("a", a.epoch.next()), E::stale_member_epoch);
  EXPECT_EQ(fetch_as("b", a.epoch), E::unknown_member_id);
  quit(a);
  EXPECT_EQ(commit("t", 1), E::none);
}

// KAFKA-19233
TEST_F(StreamsGroupTest, a_fenced_member_can_always_join_again) {
  settings.size_max = 2;
  converge({&a, &b});
  EXPECT_EQ(beat(c), "error 81");
  a.epoch = Epoch{99};
  EXPECT_EQ(beat(a), "error 110");
  EXPECT_EQ(beat(a = {"a"}), "0_0");
}

// KAFKA-19862
TEST_F(StreamsGroupTest, a_load_that_compaction_overtakes_ends_with_one_owner) {
  beat(a);
  const size_t read = log->records.size();
  converge({&a, &b});
  quit(a);
  // The loader has seen that `a` has both tasks, and misses all records by which it gave one up.
  MemoryLog seen;
  for (size_t i = 0; i < log->records.size(); ++i) {
    const auto has_key = [&](const machine::Record& later) { return later.key == log->records[i].key; };
    if (i < read || std::none_of(log->records.begin() + static_cast<ptrdiff_t>(i) + 1, log->records.end(), has_key)) {
      seen.records.push_back(log->records[i]);
    }
  }
  const Groups loaded = seen.replay(config);
  EXPECT_TRUE(same_logged_state(loaded, log->replay(config)));
  EXPECT_FALSE(loaded.find_streams(kG)->is_taken({"0", 0}, {"c"}));
  EXPECT_TRUE(loaded.find_streams(kG)->is_taken({"0", 1}, {"c"}));
}

// KAFKA-20719
TEST_F(StreamsGroupTest, after_a_restart_of_all_members_tasks_go_where_their_state_is) {
  settings.initial_delay = 3s;
  Heartbeat command = full(b);
  command.progress.offsets = std::make_shared<const TaskOffsets>(TaskOffsets{{{"0", 0}, 500}, {{"gone", 0}, 1}});
  beat(a);
  beat(b, command);
  advance(3s);
  EXPECT_EQ(beat(b), "0_0");
}

// KAFKA-20744
TEST_F(StreamsGroupTest, only_clients_that_know_the_status_learn_of_missing_tags) {
  settings.required_tags = {"zone"};
  Heartbeat command = full(a);
  EXPECT_TRUE(send(command).notices.empty());
  command.knows_missing_tags = true;
  send(command);
  EXPECT_EQ(statuses(), Codes{6});
  command.tags = Tags{{"zone", "x"}};
  EXPECT_TRUE(send(command).notices.empty());
}

// KAFKA-20870
TEST_F(StreamsGroupTest, a_standby_task_is_given_up_and_reported_before_it_becomes_active) {
  converge({&a, &b});
  settings.standby_replicas = 1;
  EXPECT_EQ(beat(a), "0_0 0_1*");
  quit(b);
  EXPECT_EQ(beat(a), "0_0");
  EXPECT_EQ(beat(a, brief(a)), "0_0");
  EXPECT_EQ(beat(a), "0_0 0_1");
}

TEST_F(StreamsGroupTest, a_task_waits_for_the_standby_in_another_thread_of_the_process) {
  settings.standby_replicas = 1;
  converge({&a, &b});
  quit(b);
  c.process = a.process;
  EXPECT_EQ(beat(c), "");
  EXPECT_EQ(beat(a), "0_0");
  EXPECT_EQ(beat(c), "");
  beat(a);
  EXPECT_EQ(beat(c), "0_1");
}

TEST_F(StreamsGroupTest, tasks_are_repeated_until_the_member_reports_them) {
  converge({&a, &b});
  quit(b);
  send(brief(a));  // the answer with a new epoch is lost
  EXPECT_EQ(send(brief(a)).error, E::fenced_member_epoch);
  EXPECT_EQ(beat(a), "0_0 0_1");
  EXPECT_TRUE(send(brief(a)).assignment);
  EXPECT_FALSE(send(full(a)).assignment);
  EXPECT_FALSE(send(brief(a)).assignment);
}

TEST_F(StreamsGroupTest, a_member_may_report_only_tasks_that_exist_or_that_it_was_given) {
  beat(a);
  cluster->set("t", 1);
  cluster->set("log", 1);
  EXPECT_EQ(beat(a), "0_0");
  a.owned.push_back({"0", 2});
  EXPECT_EQ(beat(a), "error 42");
}

TEST_F(StreamsGroupTest, silent_members_and_members_that_keep_their_tasks_are_removed_also_after_a_load) {
  beat(a);
  beat(b);
  send(full(a));
  restart();
  advance(44s);
  send(full(a));
  EXPECT_EQ(described().members.size(), 2u);
  advance(15s);
  EXPECT_EQ(beat(b), "error 25");
  EXPECT_EQ(send(full(a)).error, E::none);
  advance(1s);
  EXPECT_EQ(described().state, "Empty");
  EXPECT_EQ(metrics.members_expired.value(), 2u);
}

TEST_F(StreamsGroupTest, a_static_member_restarts_without_a_rebalance) {
  a.instance = c.instance = "i";
  c.process = a.process;
  converge({&a, &b});
  EXPECT_EQ(beat(c), "error 111");
  EXPECT_EQ(quit(a, kAwayEpoch), E::none);
  restart();
  EXPECT_EQ(beat(b), "0_1");
  EXPECT_EQ(beat(c), "0_0");
  EXPECT_EQ(c.epoch, a.epoch);
  EXPECT_EQ(beat(a), "error 82");
}

TEST_F(StreamsGroupTest, only_the_first_member_of_an_empty_group_can_change_the_topology) {
  beat(a);
  commit(commit_by(a));
  topology.subtopologies[0].subtopology_id = "new";
  EXPECT_EQ(beat(b), "error 42");
  topology.epoch = 1;
  EXPECT_EQ(beat(b), "error 42");
  quit(a);
  EXPECT_EQ(beat(b), "new_0 new_1");
  EXPECT_EQ(committed("t"), 7);
  topology.epoch = 0;
  Heartbeat stale = full(c);
  stale.may_describe = [](const std::string& topic) { return topic == "t"; };
  EXPECT_EQ(beat(c, stale), "error 29");
  beat(c);
  EXPECT_EQ(statuses(), Codes{0});
}

TEST_F(StreamsGroupTest, a_request_for_shutdown_holds_until_all_members_have_stopped) {
  for (const Epoch leaving : {kLeaveEpoch, kAwayEpoch}) {
    converge({&(a = {"a"}), &(b = {"b", "b", "i"})});
    send({.group = kG, .member_id = "a", .epoch = kLeaveEpoch, .asks_for_shutdown = true});
    beat(b);
    EXPECT_EQ(statuses(), Codes{4});
    quit(b, leaving);
    beat(a = {"a"});
    EXPECT_EQ(statuses(), Codes{});
  }
}

TEST_F(StreamsGroupTest, endpoints_are_merged_and_sent_when_they_have_changed_also_under_another_coordinator) {
  settings.standby_replicas = 1;
  b.process = a.process;
  a.endpoint = b.endpoint = Endpoint("one", 80);
  c.endpoint = Endpoint("two", 80);
  converge({&a, &b, &c});
  const auto entries = last.endpoints->entries;
  ASSERT_EQ(entries.size(), 2u);
  EXPECT_EQ(entries[0].active_partitions.at(0).partitions, (std::vector{0, 1}));
  EXPECT_EQ(entries[1].standby_partitions, entries[0].active_partitions);
  Heartbeat command = brief(a);
  command.endpoints_epoch = last.endpoints_epoch;
  restart();
  EXPECT_FALSE(send(command).endpoints);
  quit(c);
  ASSERT_TRUE(send(command).endpoints);
  EXPECT_EQ(last.endpoints->entries.size(), 1u);
}

TEST_F(StreamsGroupTest, an_empty_group_switches_from_and_to_the_classic_protocol_with_its_offsets) {
  const JoinReply old = stable(1).at(0);
  commit("t", 5, old.member_id, old.generation.value());
  EXPECT_EQ(beat(a), "error 69");
  leave(old.member_id);
  EXPECT_EQ(beat(a), "0_0 0_1");
  load_from(log->replay_compacted(config));
  EXPECT_EQ(list({{"stable"}, {"streams"}}).size(), 1u);
  EXPECT_EQ(describe().error, E::group_id_not_found);
  EXPECT_EQ(now(join({})).error, E::inconsistent_group_protocol);
  EXPECT_EQ(leave("a"), E::unknown_member_id);
  EXPECT_EQ(quit(a), E::none);
  EXPECT_GT(stable(1).at(0).generation, a.epoch);
  load_from(log->replay_compacted(config));
  EXPECT_EQ(state(), "Stable");
  EXPECT_TRUE(described().has_other_type);
  EXPECT_EQ(committed("t"), 5);
}

TEST_F(StreamsGroupTest, streams_groups_and_consumer_groups_refuse_each_others_members) {
  const auto join_consumer = [&] {
    const ConsumerHeartbeat command{kG, "m", kJoinEpoch, {}, {}, 1, TopicNames{"t"}, {}, {}, Partitions()};
    return now(ask<ConsumerHeartbeatReply>([&](auto done) { groups->consumer_heartbeat(command, done); })).error;
  };
  beat(a);
  EXPECT_EQ(join_consumer(), E::group_id_not_found);
  EXPECT_EQ(remove(), E::non_empty_group);
  quit(a);
  EXPECT_EQ(remove(), E::none);
  EXPECT_EQ(log->replay_compacted(config).live_records(), 0u);
  EXPECT_EQ(join_consumer(), E::none);
  EXPECT_EQ(beat(b), "error 69");
}

TEST_F(StreamsGroupTest, offsets_of_the_topology_stay_until_the_group_has_been_empty_for_the_retention_time) {
  config.offsets_retention_ms = 20'000;
  config.retention_check_interval = 1s;
  restart();
  beat(a);
  for (const char* topic : {"t", "deleted", "expired"}) commit(commit_by(a, 0, topic));
  const DeleteOffsetsCommand command{kG, {{"t", PartitionIndex{0}}, {"deleted", PartitionIndex{0}}}};
  EXPECT_EQ(now(ask<DeleteOffsetsReply>([&](auto done) { groups->delete_offsets(command, done); })).items,
            (std::vector{E::group_subscribed_to_topic, E::none}));
  advance(30s);
  EXPECT_EQ(fetch_all().topics.size(), 1u);
  quit(a);
  advance(19s);
  EXPECT_EQ(committed("t"), 7);
  advance(2s);
  EXPECT_EQ(log->replay_compacted(config).live_records(), 0u);
  EXPECT_EQ(beat(a), "error 25");
}

TEST_F(StreamsGroupTest, members_keep_their_tasks_if_new_targets_do_not_fit_a_batch) {
  beat(a);
  log->bytes_max = 4'000;
  cluster->set("t", 1'000);
  cluster->set("log", 1'000);
  EXPECT_EQ(beat(b), "error -1");
  EXPECT_EQ(beat(a), "0_0 0_1");
  log->bytes_max = SIZE_MAX;
  advance(10s);
  beat(a);
  EXPECT_EQ(a.owned.size(), 1'000u);
}

}  // namespace
}  // namespace millrace::coordinator::streams
