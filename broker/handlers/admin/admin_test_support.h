#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "broker/handlers/handlers.h"
#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_event_loop.h"
#include "broker/metadata/controller/cluster_test_support.h"
#include "broker/metadata/controller/controller.h"
#include "broker/metadata/controller/memory_log_test_support.h"
#include "broker/protocol/api_key.h"
#include "broker/protocol/writer.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

// Calls handlers with encoded requests and replies, on a real controller with a log in memory.
struct AdminTest : ::testing::Test {
  struct Sink final : ReplySink {
    std::vector<Bytes> frames;
    void complete(uint64_t, Outcome outcome, OutputChain frame, std::chrono::milliseconds) override {
      ASSERT_EQ(outcome, Outcome::reply);
      ASSERT_EQ(frame.pieces().size(), 1u);
      frames.push_back(std::get<Bytes>(frame.pieces().front()));
    }
    void refuse(uint64_t, CloseReason, std::string_view reason) override { FAIL() << reason; }
    bool is_open() const override { return true; }
    bool hold() override { return is_held = true; }
    void go_on(bool) override { is_held = false; }
    bool is_held = false;
    bool try_elsewhere() override { return is_forwarded && std::exchange(is_given_back, true) == false; }
    bool is_forwarded = false, is_given_back = false;
  };

  io::sim::SimClock clock;
  io::sim::SimScheduler scheduler{clock, 1};
  std::unique_ptr<io::sim::SimEventLoop> loop = scheduler.make_loop();
  metadata::MemoryLog log;
  metadata::TestCluster cluster;  // provides keys, static configuration and ids
  metadata::BrokerConfigView view = cluster.context().config;
  metadata::ImageStore& images = log.images;
  std::unique_ptr<metadata::LocalController> controller =
      metadata::LocalController::start({.log = &log,
                                        .clock = &clock,
                                        .config = view,
                                        .new_uuid = [this] { return cluster.uuid(); },
                                        .recovered = {},
                                        .on_failed = {}});
  Services services;
  std::shared_ptr<const ClientBuckets> quota;
  std::string listener = "PLAINTEXT";

  AdminTest() {
    services.clock = &clock;
    services.images = &images;
    services.controller = controller.get();
    services.broker = &view;
    controller->initialize("the-cluster", {}, [](Result<Unit> done) { ENSURE(done.has_value()); });
    add_broker(0);
  }
  void add_broker(int id, const std::string& rack = "") {
    controller->register_broker(cluster.registration(id, rack),
                                [](Result<metadata::RegisterBrokerReply> done) { ENSURE(done.has_value()); });
    fence(id, false);
  }
  // Fences or unfences a broker through its own heartbeat.
  void fence(int id, bool fenced = true) {
    const metadata::ImagePointer image = images.load();
    controller->broker_heartbeat(
        {.id = BrokerId{id},
         .epoch = image->find_broker(BrokerId{id})->epoch,
         .metadata_offset = image->applied,
         .want_fence = fenced},
        [fenced](const Result<metadata::BrokerHeartbeatReply>& reply) { ENSURE(reply && reply->is_fenced == fenced); });
  }
  Uuid create(const std::string& name, int32_t partitions = 1, int32_t replicas = 1) {
    controller->create_topics(
        {{{.name = name, .partitions = partitions, .replication_factor = replicas}}},
        [](Result<metadata::CreateTopicsReply> done) { ENSURE(done && done->topics.front().second.has_value()); });
    return images.load()->find_topic(name)->id;
  }

  std::string software;  // of the client that sends the next requests
  template <class Request>
  std::shared_ptr<Sink> start(void (*run)(RawRequest), const Request& request, int16_t version,
                              bool is_forwarded = false, Uuid repeat_id = {}) {
    auto sink = std::make_shared<Sink>();
    sink->is_forwarded = is_forwarded;
    protocol::Writer writer;
    request.encode(writer, version);
    auto connection = std::make_shared<ConnectionInfo>();
    connection->listener = listener;
    connection->software_name = software;
    connection->loop = loop.get();
    RequestContext context{.api = Request::kApiKey, .version = version, .correlation_id = 7, .repeat_id = repeat_id};
    context.client_id = std::make_shared<const std::string>("test");
    context.connection = connection;
    context.quota = quota;
    run(RawRequest{services, std::move(context), writer.take_bytes(),
                   ReplySlot(sink, 0, Request::kApiKey, version, 7)});
    return sink;
  }
  // Returns the reply, if there is one yet.
  template <class Response>
  static std::optional<Response> reply(const Sink& sink, int16_t version) {
    if (sink.frames.empty()) return std::nullopt;
    EXPECT_EQ(sink.frames.size(), 1u);
    const size_t header = 8u + (protocol::response_header_version(Response::kApiKey, version) == 1 ? 1 : 0);
    const Bytes& frame = sink.frames.front();
    auto decoded = Response::decode(frame.slice(header, frame.size() - header), version);
    EXPECT_TRUE(decoded.has_value());
    return decoded.has_value() ? std::optional<Response>(std::move(*decoded)) : std::nullopt;
  }
  // Whether the handler returns the request to the forwarding broker because the controller has ended.
  template <class Request>
  bool is_given_back(void (*run)(RawRequest), const Request& request, int16_t version = 0) {
    const auto sink = start(run, request, version, true);
    return sink->is_given_back && sink->frames.empty();
  }
  // For requests that are answered at once.
  template <class Request>
  typename Request::Response call(void (*run)(RawRequest), const Request& request, int16_t version) {
    const auto sink = start(run, request, version);
    auto answer = reply<typename Request::Response>(*sink, version);
    EXPECT_TRUE(answer.has_value()) << "no answer yet";
    return answer ? std::move(*answer) : typename Request::Response{};
  }
};

}  // namespace millrace::server::handlers
