#include "broker/transactions/host/transaction_entry.h"

#include "broker/protocol/hash.h"
#include "broker/transactions/host/peers_test_support.h"

namespace millrace::transactions {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using Codes = std::vector<ErrorCode>;

constexpr BrokerId kCoordinator{3}, kNext{4};
const std::string kTopic(metadata::kTransactionsTopic);

struct TransactionEntryTest : PeersTest {
  using Answer = std::shared_ptr<std::optional<Codes>>;
  Answer enter(const std::string& id, bool joins, std::vector<std::pair<std::string, PartitionIndex>> partitions) {
    auto answer = std::make_shared<std::optional<Codes>>();
    gate.enter({.transactional_id = id,
                .producer = ProducerId{7},
                .epoch = ProducerEpoch{2},
                .joins = joins,
                .partitions = std::move(partitions)},
               [answer](Codes codes) {
                 EXPECT_FALSE(answer->has_value()) << "answered twice";
                 *answer = std::move(codes);
               });
    run();
    return answer;
  }
  Answer enter(bool joins = true) { return enter("id", joins, {{"t", PartitionIndex{0}}}); }
  // Answers every partition of the request with `code`.
  void answer_all(const Call& call, ErrorCode code) {
    AddPartitionsToTxnResponse response;
    for (const auto& transaction : request<AddPartitionsToTxnRequest>(call, 5).transactions) {
      auto& result = response.results_by_transaction.emplace_back();
      result.transactional_id = transaction.transactional_id;
      for (const auto& topic : transaction.topics) {
        auto& to = result.topic_results.emplace_back();
        to.name = topic.name;
        for (const int32_t index : topic.partitions) to.results_by_partition.push_back({index, protocol::wire(code)});
      }
    }
    answer(call, response, 5);
  }
  // Answers all attempts with `code`, and returns what the client gets in the end.
  ErrorCode outcome(const Answer& answer, ErrorCode code) {
    for (const TimePoint until = clock.now() + 3s; !answer->has_value() && clock.now() < until; run(5ms)) {
      if (!calls.empty()) answer_all(take(), code);
    }
    EXPECT_TRUE(answer->has_value());
    return answer->value_or(Codes{ErrorCode::unknown_server_error}).at(0);
  }

  TransactionEntry gate{{.clock = &clock, .loop = loop.get(), .images = &images, .peers = &peers}};
};

TEST_F(TransactionEntryTest, the_ids_coordinator_is_asked_to_add_or_to_verify) {
  create(kTopic, {kCoordinator, kCoordinator, kCoordinator});
  lead(kTopic, protocol::coordinator_partition("id", 3), kNext);
  for (const bool joins : {true, false}) {
    const Answer answer =
        enter("id", joins, {{"t", PartitionIndex{1}}, {"u", PartitionIndex{0}}, {"t", PartitionIndex{0}}});
    const Call call = take();
    EXPECT_EQ(call.to, kNext);
    const auto transaction = request<AddPartitionsToTxnRequest>(call, 5).transactions.at(0);
    EXPECT_EQ(transaction.transactional_id, "id");
    EXPECT_EQ(transaction.producer_id, 7);
    EXPECT_EQ(transaction.producer_epoch, 2);
    EXPECT_EQ(transaction.verify_only, !joins);
    ASSERT_EQ(transaction.topics.size(), 2u);
    EXPECT_EQ(transaction.topics[0].partitions, (std::vector<int32_t>{1, 0}));
    answer_all(call, ErrorCode::none);
    EXPECT_EQ(*answer, Codes(3, ErrorCode::none));
  }
}

TEST_F(TransactionEntryTest, a_moved_or_busy_coordinator_is_asked_again_and_the_client_does_not_notice) {
  const Answer answer = enter();
  run(100ms);
  EXPECT_TRUE(calls.empty()) << "the topic does not exist yet";
  create(kTopic, {kCoordinator});
  run(TransactionEntry::kPause);
  answer_all(take(), ErrorCode::not_coordinator);
  lead(kTopic, 0, kNext);
  run(TransactionEntry::kPause);
  answer_all(take(), ErrorCode::concurrent_transactions);
  run(TransactionEntry::kPause);
  take().done(Error{Errc::connection_closed, {}});
  run(TransactionEntry::kPause);
  const Call last = take();
  EXPECT_EQ(last.to, kNext);
  EXPECT_FALSE(answer->has_value());
  answer_all(last, ErrorCode::none);
  EXPECT_EQ(*answer, Codes{ErrorCode::none});
}

TEST_F(TransactionEntryTest, producers_get_errors_at_which_they_do_not_give_up) {
  create(kTopic, {kCoordinator});
  const auto produce = [&](bool joins, ErrorCode code) { return outcome(enter(joins), code); };
  EXPECT_EQ(produce(true, ErrorCode::producer_fenced), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(produce(false, ErrorCode::transaction_abortable), ErrorCode::transaction_abortable);
  EXPECT_EQ(produce(true, ErrorCode::invalid_producer_id_mapping), ErrorCode::invalid_producer_id_mapping);
  EXPECT_EQ(produce(true, ErrorCode::concurrent_transactions), ErrorCode::concurrent_transactions);
  EXPECT_EQ(produce(false, ErrorCode::concurrent_transactions), ErrorCode::not_enough_replicas);
  for (const ErrorCode code : {ErrorCode::coordinator_load_in_progress, ErrorCode::coordinator_not_available,
                               ErrorCode::not_coordinator, ErrorCode::unknown_topic_or_partition}) {
    EXPECT_EQ(produce(true, code), ErrorCode::not_enough_replicas) << name(code);
  }
}

TEST_F(TransactionEntryTest, offset_commits_get_the_errors_of_their_own_api) {
  create(kTopic, {kCoordinator});
  const auto commit = [&](ErrorCode code) {
    return outcome(enter("id", true, {{std::string(metadata::kOffsetsTopic), PartitionIndex{0}}}), code);
  };
  EXPECT_EQ(commit(ErrorCode::producer_fenced), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(commit(ErrorCode::concurrent_transactions), ErrorCode::concurrent_transactions);
  EXPECT_EQ(commit(ErrorCode::network_exception), ErrorCode::coordinator_load_in_progress);
  EXPECT_EQ(commit(ErrorCode::not_coordinator), ErrorCode::not_coordinator);
  EXPECT_EQ(commit(ErrorCode::unknown_topic_or_partition), ErrorCode::coordinator_not_available);
}

TEST_F(TransactionEntryTest, without_a_coordinator_the_answer_comes_in_time) {
  const TimePoint began = clock.now();
  EXPECT_EQ(outcome(enter(), ErrorCode::none), ErrorCode::not_enough_replicas);
  EXPECT_LE(clock.now() - began, TransactionEntry::kPatience + 10ms);
}

}  // namespace
}  // namespace millrace::transactions
