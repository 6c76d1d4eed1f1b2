#include "broker/mirror/copy/partition_copy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/metadata/image/recovery.h"
#include "broker/mirror/copy/fetcher.h"
#include "broker/mirror/source/source_test_support.h"
#include "broker/replication/manager/partition_manager_test_support.h"

namespace millrace::mirror {
namespace {

using replication::Acks;
using replication::testing::BatchSpec;
using replication::testing::kSelf;
using replication::testing::Values;
using ::testing::HasSubstr;

constexpr LeaderEpoch kOwnEpoch{30};

Bytes placed(Bytes batch, int64_t offset, int32_t epoch) {
  store_big_endian(batch.mutable_data() + protocol::kBaseOffsetAt, offset);
  store_big_endian(batch.mutable_data() + protocol::kLeaderEpochAt, epoch);
  return batch;
}

Bytes batch_at(int64_t offset, Values values, int32_t epoch = 5) {
  return placed(replication::testing::make_batch(std::move(values)), offset, epoch);
}

Bytes of_producer(Values values, int16_t attributes = 0) {
  return replication::testing::make_batch(BatchSpec{.values = std::move(values),
                                                    .producer = ProducerId{7},
                                                    .producer_epoch = ProducerEpoch{0},
                                                    .first_sequence = Sequence{0},
                                                    .attributes = attributes});
}

// Partition t-0 is a copy, and the test plays the source.
class PartitionCopyTest : public replication::testing::PartitionManagerTest {
 protected:
  void SetUp() override {
    PartitionManagerTest::SetUp();
    entry_ = {.id = create("t", 1),
              .name = "t",
              .mirror = "m",
              .source_id = random_.uuid(),
              .complete_ms = machine_.clock.wall_ms()};
    set_stage(Stage::copying, kOwnEpoch);
    context_.clock = &machine_.clock;
    context_.partitions = manager_.get();
    view_.brokers[BrokerId{0}] = {"source", 9092};
    view_.topics["t"] = {.id = entry_.source_id, .partitions = {{BrokerId{0}, LeaderEpoch{9}}}};
    join(0, 0);
  }

  void set_stage(Stage stage, LeaderEpoch epoch) {
    entry_.stage = stage;
    record(metadata::MirroredTopicRecord{entry_.id, std::make_shared<const MirroredTopic>(entry_)});
    record(metadata::PartitionChangeRecord{entry_.id, PartitionIndex{0}, replication::testing::led_by(kSelf, epoch)});
    publish();
  }
  void promote() {
    record(metadata::ConfigRecord{2, "t", std::string(metadata::kFirstEpoch), "1000"});
    set_stage(Stage::promoted, LeaderEpoch{1000});
  }
  // As a new leader would.
  void join(int64_t start, int64_t end, std::optional<storage::EpochEndOffset> of_last_epoch = {}) {
    copy_ = std::make_unique<PartitionCopy>(context_, find("t"), entry_);
    ASSERT_EQ(copy_->locate(view_), BrokerId{0});
    ASSERT_TRUE(copy_->prepare());
    copy_->check({Offset{start}, Offset{end}, of_last_epoch});
  }
  void answer(const std::vector<Bytes>& batches, int64_t end, int64_t start = 0, bool may_be_gap = true) {
    ASSERT_TRUE(copy_->prepare());
    std::string records;
    for (const Bytes& batch : batches) records += batch.text();
    protocol::FetchResponse::PartitionData data;
    data.high_watermark = end;
    data.log_start_offset = start;
    copy_->take(data, Bytes::copy_of(records), may_be_gap);
  }
  PartitionReport report() {
    PartitionReport result;
    result.leader_epoch = kOwnEpoch;
    copy_->report(result);
    return result;
  }
  replication::PartitionOffsets offsets() { return *find("t")->offsets(); }

