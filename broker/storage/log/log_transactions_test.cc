#include <gtest/gtest.h>

#include "broker/protocol/record_batch.h"
#include "broker/storage/compaction/log_cleaner_test_support.h"

namespace millrace::storage {
namespace {

using Aborted = std::vector<std::pair<int64_t, int64_t>>;  // producer and first offset

class LogTransactions : public CleanerTest {
 protected:
  LogTransactions() {
    config_.segment_bytes_max = 1 << 20;
    config_.compact = false;
  }
  void compact() {
    config_.compact = true;
    log().set_config(config_);
  }

  Result<AppendInfo> write(int64_t producer, int32_t sequence,
                           TransactionStart opens = TransactionStart::at_any_sequence, int16_t epoch = 0,
                           const std::string& key = "k") {
    const Bytes batch = protocol::RecordBatchBuilder()
                            .producer(ProducerId(producer), ProducerEpoch(epoch), Sequence(sequence))
                            .attributes(protocol::kTransactionalBit)
                            .add(clock_.wall_ms(), as_bytes(key), as_bytes("v"))
                            .build();
    TRY_ASSIGN(CheckedBatch checked,
               check_client_batch(batch, config_, clock_.wall_ms(), nullptr, Transactional::allowed));
    checked.opens = opens;
    return log().append_as_leader(std::move(checked), kEpoch);
  }
  Status end(int64_t producer, bool commits, int16_t epoch = 0, int32_t coordinator = 0, bool has_own_epoch = false) {
    const protocol::TransactionEnd end{.producer = ProducerId(producer),
                                       .epoch = ProducerEpoch(epoch),
                                       .marker = {.commits = commits, .coordinator_epoch = coordinator},
                                       .has_own_epoch = has_own_epoch};
    TRY(log().append_end(protocol::encode_end_marker(end, clock_.wall_ms()), end, kEpoch));
    return ok();
  }
  int64_t stable() { return log().last_stable(log().log_end()).value(); }
  int64_t stable_below(int64_t high_watermark) { return log().last_stable(Offset(high_watermark)).value(); }
  Aborted aborted(int64_t from = 0, size_t bytes_max = 1 << 20) {
    const Offset below(stable());
    const ReadInfo read = *log().read(Offset(from), {.below = below, .bytes_max = bytes_max, .at_least_one = true});
    Aborted found;
    const std::vector<AbortedTransaction> present = *log().aborted_in(read);
    for (const AbortedTransaction& one : present) found.emplace_back(one.producer.value(), one.first.value());
    return found;
  }
};

TEST_F(LogTransactions, committed_readers_stop_at_the_first_open_transaction) {
  append(BatchSpec{.values = {"plain"}});
  ASSERT_TRUE(write(1, 0));  // 1
  ASSERT_TRUE(write(2, 0));  // 2
  append(BatchSpec{.values = {"plain"}});
  EXPECT_EQ(stable(), 1);
  ASSERT_TRUE(end(1, true));  // 4
  EXPECT_EQ(stable(), 2);
  ASSERT_TRUE(end(2, true));  // 5
  EXPECT_EQ(stable(), 6);
  EXPECT_EQ(aborted(), Aborted{});
}

TEST_F(LogTransactions, a_truncation_would_leave_open_the_transactions_whose_markers_it_removes) {
  ASSERT_TRUE(write(1, 0));  // 0
  ASSERT_TRUE(write(2, 0));  // 1
  ASSERT_TRUE(log().begin_segment());
  ASSERT_TRUE(end(1, true));   // 2
  ASSERT_TRUE(end(2, false));  // 3
  append(BatchSpec{.values = {"plain"}});
  EXPECT_EQ(*log().first_open_at(Offset{2}), Offset{0});
  EXPECT_EQ(*log().first_open_at(Offset{3}), Offset{1});
  EXPECT_EQ(*log().first_open_at(Offset{4}), Offset{4});
}

TEST_F(LogTransactions, a_marker_counts_once_it_is_committed) {
  ASSERT_TRUE(write(1, 0));
  ASSERT_TRUE(end(1, true));
  EXPECT_EQ(stable_below(1), 0) << "another leader may lack the marker";
  EXPECT_EQ(stable_below(2), 2);
}

TEST_F(LogTransactions, a_read_names_the_aborted_transactions_that_have_records_in_it_by_their_first_offsets) {
  ASSERT_TRUE(write(1, 0));    // 0
  ASSERT_TRUE(write(2, 0));    // 1
  ASSERT_TRUE(write(3, 0));    // 2
  ASSERT_TRUE(end(2, false));  // 3
  ASSERT_TRUE(end(3, true));   // 4
  ASSERT_TRUE(end(1, false));  // 5
  ASSERT_TRUE(write(1, 1));    // 6
  ASSERT_TRUE(end(1, false));  // 7
  EXPECT_EQ(aborted(), (Aborted{{1, 0}, {2, 1}, {1, 6}}));
  EXPECT_EQ(aborted(1), (Aborted{{2, 1}, {1, 6}})) << "the records of the first one lie before";
  EXPECT_EQ(aborted(4), (Aborted{{1, 6}}));
  EXPECT_EQ(aborted(0, 1), (Aborted{{1, 0}})) << "one batch";
  EXPECT_EQ(aborted(7), Aborted{});
}

TEST_F(LogTransactions, a_transaction_begins_only_if_its_coordinator_knows_of_it) {
  EXPECT_EQ(write(1, 0, TransactionStart::no).error().code, Errc::invalid_txn_state);
  ASSERT_TRUE(write(1, 0));
  EXPECT_TRUE(write(1, 1, TransactionStart::no)) << "it is open";
  ASSERT_TRUE(end(1, true));
  EXPECT_EQ(write(1, 2, TransactionStart::no).error().code, Errc::invalid_txn_state) << "a late write";
}

TEST_F(LogTransactions, a_producer_with_an_epoch_for_each_transaction_begins_with_sequence_zero) {
  EXPECT_EQ(write(1, 5, TransactionStart::at_sequence_zero).error().code, Errc::out_of_order_sequence);
  ASSERT_TRUE(write(1, 0, TransactionStart::at_sequence_zero));
  ASSERT_TRUE(end(1, true, 1, 0, true));
  EXPECT_EQ(write(1, 1, TransactionStart::at_sequence_zero, 0).error().code, Errc::invalid_producer_epoch);
  EXPECT_EQ(write(1, 1, TransactionStart::at_sequence_zero, 1).error().code, Errc::out_of_order_sequence);
  EXPECT_TRUE(write(1, 0, TransactionStart::at_sequence_zero, 1));
}

TEST_F(LogTransactions, a_plain_batch_does_not_slip_into_the_open_transaction_of_its_producer) {
  ASSERT_TRUE(write(1, 0));
  EXPECT_EQ(try_append({.values = {"x"}, .producer = 1, .epoch = 0, .sequence = 1}).error().code,
            Errc::invalid_txn_state);
}

TEST_F(LogTransactions, markers_of_old_epochs_and_old_coordinators_are_refused_and_repeated_ones_are_not) {
  ASSERT_TRUE(write(1, 0, TransactionStart::at_any_sequence, 3));
  EXPECT_EQ(end(1, true, 2).error().code, Errc::invalid_producer_epoch);
  EXPECT_EQ(end(1, true, 3, 0, true).error().code, Errc::invalid_producer_epoch) << "it must be above that of the data";
  ASSERT_TRUE(end(1, true, 4, 7, true));
  EXPECT_TRUE(end(1, true, 4, 7, true)) << "the answer was lost";
  EXPECT_EQ(end(1, false, 5, 6, true).error().code, Errc::transaction_coordinator_fenced);
  EXPECT_TRUE(end(9, false)) << "a producer without records here";
  EXPECT_EQ(stable(), log().log_end().value());
}

TEST_F(LogTransactions, restarts_kills_and_power_losses_keep_open_and_aborted_transactions) {
  ASSERT_TRUE(write(1, 0));
  ASSERT_TRUE(end(1, false));
  ASSERT_TRUE(write(2, 0));  // 2
  ASSERT_TRUE(log().begin_segment());
  append(BatchSpec{.values = {"plain"}});  // 3
  ASSERT_TRUE(write(3, 0));                // 4
  ASSERT_TRUE(end(3, false));              // 5
  ASSERT_TRUE(flush());
  for (int way = 0; way < 3; ++way) {
    if (way == 0) close_and_reopen();
    if (way == 1) crash();
    if (way == 2) lose_power();
    EXPECT_EQ(stable(), 2) << way;
    EXPECT_TRUE(log().is_open(ProducerId(2), ProducerEpoch(0))) << way;
    EXPECT_EQ(aborted(), (Aborted{{1, 0}})) << way;
  }
  ASSERT_TRUE(end(2, true));
  EXPECT_EQ(aborted(), (Aborted{{1, 0}}));  // the read ends with the segment
  EXPECT_EQ(aborted(3), (Aborted{{3, 4}}));
}

TEST_F(LogTransactions, a_lost_snapshot_loses_no_aborted_transaction) {
  ASSERT_TRUE(write(1, 0));
  ASSERT_TRUE(end(1, false));
  ASSERT_TRUE(log().begin_segment());
  append(BatchSpec{.values = {"plain"}});
  ASSERT_TRUE(flush());
  const std::vector<io::DirectoryEntry> entries = *disk_.list(kDirectory);
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.name.ends_with(".snapshot")) continue;
    ASSERT_TRUE(disk_.remove(path(entry.name)));
  }
  crash();
  EXPECT_EQ(aborted(), (Aborted{{1, 0}}));
}

