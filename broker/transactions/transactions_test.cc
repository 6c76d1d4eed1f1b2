#include "broker/transactions/transactions.h"

#include <gtest/gtest.h>

#include "broker/protocol/messages/transaction_coordinator_records.h"
#include "broker/transactions/decisions.h"
#include "broker/transactions/transaction_records.h"

namespace millrace::transactions {
namespace {

Transaction full_transaction() {
  return {.producer = ProducerId{7},
          .epoch = ProducerEpoch{3},
          .last_epoch = ProducerEpoch{2},
          .previous_producer = ProducerId{5},
          .next_producer = ProducerId{9},
          .timeout_ms = 60'000,
          .state = TransactionState::prepare_commit,
          .partitions = {{"a", {PartitionIndex{0}, PartitionIndex{4}}}, {"b", {PartitionIndex{1}}}},
          .updated_at = 2'000,
          .started_at = 1'000,
          .client_version = 2};
}

TEST(TransactionRecords, a_record_keeps_every_field) {
  const machine::Record record = transaction_record("id", full_transaction());
  const Result<TransactionRecord> read = read_transaction_record(record);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->id, "id");
  EXPECT_EQ(read->value, full_transaction());
  EXPECT_EQ(read_transaction_record(transaction_tombstone("id"))->value, std::nullopt);
}

TEST(Commits, a_transaction_whose_topic_has_yielded_to_a_standby_can_only_abort) {
  Transaction known = full_transaction();
  known.state = TransactionState::ongoing;
  Transactions state;
  state.apply(Offset{0}, transaction_record("id", known));
  const auto end = [&](bool commits, bool raises_epoch, const std::string& yielded) {
    const HasYielded has_yielded = [&](std::string_view topic, Timestamp since) {
      return topic == yielded && since == 1'000;
    };
    return decide_end(state, {"id", known.producer, known.epoch, commits, raises_epoch}, {}, kNoProducerId, has_yielded)
        .reply.reply.error;
  };
  EXPECT_EQ(end(true, true, "b"), protocol::ErrorCode::transaction_abortable);
  EXPECT_EQ(end(true, false, "b"), protocol::ErrorCode::invalid_txn_state);
  EXPECT_EQ(end(false, true, "b"), protocol::ErrorCode::none);
  EXPECT_EQ(end(true, true, "other"), protocol::ErrorCode::none);
}

Fate fate(TransactionState is, int16_t client_version, const std::string& topic, int16_t epoch) {
  Transaction known = full_transaction();
  known.state = is;
  known.client_version = client_version;
  if (is == TransactionState::complete_commit || is == TransactionState::complete_abort) known.partitions.clear();
  Transactions state;
  state.apply(Offset{0}, transaction_record("id", known));
  return decide_fates(state, {{topic, PartitionIndex{0}, known.producer, ProducerEpoch{epoch}}})
      .reply.reply.fates.at(0);
}

TEST(Fates, a_running_transaction_is_left_alone_even_in_a_partition_that_its_coordinator_has_forgotten) {
  EXPECT_EQ(fate(TransactionState::ongoing, 0, "a", 3), Fate::awaits_marker);
  EXPECT_EQ(fate(TransactionState::ongoing, kRaisesEpoch, "other", 3), Fate::awaits_marker);
  EXPECT_EQ(fate(TransactionState::prepare_commit, kRaisesEpoch, "other", 2), Fate::awaits_marker);
}

TEST(Fates, a_commit_that_has_changed_the_producer_id_belongs_to_the_previous_id) {
  Transactions state;
  state.apply(Offset{0}, transaction_record("id", {.producer = ProducerId{2},
                                                   .epoch = ProducerEpoch{0},
                                                   .last_epoch = ProducerEpoch{0},
                                                   .previous_producer = ProducerId{1},
                                                   .state = TransactionState::complete_commit,
                                                   .partitions = {},
                                                   .client_version = kRaisesEpoch}));
  const auto first_of = [](int64_t id) {
    return SoughtTransaction{"a", PartitionIndex{0}, ProducerId{id}, ProducerEpoch{0}};
  };
  EXPECT_EQ(decide_fates(state, {first_of(1), first_of(2)}).reply.reply.fates,
            (std::vector{Fate::committed, Fate::unknown}));
}

TEST(Fates, only_an_epoch_of_its_own_proves_that_a_transaction_has_committed) {
  EXPECT_EQ(fate(TransactionState::complete_commit, kRaisesEpoch, "a", 2), Fate::committed);
  EXPECT_EQ(fate(TransactionState::complete_commit, kRaisesEpoch, "a", 1), Fate::unknown);
  EXPECT_EQ(fate(TransactionState::complete_abort, kRaisesEpoch, "a", 2), Fate::unknown);
  EXPECT_EQ(fate(TransactionState::complete_commit, 0, "a", 2), Fate::unknown);
}

TEST(TransactionRecords, kafka_reads_our_records) {
  const machine::Record record = transaction_record("id", full_transaction());
  EXPECT_EQ(record.value->slice(0, 2), Bytes::copy_of(std::string_view("\0\1", 2))) << "version";
  const auto value = protocol::TransactionLogValue::decode(record.value->slice(2, record.value->size() - 2), 1);
  ASSERT_TRUE(value);
  EXPECT_EQ(value->producer_id, 7);
  EXPECT_EQ(value->next_producer_id, 9);
  EXPECT_EQ(value->transaction_status, 2);
  ASSERT_TRUE(value->transaction_partitions);
  EXPECT_EQ(value->transaction_partitions->size(), 2u);
  Transaction empty;
  const machine::Record without = transaction_record("id", empty);
  EXPECT_FALSE(protocol::TransactionLogValue::decode(without.value->slice(2, without.value->size() - 2), 1)
                   ->transaction_partitions)
      << "null while the id has had no transaction";
}

TEST(TransactionRecords, unknown_records_are_counted_and_change_nothing) {
  Transactions state;
  state.apply(Offset{0}, transaction_record("id", full_transaction()));
  machine::Record newer = transaction_record("id", Transaction());
  newer.value = Bytes::copy_of(std::string_view("\0\7rest", 6));
  state.apply(Offset{1}, newer);
  state.apply(Offset{2}, {.key = Bytes::copy_of(std::string_view("\0\1x", 3)), .value = std::nullopt});
  state.apply(Offset{3}, {.key = std::nullopt, .value = std::nullopt});
  EXPECT_EQ(state.unreadable_records(), 3u);
  EXPECT_EQ(*state.find("id"), full_transaction());
}

TEST(Transactions, each_index_lists_only_ids_in_its_state) {
  using Ids = std::vector<std::string>;
  Transactions state;
  const auto put = [&](const std::string& id, TransactionState to, Timestamp at, int32_t timeout_ms = 10) {
    state.apply(Offset{0},
                transaction_record(id, {.timeout_ms = timeout_ms, .state = to, .updated_at = at, .started_at = at}));
  };
  put("open", TransactionState::ongoing, 100);
  put("earlier", TransactionState::ongoing, 90);
  put("external", TransactionState::ongoing, 0, INT32_MAX);
  put("decided", TransactionState::prepare_abort, 0);
  put("idle", TransactionState::complete_abort, 50);
  EXPECT_EQ(state.timed_out(99, 9), Ids{});
  EXPECT_EQ(state.timed_out(110, 9), (Ids{"earlier", "open"}));
  EXPECT_EQ(state.timed_out(110, 1), Ids{"earlier"});
  EXPECT_EQ(state.unused_since(1'000, 9), Ids{"idle"});
  EXPECT_EQ(state.unused_since(49, 9), Ids{});
  put("open", TransactionState::complete_commit, 120);
  state.apply(Offset{0}, transaction_tombstone("earlier"));
  EXPECT_EQ(state.timed_out(1'000, 9), Ids{});
  EXPECT_EQ(state.unused_since(1'000, 9), (Ids{"idle", "open"}));
}

}  // namespace
}  // namespace millrace::transactions
