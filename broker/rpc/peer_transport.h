#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/replication/links/peer_transport.h"
#include "broker/rpc/channels.h"

namespace millrace::rpc {

// Implements replication::PeerTransport over gRPC. Each link is a stream with a connection of its own. Each shard has
// its own method, because a gRPC server chooses the loop for a call before it knows more than the method. Thread-safe.
// Outlives its links and the server.
class GrpcPeerTransport final : public replication::PeerTransport {
 public:
  static constexpr const char* kMethod =
      "/millrace.rpc.v1.Replication/Follow";  // of shard 0; the others add their number

  // `loops` are those of the acceptor, in the order of their shards. `on_broken` is called on any of them when a link
  // to a leader has lost its connection.
  GrpcPeerTransport(Channels& channels, const std::vector<io::EventLoop*>& loops,
                    std::function<void(BrokerId)> on_broken = {});

  std::map<std::string, ByteStreamAcceptor*> methods();  // for the RpcServer

  std::unique_ptr<replication::PeerLink> connect(BrokerId leader, size_t shard, io::EventLoop& loop,
                                                 replication::PeerLinkEvents& events) override EXCLUDES(mutex_);
  void set_acceptor(replication::PeerAcceptor* acceptor) override EXCLUDES(mutex_);

 private:
  class Method final : public ByteStreamAcceptor {
   public:
    Method(GrpcPeerTransport& transport, io::EventLoop& loop) : transport_(transport), loop_(loop) {}
    io::EventLoop& loop_for_stream() override { return loop_; }
    ByteStreamEvents* accept(std::unique_ptr<ByteStream> stream, const Identity&) override {
      return transport_.accept(std::move(stream));
    }

   private:
    GrpcPeerTransport& transport_;
    io::EventLoop& loop_;
  };

  ByteStreamEvents* accept(std::unique_ptr<ByteStream> stream) EXCLUDES(mutex_);

  Channels& channels_;
  const std::function<void(BrokerId)> on_broken_;
  std::vector<Method> methods_;  // one for each loop
  Mutex mutex_;                  // held while the acceptor takes a link, so that set_acceptor() waits for it
  replication::PeerAcceptor* acceptor_ GUARDED_BY(mutex_) = nullptr;
  // Leaders of older releases have only kMethod. The next attempt for these leaders and shards uses that.
  std::set<std::pair<BrokerId, size_t>> unknown_methods_ GUARDED_BY(mutex_);
};

}  // namespace millrace::rpc
