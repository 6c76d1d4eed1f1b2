#pragma once

#include <functional>
#include <memory>

#include "broker/http/server/server.h"
#include "broker/schemas/host/registry.h"

namespace millrace::security {
class HttpLogins;
}

namespace millrace::schemas {

// The pointers are borrowed, and outlive the server and the loop's tasks.
struct HttpPortOptions {
  io::Network* network = nullptr;
  io::EventLoop* loop = nullptr;
  io::Endpoint at;
  size_t connections_max = 0;
  security::HttpLogins* logins = nullptr;  // null: no TLS, and all clients are anonymous
  std::function<Registry*()> registry;     // returns null while the broker starts
};

// Opens the port of the REST API. Errors: those of Network::listen.
Result<std::unique_ptr<http::Server>> open_http_port(const HttpPortOptions& options);

}  // namespace millrace::schemas
