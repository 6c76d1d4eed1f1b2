// Tests of the handlers of transactions on a real coordinator with one partition, whose log is in memory.

#include "broker/groups/coordinator/offsets_log_test_support.h"
#include "broker/handlers/admin/admin_test_support.h"
#include "broker/metadata/image/features.h"
#include "broker/protocol/messages/add_offsets_to_txn.h"
#include "broker/protocol/messages/add_partitions_to_txn.h"
#include "broker/protocol/messages/describe_transactions.h"
#include "broker/protocol/messages/end_txn.h"
#include "broker/protocol/messages/init_producer_id.h"
#include "broker/protocol/messages/list_transactions.h"
#include "broker/transactions/transaction_coordinator.h"

namespace millrace::server::handlers {
namespace {

using namespace protocol;  // NOLINT(google-build-using-namespace): most names here are those of messages

struct InstantMarkers final : transactions::MarkerSender {
  std::vector<std::pair<std::string, PartitionIndex>> marked;
  void send(TransactionEnd, std::vector<std::pair<std::string, PartitionIndex>> partitions, std::function<bool()>,
            std::function<void()> done) override {
    marked.insert(marked.end(), partitions.begin(), partitions.end());
    done();
  }
};

struct TransactionsTest : AdminTest {
  coordinator::TestTimers timers;
  transactions::TransactionMetrics metrics;
  InstantMarkers markers;
  std::shared_ptr<coordinator::MemoryLog> log = std::make_shared<coordinator::MemoryLog>();
  metadata::ImageStore leveled_images;
  int64_t ids = 100;
  transactions::TransactionCoordinator coordinator{
      {.clock = &clock,
       .timers = &timers,
       .metrics = &metrics,
       .markers = &markers,
       .config = {},
       .take_producer_id = [this](const auto& taken) { taken(ProducerId{++ids}); },
       .on_failed = {}}};

  TransactionsTest() {
    services.transactions = &coordinator;
    coordinator.set_partitions(1);
    coordinator.begin_load(PartitionIndex{0});
    coordinator.finish_load(PartitionIndex{0}, {}, Offset{0}, log, 1);
    create("t", 2);
    set_level(metadata::kTransactionsLevel);
  }
  ~TransactionsTest() override { coordinator.stop(); }

  void set_level(int16_t level) {
    metadata::ClusterImage image = *images.load();
    image.features[std::string(metadata::kVersionFeature)] = level;
    leveled_images.publish(std::make_shared<const metadata::ClusterImage>(std::move(image)));
    services.images = &leveled_images;
  }

