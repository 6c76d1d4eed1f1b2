#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <grpcpp/completion_queue.h>
#include <grpcpp/security/server_credentials.h>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/io/network.h"
#include "broker/rpc/byte_stream.h"
#include "broker/rpc/queue_event_loop.h"
#include "broker/rpc/unary_service.h"
#include "broker/rpc/wire/handshake.h"

namespace grpc {
class ServerBuilder;
}

namespace millrace::rpc {

// The loops of a server that is opened later. They always run their owners' calls to other brokers, too. Each loop
// polls the connections of its calls.
class RpcLoops {
 public:
  RpcLoops();
  ~RpcLoops();
  RpcLoops(const RpcLoops&) = delete;
  RpcLoops& operator=(const RpcLoops&) = delete;

  // See QueueEventLoop::start(). Call before RpcServer::open(). The loops outlive this object.
  Result<std::unique_ptr<QueueEventLoop>> start(const std::string& name, const Clock& clock);

 private:
  friend class RpcServer;
  std::unique_ptr<grpc::ServerBuilder> builder_;
};

struct RpcServerOptions {
  io::Endpoint at;  // port 0: any free port
  Identity self;
  Admission admission;                                   // may be empty
  std::shared_ptr<grpc::ServerCredentials> credentials;  // null: plaintext
  QueueEventLoop* unary_loop = nullptr;                  // runs the services
  std::vector<UnaryService*> services;                   // outlive the server
  std::map<std::string, ByteStreamAcceptor*> streams;    // by method; outlive the server
  size_t message_bytes_max = 101 * 1024 * 1024;          // limit of received messages
  bool allows_plaintext = false;                         // on the same port, although there are credentials
};

// The server on the one port that a broker offers to other brokers and operators. Checks the caller of every call
// before it reads the call. Used on the owner's thread; acceptors and services run on the threads that their interfaces
// name.
class RpcServer {
 public:
  // Call once for `loops`. Errors: in_use, permission_denied, invalid_argument, as
  // for io::Network::listen.
  static Result<std::unique_ptr<RpcServer>> open(RpcLoops& loops, RpcServerOptions options);
  ~RpcServer();  // like stop() without a grace period

  const io::Endpoint& at() const;
  // Refuses new calls, lets unary calls run for up to `grace`, and then ends everything. The loops must still be
  // running.
  void stop(Duration grace);

 private:
  struct State;
  explicit RpcServer(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace millrace::rpc
