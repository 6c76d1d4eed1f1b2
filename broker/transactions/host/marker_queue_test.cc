#include "broker/transactions/host/marker_queue.h"

#include "broker/transactions/host/peers_test_support.h"

namespace millrace::transactions {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

constexpr BrokerId kOne{1}, kTwo{2};

struct MarkerQueueTest : PeersTest {
  MarkerQueueTest() { create("t", {kOne, kTwo, kOne}); }

  struct Sent {
    bool is_wanted = true;
    int done = 0;
  };
  std::shared_ptr<Sent> send(int64_t producer, std::vector<int32_t> partitions, bool has_own_epoch = true) {
    auto sent = std::make_shared<Sent>();
    std::vector<std::pair<std::string, PartitionIndex>> places;
    for (const int32_t index : partitions) places.emplace_back("t", PartitionIndex{index});
    markers.send(
        {.producer = ProducerId{producer},
         .epoch = ProducerEpoch{4},
         .marker = {.commits = true, .coordinator_epoch = 9},
         .has_own_epoch = has_own_epoch},
        std::move(places), [sent] { return sent->is_wanted; }, [sent] { ++sent->done; });
    run();
    return sent;
  }
  // Answers every partition of the request with `code`.
  void answer_all(const Call& call, ErrorCode code) {
    WriteTxnMarkersResponse response;
    for (const auto& marker : request<WriteTxnMarkersRequest>(call, 2).markers) {
      auto& result = response.markers.emplace_back();
      result.producer_id = marker.producer_id;
      for (const auto& topic : marker.topics) {
        auto& to = result.topics.emplace_back();
        to.name = topic.name;
        for (const int32_t index : topic.partition_indexes) to.partitions.push_back({index, protocol::wire(code)});
      }
    }
    answer(call, response, 2);
  }

  MarkerQueue markers{{.clock = &clock, .loop = loop.get(), .images = &images, .peers = &peers}};
};

TEST_F(MarkerQueueTest, each_leader_gets_one_request_with_its_partitions) {
  const auto sent = send(7, {2, 1, 0});
  const Call first = take(), second = take();
  EXPECT_EQ(first.to, kOne);
  EXPECT_EQ(second.to, kTwo);
  const auto marker = request<WriteTxnMarkersRequest>(first, 2).markers.at(0);
  EXPECT_EQ(marker.producer_id, 7);
  EXPECT_EQ(marker.producer_epoch, 4);
  EXPECT_TRUE(marker.transaction_result);
  EXPECT_EQ(marker.coordinator_epoch, 9);
  EXPECT_EQ(marker.transaction_version, 2);
  EXPECT_EQ(marker.topics.at(0).partition_indexes, (std::vector<int32_t>{0, 2}));
  answer_all(first, ErrorCode::none);
  EXPECT_EQ(sent->done, 0) << "a marker is missing";
  answer_all(second, ErrorCode::none);
  EXPECT_EQ(sent->done, 1);
  run(10s);
  EXPECT_TRUE(calls.empty());
}

TEST_F(MarkerQueueTest, markers_of_old_clients_say_so) {
  (void)send(7, {0}, false);
  EXPECT_EQ(request<WriteTxnMarkersRequest>(take(), 2).markers.at(0).transaction_version, 0);
}

TEST_F(MarkerQueueTest, a_moved_partition_gets_its_marker_from_the_new_leader) {
  const auto sent = send(7, {0, 1});
  answer_all(take(), ErrorCode::not_leader_or_follower);
  answer_all(take(), ErrorCode::none);
  lead("t", 0, kTwo);
  EXPECT_TRUE(calls.empty()) << "after a pause only";
  run(MarkerQueue::kPauseMin);
  const Call again = take();
  EXPECT_EQ(again.to, kTwo);
  EXPECT_EQ(request<WriteTxnMarkersRequest>(again, 2).markers.at(0).topics.at(0).partition_indexes,
            std::vector<int32_t>{0});
  answer_all(again, ErrorCode::none);
  EXPECT_EQ(sent->done, 1);
}

TEST_F(MarkerQueueTest, attempts_go_on_for_ever_with_growing_pauses) {
  const auto sent = send(7, {0});
  int attempts = 0;
  for (const TimePoint until = clock.now() + 60s; clock.now() < until; run(10ms)) {
    if (calls.empty()) continue;
    ++attempts;
    take().done(Error{Errc::connection_closed, {}});
  }
  EXPECT_GE(attempts, 55);
  EXPECT_LE(attempts, 70);
  run(MarkerQueue::kPauseMax);
  answer_all(take(), ErrorCode::none);
  EXPECT_EQ(sent->done, 1);
}

TEST_F(MarkerQueueTest, a_partition_without_a_leader_is_waited_for_and_a_deleted_one_is_done) {
  lead("t", 0, kNoBroker);
  const auto sent = send(7, {0});
  run(5s);
  EXPECT_TRUE(calls.empty());
  EXPECT_EQ(sent->done, 0);
  remove("t");
  run(MarkerQueue::kPauseMax);
  EXPECT_EQ(sent->done, 1);
}

// The coordinator of Apache Kafka gives up here, and the transaction stays open until the coordinator moves.
TEST_F(MarkerQueueTest, a_refused_marker_is_sent_again_while_this_broker_coordinates_the_transaction) {
  for (const ErrorCode code : {ErrorCode::invalid_producer_epoch, ErrorCode::transaction_coordinator_fenced}) {
    const auto sent = send(7, {0});
    answer_all(take(), code);
    run(MarkerQueue::kPauseMax);
    const Call again = take();
    sent->is_wanted = false;
    answer_all(again, code);
    run(1min);
    EXPECT_TRUE(calls.empty()) << "another broker coordinates it by now";
    EXPECT_EQ(sent->done, 0);
  }
}

TEST_F(MarkerQueueTest, many_producers_share_a_request_while_others_are_under_way) {
  constexpr int kFirst = PeerBatches<int>::kRequestsMax;
  for (int i = 0; i < kFirst + 50; ++i) (void)send(i, {0});
  EXPECT_EQ(calls.size(), static_cast<size_t>(kFirst));
  answer_all(take(), ErrorCode::none);
  ASSERT_EQ(calls.size(), static_cast<size_t>(kFirst));
  EXPECT_EQ(request<WriteTxnMarkersRequest>(calls.back(), 2).markers.size(), 50u);
}

}  // namespace
}  // namespace millrace::transactions
