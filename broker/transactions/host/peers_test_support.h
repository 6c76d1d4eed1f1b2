#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_event_loop.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/frame.h"
#include "broker/protocol/writer.h"
#include "broker/replication/replication_test_support.h"
#include "broker/server/peer_requests.h"

namespace millrace::transactions {

using protocol::ErrorCode;
using namespace std::chrono_literals;

// For tests of requests to other brokers. The test plays these and changes the leaders of partitions.
struct PeersTest : testing::Test, server::PeerChannel {
  struct Call {
    BrokerId to;
    Bytes frame;
    Done done;
  };
  void call(BrokerId to, Bytes frame, Duration, Done done) override {
    calls.push_back({to, std::move(frame), std::move(done)});
  }

  // Returns the next request. The test fails if there is none.
  template <class Request>
  Request request(const Call& call, int16_t version) {
    const auto header = protocol::decode_request_frame(call.frame);
    EXPECT_TRUE(header && header->api == static_cast<int16_t>(Request::kApiKey) && header->version == version);
    auto body = Request::decode(call.frame.slice(header->body_at, call.frame.size() - header->body_at), version);
    EXPECT_TRUE(body);
    return std::move(*body);
  }
  Call take() {
    run();
    EXPECT_FALSE(calls.empty()) << "no request";
    if (calls.empty()) return {};
    Call call = std::move(calls.front());
    calls.pop_front();
    return call;
  }
  template <class Response>
  void answer(const Call& call, const Response& response, int16_t version) {
    protocol::Writer writer;
    protocol::begin_response(writer, Response::kApiKey, version, 0);
    response.encode(writer, version);
    call.done(server::without_size(protocol::finish_frame(writer)));
    run();
  }
  void run(Duration time = {}) { scheduler.run_for(time); }

  void create(const std::string& topic, std::vector<BrokerId> leaders) {
    const Uuid id = random.uuid();
    record(metadata::TopicRecord{.id = id, .name = topic});
    for (size_t i = 0; i < leaders.size(); ++i) {
      record(metadata::PartitionRecord{.topic = id,
                                       .index = PartitionIndex{static_cast<int32_t>(i)},
                                       .state = replication::testing::led_by(leaders[i])});
    }
    publish();
  }
  void lead(const std::string& topic, int32_t index, BrokerId leader) {
    metadata::PartitionImage state = *builder.image()->find_partition(topic, PartitionIndex{index});
    state.leader = leader;
    state.leader_epoch = LeaderEpoch{state.leader_epoch.value() + 1};
    const Uuid id = builder.image()->find_topic(topic)->id;
    record(metadata::PartitionChangeRecord{.topic = id, .index = PartitionIndex{index}, .state = state});
    publish();
  }
  void remove(const std::string& topic) {
    record(metadata::RemoveTopicRecord{.id = builder.image()->find_topic(topic)->id});
    publish();
  }
  void record(const metadata::MetadataRecord& change) { builder.apply(Offset{next_record++}, change); }
  void publish() { images.publish(builder.image()); }

  replication::testing::Machine machine;
  io::sim::SimClock& clock = machine.clock;
  io::sim::SimRandom random{5};
  io::sim::SimScheduler scheduler{clock, 5};
  std::unique_ptr<io::sim::SimEventLoop> loop = scheduler.make_loop();
  metadata::ImageBuilder builder;
  metadata::ImageStore images;
  int64_t next_record = 0;
  std::deque<Call> calls;
  server::PeerRequests peers{*this};
};

}  // namespace millrace::transactions
