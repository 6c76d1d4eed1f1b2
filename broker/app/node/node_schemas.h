#pragma once

#include <cstdint>
#include <memory>

#include "broker/base/result.h"
#include "broker/io/network.h"
#include "broker/io/posix/epoll_event_loop.h"

namespace millrace::http {
class Server;
}
namespace millrace::security {
class Guard;
class HttpLogins;
}  // namespace millrace::security

namespace millrace::app {

class Broker;

// The threads and the port of a node's schema registry. It has neither while the registry is off.
class NodeSchemas {
 public:
  NodeSchemas();
  ~NodeSchemas();
  NodeSchemas(const NodeSchemas&) = delete;
  NodeSchemas& operator=(const NodeSchemas&) = delete;

  // `guard` is null for a port without TLS and logins.
  Status open(Broker& broker, io::Network& network, security::Guard* guard, int32_t connections_max);
  io::EventLoop* loop() const { return work_.get(); }
  void stop();  // after the broker has stopped serving

 private:
  std::unique_ptr<io::posix::EpollEventLoop> connections_, checks_, work_;
  std::unique_ptr<security::HttpLogins> logins_;
  std::unique_ptr<http::Server> server_;
};

}  // namespace millrace::app
