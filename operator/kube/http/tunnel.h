#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include <httplib.h>

#include "operator/kube/http/proxy.h"
#include "operator/kube/http/tls_relay.h"

namespace millrace::kube::http {

inline constexpr std::chrono::seconds kTunnelTimeout{10};  // without receiving any byte
inline constexpr size_t kTunnelAnswerBytesMax = 16u << 10;

// Asks the proxy at the other end of `socket` to connect it to a server. Returns why it does not, or "". Afterwards the
// socket behaves like one of that server. For an https proxy, it is a new socket that works while `relay` lives.
std::string open_tunnel(int& socket, std::unique_ptr<TlsRelay>& relay, const Proxy& proxy, const std::string& host,
                        uint16_t port);

// Why the last open_tunnel() of a Tunnelled client on this thread failed, once; "" if it did not.
std::string take_tunnel_error();
void set_tunnel_error(std::string why);

// A base class, so that the relay outlives httplib's client, whose destructor writes to the socket.
struct RelayOwner {
  std::unique_ptr<TlsRelay> relay_;
};

// A client of httplib, `Client`, that reaches its server through a proxy if there is one. httplib's own support for
// proxies lacks TLS and SOCKS, and ignores refusals.
template <class Client>
class Tunnelled : private RelayOwner, public Client {
 public:
  template <class... Given>
  explicit Tunnelled(std::optional<Proxy> proxy, Given&&... given)
      : Client(std::forward<Given>(given)...), proxy_(std::move(proxy)) {}

 private:
  bool create_and_connect_socket(typename Client::Socket& socket, httplib::Error& error) override {
    if (!proxy_) return httplib::ClientImpl::create_and_connect_socket(socket, error);
    this->proxy_host_ = proxy_->host;  // httplib connects to this address
    this->proxy_port_ = proxy_->port;
    const bool is_connected = httplib::ClientImpl::create_and_connect_socket(socket, error);
    this->proxy_host_.clear();  // the rest is as without a proxy
    std::string why = is_connected
                          ? open_tunnel(socket.sock, relay_, *proxy_, this->host_, static_cast<uint16_t>(this->port_))
                          : "cannot connect";
    if (why.empty()) return true;
    set_tunnel_error("the proxy " + proxy_->host + ":" + std::to_string(proxy_->port) + ": " + why);
    if (is_connected) {
      this->shutdown_socket(socket);
      this->close_socket(socket);
      error = httplib::Error::Connection;
    }
    return false;
  }

  const std::optional<Proxy> proxy_;
};

}  // namespace millrace::kube::http
