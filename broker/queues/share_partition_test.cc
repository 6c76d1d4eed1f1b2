#include "broker/queues/share_test_support.h"

namespace millrace::queues {

namespace {

TEST_F(ShareTest, a_new_leader_delivers_what_was_not_accepted_with_its_stored_count) {
  produce(5);
  EXPECT_EQ(fetch(), offsets_from(0, 5));
  EXPECT_EQ(acknowledge({0, 3}), Code::none);
  EXPECT_EQ(acknowledge({2}, Type::release), Code::none);
  fail_over();
  EXPECT_EQ(head_.start, Offset(1));
  EXPECT_EQ(head_.unfinished, 3);
  EXPECT_EQ(acknowledge({1}), Code::invalid_record_state);
  fetch("b");
  EXPECT_EQ(last_.ranges, (std::vector<AcquiredRange>{
                              {Offset(1), Offset(1), 1}, {Offset(2), Offset(2), 2}, {Offset(4), Offset(4), 1}}));
}

TEST_F(ShareTest, only_the_mode_batch_optimized_exceeds_the_limits) {
  config_->locks_max = 100;
  produce(300);
  produce(300);
  EXPECT_EQ(fetch("a", 10), offsets_from(0, 10));
  EXPECT_EQ(fetch("b", {10, 1 << 20, true}), offsets_from(10, 300));
  EXPECT_EQ(fetch("c"), Offsets());
  acknowledge(offsets_from(10, 300), Type::accept, "b");
  EXPECT_EQ(fetch("c"), offsets_from(300, 390));
}

TEST_F(ShareTest, only_the_first_batch_exceeds_the_limit_of_bytes) {
  produce(2);
  produce(2);
  EXPECT_EQ(fetch("a", {500, 1, true}), (Offsets{0, 1}));
}

TEST_F(ShareTest, a_stuck_record_does_not_stop_its_partition) {
  produce(1);
  fetch("stuck");
  for (int i = 0; i < 20; ++i) {
    produce(500);
    const Offsets got = fetch();
    ASSERT_EQ(got.size(), 500U);
    acknowledge(got);
  }
  store();
  EXPECT_EQ(pages_.size(), 1U);
  EXPECT_EQ(head_.start, Offset(0));
}

TEST_F(ShareTest, a_renewal_extends_the_lock_of_its_records_only) {
  produce(3);
  fetch();
  pass(29'999);
  EXPECT_EQ(acknowledge({1}, Type::renew), Code::none);
  EXPECT_EQ(fetch("b"), Offsets());
  pass(1);
  EXPECT_EQ(acknowledge({0}), Code::invalid_record_state);
  EXPECT_EQ(fetch("b"), (Offsets{0, 2}));
  config_->may_renew = false;
  EXPECT_EQ(acknowledge({1}, Type::renew), Code::invalid_record_state);
  EXPECT_EQ(acknowledge({1}), Code::none);
}

// Member "a" holds the lock on the only record.
class SharePauseTest : public ShareTest {
 protected:
  SharePauseTest() {
    produce(1);
    fetch();
  }
  void expect_expiry_after(int64_t ms) {
    pass(ms - 1);
    EXPECT_EQ(fetch("b"), Offsets());
    pass(1);
    EXPECT_EQ(fetch("b"), Offsets{0});
  }
};

TEST_F(SharePauseTest, the_time_of_a_pause_does_not_count_for_a_lock) {
  share_->pause_locks(now_.monotonic + std::chrono::seconds(20));
  pass(40'000);
  EXPECT_EQ(fetch("b"), Offsets());
  EXPECT_GT(last_.retry_at, now_.monotonic);
  pass(5'000);
  share_->resume_locks(now_);
  expect_expiry_after(10'000);
}

TEST_F(SharePauseTest, overlapping_pauses_count_once) {
  share_->pause_member("a", now_);
  share_->pause_locks(now_.monotonic + std::chrono::seconds(5));
  pass(10'000);
  share_->pause_member("a", now_);
  share_->resume_member("a", now_);
  share_->resume_locks(now_);
  pass(10'000);
  share_->resume_member("a", now_);
  expect_expiry_after(30'000);
}

TEST_F(ShareTest, it_continues_in_a_later_epoch_only_if_the_log_has_what_was_read) {
  produce(3);
  fetch();
  log_.elect(2, 3);
  EXPECT_TRUE(share_->continue_in(log_));
  log_.elect(4, 0);
  EXPECT_FALSE(share_->continue_in(log_));
  produce(5);
  EXPECT_FALSE(share_->continue_in(log_));
}

TEST_F(ShareTest, a_lock_and_its_renewal_last_longer_by_the_grace) {
  produce(1);
  FetchBudget budget{1, 1};
  ASSERT_TRUE(share_->deliver(share_->acquire("a", budget, 1000, now_)->lock, now_, std::chrono::seconds(1)));
  pass(30'999);
  EXPECT_EQ(acknowledge({0}, Type::renew), Code::none);
  pass(30'999);
  EXPECT_EQ(fetch("b"), Offsets());
  pass(1);
  EXPECT_EQ(fetch("b"), Offsets{0});
}

TEST_F(ShareTest, acknowledgements_apply_together_or_not_at_all) {
  produce(4);
  fetch("a", 2);
  fetch("b", 2);
  EXPECT_EQ(acknowledge({0, 2}), Code::invalid_record_state);
  EXPECT_EQ(acknowledge({0, INT64_MAX}), Code::invalid_request);
  EXPECT_EQ(share_->locked(), 4);
  EXPECT_EQ(acknowledge({1}), Code::none);
  EXPECT_EQ(acknowledge({1}), Code::invalid_record_state);
  EXPECT_EQ(acknowledge({0}), Code::none);
  EXPECT_EQ(acknowledge({0, 1}, Type::release, "c"), Code::invalid_record_state);
  EXPECT_EQ(fetch("c"), Offsets());
}

TEST_F(ShareTest, a_lost_lock_is_refused_even_after_another_member_has_finished_the_record) {
  produce(1);
  fetch();
  pass(30'000);
  EXPECT_EQ(acknowledge(fetch("b"), Type::reject, "b"), Code::none);
  for (const Type type : {Type::gap, Type::accept, Type::release, Type::reject, Type::renew})
    EXPECT_EQ(acknowledge({0}, type), Code::invalid_record_state);
}

TEST_F(ShareTest, malformed_ranges_are_refused) {
  const auto range = [](int64_t first, int64_t last, protocol::Int8Array types = {1}) {
    return Acknowledgement{Offset(first), Offset(last), std::move(types)};
  };
  const std::vector<std::vector<Acknowledgement>> cases{
      {range(3, 2)},     {range(INT64_MIN, INT64_MAX)}, {range(0, 2), range(2, 3)}, {range(5, 6), range(0, 1)},
      {range(0, 0, {})}, {range(0, INT64_MAX, {1, 1})}, {range(0, 0, {-1})},        {range(0, 0, {4})}};
  for (const auto& all : cases) EXPECT_EQ(validate_acknowledgements(all, false).code, Code::invalid_request);
  EXPECT_FALSE(validate_acknowledgements(std::vector{range(0, 1, {0, 4}), range(2, 9)}, true));
}

TEST_F(ShareTest, a_close_releases_all_records_of_its_member_in_a_shared_batch) {
  produce(3);
  for (const char* member : {"a", "b", "a"}) fetch(member, 1);
  share_->release("a", true, now_);
  EXPECT_EQ(fetch("c"), (Offsets{0, 2}));
}

TEST_F(ShareTest, records_that_were_never_sent_keep_their_count) {
  produce(1);
  FetchBudget budget{1, 1};
  const LockId lock = share_->acquire("a", budget, 1000, now_)->lock;
  pass(60'000);
  EXPECT_EQ(acknowledge({0}), Code::invalid_record_state);
  share_->release("a", false, now_);
  EXPECT_FALSE(share_->deliver(lock, now_));
  fetch();
  EXPECT_EQ(last_.ranges.at(0).delivery_count, 1);
}

TEST_F(ShareTest, a_record_that_crashes_consumers_takes_no_other_with_it) {
  produce(16);
  std::vector<size_t> sizes;
  for (Offsets got = fetch(); !got.empty(); got = fetch("a", {500, 1 << 20, true})) {
    if (got[0] == 0) sizes.push_back(got.size());
    acknowledge(got, got[0] == 0 ? Type::release : Type::accept);
  }
  EXPECT_EQ(sizes, (std::vector<size_t>{16, 16, 16, 8, 1}));
  EXPECT_EQ(counters_.accepted.value(), 15U);
  EXPECT_EQ(counters_.exhausted.value(), 1U);
}

TEST_F(ShareTest, single_records_that_have_often_failed_share_a_fetch_of_their_own) {
  for (int i = 0; i < 20; ++i) produce(1);
  for (int i = 0; i < 3; ++i) acknowledge(fetch(), Type::release);
  EXPECT_EQ(fetch("a", {.records = 20, .bytes = 1 << 20, .is_first_batch = false}), Offsets());
  EXPECT_TRUE(last_.needs_own_fetch);
  EXPECT_EQ(fetch("a", 20), offsets_from(0, 10));
}

TEST_F(ShareTest, a_few_records_of_a_large_batch_come_without_the_rest) {
  produce(std::vector<TestRecord>(1000), protocol::RecordBatchBuilder(protocol::Codec::lz4));
  fetch("a", 700);
  EXPECT_EQ(fetch("b", 2), (Offsets{700, 701}));
  EXPECT_LT(last_.batches.size(), 100U);
  log_.unreadable = Offset(0);
  EXPECT_EQ(fetch("c", 1), Offsets{702}) << "the cache has the batch";
}

}  // namespace

}  // namespace millrace::queues
