#include "broker/transactions/transaction_test_support.h"

namespace millrace::transactions {
namespace {

using namespace std::chrono_literals;
using E = protocol::ErrorCode;

ProducerReply producer(int64_t id, int16_t epoch) {
  return {.producer = ProducerId{id}, .epoch = ProducerEpoch{epoch}};
}
ProducerReply error(E code) { return {.error = code}; }

TEST_F(TransactionTest, a_transaction_of_a_new_client_goes_through_all_states) {
  const ProducerReply first = init();
  EXPECT_EQ(first, producer(1, 0));
  EXPECT_EQ(state(), "Empty");
  EXPECT_EQ(add(first, {"a"}), E::none);
  EXPECT_EQ(add(first, {"a", "b"}), E::none);
  EXPECT_EQ(state(), "Ongoing");
  const size_t records = log->records.size();
  EXPECT_EQ(add(first, {"b", "a"}), E::none);
  EXPECT_EQ(log->records.size(), records) << "known partitions need no record";
  EXPECT_EQ(end(first, commit), producer(1, 1));
  EXPECT_EQ(state(), "PrepareCommit");
  ASSERT_EQ(markers.sent.size(), 1u);
  EXPECT_EQ(markers.sent[0].partitions.size(), 2u);
  EXPECT_TRUE(markers.sent[0].end.marker.commits);
  EXPECT_EQ(markers.sent[0].end.marker.coordinator_epoch, 1);
  EXPECT_EQ(markers.sent[0].end.epoch, ProducerEpoch{1});
  EXPECT_TRUE(markers.sent[0].end.has_own_epoch);
  markers.finish();
  EXPECT_EQ(state(), "CompleteCommit");
  EXPECT_TRUE(describe().partitions.empty());
}

TEST_F(TransactionTest, a_transaction_of_an_old_client_keeps_its_epoch) {
  const ProducerReply first = init();
  add(first);
  EXPECT_EQ(end_old(first, commit), E::none);
  EXPECT_EQ(markers.sent.at(0).end.epoch, first.epoch);
  EXPECT_FALSE(markers.sent.at(0).end.has_own_epoch);
  markers.finish();
  EXPECT_EQ(end_old(first, commit), E::none) << "repeated";
  EXPECT_EQ(end_old(first, abort), E::invalid_txn_state);
  EXPECT_EQ(add(first), E::none) << "the next transaction";
}

TEST_F(TransactionTest, no_epoch_is_given_out_twice_after_the_log_has_lost_its_end) {
  const ProducerReply first = init();
  ASSERT_EQ(init(), producer(1, 1));
  log->records.pop_back();
  may_lack_records = true;
  restart();
  may_lack_records = false;  // The next coordinator learns it from the log.
  restart();
  EXPECT_EQ(init(), producer(2, 1));
  EXPECT_EQ(add(first), E::producer_fenced);
  EXPECT_EQ(end(first, commit), error(E::producer_fenced));
  restart();
  EXPECT_EQ(init(), producer(2, 2));
}

TEST_F(TransactionTest, a_running_producer_gets_no_epoch_that_its_lost_successor_had) {
  const auto lose_successor = [this] {
    init();
    log->records.pop_back();
    may_lack_records = true;
    restart();
    may_lack_records = false;
  };
  const ProducerReply first = init();
  lose_successor();
  EXPECT_EQ(init(first), producer(2, 0));
  EXPECT_EQ(init(first), producer(2, 0)) << "a retry";
  lose_successor();
  ASSERT_EQ(add(producer(2, 0)), E::none);
  log->records.erase(log->records.begin(), log->records.end() - 1);  // compaction
  restart();
  EXPECT_EQ(end(producer(2, 0), commit), producer(3, 0));
  markers.finish();
  EXPECT_EQ(end(producer(2, 0), commit), producer(3, 0)) << "a retry";
  ASSERT_EQ(add(producer(3, 0)), E::none);
  EXPECT_EQ(end(producer(3, 0), commit), producer(3, 1));
}

TEST_F(TransactionTest, a_loss_during_a_change_of_the_id_puts_the_next_id_in_doubt) {
  const ProducerReply first = init();
  may_lack_records = true;
  restart();
  ASSERT_EQ(add(first), E::none);
  ASSERT_EQ(end(first, commit), producer(2, 0));
  restart();
  EXPECT_TRUE(replay().find(kId)->is_in_doubt) << "another coordinator may write the markers";
  markers.finish();
  EXPECT_EQ(init(), producer(3, 1));
}

TEST_F(TransactionTest, requests_are_refused_in_kafkas_order) {
  EXPECT_EQ(add(producer(1, 0)), E::invalid_producer_id_mapping);
  EXPECT_EQ(end(producer(1, 0), commit), error(E::invalid_producer_id_mapping));
  EXPECT_EQ(now(begin_init({}, 0)), error(E::invalid_transaction_timeout));
  EXPECT_EQ(now(begin_init({}, 900'001)), error(E::invalid_transaction_timeout));
  EXPECT_EQ(now(begin_init({}, 0, "")), error(E::invalid_request));
  EXPECT_EQ(init(producer(1, -1)), error(E::invalid_request));
  const ProducerReply first = init();
  EXPECT_EQ(end_old(first, commit), E::invalid_txn_state);
  EXPECT_EQ(end_old(first, abort), E::invalid_txn_state);
  EXPECT_EQ(end(first, commit), error(E::invalid_txn_state));
  EXPECT_EQ(add(producer(2, 0)), E::invalid_producer_id_mapping);
  EXPECT_EQ(add(producer(1, 1)), E::producer_fenced);
  add(first);
  EXPECT_EQ(end_old(producer(1, 1), commit), E::producer_fenced) << "a higher epoch is refused, too (KAFKA-9600)";
  EXPECT_EQ(end(producer(1, 1), commit), error(E::producer_fenced));
  EXPECT_EQ(init(producer(5, 0)), error(E::producer_fenced));
}

TEST_F(TransactionTest, a_new_producer_fences_the_old_one_and_waits_for_its_abort) {
  const ProducerReply old = init();
  add(old);
  const auto fresh = begin_init();
  EXPECT_FALSE(fresh->has_value());
  EXPECT_EQ(end_old(old, commit), E::producer_fenced);
  ASSERT_EQ(markers.sent.size(), 1u);
  EXPECT_FALSE(markers.sent[0].end.marker.commits);
  EXPECT_EQ(markers.sent[0].end.epoch, ProducerEpoch{1});
  markers.finish();
  EXPECT_EQ(now(fresh), producer(1, 2));
  EXPECT_EQ(add(old), E::producer_fenced);
  EXPECT_EQ(init(old), error(E::producer_fenced));
}

TEST_F(TransactionTest, a_wait_for_markers_ends_with_concurrent_transactions) {
  const ProducerReply first = init();
  add(first);
  const ProducerReply next = end(first, commit);
  const auto added = begin_add(next);
  const auto ended = begin_end(first, commit);
  const auto fresh = begin_init();
  advance(999ms);
  EXPECT_FALSE(added->has_value());
  EXPECT_FALSE(ended->has_value());
  advance(1ms);
  EXPECT_EQ(now(added), PartitionsReply{E::concurrent_transactions});
  EXPECT_EQ(now(ended), error(E::concurrent_transactions));
  EXPECT_FALSE(fresh->has_value());
  advance(4s);
  EXPECT_EQ(now(fresh), error(E::concurrent_transactions));
  markers.finish();
  EXPECT_EQ(state(), "CompleteCommit") << "requests that were answered have no effect";
}

TEST_F(TransactionTest, commands_that_wait_for_markers_go_on_after_them) {
  const ProducerReply first = init();
  add(first);
  const ProducerReply next = end(first, commit);
  const auto repeated = begin_end(first, commit);
  const auto added = begin_add(next);
  markers.finish();
  EXPECT_EQ(now(repeated), next);
  EXPECT_EQ(now(added), PartitionsReply{E::none});
  EXPECT_EQ(state(), "Ongoing");
}

// KAFKA-18464
TEST_F(TransactionTest, a_client_may_abort_an_empty_transaction_while_the_last_one_completes) {
  const ProducerReply first = init();
  add(first);
  const ProducerReply second = end(first, commit);
  const auto aborted = begin_end(second, abort);
  markers.finish();
  EXPECT_EQ(now(aborted), producer(1, 2));
  EXPECT_EQ(state(), "CompleteAbort") << "without partitions, no marker is missing";
  EXPECT_EQ(end(second, abort), producer(1, 2)) << "repeated";
  EXPECT_EQ(end(second, commit), error(E::invalid_txn_state));
}

// KAFKA-14904
TEST_F(TransactionTest, a_verification_does_not_wait_for_markers_and_answers_for_each_partition) {
  const ProducerReply first = init();
  EXPECT_EQ(verify(first), PartitionsReply{E::transaction_abortable});
  add(first, {"a"});
  EXPECT_EQ(verify(first, {"b", "a"}), (PartitionsReply{E::transaction_abortable, E::none}));
  EXPECT_EQ(verify(producer(9, 0)), PartitionsReply{E::invalid_producer_id_mapping});
  EXPECT_EQ(verify(producer(1, 1)), PartitionsReply{E::producer_fenced});
  end_old(first, commit);
  EXPECT_EQ(verify(first), PartitionsReply{E::concurrent_transactions});
  markers.finish();
  EXPECT_EQ(verify(first), PartitionsReply{E::transaction_abortable});
}

TEST_F(TransactionTest, a_deposed_coordinator_verifies_nothing) {
  const ProducerReply first = init();
  add(first);
  log->current = false;
  EXPECT_EQ(verify(first), PartitionsReply{E::not_coordinator});
}

TEST_F(TransactionTest, a_lost_answer_to_a_continuing_producer_costs_no_epoch) {
  const ProducerReply first = init();
  EXPECT_EQ(init(first), producer(1, 1));
  EXPECT_EQ(init(first), producer(1, 1));
  restart();
  EXPECT_EQ(init(first), producer(1, 1)) << "another coordinator knows it, too";
  EXPECT_EQ(init(), producer(1, 2));
  EXPECT_EQ(init(producer(1, 1)), error(E::producer_fenced)) << "a new producer has taken over";
}

TEST_F(TransactionTest, a_late_repetition_does_not_abort_the_producers_next_transaction) {
  const ProducerReply first = init();
  const ProducerReply second = init(first);
  add(second);
  EXPECT_EQ(init(first), error(E::producer_fenced));
  EXPECT_EQ(state(), "Ongoing");
}

TEST_F(TransactionTest, a_request_that_was_given_up_has_no_effect_later) {
  held_producer_id = [] {};
  const auto given_up = begin_init();
  advance(5s);
  EXPECT_EQ(now(given_up), error(E::coordinator_load_in_progress));
  (*held_producer_id)();
  EXPECT_TRUE(log->records.empty());
}

TEST_F(TransactionTest, a_request_waits_for_the_markers_of_one_transaction_only) {
  const ProducerReply first = init();
  add(first);
  end_old(first, commit);
  const auto empty = begin_end(first, abort);
  const auto added = begin_add(first);
  markers.finish();
  EXPECT_EQ(now(empty), producer(1, 1));
  EXPECT_EQ(now(added), PartitionsReply{E::concurrent_transactions});
}

TEST_F(TransactionTest, an_overdue_transaction_is_aborted_and_its_producer_may_go_on) {
  const ProducerReply first = init();
  add(first);
  advance(59s);
  EXPECT_EQ(state(), "Ongoing");
  advance(11s);
  EXPECT_EQ(state(), "PrepareAbort");
  EXPECT_EQ(metrics.timed_out.value(), 1u);
  markers.finish();
  EXPECT_EQ(end(first, commit), error(E::invalid_txn_state));
  EXPECT_EQ(end_old(first, abort), E::producer_fenced);
  EXPECT_EQ(end(first, abort), producer(1, 1));
  EXPECT_EQ(init(first), producer(1, 1));
  EXPECT_EQ(add(producer(1, 1)), E::none);
}

// KAFKA-8803
TEST_F(TransactionTest, a_transaction_times_out_although_the_clock_was_set_back) {
  const ProducerReply first = init();
  add(first, {"a"});
  clock.set_wall_ms(clock.wall_ms() - 5'000);
  EXPECT_EQ(add(first, {"b"}), E::none);
  advance(75s);
  EXPECT_EQ(state(), "PrepareAbort");
}

// KAFKA-18660, KAFKA-20310
TEST_F(TransactionTest, a_producer_without_further_epochs_continues_with_a_new_id) {
  init();
  Transaction worn = describe();
  worn.epoch = kLastUsableEpoch;
  write(worn);
  const ProducerReply last = {.producer = worn.producer, .epoch = worn.epoch};
  add(last);
  const ProducerReply next = end(last, commit);
  EXPECT_EQ(next, producer(2, 0));
  EXPECT_EQ(markers.sent.at(0).end.producer, last.producer);
  EXPECT_EQ(markers.sent.at(0).end.epoch, ProducerEpoch{INT16_MAX});
  markers.sent.clear();
  restart();  // the next coordinator finds the decision only
  markers.finish();
  EXPECT_EQ(end(last, commit), next) << "repeated";
  EXPECT_EQ(end(last, abort), error(E::invalid_txn_state));
  EXPECT_EQ(add(last), E::invalid_producer_id_mapping);
  EXPECT_EQ(add(next), E::none);
}

// KAFKA-20090, KAFKA-19367
TEST_F(TransactionTest, timeouts_and_new_producers_change_the_id_when_its_epochs_are_used_up) {
  init();
  Transaction worn = describe();
  worn.epoch = kLastUsableEpoch;
  write(worn);
  const ProducerReply last = {.producer = worn.producer, .epoch = worn.epoch};
  add(last);
  has_producer_ids = false;
  advance(70s);
  EXPECT_EQ(state(), "Ongoing") << "no id at hand";
  has_producer_ids = true;
  advance(10s);
  EXPECT_EQ(state(), "PrepareAbort");
  markers.finish();
  EXPECT_EQ(end(last, abort), producer(2, 0));
  EXPECT_EQ(init(last), producer(2, 0)) << "continues";

  worn = describe();
  worn.epoch = kLastUsableEpoch;
  worn.last_epoch = kNoProducerEpoch;
  write(worn);
  add({.producer = worn.producer, .epoch = worn.epoch});
  markers.at_once = true;
  EXPECT_EQ(init(), producer(3, 1));
}

TEST_F(TransactionTest, a_producer_at_its_last_epoch_gets_a_new_id_from_init) {
  init();
  Transaction worn = describe();
  worn.epoch = kLastUsableEpoch;
  write(worn);
  const ProducerReply last = {.producer = worn.producer, .epoch = worn.epoch};
  has_producer_ids = false;
  EXPECT_EQ(init(last), error(E::coordinator_load_in_progress));
  has_producer_ids = true;
  EXPECT_EQ(init(last), producer(2, 0));
  EXPECT_EQ(init(last), producer(2, 0)) << "repeated";
  EXPECT_EQ(init(producer(1, 5)), error(E::producer_fenced));
}

// KAFKA-9666
TEST_F(TransactionTest, a_log_that_takes_no_records_costs_no_epoch) {
  const ProducerReply first = init();
  add(first);
  writer->is_open = false;
  for (int i = 0; i < 5; ++i) EXPECT_EQ(init(), error(E::coordinator_not_available));
  EXPECT_EQ(describe().epoch, first.epoch);
  EXPECT_EQ(end(first, commit), error(E::coordinator_not_available));
  writer->is_open = true;
  EXPECT_EQ(end(first, commit), producer(1, 1));
  writer->is_open = false;
  markers.finish();
  EXPECT_EQ(state(), "PrepareCommit");
  writer->is_open = true;
  advance(100ms);
  EXPECT_EQ(state(), "CompleteCommit") << "tried again";
}

TEST_F(TransactionTest, a_new_coordinator_sends_all_markers_again_and_the_old_one_stops) {
  const ProducerReply first = init();
  add(first, {"a", "b"});
  end(first, commit);
  const HeldMarkers::Sent old = markers.sent.at(0);
  restart();
  EXPECT_FALSE(old.is_wanted());
  ASSERT_EQ(markers.sent.size(), 2u);
  EXPECT_EQ(markers.sent[1].partitions, old.partitions);
  EXPECT_EQ(markers.sent[1].end.epoch, old.end.epoch);
  EXPECT_TRUE(markers.sent[1].end.has_own_epoch);
  EXPECT_EQ(markers.sent[1].end.marker.coordinator_epoch, 2);
  old.done();
  EXPECT_EQ(state(), "PrepareCommit") << "only its own markers count";
  markers.finish();
  EXPECT_EQ(state(), "CompleteCommit");
}

// KAFKA-10080
TEST_F(TransactionTest, a_second_report_of_markers_does_not_touch_the_next_transaction) {
  const ProducerReply first = init();
  add(first);
  end_old(first, commit);
  const HeldMarkers::Sent done = markers.sent.at(0);
  markers.finish();
  add(first);
  end_old(first, abort);
  done.done();
  EXPECT_EQ(state(), "PrepareAbort");
}

TEST_F(TransactionTest, the_end_is_answered_after_its_commit_to_the_log) {
  const ProducerReply first = init();
  add(first);
  log->holds_commits = true;
  const auto ended = begin_end(first, commit);
  EXPECT_FALSE(ended->has_value());
  EXPECT_TRUE(markers.sent.empty());
  advance(5s);
  EXPECT_EQ(now(ended), error(E::coordinator_not_available));
  log->commit_held();
  EXPECT_EQ(markers.sent.size(), 1u) << "decided, although the client does not know it";
}

TEST_F(TransactionTest, a_failed_append_ends_all_waits_and_a_reload_continues) {
  const ProducerReply first = init();
  add(first);
  const ProducerReply next = end(first, commit);
  const auto waits = begin_add(next);
  log->fails_with = Errc::not_leader;
  markers.finish();
  EXPECT_EQ(now(waits), PartitionsReply{E::not_coordinator});
  log->fails_with.reset();
  const auto later = begin_add(next);
  EXPECT_FALSE(later->has_value()) << "waits for the load";
  load();
  markers.finish();
  EXPECT_EQ(now(later), PartitionsReply{E::none});
}

TEST_F(TransactionTest, requests_wait_for_a_load_within_limits) {
  transactions->begin_load(PartitionIndex{0});
  const auto waits = begin_init();
  EXPECT_FALSE(waits->has_value());
  EXPECT_EQ(now(ask<ListReply>([&](auto done) { transactions->list({}, done); })).error,
            E::coordinator_load_in_progress);
  advance(5s);
  EXPECT_EQ(now(waits), error(E::coordinator_load_in_progress));
  transactions->unload(PartitionIndex{0});
  EXPECT_EQ(init(), error(E::not_coordinator));
}

TEST_F(TransactionTest, unused_ids_expire_and_open_transactions_do_not) {
  config.id_expiration_ms = 3'600'000;
  config.timeout_max_ms = INT32_MAX;
  restart();
  for (int i = 0; i < 2'500; ++i) begin_init({}, 1'000, "idle" + std::to_string(i));
  const ProducerReply busy = now(begin_init({}, INT32_MAX));
  add(busy);
  advance(2h);
  EXPECT_EQ(metrics.ids_expired.value(), 2'500u);
  EXPECT_EQ(replay().all().size(), 1u);
  EXPECT_EQ(state(), "Ongoing");
}

TEST_F(TransactionTest, a_list_has_the_ids_that_pass_all_filters) {
  const ProducerReply first = init();
  add(first);
  begin_init({}, 1'000, "other");
  advance(5s);
  const auto list = [&](ListCommand command) {
    std::string ids;
    const ListReply reply = now(ask<ListReply>([&](auto done) { transactions->list(command, done); }));
    for (const TransactionListing& one : reply.transactions) ids += one.id + " ";
    for (const std::string& state : reply.unknown_states) ids += "?" + state;
    return ids;
  };
  EXPECT_EQ(list({}), "other t ");
  EXPECT_EQ(list({.states = {"Ongoing", "Odd"}}), "t ?Odd");
  EXPECT_EQ(list({.producers = {first.producer}}), "t ");
  EXPECT_EQ(list({.duration_min_ms = 5'000}), "other ") << "an id without a transaction passes";
  EXPECT_EQ(list({.duration_min_ms = 4'999}), "other t ");
  EXPECT_EQ(list({.ids = *machine::Pattern::parse("o.*")}), "other ");
}

}  // namespace
}  // namespace millrace::transactions
