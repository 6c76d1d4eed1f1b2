#include <deque>

#include "broker/handlers/records/data_plane_test_support.h"
#include "broker/metadata/image/features.h"
#include "broker/protocol/messages/fetch.h"
#include "broker/protocol/messages/produce.h"
#include "broker/server/transaction_gate.h"

namespace millrace::server::handlers {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::ProduceRequest;
using protocol::ProduceResponse;
using testing::Sent;

constexpr int16_t kOwnEpochs = 12, kOldWay = 11;

// A coordinator that agrees at once, or when the test says so.
class FakeGate final : public TransactionGate {
 public:
  void enter(Entry entry, Done done) override {
    asked.push_back(entry);
    if (waits) return waiting_.push_back({entry.partitions.size(), std::move(done)});
    done(std::vector(entry.partitions.size(), answer));
  }
  void answer_one() {
    const auto [count, done] = std::move(waiting_.front());
    waiting_.pop_front();
    done(std::vector(count, answer));
  }
  ErrorCode answer = ErrorCode::none;
  bool waits = false;
  std::vector<Entry> asked;

 private:
  std::deque<std::pair<size_t, Done>> waiting_;
};

class ProduceTransactionTest : public testing::DataPlaneTest {
 protected:
  ProduceTransactionTest() {
    services_.transaction_gate = &gate_;
    record(
        metadata::FeatureRecord{.name = std::string(metadata::kVersionFeature), .level = metadata::kTransactionsLevel});
    create("t");
  }
  struct Write {
    int32_t sequence = 0;
    int16_t epoch = 0;
    int16_t version = kOwnEpochs;
    int64_t producer = 5;
  };
  Sent<ProduceResponse> send_write(const Write& write) {
    ProduceRequest request;
    request.transactional_id = "tx";
    request.acks = -1;
    request.timeout_ms = 1000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "t";
    auto& data = topic.partition_data.emplace_back();
    data.records = replication::testing::make_batch({.values = {"v" + std::to_string(write.sequence)},
                                                     .producer = ProducerId{write.producer},
                                                     .producer_epoch = ProducerEpoch{write.epoch},
                                                     .first_sequence = Sequence{write.sequence},
                                                     .attributes = protocol::kTransactionalBit});
    return send<ProduceResponse>(&run_produce, protocol::ApiKey::produce, write.version, true, request);
  }
  static ErrorCode code(const Sent<ProduceResponse>& sent) {
    const ProduceResponse response = sent.response();
    return static_cast<ErrorCode>(response.responses.at(0).partition_responses.at(0).error_code);
  }
  ErrorCode write(const Write& write) {
    const Sent<ProduceResponse> sent = send_write(write);
    scheduler_.run_for(std::chrono::milliseconds(1));
    return code(sent);
  }
  void end(bool commits, int16_t epoch, bool has_own_epoch = true) {
    ASSERT_TRUE(partition("t")->end_transaction({.producer = ProducerId{5},
                                                 .epoch = ProducerEpoch{epoch},
                                                 .marker = {.commits = commits, .coordinator_epoch = 0},
                                                 .has_own_epoch = has_own_epoch}));
  }
  auto fetch(int8_t isolation, int32_t max_wait_ms = 0) {
    FetchRequest request;
    request.max_wait_ms = max_wait_ms;
    request.min_bytes = 1;
    request.session_epoch = -1;
    request.isolation_level = isolation;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    auto& asked = topic.partitions.emplace_back();
    asked.partition_max_bytes = 1 << 20;
    return send<FetchResponse>(&run_fetch, protocol::ApiKey::fetch, 12, true, request);
  }
  static auto partition_of(const Sent<FetchResponse>& sent) { return sent.response().responses.at(0).partitions.at(0); }