  InitProducerIdResponse init(int16_t version = 5, int64_t producer = -1, int16_t epoch = -1) {
    InitProducerIdRequest request;
    request.transactional_id = "x";
    request.transaction_timeout_ms = 1'000;
    request.producer_id = producer;
    request.producer_epoch = epoch;
    return call(&run_init_producer_id, request, version);
  }
  std::vector<int16_t> add(std::vector<int32_t> partitions, int16_t epoch = 0, int16_t version = 3) {
    AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = "x";
    request.v3_and_below_producer_id = 101;
    request.v3_and_below_producer_epoch = epoch;
    request.v3_and_below_topics.push_back({.name = "t", .partitions = std::move(partitions)});
    const auto response = call(&run_add_partitions_to_txn, request, version);
    std::vector<int16_t> codes;
    for (const auto& topic : response.results_by_topic_v3_and_below) {
      for (const auto& partition : topic.results_by_partition) codes.push_back(partition.partition_error_code);
    }
    return codes;
  }
  EndTxnResponse end(int16_t epoch, int16_t version) {
    EndTxnRequest request;
    request.transactional_id = "x";
    request.producer_id = 101;
    request.producer_epoch = epoch;
    request.committed = true;
    return call(&run_end_txn, request, version);
  }
};
using Codes = std::vector<int16_t>;

TEST_F(TransactionsTest, a_producer_goes_through_a_transaction_in_every_version) {
  EXPECT_EQ(init(0).producer_id, 101);
  for (int16_t version = 0; version <= 5; ++version) {
    SCOPED_TRACE(version);
    EXPECT_EQ(add({0, 1}, 0, std::min<int16_t>(version, 3)), (Codes{0, 0}));
    const EndTxnResponse ended = end(0, version);
    EXPECT_EQ(ended.error_code, 0);
    EXPECT_EQ(ended.producer_id, version < 5 ? -1 : 101);
    EXPECT_EQ(ended.producer_epoch, version < 5 ? -1 : 1);
  }
  EXPECT_EQ(markers.marked.size(), 12u);
}

TEST_F(TransactionsTest, old_versions_have_another_code_for_a_fenced_producer) {
  init();
  init();
  EXPECT_EQ(init(3, 101, 0).error_code, 47);
  EXPECT_EQ(init(4, 101, 0).error_code, 90);
  EXPECT_EQ(add({0}, 0, 1), Codes{47});
  EXPECT_EQ(add({0}, 0, 2), Codes{90});
  EXPECT_EQ(end(0, 1).error_code, 47);
  EXPECT_EQ(end(0, 2).error_code, 90);
}

TEST_F(TransactionsTest, one_unknown_partition_keeps_the_others_out) {
  init();
  EXPECT_EQ(add({0, 7}), (Codes{55, 3}));
  EXPECT_EQ(end(0, 3).error_code, 48);
}

TEST_F(TransactionsTest, a_request_without_partitions_begins_a_transaction) {
  init();
  EXPECT_EQ(add({}), Codes{});
  EXPECT_EQ(end(0, 3).error_code, 0);
  EXPECT_EQ(add({0}), Codes{0});
}

TEST_F(TransactionsTest, an_empty_id_and_a_producer_without_an_epoch_are_invalid) {
  DescribeTransactionsRequest describe;
  describe.transactional_ids = {""};
  EXPECT_EQ(call(&run_describe_transactions, describe, 0).transaction_states.at(0).error_code, 42);
  InitProducerIdRequest idempotent;
  idempotent.transactional_id.reset();
  idempotent.producer_id = 101;
  EXPECT_EQ(call(&run_init_producer_id, idempotent, 5).error_code, 42);
}

TEST_F(TransactionsTest, only_brokers_may_send_many_transactions_at_once) {
  init();
  AddPartitionsToTxnRequest request;
  for (const bool verifies : {true, false, true}) {
    auto& transaction = request.transactions.emplace_back();
    transaction.transactional_id = "x";
    transaction.producer_id = 101;
    transaction.verify_only = verifies;
    transaction.topics.push_back({.name = "t", .partitions = {1}});
  }
  EXPECT_EQ(call(&run_add_partitions_to_txn, request, 5).error_code, 31);
  listener = "";  // as for requests of brokers
  const auto response = call(&run_add_partitions_to_txn, request, 5);
  Codes codes;
  for (const auto& result : response.results_by_transaction) {
    codes.push_back(result.topic_results.at(0).results_by_partition.at(0).partition_error_code);
  }
  EXPECT_EQ(codes, (Codes{120, 0, 0}));
}

TEST_F(TransactionsTest, the_partition_of_a_group_joins_although_no_group_existed) {
  init();
  AddOffsetsToTxnRequest request;
  request.transactional_id = "x";
  request.producer_id = 101;
  request.group_id = "g";
  const auto sink = start(&run_add_offsets_to_txn, request, 3);
  scheduler.run_for(std::chrono::milliseconds(1));  // the topic of offsets is created first
  EXPECT_EQ(reply<protocol::AddOffsetsToTxnResponse>(*sink, 3)->error_code, 0);
  EXPECT_EQ(end(0, 3).error_code, 0);
  ASSERT_EQ(markers.marked.size(), 1u);
  EXPECT_EQ(markers.marked[0].first, "__consumer_offsets");
}

TEST_F(TransactionsTest, tools_see_open_transactions) {
  init();
  add({0, 1});
  DescribeTransactionsRequest describe;
  describe.transactional_ids = {"x", "y"};
  const auto described = call(&run_describe_transactions, describe, 0).transaction_states;
  ASSERT_EQ(described.size(), 2u);
  EXPECT_EQ(described[0].transaction_state, "Ongoing");
  EXPECT_EQ(described[0].transaction_start_time_ms, clock.wall_ms());
  EXPECT_EQ(described[0].topics.at(0).partitions, (std::vector<int32_t>{0, 1}));
  EXPECT_EQ(described[1].error_code, 105);
  ListTransactionsRequest list;
  list.state_filters = {"Ongoing", "Odd"};
  list.transactional_id_pattern = "x.*";
  const auto listed = call(&run_list_transactions, list, 2);
  ASSERT_EQ(listed.transaction_states.size(), 1u);
  EXPECT_EQ(listed.transaction_states[0].transactional_id, "x");
  EXPECT_EQ(listed.unknown_state_filters, std::vector<std::string>{"Odd"});
  list.transactional_id_pattern = "(x";
  EXPECT_EQ(call(&run_list_transactions, list, 2).error_code, 128);
}

TEST_F(TransactionsTest, a_cluster_without_transactions_refuses_them) {
  set_level(1);
  EXPECT_EQ(init().error_code, 35);
  EXPECT_EQ(add({0}), Codes{35});
  EXPECT_EQ(end(0, 3).error_code, 35);
}

TEST_F(TransactionsTest, a_partition_does_not_join_while_the_coordinator_knows_an_earlier_topic_of_its_name) {
  init();
  listener.clear();  // a broker asks
  const auto join = [this](const Uuid& topic) {
    AddPartitionsToTxnRequest request;
    request.transactions.push_back({.transactional_id = "x",
                                    .producer_id = 101,
                                    .producer_epoch = 0,
                                    .topics = {{.name = "t", .partitions = {0}, .topic_id = topic}}});
    const auto response = call(&run_add_partitions_to_txn, request, 5);
    return response.results_by_transaction.at(0).topic_results.at(0).results_by_partition.at(0).partition_error_code;
  };
  EXPECT_EQ(join(cluster.uuid()), wire(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(join(images.load()->find_topic("t")->id), 0);
  EXPECT_EQ(join(Uuid()), 0) << "older brokers send no id";
}

}  // namespace
}  // namespace millrace::server::handlers
