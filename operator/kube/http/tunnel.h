#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <httplib.h>

#include "operator/kube/http/proxy.h"
#include "operator/kube/http/tls_relay.h"

namespace millrace::kube::http {

inline constexpr std::chrono::seconds kTunnelTimeout{10};  // without receiving any byte
inline constexpr size_t kTunnelAnswerBytesMax = 16u << 10;

// Leads the connections of one client of httplib through a proxy. httplib's own support for proxies lacks TLS and
// SOCKS, and ignores refusals. So the client has the address of the proxy, and calls open() for each new socket. The
// tunnel must outlive the client, whose destructor uses the socket.
class Tunnel {
 public:
  // `host` and `port` are those of the server.
  Tunnel(Proxy proxy, std::string host, uint16_t port)
      : proxy_(std::move(proxy)), host_(std::move(host)), port_(port) {}

  // Asks the proxy at the other end of `socket` to connect it to the server. Afterwards the socket behaves like one of
  // that server. Returns false if it fails, and take_tunnel_error() then has the reason.
  bool open(int socket);
  // The headers that the client must send with each request.
  httplib::Headers headers(uint16_t default_port) const;

 private:
  std::string connect(int socket);

  const Proxy proxy_;
  const std::string host_;
  const uint16_t port_;
  std::unique_ptr<TlsRelay> relay_;  // to an https proxy
};

// Why the last Tunnel::open() on this thread failed, once; "" if it did not.
std::string take_tunnel_error();

// A client without TLS that reaches its server through a tunnel.
std::shared_ptr<httplib::ClientImpl> make_tunnelled_client(const Proxy& proxy, const std::string& host, uint16_t port);

}  // namespace millrace::kube::http
