#include "broker/replication/refused_batches.h"

#include <limits>
#include <numeric>

#include <gtest/gtest.h>

namespace millrace::replication {
namespace {

constexpr Errc kFull = Errc::disk_full;
constexpr Errc kTooFew = Errc::not_enough_replicas;

protocol::BatchHeader batch(int32_t sequence, int16_t epoch = 0, int64_t producer = 7) {
  return {
      .producer_id = ProducerId(producer), .producer_epoch = ProducerEpoch(epoch), .base_sequence = Sequence(sequence)};
}

protocol::BatchHeader in_transaction(int32_t sequence, int64_t producer = 7) {
  protocol::BatchHeader header = batch(sequence, 0, producer);
  header.attributes = protocol::kTransactionalBit;
  return header;
}

class RefusedBatchesTest : public ::testing::Test {
 protected:
  void refuse(const protocol::BatchHeader& one, Errc reason = kFull) { refused_.add(one, reason, next_, now_); }
  void refuse_others(size_t producers) {
    for (size_t i = 0; i < producers; ++i)
      refuse(batch(next_.value_or(Sequence(0)).value(), 0, 100 + static_cast<int64_t>(i)));
  }
  std::optional<Errc> reason_before(const protocol::BatchHeader& one) {
    return refused_.reason_before(one, next_, one.has(protocol::kTransactionalBit) && follows_abort_, now_);
  }

