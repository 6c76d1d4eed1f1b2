#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>

#include "broker/http/server/message.h"
#include "broker/io/network.h"

namespace millrace::http {

// The defaults suit probes and metrics scrapers.
struct ServerLimits {
  size_t connections_max = 64;
  size_t head_bytes_max = size_t{16} << 10;  // of the request line and the headers
  size_t body_bytes_max = size_t{16} << 10;
  // From a new connection or the previous response to the end of the headers. Most scrapers have a shorter interval.
  Duration head_timeout = std::chrono::seconds(90);
  Duration transfer_timeout = std::chrono::seconds(180);  // for a whole body, and again for a whole response
  bool keeps_alive = true;                                // Otherwise a connection carries one request.
  // Of all requests and responses in progress whose body exceeds Server::kSmallBodyBytes.
  size_t large_bodies_bytes_max = SIZE_MAX;
};

// The functions are called on the loop, so they delay all clients while they run. Only `handle` is required.
struct ServerOptions {
  io::Network* network = nullptr;
  io::EventLoop* loop = nullptr;  // runs all connections
  io::Endpoint at{};              // port 0: any free port
  ServerLimits limits{};
  NamedValues headers{};  // are added to every response
  // Adds TLS to each new connection.
  std::function<std::unique_ptr<io::Stream>(std::unique_ptr<io::Stream>)> wrap{};
  // Delays the first read of a new connection, and so its TLS handshake. It must call `proceed` once, on any thread.
  std::function<void(std::function<void()> proceed)> prepare{};
  // Sees each request before its body is read. If it returns a response, that one is sent and the connection closes.
  std::function<std::optional<ServerResponse>(const ServerRequest& request)> screen{};
  // Gets each complete request. It must call `reply` once, on any thread, and has no deadline.
  std::function<void(ServerRequest request, std::function<void(ServerResponse)> reply)> handle{};
  // Returns the state of a new connection, which each of its requests gets. It may also wrap the stream.
  std::function<std::shared_ptr<void>(std::unique_ptr<io::Stream>& stream)> attach{};
  // Returns the response for a request that the server itself refuses. By default that has no body.
  std::function<ServerResponse(int status)> explain{};
};

// The HTTP/1.1 server of all programs. A connection has one request in progress at a time. A silent client costs a
// descriptor but no thread, and a client that misses a deadline is disconnected.
//
// The server itself refuses these requests, and then closes the connection:
//   400   see parse_head(), or a malformed chunk
//   411   The body has a Transfer-Encoding other than chunked.
//   413   The body exceeds its limit.
//   414   The path and the query exceed kTargetBytesMax.
//   431   The head exceeds its limit.
//   503   Its body or that of its response does not fit beside the other large ones.
//
// At the limit of connections, a new one replaces the one that has been idle longest. Those whose handler has not
// replied are spared, and so are those that are sending a response, unless they exceed a quarter of the limit. Silent
// clients therefore cannot end a download, and clients that do not read cannot lock out a probe. If all connections are
// spared, one that has already had a response is replaced. If there is none, the new connection is closed.
//
// The objects in the options are borrowed. The loop must outlive every `proceed` and `reply` that is still to be
// called. Destroy the server on the loop, or on the thread that has stopped the loop.
class Server {
 public:
  static constexpr size_t kTargetBytesMax = size_t{8} << 10;
  static constexpr size_t kSmallBodyBytes = size_t{16} << 10;

  // Errors: those of Network::listen.
  static Result<std::unique_ptr<Server>> open(ServerOptions options);
  ~Server();
  io::Endpoint at() const;

 private:
  class Connection;
  using Connections = std::list<std::shared_ptr<Connection>>;

  explicit Server(ServerOptions options);
  void accept(std::unique_ptr<io::Stream> stream);
  bool make_room();

  const ServerOptions options_;
  std::unique_ptr<io::Listener> listener_;
  Connections by_activity_;  // longest idle first; used on the loop
  size_t large_bodies_bytes_ = 0;
};

}  // namespace millrace::http
