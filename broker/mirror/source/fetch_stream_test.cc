#include "broker/mirror/source/fetch_stream.h"

#include <random>

#include <gtest/gtest.h>

#include "broker/mirror/source/source_test_support.h"
#include "broker/replication/replication_test_support.h"

namespace millrace::mirror {
namespace {

class FetchStreamTest : public ::testing::Test {
 protected:
  using Texts = std::vector<std::string>;  // the records of each partition

  void connect(io::sim::SimNetworkOptions options = {}) {
    if (!network_) {
      network_ = std::make_unique<io::sim::SimNetwork>(scheduler_, options);
      server_ = std::make_unique<FakeSource>(*network_, *loop_);
      server_->fetch_body = [this](int16_t) { return body_; };
    }
    connection_ = std::make_unique<kafka_client::AsyncConnection>(
        kafka_client::Transport{.network = network_.get(), .loop = loop_.get()}, clock_, server_->address);
    ASSERT_TRUE(finish(connection_->open()));
  }

  template <class T>
  T finish(io::Task<T> task) {
    ENSURE(scheduler_.run_until([&] { return task.await_ready(); }, std::chrono::hours(1)));
    return task.await_resume();
  }

  static std::string batches(size_t count, size_t value_bytes) {
    std::string all;
    for (size_t i = 0; i < count; ++i)
      all += replication::testing::make_batch(Texts{std::to_string(i) + std::string(value_bytes, 'x')}).text();
    return all;
  }

  // Each topic has two partitions.
  void prepare(int16_t version, const Texts& records) {
    version_ = version;
    request_.topics.assign(1, {});
    request_.topics[0].partitions.resize(records.size());
    protocol::FetchResponse response;
    if (version >= 16) response.node_endpoints.emplace_back().host = "other";
    for (size_t i = 0; i < records.size(); ++i) {
      if (i % 2 == 0) response.responses.emplace_back().topic = "t";
      auto& data = response.responses.back().partitions.emplace_back();
      data.partition_index = static_cast<int32_t>(i);
      data.high_watermark = 9;
      data.log_start_offset = 3;
      if (version >= 12) data.current_leader = {1, 2};
      if (i == 1) data.aborted_transactions.emplace(aborted_);
      if (!records[i].empty()) data.records = Bytes::copy_of(records[i]);
    }
    protocol::Writer writer;
    response.encode(writer, version);
    const OutputChain chain = writer.take();
    std::string body;
    for (const auto& piece : chain.pieces()) body += std::get<Bytes>(piece).text();
    body_ = Bytes::copy_of(body);
  }

  Result<Texts> read(int32_t skipped_partition = -1) {
    FetchStream stream(*connection_, version_);
    TRY(finish(stream.open(request_)));
    Texts records;
    while (true) {
      TRY_ASSIGN(const bool has_partition, finish(stream.next_partition()));
      if (!has_partition) return records;
      last_ = stream.partition();
      records.emplace_back();
      while (stream.next_batch_bytes() != 0 && last_.partition_index != skipped_partition) {
        const size_t bytes_max = std::max(stream.next_batch_bytes(), FetchStream::kPartBytes);
        TRY_ASSIGN(const FetchStream::Part part, finish(stream.next_part()));
        ENSURE(part.end != kNoOffset);
        EXPECT_LE(part.records.size(), bytes_max);
        records.back() += part.records.text();
      }
    }
  }

  io::sim::SimClock clock_;
  io::sim::SimScheduler scheduler_{clock_, 1};
  const std::unique_ptr<io::sim::SimEventLoop> loop_ = scheduler_.make_loop();
  std::unique_ptr<io::sim::SimNetwork> network_;
  std::unique_ptr<FakeSource> server_;
  std::unique_ptr<kafka_client::AsyncConnection> connection_;
  int16_t version_ = 0;
  protocol::FetchRequest request_;
  size_t aborted_ = 2;
  Bytes body_;
  protocol::FetchResponse::PartitionData last_;
};

TEST_F(FetchStreamTest, every_version_yields_the_whole_batches_in_small_parts) {
  connect();
  const Texts whole{batches(40, 30'000), "", batches(2, 700'000), batches(3, 1), ""};
  aborted_ = 10'000;
  Texts sent = whole;
  sent[0] += whole[2].substr(0, 600'000);
  sent[3] += whole[3].substr(0, 20);
  for (int16_t version = 4; version <= protocol::FetchRequest::kMaxVersion; ++version) {
    prepare(version, sent);
    EXPECT_TRUE(read().value_or({}) == whole) << version;
    EXPECT_EQ(last_.high_watermark, 9);
    EXPECT_EQ(last_.log_start_offset, version == 4 ? -1 : 3);
  }
  EXPECT_TRUE(read(2).value_or({}) == (Texts{whole[0], "", "", whole[3], ""}));
}

TEST_F(FetchStreamTest, a_part_may_end_at_any_byte_of_a_header) {
  connect({.window_bytes = 1 << 20, .cut_anywhere = false});
  for (size_t before_end = 80; before_end < 300; ++before_end) {
    const Texts sent{batches(1, FetchStream::kPartBytes - before_end) + batches(2, 1), batches(1, 1)};
    prepare(17, sent);
    ASSERT_TRUE(read().value_or({}) == sent) << before_end;
  }
}

TEST_F(FetchStreamTest, a_slow_link_may_take_longer_than_the_timeout) {
  connect({.delay_min = std::chrono::seconds(1), .delay_max = std::chrono::seconds(2), .window_bytes = 16 << 10});
  const Texts sent{batches(1, 1 << 20)};
  prepare(17, sent);
  const TimePoint began = clock_.now();
  EXPECT_TRUE(read().value_or({}) == sent);
  EXPECT_GT(clock_.now() - began, 3 * kafka_client::Transport().request_timeout);
}

TEST_F(FetchStreamTest, a_response_that_stalls_times_out) {
  connect();
  prepare(17, {batches(1, 1 << 20)});
  FetchStream stream(*connection_, version_);
  ASSERT_TRUE(finish(stream.open(request_)));
  ASSERT_TRUE(finish(stream.next_partition()));
  server_->cut_cables();
  EXPECT_EQ(finish(stream.next_part()).error().code, Errc::timed_out);
}

TEST_F(FetchStreamTest, damaged_responses_are_refused_whenever_the_generated_decoder_refuses_them) {
  std::mt19937 random(1);
  connect();
  for (int round = 0; round < 1000; ++round) {
    // Only the generated decoder checks the content of tagged fields, which version 11 lacks.
    prepare(round % 2 == 0 ? 11 : 17, {batches(2, 1), "", batches(1, 1)});
    const bool is_cut = round % 5 == 0;
    if (is_cut) body_ = body_.slice(0, random() % body_.size());
    for (int i = 0; i < 2 && !is_cut; ++i) {
      const size_t at = random() % body_.size();
      body_.mutable_data()[at] = static_cast<std::byte>(random());
    }
    const Result<Texts> records = read();
    ASSERT_EQ(connection_->is_open(), records.has_value()) << round;
    if (records) {
      EXPECT_TRUE(!is_cut && (version_ == 17 || protocol::decode_whole<protocol::FetchResponse>(body_, 11))) << round;
    } else {
      EXPECT_EQ(records.error().code, Errc::malformed) << round;
      connect();
    }
  }
}

}  // namespace
}  // namespace millrace::mirror
