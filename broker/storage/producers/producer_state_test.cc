#include "broker/storage/producers/producer_state.h"

#include <algorithm>

#include "broker/storage/log/log_test_support.h"

namespace millrace::storage {
namespace {

class Idempotence : public LogTest {
 protected:
  Result<AppendInfo> send(int32_t sequence, int records = 1, int16_t epoch = 0, int64_t producer = 5) {
    return try_append({.values = std::vector<std::string>(static_cast<size_t>(records), "v"),
                       .producer = producer,
                       .epoch = epoch,
                       .sequence = sequence});
  }
  Errc refusal(int32_t sequence, int16_t epoch = 0) {
    auto info = send(sequence, 1, epoch);
    return info ? Errc::io : info.error().code;
  }
};

TEST_F(Idempotence, the_last_five_batches_are_recognized_and_answered_with_their_offsets) {
  for (int i = 0; i < 7; ++i) ASSERT_FALSE(send(2 * i, 2)->duplicate);
  for (int pass = 0; pass < 3; ++pass) {
    for (int i = 2; i < 7; ++i) {
      const AppendInfo info = send(2 * i, 2).value();
      EXPECT_TRUE(info.duplicate) << i;
      EXPECT_EQ(info.first_offset, Offset(int64_t{2} * i));
      EXPECT_EQ(info.last_offset, Offset(2 * i + 1));
    }
    EXPECT_EQ(refusal(2), Errc::out_of_order_sequence);  // the sixth newest batch
    EXPECT_EQ(log().log_end(), Offset(14));
    if (pass == 0) close_and_reopen();
    if (pass == 1) crash();
  }
  EXPECT_FALSE(send(14)->duplicate);
}

TEST_F(Idempotence, gaps_and_old_epochs_are_refused_and_new_epochs_start_at_zero) {
  ASSERT_TRUE(send(3));  // an unknown producer may begin anywhere
  EXPECT_EQ(refusal(5), Errc::out_of_order_sequence);
  EXPECT_EQ(refusal(2), Errc::out_of_order_sequence);
  EXPECT_EQ(refusal(1, 1), Errc::out_of_order_sequence);
  ASSERT_TRUE(send(0, 1, 1));
  EXPECT_EQ(refusal(4, 0), Errc::invalid_producer_epoch);
  ASSERT_TRUE(send(1, 1, 1));
}

TEST_F(Idempotence, sequences_wrap_from_the_largest_number_to_zero) {
  ASSERT_TRUE(send(INT32_MAX - 1, 4));  // MAX-1, MAX, 0, 1
  EXPECT_TRUE(send(INT32_MAX - 1, 4)->duplicate);
  EXPECT_EQ(refusal(1), Errc::out_of_order_sequence);
  close_and_reopen();
  EXPECT_TRUE(send(INT32_MAX - 1, 4)->duplicate);
  EXPECT_FALSE(send(2)->duplicate);
}

// Only snapshots have the producers of records that retention deleted. A power loss removes unflushed snapshots.
TEST_F(Idempotence, batches_that_retention_took_are_recognized_after_a_power_loss) {
  config_.segment_bytes_max = 500;
  for (uint64_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    fresh_disk(seed);
    ASSERT_FALSE(send(0)->duplicate);
    for (int i = 0; i < 30; ++i) ASSERT_TRUE(append({std::string(100, 'x')}).first_offset > Offset(0));
    ASSERT_TRUE(flush());
    // Like a follower, whose segments begin at other offsets than the leader's.
    ASSERT_GT(log().advance_log_start(Offset(10)).value().segments, 0u);
    ASSERT_LT(log().segment_start(Offset(10)), Offset(10));
    log_start_ = Offset(10);
    ASSERT_TRUE(flush());
    for (int i = 0; i < 3; ++i) append({std::string(400, 'y')});
    lose_power();
    EXPECT_TRUE(send(0)->duplicate);
    // Retention deletes all records.
    config_.retention_ms = 1000;
    log().set_config(config_);
    clock_.advance(std::chrono::seconds(10));
    ASSERT_GT(log().enforce_retention(log().log_end()).value().segments, 0u);
    ASSERT_EQ(log().log_start(), log().log_end());
    log_start_ = log().log_start();
    ASSERT_TRUE(flush());
    lose_power();
    EXPECT_TRUE(send(0)->duplicate);
    config_.retention_ms = -1;
  }
}

TEST_F(Idempotence, a_cut_far_back_still_knows_who_wrote_before_the_log_begins) {
  config_.segment_bytes_max = 500;
  ASSERT_FALSE(send(0)->duplicate);
  for (int i = 0; i < 30; ++i) append({std::string(100, 'x')});
  ASSERT_TRUE(flush());
  ASSERT_GT(log().advance_log_start(Offset(10)).value().segments, 0u);
  log_start_ = Offset(10);
  ASSERT_TRUE(log().truncate_to(Offset(11)));
  recovery_point_ = Offset(11);
  crash();
  EXPECT_TRUE(send(0)->duplicate);
}

// A snapshot with these records survives, but a power loss removes their segments.
TEST_F(Idempotence, records_that_were_lost_are_no_duplicates_when_the_log_has_grown_again) {
  config_.segment_bytes_max = 500;
  for (int i = 0; i < 8; ++i) append({std::string(100, 'x')});
  ASSERT_TRUE(flush());
  ASSERT_TRUE(log().begin_segment());
  ASSERT_FALSE(send(0)->duplicate);
  for (int i = 0; i < 8; ++i) append({std::string(100, 'x')});
  std::vector<std::string> segments;
  const std::vector<io::DirectoryEntry> entries = disk_.list(kDirectory).value();
  for (const io::DirectoryEntry& entry : entries) {
    if (entry.name.ends_with(".log")) segments.push_back(entry.name);
  }
  std::sort(segments.begin(), segments.end());
  log_.reset();
  // The disk kept the snapshot at the start of the last segment, but no unflushed records.
  for (size_t i = segments.size(); i-- > 0 && recovery_point_ <= Offset(std::stoll(segments[i]));) {
    ASSERT_TRUE(disk_.remove(path(segments[i])));
  }
  open();
  ASSERT_LT(log().log_end(), Offset(std::stoll(segments.back())));
  config_.segment_bytes_max = 100'000;
  log().set_config(config_);
  while (log().log_end() <= Offset(std::stoll(segments.back()))) append({"y"});
  crash();
  EXPECT_FALSE(send(0)->duplicate);
}

TEST_F(Idempotence, silent_producers_are_forgotten_after_their_time) {
  ASSERT_TRUE(send(0));
  clock_.advance(std::chrono::hours(25));
  ASSERT_TRUE(log().enforce_retention(Offset(0)));
  EXPECT_FALSE(send(77)->duplicate);
}

TEST_F(Idempotence, batches_without_a_producer_are_never_duplicates) {
  append({"same"});
  append({"same"});
  EXPECT_EQ(log().log_end(), Offset(2));
}

protocol::BatchHeader header_of(int64_t producer, int32_t sequence, int64_t offset) {
  protocol::BatchHeader header;
  header.base_offset = Offset(offset);
  header.producer_id = ProducerId(producer);
  header.producer_epoch = ProducerEpoch(0);
  header.base_sequence = Sequence(sequence);
  header.record_count = 1;
  return header;
}

TEST(ProducerState, keeps_to_its_limit_by_forgetting_who_was_silent_longest) {
  ProducerState state;
  for (int i = 0; i < 1000; ++i) {
    state.update(header_of(i, 0, i), i);
    state.limit(100);
    ASSERT_LE(state.size(), 100u);
  }
  EXPECT_FALSE(state.check(header_of(999, 7, 1)));  // known producer: a gap
  EXPECT_TRUE(state.check(header_of(1, 7, 1)));     // forgotten producer: starts anew
}

TEST(ProducerState, snapshots_survive_whole_and_damaged_ones_are_refused) {
  ProducerState state;
  for (int i = 0; i < 20; ++i) state.update(header_of(i % 3, i / 3, i), i);
  const std::string snapshot = state.format();
  auto back = ProducerState::parse(snapshot, 0);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->size(), 3u);
  EXPECT_TRUE(back->check(header_of(0, 6, 99)).value());   // a duplicate
  EXPECT_FALSE(back->check(header_of(0, 7, 99)).value());  // the next batch
  for (size_t bit = 0; bit < snapshot.size() * 8; ++bit) {
    std::string damaged = snapshot;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    ASSERT_FALSE(ProducerState::parse(damaged, 0)) << bit;
  }
  for (size_t size = 0; size < snapshot.size(); ++size) {
    ASSERT_FALSE(ProducerState::parse(snapshot.substr(0, size), 0));
  }
}

TEST(ProducerLimit, drops_the_producers_with_the_lowest_offsets_also_after_a_restart) {
  ProducerState state;
  for (int64_t offset = 0; offset < 20; ++offset) {
    protocol::BatchHeader header;
    header.base_offset = Offset(offset);
    header.producer_id = ProducerId(100 - offset);  // the oldest id writes last
    header.producer_epoch = ProducerEpoch(0);
    header.base_sequence = Sequence(0);
    state.update(header, offset);
  }
  ProducerState restarted = *ProducerState::parse(state.format(), 1'000, Offset(20));
  state.limit(8);
  restarted.limit(8);
  EXPECT_EQ(restarted.format(), state.format());
  EXPECT_EQ(restarted.next_sequence(ProducerId(81), ProducerEpoch(0)), Sequence(1));
  EXPECT_EQ(restarted.next_sequence(ProducerId(100), ProducerEpoch(0)), std::nullopt);
}

}  // namespace
}  // namespace millrace::storage
