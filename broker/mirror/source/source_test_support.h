#pragma once

#include <array>
#include <functional>
#include <list>
#include <map>
#include <utility>

#include "broker/base/endian.h"
#include "broker/io/sim/sim_network.h"
#include "broker/protocol/frame.h"
#include "broker/protocol/messages/api_versions.h"
#include "broker/protocol/messages/metadata.h"
#include "broker/protocol/writer.h"

namespace millrace::mirror {

// Answers ApiVersions, Fetch and the requests that serve() names, and takes every other one for Metadata.
class FakeSource {
 public:
  FakeSource(io::Network& network, io::EventLoop& loop)
      : listener_(*network.listen(
            loop, address, [&loop]() -> io::EventLoop& { return loop; },
            [this](std::unique_ptr<io::Stream> stream) { read(peers_.emplace_back(Peer{std::move(stream)})); })) {}

  size_t connections() const { return peers_.size(); }
  void cut_cables() {
    for (const Peer& peer : peers_) io::sim::SimNetwork::cut_cable(*peer.stream);
  }
  template <class Request>
  void serve(std::function<typename Request::Response(const Request&)> respond) {
    if (Request::kApiKey != protocol::ApiKey::metadata)
      versions.api_keys.push_back({static_cast<int16_t>(Request::kApiKey), Request::kMinVersion, Request::kMaxVersion});
    served_[Request::kApiKey] = [respond](const Bytes& body, int16_t version, protocol::Writer& writer) {
      respond(Request::decode(body, version).value()).encode(writer, version);
    };
  }

  protocol::ApiVersionsResponse versions{.api_keys = {{static_cast<int16_t>(protocol::ApiKey::api_versions), 0, 3},
                                                      {static_cast<int16_t>(protocol::ApiKey::metadata), 4, 12},
                                                      {static_cast<int16_t>(protocol::ApiKey::fetch), 4, 18}},
                                         .supported_features = {},
                                         .finalized_features = {}};
  const io::Endpoint address{"source", 9092};
  std::function<Bytes(int16_t version)> fetch_body;

 private:
  struct Peer {
    std::unique_ptr<io::Stream> stream;
    std::vector<std::byte> input{};
    OutputChain output{};
  };

  void read(Peer& peer) {
    std::array<std::byte, 1024> piece;
    Result<size_t> got = peer.stream->read_some(piece);
    for (; got; got = peer.stream->read_some(piece))
      peer.input.insert(peer.input.end(), piece.data(), piece.data() + *got);
    if (got.error().code != Errc::would_block) return;
    const size_t size = peer.input.size();
    if (size > 4 && size == 4 + static_cast<size_t>(load_big_endian<int32_t>(peer.input.data())))
      answer(peer, Bytes::adopt(std::exchange(peer.input, {})).slice(4, size - 4));
    peer.stream->when_readable([this, &peer] { read(peer); });
  }

  void answer(Peer& peer, const Bytes& frame) {
    const protocol::RequestFrame request = *protocol::decode_request_frame(frame);
    const auto api = static_cast<protocol::ApiKey>(request.api);
    protocol::Writer writer;
    protocol::begin_response(writer, api, request.version, request.correlation_id);
    if (api == protocol::ApiKey::api_versions) {
      versions.encode(writer, request.version);
    } else if (served_.contains(api)) {
      served_.at(api)(frame.slice(request.body_at, frame.size() - request.body_at), request.version, writer);
    } else if (api == protocol::ApiKey::fetch) {
      writer.raw(fetch_body(request.version).view());
    } else {
      protocol::MetadataResponse().encode(writer, request.version);
    }
    peer.output = protocol::finish_frame(writer);
    write(peer);
  }

  static void write(Peer& peer) {
    while (!peer.output.empty()) {
      const Result<size_t> written = peer.stream->write_some(peer.output);
      if (written) continue;
      if (written.error().code == Errc::would_block) peer.stream->when_writable([&peer] { write(peer); });
      return;
    }
  }

  std::map<protocol::ApiKey, std::function<void(const Bytes&, int16_t, protocol::Writer&)>> served_;
  std::list<Peer> peers_;
  const std::unique_ptr<io::Listener> listener_;
};

}  // namespace millrace::mirror