  MirroredTopic entry_;
  Context context_;
  SourceView view_;
  std::unique_ptr<PartitionCopy> copy_;
};

TEST_F(PartitionCopyTest, batches_keep_their_offsets_and_epochs_across_gaps) {
  const Bytes last = batch_at(10, {"c"}, 7);
  answer({batch_at(3, {"a", "b"}), last, batch_at(11, {"cut"}).slice(0, 63)}, 12);
  EXPECT_EQ(offsets().high_watermark, Offset{11});
  EXPECT_EQ(read("t"), (Values{"a", "b", "c"}));
  EXPECT_EQ(*replication::MirroredLog(*find("t")).read(kOwnEpoch, Offset{10}, 1), last);
  for (const auto& [epoch, end] : {std::pair(5, 10), {6, 10}, {7, 11}, {9, 11}, {30, 11}})
    EXPECT_EQ(find("t")->end_offset_for_epoch(LeaderEpoch{epoch}, kNoLeaderEpoch)->end_offset, Offset{end}) << epoch;
}

TEST_F(PartitionCopyTest, clients_cannot_change_a_copy) {
  answer({batch_at(0, {"a"})}, 1);
  EXPECT_EQ(find("t")->append(of_producer({"x"}), Acks::all).error().code, Errc::policy_violation);
  EXPECT_EQ(find("t")->delete_records(Offset{1}).error().code, Errc::policy_violation);
  EXPECT_TRUE(find("t")->end_transaction({ProducerId{7}, ProducerEpoch{0}, {}})->acknowledged);
  EXPECT_EQ(offsets().log_end, Offset{1});
}

TEST_F(PartitionCopyTest, a_promoted_log_forgets_the_copied_producers_and_aborts_their_transactions) {
  answer({placed(of_producer({"open"}, protocol::kTransactionalBit), 0, 5)}, 1);
  EXPECT_EQ(offsets().last_stable, Offset{0});
  promote();
  EXPECT_EQ(offsets().last_stable, Offset{2});
  const Result<replication::Appended> appended = find("t")->append(of_producer({"new"}), Acks::all);
  ASSERT_TRUE(appended) << appended.error().to_string();
  EXPECT_EQ(appended->info.first_offset, Offset{2});
}

TEST_F(PartitionCopyTest, a_log_that_is_promoted_on_a_full_disk_takes_no_batch_for_a_duplicate) {
  const Bytes open = replication::testing::make_batch(BatchSpec{.values = {"open"},
                                                                .producer = ProducerId{8},
                                                                .producer_epoch = ProducerEpoch{0},
                                                                .first_sequence = Sequence{0},
                                                                .attributes = protocol::kTransactionalBit});
  answer({placed(of_producer({"copied"}), 0, 5), placed(open, 1, 5)}, 2);
  machine_.fs.set_capacity(0);
  promote();
  scheduler_.run_for(std::chrono::seconds(10));
  EXPECT_FALSE(find("t")->append(of_producer({"new"}), Acks::all));
  machine_.fs.set_capacity(1 << 30);
  scheduler_.run_for(std::chrono::seconds(10));
  EXPECT_EQ(offsets().last_stable, Offset{3});
  EXPECT_EQ(find("t")->append(of_producer({"new"}), Acks::all)->info.first_offset, Offset{3});
}

TEST_F(PartitionCopyTest, a_read_only_log_recognizes_repeated_batches_and_takes_no_new_ones) {
  promote();
  ASSERT_TRUE(find("t")->append(of_producer({"a"}), Acks::all));
  set_stage(Stage::read_only, LeaderEpoch{1000});
  EXPECT_TRUE(find("t")->append(of_producer({"a"}), Acks::all)->info.duplicate);
  EXPECT_EQ(find("t")->append(batch_at(0, {"b"}), Acks::all).error().code, Errc::policy_violation);
  EXPECT_TRUE(find("t")->end_transaction({ProducerId{8}, ProducerEpoch{0}, {}}));
  EXPECT_EQ(offsets().log_end, Offset{1});
}

TEST_F(PartitionCopyTest, the_start_may_lie_inside_a_batch) {
  join(102, 103);
  answer({batch_at(100, {"a", "b", "c"})}, 103, 102);
  EXPECT_EQ(offsets().log_start, Offset{102});
  EXPECT_EQ(report().skipped, 0);
}

TEST_F(PartitionCopyTest, records_that_retention_took_first_are_reported_and_leave_no_transaction_open) {
  answer({placed(of_producer({"open"}, protocol::kTransactionalBit), 0, 5)}, 1);
  join(50, 51);
  answer({batch_at(50, {"later"})}, 51, 50);
  EXPECT_EQ(offsets().log_start, Offset{50});
  answer({batch_at(50, {"later"})}, 51, 50);
  EXPECT_EQ(offsets().last_stable, Offset{51});
  EXPECT_EQ(report().skipped, 49);
}

TEST_F(PartitionCopyTest, a_consumer_cannot_pass_deleted_records_even_if_the_mirror_ends_at_that_moment) {
  const auto fetch = [this] {
    return find("t")->fetch(Offset{1}, 1 << 20, true, replication::IsolationLevel::read_uncommitted, kNoLeaderEpoch);
  };
  answer({batch_at(0, {"a"})}, 1);
  join(50, 51);
  ASSERT_TRUE(copy_->prepare());
  replication::MirroredLog log(*find("t"));
  ASSERT_TRUE(log.fill(kOwnEpoch, Offset{50}, LeaderEpoch{5}, true));
  ASSERT_TRUE(log.append(kOwnEpoch, batch_at(50, {"later"})));
  EXPECT_EQ(fetch()->read.size_bytes(), 0u);
  promote();
  EXPECT_EQ(fetch()->read.size_bytes(), 0u);
  ASSERT_TRUE(find("t")->enforce_retention());
  ASSERT_FALSE(fetch());
  EXPECT_EQ(fetch().error().code, Errc::offset_out_of_range);
  EXPECT_EQ(read("t", 50), Values{"later"});
}

TEST_F(PartitionCopyTest, an_emptied_partition_begins_where_the_source_does) {
  join(100, 100);
  answer({}, 100, 100);
  EXPECT_EQ(offsets().log_start, Offset{100});
  EXPECT_EQ(offsets().high_watermark, Offset{100});
}

TEST_F(PartitionCopyTest, only_repeated_empty_answers_of_a_compacted_topic_move_the_end) {
  answer({batch_at(0, {"a"})}, 5);
  for (int i = 0; i < 5; ++i) answer({}, 5);
  EXPECT_EQ(offsets().log_end, Offset{1});
  configure("t", "cleanup.policy", "compact");
  for (int i = 0; i < 5; ++i) answer({}, 5, 0, false);
  EXPECT_EQ(offsets().log_end, Offset{1});
  for (int i = 0; i < 3; ++i) answer({}, 5);
  EXPECT_EQ(offsets().log_end, Offset{5});
}

TEST_F(PartitionCopyTest, a_copy_that_lags_and_gets_nothing_for_a_minute_says_so) {
  answer({batch_at(0, {"a"})}, 2);
  for (int i = 0; i < 2; ++i) {
    answer({}, 2);
    EXPECT_EQ(report().problem, "");
    machine_.clock.advance(std::chrono::seconds(31));
  }
  EXPECT_THAT(report().problem, HasSubstr("no records from offset 1 "));
  answer({batch_at(1, {"b"})}, 2);
  EXPECT_EQ(report().problem, "");
}

TEST_F(PartitionCopyTest, a_batch_above_the_reported_high_watermark_is_fetched_again) {
  answer({batch_at(0, {"a"})}, 0);
  EXPECT_EQ(report().problem, "");
  EXPECT_EQ(copy_->fetch_offset(), Offset{0});
}

TEST_F(PartitionCopyTest, an_unclean_election_halts_the_copy_at_the_lost_offset) {
  answer({batch_at(0, {"a"}), batch_at(1, {"b"}), batch_at(2, {"c"})}, 3);
  join(0, 9, storage::EpochEndOffset{LeaderEpoch{5}, Offset{1}});
  EXPECT_EQ(report().halt, Halt::diverged);
  EXPECT_EQ(report().diverged_at, Offset{1});
  EXPECT_EQ(read("t"), (Values{"a", "b", "c"}));
}

TEST_F(PartitionCopyTest, other_records_in_the_same_epoch_are_traced_back_to_the_first) {
  answer({batch_at(0, {"a"}), batch_at(1, {"b"}), batch_at(2, {"c"}), batch_at(3, {"d"})}, 4);
  const std::vector<Bytes> other{batch_at(0, {"a"}), batch_at(1, {"x"}), batch_at(2, {"y"}), batch_at(3, {"z"}),
                                 batch_at(4, {"!"})};
  join(0, 5, storage::EpochEndOffset{LeaderEpoch{5}, Offset{5}});
  for (int i = 0; i < 5 && copy_->phase() == PartitionCopy::Phase::fetching; ++i)
    answer({other.begin() + copy_->fetch_offset().value(), other.end()}, 5);
  EXPECT_EQ(report().diverged_at, Offset{1});
  EXPECT_EQ(offsets().log_end, Offset{4});
}

TEST_F(PartitionCopyTest, a_topic_with_another_id_halts_the_copy) {
  view_.topics["t"].id = random_.uuid();
  EXPECT_EQ(copy_->locate(view_), kNoBroker);
  EXPECT_THAT(report().problem, HasSubstr("created again"));
}

TEST_F(PartitionCopyTest, a_gap_after_a_long_pause_may_hide_a_tombstone) {
  configure("t", "cleanup.policy", "compact");
  answer({batch_at(0, {"a"})}, 1);
  machine_.clock.advance(std::chrono::hours(23));
  answer({batch_at(5, {"b"})}, 6);
  EXPECT_EQ(report().halt, Halt::none);
  machine_.clock.advance(std::chrono::hours(25));
  answer({batch_at(9, {"c"})}, 10);
  EXPECT_EQ(report().halt, Halt::lost_tombstone);
  EXPECT_EQ(offsets().log_end, Offset{6});
}

TEST_F(PartitionCopyTest, invalid_batches_halt_the_copy_after_the_last_good_one) {
  Bytes flipped = batch_at(1, {"b"}), old = batch_at(1, {"b"});
  flipped.mutable_data()[flipped.size() - 2] ^= std::byte{1};
  old.mutable_data()[protocol::kMagicAt] = std::byte{1};
  answer({batch_at(0, {"a"}), flipped}, 2);
  EXPECT_THAT(report().problem, HasSubstr("offset 1 has a wrong checksum"));
  const std::vector<std::pair<std::vector<Bytes>, std::string>> cases{
      {{old}, "before Kafka 0.11"},
      {{batch_at(1, {"b"}).slice(0, 62)}, "a part of a batch"},
      {{batch_at(8, {"b"}), batch_at(2, {"c"})}, "out of order"},
      {{batch_at(1, {"b"}, 10)}, "out of order"},
      {{batch_at(int64_t{1} << 60, {"b"})}, "offsets jump"}};
  for (const auto& [batches, problem] : cases) {
    join(0, INT64_MAX);
    answer(batches, INT64_MAX);
    EXPECT_EQ(report().halt, Halt::refused);
    EXPECT_THAT(report().problem, HasSubstr(problem));
    EXPECT_EQ(offsets().log_end, Offset{1});
  }
}

TEST_F(PartitionCopyTest, leaping_offsets_cannot_make_many_segments) {
  answer({batch_at(0, {"a"})}, 1);
  std::vector<Bytes> leaps;
  for (int64_t i = 1; i <= 100; ++i) leaps.push_back(batch_at(i << 33, {"x"}));
  answer(leaps, INT64_MAX);
  EXPECT_LT(offsets().log_end, Offset{int64_t{2} << 33});
  EXPECT_FALSE(copy_->prepare());
}

TEST_F(PartitionCopyTest, a_leader_truncates_only_as_the_metadata_says) {
  answer({batch_at(0, {"a"}), batch_at(1, {"b"})}, 2);
  replication::MirroredLog log(*find("t"));
  EXPECT_FALSE(log.truncate(kOwnEpoch));
  entry_.cuts[PartitionIndex{0}] = Offset{1};
  set_stage(Stage::truncating, kOwnEpoch.next());
  EXPECT_TRUE(*log.truncate(kOwnEpoch.next()));
  EXPECT_FALSE(log.append(kOwnEpoch.next(), batch_at(1, {"c"})));
  EXPECT_EQ(read("t"), Values{"a"});
}

// The source is a round trip of 100 ms away. Like Kafka with a slow bucket, it answers a large fetch without records.
class DistantTieredSource : public PartitionCopyTest {
 protected:
  using Sizes = std::vector<int32_t>;  // in KiB
  static constexpr Duration kOneWay = std::chrono::milliseconds(50);

