#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "broker/app/node/broker.h"
#include "broker/app/node/node_security.h"
#include "broker/control/gone_watch.h"
#include "broker/control/refusals.h"
#include "broker/rpc/admin_service.h"
#include "broker/rpc/controller_channel.h"
#include "broker/rpc/peer_transport.h"
#include "broker/rpc/raft_transport.h"
#include "broker/rpc/rpc_server.h"
#include "broker/rpc/witness_transport.h"

namespace millrace::app {

// A broker's gRPC connections to and from other brokers, with the loops that they run on. It decides which callers are
// admitted, and tells the broker when its peers refuse it. Call the first five functions in their order, on one thread.
class PeerNetwork {
 public:
  PeerNetwork(Broker& broker, NodeSecurity& security, Clock& clock, io::Network& network);
  ~PeerNetwork();

  // Starts the replication, quorum and control loops, and enters them in `loops`. The broker's storage is open.
  Result<Transports> connect(Loops& loops);
  // Opens the port for other brokers and the operator. The broker's quorum is open.
  Status listen(rpc::AdminBackend& admin);
  void disconnect();
  void stop_loops();
  void close_port() { server_.reset(); }

  io::Endpoint at() const { return server_->at(); }
  // The following functions may be called on any thread.
  std::string refusal() const { return refusals_.words(); }
  void on_other_log(BrokerId peer);

 private:
  Status admit(const rpc::Identity& caller) const;
  void on_reached(BrokerId peer, const Status& outcome);
  void on_broken(BrokerId peer);
  void stay_with_voters(const metadata::ClusterImage& before, const metadata::ClusterImage& now);

  Broker& broker_;
  NodeSecurity& security_;
  Clock& clock_;
  io::Network& network_;
  io::EventLoop* apply_loop_ = nullptr;
  rpc::Identity identity_;
  control::Refusals refusals_;
  std::unique_ptr<rpc::Channels> channels_;
  rpc::RpcLoops loops_;
  std::vector<std::unique_ptr<rpc::QueueEventLoop>> replication_loops_;
  std::unique_ptr<rpc::QueueEventLoop> quorum_loop_, control_loop_;
  std::unique_ptr<rpc::GrpcRaftTransport> raft_transport_;
  std::unique_ptr<rpc::GrpcWitnessTransport> witness_transport_;
  std::unique_ptr<rpc::GrpcPeerTransport> peer_transport_;
  std::unique_ptr<rpc::GrpcControllerChannel> controller_channel_;
  std::unique_ptr<rpc::UnaryService> controller_service_, admin_service_;
  std::unique_ptr<rpc::RpcServer> server_;
  std::unique_ptr<control::GoneWatch> gone_watch_;
  std::atomic<raft::Node*> raft_node_{nullptr};  // set once messages may arrive and connections may break
};

}  // namespace millrace::app
