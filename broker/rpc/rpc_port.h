#pragma once

#include <atomic>
#include <memory>

#include <grpcpp/server_builder.h>

#include "broker/io/posix/epoll_event_loop.h"
#include "broker/io/posix/epoll_network.h"
#include "broker/io/posix/first_byte_listener.h"
#include "broker/rpc/rpc_server.h"

namespace millrace::rpc {

// Accepts the connections of a gRPC server, and drives each of them until its first call has reached a loop.
//
// gRPC adds a new connection to a completion queue and never removes it. A thread that waited in that queue would take
// the events of all connections away from the loops that handle them, at the cost of two more wake-ups for a message.
// So this class only looks into the queue: every millisecond after a connection has arrived, and then ever more rarely.
// Destroy it after the server.
class RpcPort {
 public:
  // Call before the server is built. Errors: those of io::Network::listen.
  static Result<std::unique_ptr<RpcPort>> open(grpc::ServerBuilder& builder, const RpcServerOptions& options);
  ~RpcPort();

  uint16_t number() const { return listeners_.front()->local().port; }
  // Call after the server has started, and before it shuts down. At other times, new connections are closed.
  void set_serving(bool is_serving) { is_serving_ = is_serving; }
  void stop();  // after the server has shut down, and before it is destroyed

 private:
  RpcPort() = default;
  Status listen(io::Endpoint at);
  void take(int fd, std::byte first);
  void poll();

  io::posix::EpollNetwork network_;
  std::unique_ptr<io::posix::EpollEventLoop> loop_;
  std::vector<std::unique_ptr<io::posix::FirstByteListener>> listeners_;
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> of_plaintext_, of_tls_;  // one may be null
  std::atomic<bool> is_serving_{false};
  bool is_stopped_ = false;
  Duration since_connection_{};
  io::TimerId timer_ = 0;
};

}  // namespace millrace::rpc