  protocol::FetchResponse respond(const protocol::FetchRequest& request) {
    const auto& asked = request.topics.at(0).partitions.at(0);
    sizes_.push_back(std::min(request.max_bytes, asked.partition_max_bytes) / 1024);
    protocol::FetchResponse response;
    response.throttle_time_ms = throttle_ms_;
    response.responses.emplace_back().topic_id = entry_.source_id;
    auto& data = response.responses.back().partitions.emplace_back();
    data.high_watermark = end_;
    data.log_start_offset = 0;
    if (sizes_.back() <= readable_kib_ && asked.fetch_offset < end_) data.records = batch_at(asked.fetch_offset, {"a"});
    return response;
  }

  // Lets a fetcher copy the partition for this time, and returns the sizes that it has asked for. Call it once.
  Sizes fetch_for(Duration time, bool is_millrace = false) {
    record(metadata::MirrorRecord{"m", std::make_shared<const Mirror>(Mirror{.name = "m"})});
    images_.publish(builder_.image());
    context_.images = &images_;
    context_.loop = loop_.get();
    FakeSource source(network_, *loop_);
    source.serve<protocol::FetchRequest>([this](const protocol::FetchRequest& request) { return respond(request); });
    const auto access = std::make_shared<SourceAccess>();
    access->transport.network = &network_;
    access->transport.loop = loop_.get();
    Pace pace{.round_trip = 2 * kOneWay};
    Fetcher fetcher(context_, pace, "m", BrokerId{0}, source.address, access, is_millrace);
    fetcher.add(std::move(copy_));
    scheduler_.run_for(time);
    return sizes_;
  }
  static Sizes changes(Sizes sizes) {
    sizes.erase(std::unique(sizes.begin(), sizes.end()), sizes.end());
    return sizes;
  }
  void expect_one_size(bool is_millrace = false) {
    const Sizes sizes = fetch_for(std::chrono::seconds(5), is_millrace);
    EXPECT_GT(sizes.size(), 1U);
    EXPECT_EQ(changes(sizes), Sizes{1024});
  }