TEST_F(LogTransactions, a_truncated_marker_opens_the_transaction_again) {
  ASSERT_TRUE(write(1, 0));
  ASSERT_TRUE(end(1, false));
  ASSERT_TRUE(write(2, 0));  // 2
  ASSERT_TRUE(end(2, true));
  ASSERT_TRUE(log().truncate_to(Offset(3)));
  EXPECT_EQ(stable(), 2);
  EXPECT_TRUE(log().is_open(ProducerId(2), ProducerEpoch(0)));
  ASSERT_TRUE(log().truncate_to(Offset(1)));
  EXPECT_EQ(stable(), 0);
  EXPECT_FALSE(log().is_open(ProducerId(2), ProducerEpoch(0)));
  ASSERT_TRUE(end(1, true));
  EXPECT_EQ(aborted(), Aborted{});
}

TEST_F(LogTransactions, a_truncation_into_an_open_transaction_leaves_it_open_once) {
  ASSERT_TRUE(write(1, 0));
  for (int32_t sequence = 1; sequence <= 5; ++sequence) ASSERT_TRUE(write(1, sequence));
  ASSERT_TRUE(log().truncate_to(Offset(1)));
  for (int32_t sequence = 1; sequence <= 5; ++sequence) ASSERT_TRUE(write(1, sequence));
  ASSERT_TRUE(end(1, false));
  EXPECT_EQ(stable(), log().log_end().value());
  EXPECT_EQ(aborted(), (Aborted{{1, 0}}));
}

