#include "broker/transactions/host/transaction_host.h"

#include "broker/storage/storage_metrics.h"
#include "broker/transactions/host/peers_test_support.h"

namespace millrace::transactions {
namespace {

using protocol::WriteTxnMarkersRequest;

constexpr BrokerId kThis{1}, kElsewhere{2};
const std::string kStateTopic(metadata::kTransactionsTopic);

// A broker that coordinates the only partition of __transaction_state. The test plays the brokers that get markers.
struct TransactionHostTest : PeersTest, replication::PartitionListener {
  TransactionHostTest() {
    auto opened_dir = storage::LogDir::open(machine.fs, random, {.path = "/data", .cluster_id = "c", .node = kThis});
    ENSURE(opened_dir.has_value());
    dir = std::move(*opened_dir);
    create("t", {kElsewhere});
    auto opened =
        replication::PartitionManager::open({.fs = &machine.fs,
                                             .clock = &clock,
                                             .background = loop.get(),
                                             .random = &random,
                                             .dir = dir.get(),
                                             .flusher = &machine.flusher,
                                             .files = &machine.files,
                                             .metrics = &storage_metrics,
                                             .config = {.keys = {}, .static_values = &static_values, .self = kThis},
                                             .listener = this,
                                             .threads = 1},
                                            builder.image());
    ENSURE(opened.has_value());
    partitions = std::move(*opened);
    host = std::make_unique<TransactionHost>(
        TransactionHostOptions{.clock = &clock,
                               .partitions = partitions.get(),
                               .loop = loop.get(),
                               .peers_loop = loop.get(),
                               .route = this,
                               .images = &images,
                               .metrics = &metrics,
                               .take_producer_id = [this](const auto& taken) { taken(ProducerId{++last_producer}); },
                               .self = kThis});
    create(kStateTopic, {kThis});
    apply();
  }
  ~TransactionHostTest() override {
    host->stop();
    loop.reset();
  }
  void on_progress(const replication::Partition& partition) override {
    if (host) host->progress(partition);
  }
  void apply() {
    partitions->apply(builder.image());
    host->apply(builder.image());
    run();
  }
  void move_to(BrokerId leader) {
    lead(kStateTopic, 0, leader);
    apply();
  }

  ProducerReply init(const std::string& id) {
    std::optional<ProducerReply> got;
    host->coordinator().init({.id = id, .timeout_ms = 60'000}, [&](const ProducerReply& reply) { got = reply; });
    run();
    EXPECT_TRUE(got);
    return got.value_or(ProducerReply{});
  }
  // Writes to t-0 in a transaction and commits it.
  void commit(const std::string& id, const ProducerReply& producer) {
    std::optional<ErrorCode> error;
    host->coordinator().add_partitions(
        {.id = id, .producer = producer.producer, .epoch = producer.epoch, .partitions = {{"t", PartitionIndex{0}}}},
        [&](const PartitionsReply& codes) { error = codes.at(0); });
    run();
    ASSERT_EQ(error, ErrorCode::none);
    error.reset();
    host->coordinator().end({.id = id, .producer = producer.producer, .epoch = producer.epoch, .commits = true},
                            [&](const ProducerReply& reply) { error = reply.error; });
    run();
    ASSERT_EQ(error, ErrorCode::none);
  }

  storage::StorageMetrics storage_metrics;
  TransactionMetrics metrics;
  ConfigValues static_values;
  int64_t last_producer = 100;
  std::unique_ptr<storage::LogDir> dir;
  std::unique_ptr<replication::PartitionManager> partitions;
  std::unique_ptr<TransactionHost> host;
};

TEST_F(TransactionHostTest, doubt_about_epochs_survives_restarts_until_the_replicas_were_in_sync_for_long) {
  EpochDoubt(*dir, clock, false).look(*builder.image());
  EpochDoubt restarted(*dir, clock, true);
  for (const bool is_set : {true, true, false}) {
    restarted.look(*builder.image());
    EXPECT_EQ(restarted.is_set(), is_set);
    EXPECT_EQ(EpochDoubt(*dir, clock, true).is_set(), is_set);
    clock.advance(std::chrono::minutes(6));
  }
}

TEST_F(TransactionHostTest, a_commit_is_answered_at_once_and_its_markers_carry_the_leader_epoch) {
  const ProducerReply producer = init("id");
  commit("id", producer);
  const Call call = take();
  EXPECT_EQ(call.to, kElsewhere);
  const auto marker = request<WriteTxnMarkersRequest>(call, 2).markers.at(0);
  EXPECT_EQ(marker.producer_id, producer.producer.value());
  EXPECT_EQ(marker.coordinator_epoch, 0);
  EXPECT_TRUE(marker.transaction_result);
}

TEST_F(TransactionHostTest, a_coordinator_that_returns_reads_its_log_and_sends_all_markers_again) {
  const ProducerReply producer = init("id");
  commit("id", producer);
  take().done(Error{Errc::connection_closed, {}});
  move_to(kElsewhere);
  run(10s);
  EXPECT_TRUE(calls.empty()) << "another broker sends them";
  EXPECT_EQ(init("id").error, ErrorCode::not_coordinator);
  move_to(kThis);
  const auto marker = request<WriteTxnMarkersRequest>(take(), 2).markers.at(0);
  EXPECT_EQ(marker.producer_id, producer.producer.value());
  EXPECT_EQ(marker.coordinator_epoch, 2);
}

}  // namespace
}  // namespace millrace::transactions
