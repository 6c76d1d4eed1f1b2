// Tests of offsets that are committed in transactions.

#include "broker/groups/offsets/group_transactions_test_support.h"

namespace millrace::coordinator {
namespace {

using namespace std::chrono_literals;
using E = GroupErrc;

TEST_F(TransactionsTest, offsets_of_a_transaction_count_from_its_commit_on) {
  commit("t", 1);
  EXPECT_EQ(write(in_transaction({{"t", 5}, {"u", 6}})), E::none);
  for (const bool is_reloaded : {false, true}) {
    if (is_reloaded) restart();
    EXPECT_EQ(committed("t"), 1);
    EXPECT_EQ(committed("u"), -1);
    EXPECT_EQ(stable_offset("t"), std::nullopt);
    EXPECT_EQ(stable_offset("u"), std::nullopt);
    EXPECT_EQ(stable_offset("v"), -1);
  }
  EXPECT_EQ(end(end_of(true)), E::none);
  for (const bool is_reloaded : {false, true}) {
    if (is_reloaded) restart();
    EXPECT_EQ(stable_offset("t"), 5);
    EXPECT_EQ(stable_offset("u"), 6);
  }
}

TEST_F(TransactionsTest, offsets_of_an_aborted_transaction_never_count) {
  commit("t", 1);
  write(in_transaction({{"t", 5}, {"u", 6}}));
  EXPECT_EQ(end(end_of(false)), E::none);
  EXPECT_EQ(end(end_of(true)), E::none) << "a late end of the same transaction";
  for (const bool is_reloaded : {false, true}) {
    if (is_reloaded) restart();
    EXPECT_EQ(stable_offset("t"), 1);
    EXPECT_EQ(stable_offset("u"), -1);
  }
}

TEST_F(TransactionsTest, a_fetch_of_all_offsets_names_those_that_are_pending_only) {
  commit("t", 1);
  write("u", 5);
  std::optional<FetchOffsetsReply> reply;
  groups->fetch_offsets({kG, std::nullopt, true}, [&](FetchOffsetsReply fetched) { reply = std::move(fetched); });
  ASSERT_EQ(reply.value().topics.size(), 2u);
  EXPECT_FALSE(reply->topics[0].second.at(0).second.is_unstable);
  EXPECT_TRUE(reply->topics[1].second.at(0).second.is_unstable);
  EXPECT_EQ(fetch_all().topics.size(), 1u);
}

TEST_F(TransactionsTest, a_repeated_end_leaves_the_next_transaction_alone) {
  write("t", 5, 3);
  EXPECT_EQ(end(own_end_of(true, 4)), E::none);
  write("t", 9, 4);
  EXPECT_EQ(end(own_end_of(true, 4)), E::none);
  EXPECT_EQ(committed("t"), 5);
  EXPECT_EQ(stable_offset("t"), std::nullopt);
  EXPECT_EQ(end(own_end_of(false, 5)), E::none);
  EXPECT_EQ(stable_offset("t"), 5);
}

// The kind is unknown if an old version of WriteTxnMarkers brings the end.
TEST_F(TransactionsTest, an_end_of_unknown_kind_ends_both_kinds) {
  for (const int16_t epoch : std::vector<int16_t>{3, 4}) {
    write("t", epoch, 3);
    EXPECT_EQ(end(end_of(true, epoch)), E::none);
    EXPECT_EQ(stable_offset("t"), epoch);
  }
}

TEST_F(TransactionsTest, the_later_commit_counts_and_not_the_later_end) {
  for (const bool is_reloaded : {false, true}) {
    write("t", 5);
    commit("t", 7);
    write("u", 8);
    write("u", 9, 0, ProducerId{8});
    if (is_reloaded) restart();
    EXPECT_EQ(end(end_of(true, 0, ProducerId{8})), E::none);
    if (is_reloaded) restart();
    EXPECT_EQ(stable_offset("u"), std::nullopt);
    EXPECT_EQ(end(end_of(true)), E::none);
    EXPECT_EQ(stable_offset("t"), 7);
    EXPECT_EQ(stable_offset("u"), 9);
  }
}

TEST_F(TransactionsTest, ends_apply_in_every_state_of_the_group) {
  auto a = join({});
  for (int64_t offset = 1; offset <= 4; ++offset) {
    if (offset == 2) advance(config.initial_rebalance_delay);
    if (offset == 3) sync(now(a), {{now(a).member_id, "x"}});
    if (offset == 4) leave(now(a).member_id);
    EXPECT_EQ(state(), std::vector<std::string>({"PreparingRebalance", "CompletingRebalance", "Stable", "Empty"})
                           .at(static_cast<size_t>(offset - 1)));
    EXPECT_EQ(write("t", offset), E::none) << "without a member id";
    EXPECT_EQ(end(end_of(true)), E::none);
    EXPECT_EQ(stable_offset("t"), offset);
  }
}

TEST_F(TransactionsTest, a_named_member_must_exist_and_have_the_current_generation) {
  const auto as = [&](const std::string& member, int32_t generation, std::optional<std::string> instance = {}) {
    TransactionalCommitCommand command = in_transaction({{"t", 1}});
    command.member_id = member;
    command.generation = Generation{generation};
    command.instance_id = std::move(instance);
    return command;
  };
  EXPECT_EQ(write(as("m", 1)), E::illegal_generation) << "no group";
  TransactionalCommitCommand newer = as("m", 1);
  newer.knows_group_not_found = true;
  EXPECT_EQ(write(newer), E::group_id_not_found);

  auto joined = join({.instance = "i"});
  advance(config.initial_rebalance_delay);
  const std::string id = now(joined).member_id;
  EXPECT_EQ(write(as(id, 1, "i")), E::none) << "the leader computes the assignment";
  EXPECT_EQ(write(as(id, 2)), E::illegal_generation);
  EXPECT_EQ(write(as("other", 1)), E::unknown_member_id);
  EXPECT_EQ(write(as("", 1)), E::unknown_member_id);
  EXPECT_EQ(write(as("other", 1, "i")), E::fenced_instance_id);
  EXPECT_EQ(write(as("other", -1)), E::unknown_member_id);
}

TEST_F(TransactionsTest, a_note_that_is_too_long_is_refused_for_its_partition_alone) {
  TransactionalCommitCommand command = in_transaction({{"t", 1}, {"u", 2}});
  command.items[0].metadata = std::string(4097, 'x');
  EXPECT_EQ(now(begin(std::move(command))).items, (std::vector{E::offset_metadata_too_large, E::none}));
  end(end_of(true));
  EXPECT_EQ(committed("t"), -1);
  EXPECT_EQ(committed("u"), 2);
}

TEST_F(TransactionsTest, a_newer_epoch_drops_what_an_older_one_left_and_fences_it) {
  for (int part = 0; part < 3; ++part) {
    TransactionalCommitCommand command = in_transaction({}, 3);
    for (int32_t i = 0; i < 1000; ++i) {
      command.items.push_back({"t", PartitionIndex{part * 1000 + i}, Offset{1}, kNoLeaderEpoch, ""});
    }
    EXPECT_EQ(write(std::move(command)), E::none);
  }
  EXPECT_EQ(write("u", 5, 4), E::none);
  EXPECT_EQ(stable_offset("t"), -1);
  EXPECT_EQ(write("t", 6, 3), E::invalid_producer_epoch);
  end(end_of(true, 4));
  EXPECT_EQ(fetch_all().topics.size(), 1u);
  EXPECT_TRUE(log->replay(config).pending_offsets().by_producer().empty());
}

TEST_F(TransactionsTest, an_offset_whose_transaction_ended_long_ago_is_dropped_by_a_later_commit) {
  write("t", 5, 3);
  EXPECT_EQ(end(own_end_of(true, 6)), E::none);
  EXPECT_EQ(stable_offset("t"), -1);
}

TEST_F(TransactionsTest, the_transactions_coordinator_decides_who_may_write) {
  gate = [](PartitionIndex partition, const Answer& done) {
    EXPECT_EQ(partition, PartitionIndex{0});
    done(static_cast<E>(51), kNoLeaderEpoch);
  };
  EXPECT_EQ(write("t", 5), static_cast<E>(51));
  EXPECT_TRUE(log->records.empty());
}

// A coordinator that was paused sends the end of an earlier transaction. Old clients use the same epoch for the next
// one.
TEST_F(TransactionsTest, ends_by_a_former_coordinator_are_refused) {
  gate = [](PartitionIndex, const Answer& done) { done(E::none, LeaderEpoch{6}); };
  write("t", 5);
  restart();
  protocol::TransactionEnd outdated = end_of(true);
  outdated.marker.coordinator_epoch = 5;
  EXPECT_EQ(end(outdated), E::transaction_coordinator_fenced);
  EXPECT_EQ(stable_offset("t"), std::nullopt);
  protocol::TransactionEnd current = end_of(false);
  current.marker.coordinator_epoch = 6;
  EXPECT_EQ(end(current), E::none);
  EXPECT_EQ(end(outdated), E::none) << "there is nothing left to end";
  EXPECT_EQ(stable_offset("t"), -1);
}

struct LateWriteTest : TransactionsTest {
  std::vector<Answer> asked;
  Pending<CommitReply> ask(int16_t epoch) {
    gate = [this](PartitionIndex, Answer done) { asked.push_back(std::move(done)); };
    return begin(in_transaction({{"t", 5}}, epoch));
  }
};

// The first bug of KIP-890: the write would open a transaction that nothing ends.
TEST_F(LateWriteTest, a_write_whose_transaction_ends_before_it_is_refused) {
  for (const protocol::TransactionEnd& end_with : {end_of(false, 3), own_end_of(false, 4), end_of(false, 5)}) {
    const auto late = ask(3);
    EXPECT_EQ(end(end_with), E::none);
    asked.back()(E::none, kNoLeaderEpoch);
    EXPECT_EQ(now(late).items.at(0), E::coordinator_load_in_progress);
    EXPECT_EQ(stable_offset("t"), -1);
  }
}

TEST_F(LateWriteTest, a_write_that_waits_is_not_refused_for_the_ends_of_others) {
  const auto first = ask(4);
  end(own_end_of(true, 4));                // of the transaction before it
  end(end_of(true, 3));                    // even older
  end(end_of(true, 4, kProducer.next()));  // of another producer
  asked.back()(E::none, kNoLeaderEpoch);
  EXPECT_EQ(now(first).items.at(0), E::none);
}

TEST_F(LateWriteTest, a_write_that_waits_while_the_partition_is_loaded_again_is_refused) {
  const auto late = ask(3);
  load();
  end(end_of(false, 3));
  asked.back()(E::none, kNoLeaderEpoch);
  EXPECT_NE(now(late).items.at(0), E::none);
  EXPECT_EQ(stable_offset("t"), -1);
}

TEST_F(TransactionsTest, the_answer_to_an_end_waits_for_the_log) {
  write("t", 5);
  log->holds_commits = true;
  const auto first = begin_end(end_of(true));
  const auto repeated = begin_end(end_of(true));
  EXPECT_TRUE(waits(first) && waits(repeated));
  log->commit_held();
  EXPECT_EQ(now(first), E::none);
  EXPECT_EQ(now(repeated), E::none);
}

TEST_F(TransactionsTest, a_stable_offset_takes_writes_into_account_that_are_under_way) {
  log->holds_commits = true;
  const auto writes = begin(in_transaction({{"t", 5}}));
  std::optional<FetchOffsetsReply> reply;
  groups->fetch_offsets({kG, std::nullopt, true}, [&](FetchOffsetsReply fetched) { reply = std::move(fetched); });
  EXPECT_FALSE(reply.has_value());
  log->commit_held();
  EXPECT_TRUE(reply.value().topics.at(0).second.at(0).second.is_unstable);
}

TEST_F(TransactionsTest, ends_fail_where_the_groups_are_not_coordinated_and_wait_while_they_are_loaded) {
  write("t", 5);
  log->current = false;
  EXPECT_EQ(end(end_of(true)), E::not_coordinator) << "another broker may have later offsets";
  log->current = true;
  groups->begin_load(PartitionIndex{0});
  const auto moved = begin_end(end_of(true));
  EXPECT_TRUE(waits(moved));
  groups->unload(PartitionIndex{0});
  EXPECT_EQ(now(moved), E::not_coordinator);
  EXPECT_EQ(end(end_of(true)), E::not_coordinator);
  groups->begin_load(PartitionIndex{0});
  const auto waiting = begin_end(end_of(true));
  load();
  EXPECT_EQ(now(waiting), E::none);
  EXPECT_EQ(stable_offset("t"), 5);
}

TEST_F(TransactionsTest, an_end_reaches_its_partition_and_no_other) {
  constexpr int32_t kPartitions = 2'000;
  groups->set_partitions(kPartitions);
  for (const int32_t led : {0, 30, 31, 961, 1'999}) {
    groups->begin_load(PartitionIndex{led});
    groups->finish_load(PartitionIndex{led}, Groups(config), Offset{0}, std::make_shared<MemoryLog>());
    for (int32_t partition = 0; partition <= kPartitions; ++partition) {
      std::optional<E> answer;
      groups->end_transaction(PartitionIndex{partition}, end_of(true), [&](E error) { answer = error; });
      ASSERT_EQ(answer, partition == led ? E::none : E::not_coordinator) << partition;
    }
    groups->unload(PartitionIndex{led});
  }
}

TEST_F(TransactionsTest, a_transaction_larger_than_a_batch_ends_in_steps_that_a_failure_may_interrupt) {
  for (int32_t i = 0; i < 60; ++i) {
    TransactionalCommitCommand command = in_transaction({{"t", 5}});
    command.items[0].partition = PartitionIndex{i};
    EXPECT_EQ(write(std::move(command)), E::none);
  }
  log->bytes_max = 1'500;
  log->appends_until_failure = 2;
  EXPECT_NE(end(end_of(true)), E::none);
  log->appends_until_failure.reset();
  load();
  const size_t left = log->replay(config).pending_offsets().size();
  EXPECT_TRUE(left > 0 && left < 60) << left;
  EXPECT_EQ(end(end_of(true)), E::none);
  const FetchOffsetsReply fetched = fetch_all();
  EXPECT_EQ(fetched.topics.at(0).second.size(), 60u);
  for (const auto& [partition, offset] : fetched.topics[0].second) EXPECT_EQ(offset.offset, Offset{5});
  EXPECT_EQ(log->replay(config).pending_offsets().size(), 0u);
}

TEST_F(TransactionsTest, what_is_deleted_takes_its_pending_offsets_along) {
  const Uuid topic = Uuid::from_random(7, 1), next_topic = Uuid::from_random(7, 2);
  const auto write_all = [&] {
    TransactionalCommitCommand command = in_transaction({{"t", 5}, {"u", 6}});
    command.items[0].topic_id = topic;
    EXPECT_EQ(write(std::move(command)), E::none);
  };
  write_all();
  groups->forget({{"t", next_topic}});
  EXPECT_EQ(stable_offset("t"), std::nullopt);
  groups->forget({{"t", topic}});
  EXPECT_EQ(stable_offset("t"), -1);
  EXPECT_EQ(stable_offset("u"), std::nullopt);

  write_all();
  groups->delete_offsets({kG, {{"u", PartitionIndex{0}}}}, [](const DeleteOffsetsReply&) {});
  EXPECT_EQ(stable_offset("t"), std::nullopt);
  EXPECT_EQ(stable_offset("u"), -1);

  write_all();
  EXPECT_EQ(remove(), E::none);
  end(end_of(true));
  restart();
  EXPECT_TRUE(fetch_all().topics.empty());
  EXPECT_TRUE(list().empty());
}

TEST_F(TransactionsTest, pending_offsets_of_topics_that_were_deleted_before_a_load_go_with_it) {
  write(in_transaction({{"t", 5}, {"u", 6}}));
  groups->begin_load(PartitionIndex{0});
  Groups replayed = log->replay(config);
  DeletedTopics gone = replayed.find_gone([](const std::string& topic, const Uuid&) { return topic == "u"; });
  EXPECT_EQ(gone.size(), 1u);
  groups->finish_load(PartitionIndex{0}, std::move(replayed), log->end(), log, std::move(gone));
  EXPECT_EQ(stable_offset("t"), -1);
  EXPECT_EQ(stable_offset("u"), std::nullopt);
}

// KAFKA-19163: the offset was removed under a transaction that had committed a newer one.
TEST_F(TransactionsTest, offsets_and_groups_do_not_expire_while_a_transaction_changes_them) {
  config.offsets_retention_ms = 3'600'000;
  config.retention_check_interval = 60s;
  restart();
  commit("t", 1);
  commit("v", 1);
  write(in_transaction({{"t", 5}}));
  advance(2h);
  EXPECT_EQ(committed("t"), 1);
  EXPECT_EQ(committed("v"), -1);
  end(end_of(false));
  advance(2min);
  EXPECT_TRUE(list().empty());

  const uint64_t expired = metrics.groups_expired.value();
  write(in_transaction({{"t", 6}}));
  advance(2h);
  EXPECT_EQ(metrics.groups_expired.value(), expired);
  restart();
  EXPECT_EQ(list(), std::vector<std::string>{kG}) << "it has nothing but a pending offset";
  end(end_of(true));
  EXPECT_EQ(stable_offset("t"), 6);
}

}  // namespace
}  // namespace millrace::coordinator