TEST_F(LogTransactions, sequences_of_an_aborted_transaction_are_refused_instead_of_acknowledged) {
  const auto is_refused = [this] {
    const auto reused = write(1, 0);
    return !reused && reused.error().code == Errc::duplicate_sequence;
  };
  ASSERT_TRUE(write(1, 0));
  EXPECT_TRUE(write(1, 0)->duplicate);
  ASSERT_TRUE(end(1, false));
  EXPECT_TRUE(is_refused());
  ASSERT_TRUE(write(1, 1));
  EXPECT_TRUE(is_refused());
  EXPECT_TRUE(write(1, 1)->duplicate);
}

TEST_F(LogTransactions, a_batch_that_was_truncated_with_a_marker_is_no_duplicate_when_it_comes_again) {
  ASSERT_TRUE(write(1, 0));
  ASSERT_TRUE(end(1, true));
  ASSERT_TRUE(write(1, 1));
  ASSERT_TRUE(end(1, true));
  disk_.leave_descriptors(0);
  static_cast<void>(log().truncate_to(Offset(2)));
  disk_.leave_descriptors(io::sim::SimFileSystem::kNever);
  const auto again = write(1, 1);
  ASSERT_TRUE(again);
  EXPECT_FALSE(again->duplicate);
}

TEST_F(LogTransactions, aborted_transactions_of_earlier_segments_are_known_after_a_restart) {
  for (int32_t segment = 0; segment < 4; ++segment) {
    ASSERT_TRUE(write(1, segment));
    ASSERT_TRUE(end(1, false));
    ASSERT_TRUE(log().begin_segment());
  }
  for (int way = 0; way < 2; ++way) {
    way == 0 ? close_and_reopen() : crash();
    for (int64_t segment = 0; segment < 4; ++segment) {
      EXPECT_EQ(aborted(2 * segment), (Aborted{{1, 2 * segment}})) << way;
    }
  }
}