  io::sim::SimNetwork network_{scheduler_, {.delay_min = kOneWay, .delay_max = kOneWay, .cut_anywhere = false}};
  metadata::ImageStore images_;
  int32_t readable_kib_ = 200;
  int32_t throttle_ms_ = 0;
  int64_t end_ = 3;
  Sizes sizes_;
};

TEST_F(DistantTieredSource, fetches_are_halved_until_the_records_arrive) {
  EXPECT_EQ(changes(fetch_for(std::chrono::seconds(5))), (Sizes{1024, 512, 256, 128}));
  EXPECT_EQ(read("t"), (Values{"a", "a", "a"}));
}

TEST_F(DistantTieredSource, a_larger_fetch_is_tried_again_after_half_a_minute) {
  end_ = 1'000'000;
  EXPECT_EQ(changes(fetch_for(std::chrono::seconds(45))), (Sizes{1024, 512, 256, 128, 256, 128}));
}

TEST_F(DistantTieredSource, fetches_keep_a_minimum_size_and_skip_no_offset) {
  readable_kib_ = 0;
  EXPECT_EQ(changes(fetch_for(std::chrono::seconds(5))), (Sizes{1024, 512, 256, 128, 64}));
  EXPECT_EQ(offsets().log_end, Offset{0});
}

TEST_F(DistantTieredSource, a_copy_that_has_all_records_keeps_its_fetch_size) {
  end_ = 0;
  expect_one_size();
}

TEST_F(DistantTieredSource, a_quota_does_not_lower_the_fetch_size) {
  throttle_ms_ = 10;
  expect_one_size();
}

TEST_F(DistantTieredSource, an_empty_answer_of_millrace_does_not_lower_the_fetch_size) { expect_one_size(true); }

}  // namespace
}  // namespace millrace::mirror
