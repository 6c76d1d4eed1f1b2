#include "broker/rpc/rpc_server.h"

#include <utility>

#include <grpc/support/time.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "broker/base/ensure.h"
#include "broker/rpc/channels.h"
#include "broker/rpc/rpc_port.h"
#include "broker/rpc/stream_service.h"
#include "broker/rpc/wire/grpc_runtime.h"

namespace millrace::rpc {
struct RpcServer::State {
  explicit State(RpcServerOptions server_options)
      : options(std::move(server_options)), streams(options.streams, options.self, options.admission) {}
  const RpcServerOptions options;
  StreamService streams;
  io::Endpoint at;
  std::unique_ptr<RpcPort> port;
  std::unique_ptr<grpc::Server> server;
};

RpcLoops::RpcLoops() {
  prepare_grpc();
  builder_ = std::make_unique<grpc::ServerBuilder>();
}
RpcLoops::~RpcLoops() = default;

Result<std::unique_ptr<QueueEventLoop>> RpcLoops::start(const std::string& name, const Clock& clock) {
  ENSURE(builder_ != nullptr);
  return QueueEventLoop::start(name, clock, builder_->AddCompletionQueue(/*is_frequently_polled=*/false));
}

RpcServer::RpcServer(std::unique_ptr<State> state) : state_(std::move(state)) {}
RpcServer::~RpcServer() { stop(Duration::zero()); }

Result<std::unique_ptr<RpcServer>> RpcServer::open(RpcLoops& loops, RpcServerOptions options) {
  ENSURE(loops.builder_ != nullptr);
  const std::unique_ptr<grpc::ServerBuilder> once = std::move(loops.builder_);
  grpc::ServerBuilder& builder = *once;
  auto state = std::make_unique<State>(std::move(options));
  const io::Endpoint& at = state->options.at;
  Result<std::unique_ptr<RpcPort>> port = RpcPort::open(builder, state->options);
  if (!port) {
    const Error& why = port.error();
    return Error{why.code,
                 "millrace.rpc.listener: cannot listen on " + at.to_string() + "; " +
                     (why.code == Errc::in_use ? "another listener or program may use this port" : why.context)};
  }
  state->port = *std::move(port);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, static_cast<int>(kKeepaliveAfter.count()));
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, static_cast<int>(kKeepaliveTimeout.count()));
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);  // no limit
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);        // callers send pings as often as the server
  builder.AddChannelArgument(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kWindowBytes);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  builder.SetMaxReceiveMessageSize(static_cast<int>(state->options.message_bytes_max));
  builder.SetMaxSendMessageSize(-1);
  for (UnaryService* service : state->options.services) builder.RegisterService(service);
  builder.RegisterService(&state->streams);
  state->server = builder.BuildAndStart();
  if (state->server == nullptr) return Error{Errc::io, "millrace.rpc.listener: could not start the gRPC server"};
  state->at = {at.host, state->port->number()};
  state->streams.serve();
  for (UnaryService* service : state->options.services) service->serve(*state->options.unary_loop);
  state->port->set_serving(true);
  return std::unique_ptr<RpcServer>(new RpcServer(std::move(state)));
}

const io::Endpoint& RpcServer::at() const { return state_->at; }

void RpcServer::stop(Duration grace) {
  if (state_->server == nullptr) return;
  const gpr_timespec wait =
      gpr_time_from_millis(std::chrono::duration_cast<std::chrono::milliseconds>(grace).count(), GPR_TIMESPAN);
  state_->port->set_serving(false);
  state_->streams.calls().close();
  for (UnaryService* service : state_->options.services) service->calls().close();
  state_->server->Shutdown(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), wait));
  state_->streams.calls().wait_for_none();
  for (UnaryService* service : state_->options.services) service->calls().wait_for_none();
  state_->port->stop();
  state_->server.reset();
  state_->port.reset();
}

}  // namespace millrace::rpc