TEST_F(LogTransactions, followers_build_the_same_state) {
  ASSERT_TRUE(write(1, 0));
  ASSERT_TRUE(end(1, false));
  ASSERT_TRUE(write(2, 0));
  const Bytes all = bytes_of(*read(0));
  fresh_disk(2);
  open();
  ASSERT_TRUE(log().append_as_follower(all, kEpoch));
  EXPECT_EQ(stable(), 2);
  EXPECT_EQ(aborted(), (Aborted{{1, 0}}));
}

TEST_F(LogTransactions, an_open_transaction_outlives_retention_and_silent_producers) {
  config_.producer_id_expiration_ms = 1000;
  log().set_config(config_);
  ASSERT_TRUE(write(1, 0));
  append(BatchSpec{.values = {"plain"}});
  clock_.advance(std::chrono::hours(1));
  ASSERT_TRUE(log().enforce_retention(log().log_end()));
  EXPECT_EQ(stable(), 0);
  ASSERT_TRUE(log().advance_log_start(Offset(1)));
  EXPECT_EQ(stable(), 1) << "its record is gone, and its end is still to come";
  ASSERT_TRUE(end(1, false));
  EXPECT_EQ(stable(), 3);
}

TEST_F(LogTransactions, compaction_removes_aborted_records_and_then_their_markers) {
  compact();
  ASSERT_TRUE(write(9, 0, TransactionStart::at_any_sequence, 0, "a"));  // 0
  ASSERT_TRUE(end(9, true));                                            // 1
  ASSERT_TRUE(write(1, 0, TransactionStart::at_any_sequence, 0, "a"));  // 2: must not hide the first record
  ASSERT_TRUE(end(1, false));                                           // 3
  const auto contents = [this] {
    std::vector<std::string> found;
    for_each_batch([&](const protocol::BatchHeader& header, const Bytes&) {
      if (header.record_count == 0) return;
      found.push_back((header.has(protocol::kControlBit) ? "marker of " : "record of ") +
                      std::to_string(header.producer_id.value()));
    });
    return found;
  };
  using Contents = std::vector<std::string>;
  roll();
  ASSERT_TRUE(try_clean());
  EXPECT_EQ(contents(), (Contents{"record of 9", "marker of 9", "marker of 1", "record of -1"}));
  clock_.advance(std::chrono::seconds(2));
  put({{"b", "1"}});
  roll();
  ASSERT_TRUE(try_clean());
  EXPECT_EQ(contents(), (Contents{"record of 9", "marker of 9", "record of -1", "record of -1", "record of -1"}))
      << "no consumer can still be reading the aborted transaction";
  crash();
  EXPECT_EQ(stable(), log().log_end().value());
}

TEST_F(LogTransactions, compaction_leaves_what_is_undecided) {
  compact();
  put({{"a", "1"}});
  ASSERT_TRUE(write(1, 0, TransactionStart::at_any_sequence, 0, "a"));
  roll();
  const auto plan = *log().plan_cleaning(Offset(stable()));
  EXPECT_FALSE(plan) << "the segment has an open transaction";
}

TEST_F(LogTransactions, many_aborted_transactions_beside_a_long_one_are_each_named_once) {
  ASSERT_TRUE(write(1, 0));
  Aborted expected{{1, 0}};
  for (int32_t round = 0; round < 200; ++round) {
    const int64_t first = log().log_end().value();
    ASSERT_TRUE(write(2, 2 * round));
    ASSERT_TRUE(write(1, round + 1));
    ASSERT_TRUE(write(2, 2 * round + 1));
    ASSERT_TRUE(end(2, round % 2 == 0));
    if (round % 2 != 0) expected.emplace_back(2, first);
  }
  ASSERT_TRUE(end(1, false));
  EXPECT_EQ(stable_below(log().log_end().value() - 1), 0) << "the marker of the long one is not committed";
  EXPECT_EQ(aborted(), expected);
  EXPECT_EQ(aborted(5, 1), (Aborted{{2, 5}}));
  EXPECT_EQ(aborted(1, 1), Aborted{});
}

}  // namespace
}  // namespace millrace::storage
