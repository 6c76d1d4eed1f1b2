#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "broker/base/result.h"

namespace httplib {
class Server;
}

namespace millrace::app {

struct HttpOptions {
  std::string host = "127.0.0.1";              // "::": all addresses, those of IPv4 as well
  uint16_t port = 0;                           // 0: any free port
  std::function<std::string()> metrics;        // called on the server's threads
  std::function<std::string()> why_not_ready;  // returns "" if the operator is ready
};

// A running HTTP server of the operator, with its own threads. Error of both ways to start: in_use, with the address.
class HttpEndpoint {
 public:
  // Serves /metrics, /healthz (the process is alive) and /readyz (the operator works; otherwise status 503 with the
  // reason).
  static Result<std::unique_ptr<HttpEndpoint>> start(HttpOptions options);
  // Serves the pages that `server` has.
  static Result<std::unique_ptr<HttpEndpoint>> serve(std::unique_ptr<httplib::Server> server, const std::string& host,
                                                     uint16_t port, size_t threads, size_t body_bytes_max = 64U << 10);
  ~HttpEndpoint();
  uint16_t port() const { return port_; }

 private:
  HttpEndpoint(std::unique_ptr<httplib::Server> server, size_t threads);

  std::unique_ptr<httplib::Server> server_;
  uint16_t port_ = 0;
  std::atomic<bool> ended_{false};
  std::thread thread_;
};

}  // namespace millrace::app
