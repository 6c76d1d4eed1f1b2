#include "broker/queues/share_test_support.h"

namespace millrace::queues {

namespace {

TEST_F(ShareTest, a_record_waits_for_the_earlier_ones_of_its_key) {
  config_->scheduling.orders_by_key = true;
  produce({{"x"}, {"x"}, {"y"}, {}, {}, {"x"}});
  EXPECT_EQ(fetch(), (Offsets{0, 2, 3, 4}));
  acknowledge({2, 3, 4});
  acknowledge({0}, Type::release);
  fail_over();
  EXPECT_EQ(fetch(), Offsets{0});
  EXPECT_EQ(gauges().behind_key, 2);
  acknowledge({0});
  EXPECT_EQ(fetch("b"), Offsets{1});
}

TEST_F(ShareTest, the_back_off_grows_to_its_limit_and_survives_a_failover) {
  config_->backoff_ms = 100;
  config_->backoff_max_ms = 300;
  produce(1);
  fetch();
  for (const int64_t wait : {100, 200, 300}) {
    acknowledge({0}, Type::release);
    fail_over();
    pass(wait);
    EXPECT_EQ(fetch(), Offsets());
    EXPECT_EQ(last_.retry_at, now_.monotonic + std::chrono::milliseconds(1));
    pass(1);
    EXPECT_EQ(fetch(), Offsets{0});
  }
  share_->release("a", true, now_);
  EXPECT_EQ(fetch(), Offsets{0});
}

TEST_F(ShareTest, a_lowered_back_off_reaches_the_records_that_wait) {
  config_->backoff_ms = 60'000;
  produce(1);
  acknowledge(fetch(), Type::release);
  config_->backoff_ms = 100;
  share_->configure(config_);
  EXPECT_EQ(fetch(), Offsets());
  pass(101);
  EXPECT_EQ(fetch(), Offsets{0});
}

TEST_F(ShareTest, a_clock_that_goes_back_prolongs_a_delay_but_no_back_off) {
  config_->backoff_ms = 100;
  config_->scheduling.delay_header = "due";
  produce({{}, {.due = std::to_string(now_.wall_ms)}});
  acknowledge(fetch("a", 1), Type::release);
  now_.wall_ms -= 86'400'000;
  EXPECT_EQ(fetch(), Offsets());
  pass(101);
  EXPECT_EQ(fetch(), Offsets{0});
}

TEST_F(ShareTest, a_fixed_delay_needs_no_memory_and_passes_a_timestamp_in_the_future) {
  config_->scheduling.delay_ms = 500;
  log_.append({{}}, INT64_MAX, protocol::RecordBatchBuilder());
  produce(2);
  pass(499);
  EXPECT_EQ(fetch(), Offsets());
  EXPECT_EQ(share_->waiting(), 1);
  log_.unreadable = Offset(0);
  EXPECT_EQ(fetch(), Offsets()) << "the batch is not read again before it is due";
  log_.unreadable = log_.end;
  pass(1);
  EXPECT_EQ(fetch(), (Offsets{1, 2}));
}

TEST_F(ShareTest, a_header_delays_its_record_up_to_the_limit) {
  config_->scheduling = {.delay_header = "due", .delay_max_ms = 1000};
  produce({{.due = std::to_string(INT64_MAX)},
           {.due = std::to_string(now_.wall_ms + 10)},
           {.due = "soon"},
           {.due = "-1"},
           {.due = ""},
           {}});
  EXPECT_EQ(fetch(), (Offsets{2, 3, 4, 5}));
  EXPECT_EQ(counters_.malformed_delays.value(), 3U);
  acknowledge({2, 3, 4, 5});
  fail_over();
  pass(9);
  EXPECT_EQ(fetch(), Offsets());
  pass(1);
  EXPECT_EQ(fetch(), Offsets{1});
  pass(990);
  EXPECT_EQ(fetch(), Offsets{0});
}

TEST_F(ShareTest, a_full_queue_reads_on_after_five_milliseconds_or_once_it_has_enough_room) {
  config_->scheduling.orders_by_key = true;
  config_->waiting_max = 64;
  for (const size_t count : {65U, 1U}) {
    produce(std::vector<TestRecord>(count, {"hot"}));
    produce(1);
  }
  EXPECT_EQ(fetch(), Offsets{0});
  EXPECT_EQ(fetch("b"), Offsets());
  acknowledge({0});
  EXPECT_EQ(fetch(), Offsets{1});
  pass(4);
  EXPECT_EQ(fetch("b"), Offsets());
  EXPECT_EQ(last_.retry_at, now_.monotonic + std::chrono::milliseconds(1));
  pass(1);
  EXPECT_EQ(fetch("b"), Offsets{65});

  acknowledge({1});
  EXPECT_EQ(fetch(), Offsets{2});
  acknowledge({2});
  EXPECT_EQ(fetch(), (Offsets{3, 67}));
}

TEST_F(ShareTest, a_queue_that_stays_full_is_not_polled) {
  config_->scheduling.orders_by_key = true;
  config_->waiting_max = 64;
  produce(std::vector<TestRecord>(100, {"hot"}));
  EXPECT_EQ(fetch(), Offsets{0});
  for (int i = 0; i < 2; ++i) {
    pass(5);
    EXPECT_EQ(fetch("b"), Offsets());
    EXPECT_EQ(last_.retry_at, TimePoint() + config_->lock_duration);
  }
}

TEST_F(ShareTest, a_response_has_the_parts_of_many_batches_whether_or_not_they_are_cached) {
  config_->scheduling.orders_by_key = true;
  const auto value_at = [](int64_t offset) {
    std::string value;
    for (int64_t i = 0; i < 20; ++i) value += std::to_string((offset * 20 + i) * 2'654'435'761 % 1'000'003);
    return value;
  };
  for (int batch = 0; batch < 20; ++batch) {
    std::vector<TestRecord> records;
    for (int i = 0; i < 40; ++i) records.push_back({std::to_string(2 * batch + i / 20), {}, value_at(40 * batch + i)});
    produce(records, protocol::RecordBatchBuilder(batch % 2 == 0 ? protocol::Codec::none : protocol::Codec::gzip));
  }
  for (int round = 0; round < 3; ++round) {
    if (round == 2) share_->clear_cache();
    acknowledge(fetch());
    const std::vector<protocol::Record> records = *protocol::read_batches(last_.batches);
    ASSERT_EQ(records.size(), 40U);
    for (const protocol::Record& record : records) {
      EXPECT_EQ(record.offset.value() % 20, round);
      EXPECT_EQ(record.value->text(), value_at(record.offset.value()));
    }
  }
}

TEST_F(ShareTest, a_million_records_of_one_key_wait_within_the_limit) {
  config_->scheduling.orders_by_key = true;
  for (int i = 0; i < 1000; ++i) produce(std::vector<TestRecord>(1000, {"hot"}));
  EXPECT_EQ(fetch(), Offsets{0});
  for (int i = 0; i < 10; ++i) EXPECT_EQ(fetch("b"), Offsets());
  EXPECT_GT(last_.retry_at, now_.monotonic);
  EXPECT_EQ(share_->waiting(), config_->waiting_max);
  EXPECT_EQ(gauges().limited_partitions, 1);
  acknowledge({0});
  EXPECT_EQ(fetch("b"), Offsets{1});
}

}  // namespace

}  // namespace millrace::queues
