#include "broker/rpc/rpc_port.h"

#include <algorithm>
#include <utility>

#include <grpcpp/security/server_credentials.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "broker/io/posix/socket_address.h"
#include "broker/rpc/channels.h"

namespace millrace::rpc {

Result<std::unique_ptr<RpcPort>> RpcPort::open(grpc::ServerBuilder& builder, const RpcServerOptions& options) {
  std::unique_ptr<RpcPort> port(new RpcPort());
  TRY_ASSIGN(port->loop_, io::posix::EpollEventLoop::start("rpc-listener"));
  TRY(port->listen(options.at));
  port->queue_ = builder.AddCompletionQueue(/*is_frequently_polled=*/true);
  constexpr auto kSockets = grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD;
  if (options.credentials)
    port->of_tls_ = builder.experimental().AddExternalConnectionAcceptor(kSockets, options.credentials);
  if (!options.credentials || options.allows_plaintext) {
    port->of_plaintext_ =
        builder.experimental().AddExternalConnectionAcceptor(kSockets, grpc::InsecureServerCredentials());
  }
  return port;
}

// As in gRPC, 0.0.0.0 includes IPv6, and a name stands for all of its addresses that this machine has.
Status RpcPort::listen(io::Endpoint at) {
  const auto add = [this](const io::Endpoint& one) -> Status {
    TRY_ASSIGN(auto listener,
               io::posix::FirstByteListener::open(network_, *loop_, one, std::bind_front(&RpcPort::take, this)));
    listeners_.push_back(std::move(listener));
    return ok();
  };
  if (at.host == "0.0.0.0") at.host.clear();
  TRY(add(at));
  if (at.host.empty()) return ok();
  TRY_ASSIGN(const auto addresses, io::posix::resolve({at.host, number()}, io::posix::Resolve::names));
  // The first listener already has one of them.
  for (const auto& address : addresses) static_cast<void>(static_cast<bool>(add(io::posix::to_endpoint(address))));
  return ok();
}

RpcPort::~RpcPort() { stop(); }

// The queue's last events refer to the server.
void RpcPort::stop() {
  if (std::exchange(is_stopped_, true)) return;
  if (loop_) loop_->stop();
  if (!queue_) return;
  queue_->Shutdown();
  void* tag = nullptr;
  for (bool good = false; queue_->Next(&tag, &good);) {
  }
}

void RpcPort::take(int fd, std::byte first) {
  if (!is_serving_) return static_cast<void>(::close(fd));
  // gRPC closes no connection during a write. Without this, a follower that has stopped reading would block a shutdown.
  const auto timeout_ms = static_cast<int>(kKeepaliveTimeout.count());
  ::setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
  constexpr std::byte kTlsHandshake{0x16};
  const bool uses_tls = !of_plaintext_ || (of_tls_ && first == kTlsHandshake);
  grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
  connection.fd = fd;
  (uses_tls ? of_tls_ : of_plaintext_)->HandleNewConnection(&connection);
  since_connection_ = {};
  loop_->cancel(timer_);
  poll();
}

void RpcPort::poll() {
  constexpr Duration kPollPauseMin = std::chrono::milliseconds(1), kPollPauseMax = std::chrono::milliseconds(50);
  void* tag = nullptr;
  bool good = false;
  queue_->AsyncNext(&tag, &good, gpr_time_0(GPR_CLOCK_MONOTONIC));  // Only gRPC itself has operations there.
  const Duration pause = std::clamp(since_connection_ / 8, kPollPauseMin, kPollPauseMax);
  since_connection_ += pause;
  timer_ = loop_->run_after(pause, [this] { poll(); });
}

}  // namespace millrace::rpc