  RefusedBatches refused_;
  std::optional<Sequence> next_ = Sequence(6);  // the sequence that the log expects
  bool follows_abort_ = true;
  TimePoint now_{};
};

TEST_F(RefusedBatchesTest, what_was_sent_behind_a_refused_batch_is_refused_for_the_same_reason_until_that_comes_again) {
  EXPECT_TRUE(refused_.empty());
  refuse(batch(6));
  EXPECT_EQ(reason_before(batch(7)), kFull);
  EXPECT_EQ(reason_before(batch(12)), kFull);
  EXPECT_EQ(reason_before(batch(6)), std::nullopt);
  EXPECT_TRUE(refused_.empty());
}

// librdkafka aborts after such an error, and begins its next transaction with the next sequence in the same epoch.
TEST_F(RefusedBatchesTest, an_error_that_producers_do_not_retry_is_not_passed_on_to_later_batches) {
  for (const Errc reason : {Errc::policy_violation, Errc::message_too_large, Errc::duplicate_sequence}) {
    refuse(in_transaction(6), reason);
    EXPECT_EQ(reason_before(in_transaction(7)), kTooFew);
    EXPECT_EQ(reason_before(in_transaction(7)), std::nullopt);
  }
}

TEST_F(RefusedBatchesTest, a_producer_that_the_log_does_not_know_must_begin_its_new_epoch_with_its_first_batch) {
  next_.reset();
  refuse(batch(0), Errc::message_too_large);
  EXPECT_EQ(reason_before(batch(70)), kTooFew);
  EXPECT_EQ(reason_before(batch(64, 1)), kTooFew);
  EXPECT_EQ(reason_before(batch(48, 2)), kTooFew);
  EXPECT_EQ(reason_before(batch(0, 2)), std::nullopt);
  EXPECT_TRUE(refused_.empty());
}

protocol::BatchHeader with_records(int32_t count, int64_t producer = 7) {
  protocol::BatchHeader header = batch(0, 0, producer);
  header.record_count = count;
  return header;
}

TEST_F(RefusedBatchesTest, a_batch_that_is_too_large_counts_only_if_it_can_be_split_and_its_producer_is_new) {
  refused_.add_too_large(with_records(2), Sequence(0), now_);
  next_.reset();
  refused_.add_too_large(with_records(1), next_, now_);
  EXPECT_TRUE(refused_.empty());
  refused_.add_too_large(with_records(2), next_, now_);
  EXPECT_EQ(reason_before(batch(2)), kTooFew);
}

TEST_F(RefusedBatchesTest, batches_that_are_too_large_do_not_hold_up_other_producers_however_many_they_are) {
  next_.reset();
  for (int64_t producer = 100; producer < 1100; ++producer)
    refused_.add_too_large(with_records(2, producer), next_, now_);
  EXPECT_EQ(reason_before(batch(5)), std::nullopt);
  now_ += RefusedBatches::kKept;
  refused_.add_too_large(with_records(2), next_, now_);
  EXPECT_EQ(reason_before(batch(2)), kTooFew);
}

TEST_F(RefusedBatchesTest, a_transaction_waits_for_its_refused_batch_although_the_log_has_that_sequence) {
  refuse(in_transaction(4));
  EXPECT_EQ(reason_before(in_transaction(6)), kFull);
  EXPECT_EQ(reason_before(in_transaction(4)), std::nullopt);

  // Another leader has accepted the first batch, so the producer sends only the later ones again.
  refuse(in_transaction(4));
  for (int attempt = 0; attempt < 2; ++attempt) {
    refuse(in_transaction(6), kTooFew);
    EXPECT_EQ(reason_before(in_transaction(7)), kTooFew);
  }
  EXPECT_EQ(reason_before(in_transaction(6)), std::nullopt);
}

TEST_F(RefusedBatchesTest, a_refusal_from_an_earlier_leadership_does_not_hide_that_of_a_reused_sequence) {
  next_ = Sequence(3);
  refuse(in_transaction(3));
  EXPECT_EQ(reason_before(in_transaction(7)), kFull);
  next_ = Sequence(7);  // from another leader
  refuse(in_transaction(5), kTooFew);
  EXPECT_EQ(reason_before(in_transaction(7)), kTooFew);
}

TEST_F(RefusedBatchesTest, a_batch_that_comes_twice_without_the_refused_one_is_not_held_up_any_more) {
  refuse(batch(6));
  EXPECT_EQ(reason_before(batch(7)), kFull);
  EXPECT_EQ(reason_before(batch(8)), kFull);
  EXPECT_EQ(reason_before(batch(7)), std::nullopt);
  EXPECT_TRUE(refused_.empty());
}

TEST_F(RefusedBatchesTest, a_refused_batch_that_is_refused_again_holds_up_what_follows_again) {
  refuse(batch(6));
  EXPECT_EQ(reason_before(batch(7)), kFull);
  refuse(batch(6));
  EXPECT_EQ(reason_before(batch(7)), kFull);
}

TEST_F(RefusedBatchesTest, the_first_of_several_refused_batches_is_what_is_waited_for) {
  refuse(batch(6));
  refuse(batch(7), kTooFew);
  EXPECT_EQ(reason_before(batch(7)), kFull);
  next_ = std::nullopt;
  refuse(batch(5), kTooFew);
  EXPECT_EQ(reason_before(batch(6)), kTooFew);
}

TEST_F(RefusedBatchesTest, a_gap_that_no_refusal_explains_stays_a_gap) {
  refuse(batch(7));  // batch 6 was lost elsewhere
  EXPECT_EQ(reason_before(batch(8)), std::nullopt);
  EXPECT_EQ(reason_before(batch(8, 0, 9)), std::nullopt);
}

TEST_F(RefusedBatchesTest, a_refusal_says_nothing_once_the_log_has_what_was_refused) {
  refuse(batch(6));
  next_ = Sequence(20);  // from another leader
  EXPECT_EQ(reason_before(batch(21)), std::nullopt);
  EXPECT_TRUE(refused_.empty());
}

TEST_F(RefusedBatchesTest, a_log_that_knows_nothing_of_the_producer_takes_nothing_before_what_was_refused) {
  next_ = std::nullopt;
  refuse(batch(3));
  EXPECT_EQ(reason_before(batch(4)), kFull);
  EXPECT_EQ(reason_before(batch(2)), std::nullopt);
  EXPECT_EQ(reason_before(batch(4)), kFull);
}

TEST_F(RefusedBatchesTest, a_log_that_has_forgotten_the_producer_since_holds_up_what_follows_once) {
  refuse(batch(6));
  next_ = std::nullopt;
  EXPECT_EQ(reason_before(batch(20)), kFull);
  EXPECT_EQ(reason_before(batch(20)), std::nullopt);
}

TEST_F(RefusedBatchesTest, a_refusal_counts_while_the_log_has_only_some_of_the_refused_batches) {
  refuse(batch(6));
  refuse(batch(7));
  next_ = Sequence(7);  // from another leader
  EXPECT_EQ(reason_before(batch(8)), kFull);
  EXPECT_EQ(reason_before(batch(6)), std::nullopt);
  EXPECT_EQ(reason_before(batch(7)), std::nullopt);
  EXPECT_TRUE(refused_.empty());
}

TEST_F(RefusedBatchesTest, a_new_epoch_of_the_producer_is_not_held_up_by_the_old_one) {
  refuse(batch(6, 0));
  next_ = Sequence(0);
  EXPECT_EQ(reason_before(batch(0, 1)), std::nullopt);
  refuse(batch(0, 1));
  EXPECT_EQ(reason_before(batch(1, 1)), kFull);
  next_ = kNoSequence;
  EXPECT_EQ(reason_before(batch(7, 0)), std::nullopt);  // the log knows a newer epoch
}

TEST_F(RefusedBatchesTest, sequences_that_wrap_are_still_behind) {
  constexpr int32_t kLast = std::numeric_limits<int32_t>::max();
  next_ = Sequence(kLast - 1);
  refuse(batch(kLast - 1));
  EXPECT_EQ(reason_before(batch(1)), kFull);
  EXPECT_EQ(reason_before(batch(kLast - 2)), std::nullopt);
}

TEST_F(RefusedBatchesTest, a_batch_is_held_back_for_as_long_as_librdkafka_may_wait_for_its_response) {
  refuse(in_transaction(4));
  now_ += std::chrono::seconds(300);
  EXPECT_EQ(reason_before(in_transaction(6)), kFull);
}

TEST_F(RefusedBatchesTest, a_batch_that_does_not_come_again_is_not_waited_for_forever) {
  refuse(batch(6));
  now_ += RefusedBatches::kKept;
  EXPECT_EQ(reason_before(batch(7)), std::nullopt);
  EXPECT_TRUE(refused_.empty());
}

TEST_F(RefusedBatchesTest, a_batch_that_is_held_back_counts_as_refused_from_then_on) {
  refuse(in_transaction(0));
  now_ += RefusedBatches::kKept - std::chrono::seconds(10);
  EXPECT_EQ(reason_before(in_transaction(4)), kFull);
  now_ += std::chrono::seconds(20);
  EXPECT_EQ(reason_before(in_transaction(6)), kFull);
}

TEST_F(RefusedBatchesTest, a_batch_that_may_follow_a_dropped_refusal_is_held_back_once) {
  for (const auto next : {std::optional<Sequence>(), std::optional(Sequence(0))}) {
    refused_ = {};
    next_ = next;
    refuse(batch(0));
    refuse_others(RefusedBatches::kProducersMax);
    EXPECT_EQ(reason_before(batch(0, 0, 8)), std::nullopt) << "nothing can be missing before it";
    EXPECT_EQ(reason_before(batch(1)), kTooFew);
    EXPECT_EQ(reason_before(batch(2)), kTooFew);
    EXPECT_EQ(reason_before(batch(1)), std::nullopt);
    now_ += RefusedBatches::kKept;
    EXPECT_EQ(reason_before(batch(1)), std::nullopt);
    EXPECT_TRUE(refused_.empty());
  }
}

TEST_F(RefusedBatchesTest, a_batch_that_may_follow_a_dropped_refusal_of_a_reused_sequence_is_held_back_once) {
  refuse(in_transaction(4));
  for (size_t i = 0; i < RefusedBatches::kProducersMax; ++i) refuse(in_transaction(4, 100 + static_cast<int64_t>(i)));
  EXPECT_EQ(reason_before(in_transaction(6)), kTooFew);
  EXPECT_EQ(reason_before(in_transaction(7)), kTooFew);
  EXPECT_EQ(reason_before(in_transaction(4)), std::nullopt);  // the log refuses it
  EXPECT_EQ(reason_before(in_transaction(6)), kTooFew);
  EXPECT_EQ(reason_before(in_transaction(6)), std::nullopt);

  follows_abort_ = false;
  EXPECT_EQ(reason_before(in_transaction(6)), std::nullopt) << "only an abort leads to a reuse";
  follows_abort_ = true;
  next_ = Sequence(0);
  EXPECT_EQ(reason_before(in_transaction(0)), std::nullopt) << "a new epoch has no sequences to reuse";
}

TEST_F(RefusedBatchesTest, transactions_are_not_held_back_after_refusals_without_a_transaction_were_dropped) {
  refuse_others(RefusedBatches::kProducersMax + 1);
  EXPECT_EQ(reason_before(in_transaction(6)), std::nullopt);
}

TEST_F(RefusedBatchesTest, transactions_that_were_held_back_do_not_prolong_the_delay) {
  refuse(in_transaction(4));
  refuse_others(RefusedBatches::kProducersMax);
  now_ += RefusedBatches::kKept - std::chrono::seconds(1);
  for (size_t i = 0; i < 2 * RefusedBatches::kProducersMax; ++i)
    EXPECT_EQ(reason_before(in_transaction(6, 1000 + static_cast<int64_t>(i))), kTooFew);
  now_ += std::chrono::seconds(1);
  EXPECT_EQ(reason_before(in_transaction(6)), std::nullopt);
}

TEST_F(RefusedBatchesTest, a_reused_sequence_that_an_old_entry_held_back_counts_as_a_transactional_refusal) {
  next_ = Sequence(2);
  refuse(in_transaction(2));
  refuse_others(RefusedBatches::kProducersMax);
  now_ += RefusedBatches::kKept - std::chrono::seconds(1);
  EXPECT_EQ(reason_before(in_transaction(2)), kTooFew);

  next_ = Sequence(6);  // Another leader has accepted the next batches, and the producer has aborted them.
  now_ += std::chrono::seconds(1);
  EXPECT_EQ(reason_before(in_transaction(4)), kTooFew);
  now_ += std::chrono::minutes(1);
  refuse_others(RefusedBatches::kProducersMax);
  EXPECT_EQ(reason_before(in_transaction(6)), kTooFew);
}

TEST_F(RefusedBatchesTest, a_batch_that_was_held_back_and_is_then_refused_holds_up_what_follows_again) {
  next_ = std::nullopt;
  refuse(batch(3));  // another leader accepts it
  EXPECT_EQ(reason_before(batch(5)), kFull);
  EXPECT_EQ(reason_before(batch(6)), kFull);
  refuse(batch(5), kTooFew);
  EXPECT_EQ(reason_before(batch(6)), kTooFew);
}

TEST_F(RefusedBatchesTest, producers_that_were_held_back_and_do_not_return_make_room) {
  refuse_others(RefusedBatches::kProducersMax + 1);
  for (size_t i = 0; i <= RefusedBatches::kProducersMax; ++i)
    EXPECT_TRUE(reason_before(batch(7, 0, 100 + static_cast<int64_t>(i))));
  refuse(in_transaction(4));
  EXPECT_EQ(reason_before(in_transaction(6)), kTooFew);

  now_ += std::chrono::seconds(30);
  next_ = std::nullopt;
  EXPECT_EQ(reason_before(batch(5, 0, 8)), kTooFew);
  EXPECT_EQ(reason_before(batch(5, 0, 8)), std::nullopt);
}

TEST_F(RefusedBatchesTest, more_producers_than_fit_all_get_through_when_they_retry) {
  next_ = std::nullopt;
  refuse_others(RefusedBatches::kProducersMax + 1);
  std::vector<int64_t> waiting(3 * RefusedBatches::kProducersMax);
  std::iota(waiting.begin(), waiting.end(), 1000);
  for (int attempt = 0; attempt < 6; ++attempt) {
    std::erase_if(waiting, [&](int64_t producer) { return !reason_before(batch(5, 0, producer)); });
  }
  EXPECT_TRUE(waiting.empty());
}

TEST_F(RefusedBatchesTest, producers_without_idempotence_are_not_remembered) {
  refuse(batch(kNoSequence.value(), kNoProducerEpoch.value(), kNoProducerId.value()));
  EXPECT_TRUE(refused_.empty());
}

}  // namespace
}  // namespace millrace::replication
