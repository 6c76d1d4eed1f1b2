#include "broker/mirror/source/source.h"

#include <array>
#include <list>

#include <gtest/gtest.h>

#include "broker/base/endian.h"
#include "broker/io/sim/sim_network.h"
#include "broker/protocol/frame.h"
#include "broker/protocol/messages/api_versions.h"
#include "broker/protocol/messages/metadata.h"

namespace millrace::mirror {
namespace {

// Answers ApiVersions, and takes every other request for Metadata.
class MetadataServer {
 public:
  MetadataServer(io::Network& network, io::EventLoop& loop)
      : listener_(*network.listen(
            loop, address, [&loop]() -> io::EventLoop& { return loop; },
            [this](std::unique_ptr<io::Stream> stream) { read(peers_.emplace_back(Peer{std::move(stream)})); })) {}

  size_t connections() const { return peers_.size(); }
  void cut_cables() {
    for (const Peer& peer : peers_) io::sim::SimNetwork::cut_cable(*peer.stream);
  }

  const io::Endpoint address{"source", 9092};

 private:
  struct Peer {
    std::unique_ptr<io::Stream> stream;
    std::vector<std::byte> input{};
  };

  static void read(Peer& peer) {
    std::array<std::byte, 1024> piece;
    Result<size_t> got = peer.stream->read_some(piece);
    for (; got; got = peer.stream->read_some(piece))
      peer.input.insert(peer.input.end(), piece.data(), piece.data() + *got);
    if (got.error().code != Errc::would_block) return;
    const size_t size = peer.input.size();
    if (size > 4 && size == 4 + static_cast<size_t>(load_big_endian<int32_t>(peer.input.data())))
      answer(*peer.stream, Bytes::adopt(std::exchange(peer.input, {})).slice(4, size - 4));
    peer.stream->when_readable([&peer] { read(peer); });
  }

  static void answer(io::Stream& stream, const Bytes& frame) {
    const protocol::RequestFrame request = *protocol::decode_request_frame(frame);
    const auto api = static_cast<protocol::ApiKey>(request.api);
    protocol::Writer writer;
    protocol::begin_response(writer, api, request.version, request.correlation_id);
    if (api == protocol::ApiKey::api_versions) {
      protocol::ApiVersionsResponse response;
      response.api_keys = {{static_cast<int16_t>(protocol::ApiKey::metadata), 4, 12}};
      response.encode(writer, request.version);
    } else {
      protocol::MetadataResponse().encode(writer, request.version);
    }
    for (OutputChain output = protocol::finish_frame(writer); !output.empty();) ENSURE(stream.write_some(output));
  }

  std::list<Peer> peers_;
  const std::unique_ptr<io::Listener> listener_;
};

TEST(SourceTest, connections_that_fall_silent_together_cost_one_timeout) {
  io::sim::SimClock clock;
  io::sim::SimScheduler scheduler(clock, 1);
  io::sim::SimNetwork network(scheduler);
  const auto loop = scheduler.make_loop();
  MetadataServer server(network, *loop);
  Context context;
  context.loop = loop.get();
  context.clock = &clock;
  const auto access = std::make_shared<SourceAccess>();
  access->transport.network = &network;
  access->transport.loop = loop.get();
  Source source(context);
  source.use(access);
  std::map<BrokerId, io::Endpoint> brokers;
  for (int32_t id = 0; id < 5; ++id) brokers[BrokerId{id}] = server.address;
  source.set_brokers(brokers);
  const protocol::MetadataRequest request;
  const auto count_failures = [&] {
    int failures = 0;
    for (const auto& broker : brokers) {
      auto call = source.call(broker.first, request);
      ENSURE(scheduler.run_until([&] { return call.await_ready(); }, std::chrono::minutes(1)));
      failures += call.await_resume() ? 0 : 1;
    }
    return failures;
  };

  for (int round = 0; round < 4; ++round) {
    EXPECT_EQ(count_failures(), 0);
    scheduler.run_for(std::chrono::seconds(5));
  }
  EXPECT_EQ(server.connections(), brokers.size());

  server.cut_cables();
  EXPECT_EQ(count_failures(), 1);
}

}  // namespace
}  // namespace millrace::mirror
