// Tests the handlers of offsets that are committed in transactions, in every served version.

#include "broker/protocol/messages/txn_offset_commit.h"

#include <vector>

#include <gtest/gtest.h>

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/groups/groups_test_support.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/protocol/messages/offset_fetch.h"
#include "broker/server/transaction_gate.h"

namespace millrace::server::handlers {
namespace {

using protocol::ErrorCode;
using protocol::TxnOffsetCommitRequest;

struct GateOfOffsets final : TransactionGate {
  std::vector<Entry> entries;
  ErrorCode answer = ErrorCode::none;
  void enter(Entry entry, Done done) override {
    entries.push_back(std::move(entry));
    done({answer});
  }
};

struct TransactionalOffsetsTest : GroupsTest {
  static constexpr int16_t kNewest = 6;
  GateOfOffsets gate;

  TransactionalOffsetsTest() {
    services.transaction_gate = &gate;
    set_level(metadata::kTransactionsLevel);
  }
  void set_level(int16_t level) {
    metadata::ClusterImage image = *images.load();
    image.features[std::string(metadata::kVersionFeature)] = level;
    images.publish(std::make_shared<const metadata::ClusterImage>(std::move(image)));
  }
  // Offset 7 for partition 0, and for partition 9, which does not exist.
  TxnOffsetCommitRequest writing(const std::string& group, int16_t version) const {
    TxnOffsetCommitRequest request;
    request.transactional_id = "payments";
    request.group_id = group;
    request.producer_id = 5;
    request.producer_epoch = 3;
    auto& to = request.topics.emplace_back();
    if (version < 6) to.name = "t";
    if (version >= 6) to.topic_id = topic;
    for (const int32_t index : {0, 9}) {
      auto& partition = to.partitions.emplace_back();
      partition.partition_index = index;
      partition.committed_offset = 7;
    }
    return request;
  }
  std::vector<int16_t> write(const TxnOffsetCommitRequest& request, int16_t version) {
    const auto response = call(&run_txn_offset_commit, request, version);
    EXPECT_EQ(response.topics.at(0).name, version < 6 ? "t" : "");
    EXPECT_EQ(response.topics[0].topic_id, version < 6 ? Uuid() : topic);
    std::vector<int16_t> errors;
    for (const auto& partition : response.topics[0].partitions) errors.push_back(partition.error_code);
    return errors;
  }
  // The error and offset of partition 0.
  std::pair<int16_t, int64_t> fetch(const std::string& group, int16_t version, bool require_stable) {
    protocol::OffsetFetchRequest request;
    request.require_stable = require_stable;
    if (version < 8) {
      request.group_id = group;
      auto& asked = request.topics.emplace().emplace_back();
      asked.name = "t";
      asked.partition_indexes = {0};
      const auto response = call(&run_offset_fetch, request, version);
      const auto& partition = response.topics.at(0).partitions.at(0);
      return {partition.error_code, partition.committed_offset};
    }
    auto& of_group = request.groups.emplace_back();
    of_group.group_id = group;
    auto& asked = of_group.topics.emplace().emplace_back();
    if (version < 10) asked.name = "t";
    if (version >= 10) asked.topic_id = topic;
    asked.partition_indexes = {0};
    const auto response = call(&run_offset_fetch, request, version);
    const auto& partition = response.groups.at(0).topics.at(0).partitions.at(0);
    return {partition.error_code, partition.committed_offset};
  }
};

TEST_F(TransactionalOffsetsTest, offsets_are_unstable_until_their_transaction_ends) {
  for (int16_t version = 0; version <= kNewest; ++version) {
    SCOPED_TRACE("version " + std::to_string(version));
    const std::string group = "g" + std::to_string(version);
    EXPECT_EQ(write(writing(group, version), version), (std::vector<int16_t>{0, 3}));
    const TransactionGate::Entry& entry = gate.entries.back();
    EXPECT_EQ(entry.transactional_id, "payments");
    EXPECT_EQ(entry.producer, ProducerId{5});
    EXPECT_EQ(entry.epoch, ProducerEpoch{3});
    EXPECT_EQ(entry.joins, version >= 5);
    ASSERT_EQ(entry.partitions.size(), 1u);
    EXPECT_EQ(entry.partitions[0], std::pair(std::string("__consumer_offsets"), PartitionIndex{0}));
    for (int16_t fetched = 7; fetched <= 10; ++fetched) {
      EXPECT_EQ(fetch(group, fetched, true), std::pair(int16_t{88}, int64_t{-1}));
      EXPECT_EQ(fetch(group, fetched, false), std::pair(int16_t{0}, int64_t{-1}));
    }
    groups.end_transaction(PartitionIndex{0},
                           {.producer = ProducerId{5}, .epoch = ProducerEpoch{3}, .marker = {.commits = true}},
                           [](coordinator::GroupErrc error) { EXPECT_EQ(error, coordinator::GroupErrc::none); });
    EXPECT_EQ(fetch(group, 7, true), std::pair(int16_t{0}, int64_t{7}));
  }
}

TEST_F(TransactionalOffsetsTest, ends_by_a_former_coordinator_of_the_transaction_are_refused) {
  constexpr LeaderEpoch now{6};
  metadata::ImageBuilder builder(images.load());
  const Uuid id = cluster.uuid();
  const metadata::PartitionImage led{
      .leader = BrokerId{0}, .leader_epoch = now, .replicas = {BrokerId{0}}, .isr = {BrokerId{0}}};
  builder.apply(images.load()->applied.next(), metadata::TopicRecord{id, std::string(metadata::kTransactionsTopic)});
  builder.apply(images.load()->applied.next(2), metadata::PartitionRecord{id, PartitionIndex{0}, led});
  images.publish(builder.image());
  write(writing("g", kNewest), kNewest);
  for (const LeaderEpoch by : {now.previous(), now}) {
    const protocol::TransactionEnd end{.producer = ProducerId{5},
                                       .epoch = ProducerEpoch{3},
                                       .marker = {.commits = true, .coordinator_epoch = by.value()}};
    groups.end_transaction(PartitionIndex{0}, end,
                           [&](coordinator::GroupErrc error) { EXPECT_EQ(wire(error), by == now ? 0 : 52); });
  }
}

TEST_F(TransactionalOffsetsTest, errors_of_the_transactions_coordinator_are_passed_on_as_far_as_the_client_knows_them) {
  const std::vector<std::tuple<ErrorCode, int16_t, int16_t>> table = {
      {ErrorCode::concurrent_transactions, 0, 51},      {ErrorCode::invalid_producer_epoch, kNewest, 47},
      {ErrorCode::coordinator_load_in_progress, 2, 14}, {ErrorCode::coordinator_load_in_progress, 1, 15},
      {ErrorCode::transaction_abortable, 4, 120},       {ErrorCode::transaction_abortable, 3, 48}};
  for (const auto& [answer, version, seen] : table) {
    SCOPED_TRACE(std::string(protocol::name(answer)) + " in version " + std::to_string(version));
    gate.answer = answer;
    EXPECT_EQ(write(writing("g", version), version), (std::vector<int16_t>{seen, 3}));
  }
}

TEST_F(TransactionalOffsetsTest, unknown_groups_and_topics_are_refused) {
  EXPECT_EQ(write(writing("", kNewest), kNewest), (std::vector<int16_t>{24, 24}));
  for (const int16_t version : std::vector<int16_t>{5, 6}) {
    TxnOffsetCommitRequest request = writing("g", version);
    request.generation_id_or_member_epoch = 1;
    EXPECT_EQ(write(request, version).at(0), version == 5 ? 22 : 69);
  }
  gate.entries.clear();
  TxnOffsetCommitRequest request = writing("g", kNewest);
  request.topics[0].topic_id = cluster.uuid();
  EXPECT_EQ(call(&run_txn_offset_commit, request, kNewest).topics.at(0).partitions.at(0).error_code, 100);
  EXPECT_TRUE(gate.entries.empty()) << "the transaction is not asked for nothing";
}

TEST_F(TransactionalOffsetsTest, a_cluster_without_transactions_takes_no_offsets_in_transactions) {
  set_level(1);
  EXPECT_EQ(write(writing("g", kNewest), kNewest), (std::vector<int16_t>{35, 35}));
  set_level(metadata::kTransactionsLevel);
  services.transaction_gate = nullptr;
  EXPECT_EQ(write(writing("g", kNewest), kNewest), (std::vector<int16_t>{35, 35}));
}

}  // namespace
}  // namespace millrace::server::handlers