  FakeGate gate_;
};

TEST_F(ProduceTransactionTest, the_coordinator_is_asked_before_the_first_write_only) {
  ASSERT_EQ(write({.sequence = 0}), ErrorCode::none);
  ASSERT_EQ(gate_.asked.size(), 1u);
  EXPECT_EQ(gate_.asked[0].transactional_id, "tx");
  EXPECT_TRUE(gate_.asked[0].joins);
  EXPECT_EQ(write({.sequence = 1}), ErrorCode::none);
  EXPECT_EQ(gate_.asked.size(), 1u);
  end(true, 1);
  EXPECT_EQ(write({.sequence = 0, .epoch = 1}), ErrorCode::none);
  EXPECT_EQ(gate_.asked.size(), 2u) << "another transaction";
}

TEST_F(ProduceTransactionTest, old_clients_add_partitions_themselves_and_may_begin_at_any_sequence) {
  ASSERT_EQ(write({.sequence = 7, .version = kOldWay}), ErrorCode::not_enough_replicas) << "another leader may have 6";
  ASSERT_EQ(write({.sequence = 7, .version = kOldWay}), ErrorCode::none);
  EXPECT_FALSE(gate_.asked.at(0).joins);
}

TEST_F(ProduceTransactionTest, the_coordinators_refusal_reaches_the_client_and_nothing_is_written) {
  gate_.answer = ErrorCode::invalid_producer_id_mapping;
  EXPECT_EQ(write({}), ErrorCode::invalid_producer_id_mapping);
  EXPECT_EQ(partition("t")->offsets()->log_end, Offset{0});
}

TEST_F(ProduceTransactionTest, a_write_that_arrives_after_the_end_of_its_transaction_opens_no_other_one) {
  gate_.waits = true;
  const auto late = send_write({.sequence = 0, .version = kOldWay});
  end(false, 0, false);  // the client gave up, and its coordinator aborted
  gate_.answer_one();
  scheduler_.run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(code(late), ErrorCode::invalid_txn_state);
  EXPECT_EQ(partition("t")->offsets()->last_stable, partition("t")->offsets()->high_watermark);
}

TEST_F(ProduceTransactionTest, the_marker_of_the_transaction_before_does_not_refuse_the_next_ones_first_write) {
  gate_.waits = true;
  const auto next = send_write({.sequence = 0, .epoch = 1});
  end(true, 1);
  gate_.answer_one();
  scheduler_.run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(code(next), ErrorCode::none);
}

TEST_F(ProduceTransactionTest, later_requests_wait_for_the_first_write) {
  connections_hold_ = true;
  gate_.waits = true;
  const auto first = send_write({.sequence = 0});
  EXPECT_TRUE(first.reply->is_held);
  gate_.answer_one();
  scheduler_.run_for(std::chrono::milliseconds(1));
  EXPECT_FALSE(first.reply->is_held);
  EXPECT_EQ(code(first), ErrorCode::none);
}

TEST_F(ProduceTransactionTest, a_second_write_does_not_overtake_the_first_one) {
  gate_.waits = true;
  const auto first = send_write({.sequence = 0});
  const auto second = send_write({.sequence = 1});
  gate_.answer = ErrorCode::request_timed_out;
  gate_.answer_one();
  gate_.answer = ErrorCode::none;
  gate_.answer_one();
  scheduler_.run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(code(first), ErrorCode::request_timed_out);
  EXPECT_EQ(code(second), ErrorCode::not_enough_replicas) << "librdkafka aborts if it is out of order";
  gate_.waits = false;
  EXPECT_EQ(write({.sequence = 0}), ErrorCode::none);
  EXPECT_EQ(write({.sequence = 1}), ErrorCode::none);
}

TEST_F(ProduceTransactionTest, a_write_behind_a_used_sequence_is_accepted_only_when_it_comes_again_without_that) {
  ASSERT_EQ(write({.sequence = 0, .version = kOldWay}), ErrorCode::none);
  end(false, 0, false);
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_EQ(write({.sequence = 0, .version = kOldWay}), ErrorCode::unknown_producer_id);
    EXPECT_EQ(write({.sequence = 1, .version = kOldWay}), ErrorCode::not_enough_replicas);
  }
  EXPECT_EQ(write({.sequence = 1, .version = kOldWay}), ErrorCode::none) << "the first batch was a late copy";
}

TEST_F(ProduceTransactionTest, a_fenced_producer_is_refused_without_a_question) {
  ASSERT_EQ(write({.sequence = 0}), ErrorCode::none);
  end(false, 1);
  gate_.asked.clear();
  EXPECT_EQ(write({.sequence = 1}), ErrorCode::invalid_producer_epoch);
  EXPECT_TRUE(gate_.asked.empty());
}

TEST_F(ProduceTransactionTest, committed_readers_wait_for_the_end_and_then_hear_what_was_aborted) {
  ASSERT_EQ(write({.sequence = 0}), ErrorCode::none);
  EXPECT_GT(partition_of(fetch(0)).records.size(), 0u);
  const auto waiting = fetch(1, 10'000);
  scheduler_.run_for(std::chrono::milliseconds(1));
  EXPECT_FALSE(waiting.is_answered());
  end(false, 1);
  scheduler_.run_for(std::chrono::milliseconds(1));
  ASSERT_TRUE(waiting.is_answered());
  const auto read = partition_of(waiting);
  EXPECT_GT(read.records.size(), 0u);
  EXPECT_EQ(read.last_stable_offset, 2);
  ASSERT_EQ(read.aborted_transactions->size(), 1u);
  EXPECT_EQ(read.aborted_transactions->at(0).producer_id, 5);
  EXPECT_EQ(read.aborted_transactions->at(0).first_offset, 0);
}

TEST_F(ProduceTransactionTest, clusters_of_an_older_level_have_no_transactions) {
  record(metadata::FeatureRecord{.name = std::string(metadata::kVersionFeature), .level = 1});
  publish();
  EXPECT_EQ(write({}), ErrorCode::invalid_txn_state);
}

TEST_F(ProduceTransactionTest, a_first_write_that_meets_a_new_leader_epoch_may_be_sent_again) {
  gate_.waits = true;
  const auto first = send_write({});
  const Uuid id = partition("t")->topic_id();
  EXPECT_EQ(gate_.asked.at(0).topic_ids.at("t"), id);
  metadata::PartitionImage state = replication::testing::led_by(testing::kSelf, LeaderEpoch{4});
  state.partition_epoch = 9;
  record(metadata::PartitionChangeRecord{.topic = id, .index = PartitionIndex{0}, .state = state});
  publish();
  gate_.answer_one();
  scheduler_.run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(code(first), ErrorCode::not_enough_replicas);
  gate_.waits = false;
  EXPECT_EQ(write({}), ErrorCode::none);
}

}  // namespace
}  // namespace millrace::server::handlers
