#include "operator/kube/http/tunnel.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>

#include <arpa/inet.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "broker/base/host_port.h"
#include "operator/kube/http/url.h"

namespace millrace::kube::http {

namespace {

thread_local std::string tunnel_error;

// Limits how long the socket waits for each byte, until it is destroyed.
class Patience {
 public:
  explicit Patience(int socket) : socket_(socket) {
    socklen_t size = sizeof before_;
    ::getsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &before_, &size);
    const timeval time{.tv_sec = kTunnelTimeout.count(), .tv_usec = 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time);
  }
  Patience(const Patience&) = delete;
  Patience& operator=(const Patience&) = delete;
  ~Patience() { ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &before_, sizeof before_); }

 private:
  const int socket_;
  timeval before_{};
};

bool send_all(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return true;
}

// Exactly `size` bytes; fewer at the end of the connection, or if the time is over.
std::string receive(int socket, size_t size) {
  std::string result(size, '\0');
  size_t got = 0;
  while (got < size) {
    const ssize_t more = ::recv(socket, result.data() + got, size - got, 0);
    if (more < 0 && errno == EINTR) continue;
    if (more <= 0) break;
    got += static_cast<size_t>(more);
  }
  result.resize(got);
  return result;
}

constexpr const char* kSilent = "it does not answer";

std::string connect_by_http(int socket, const Proxy& proxy, const std::string& to) {
  std::string request = "CONNECT " + to + " HTTP/1.1\r\nHost: " + to + "\r\n";
  if (!proxy.user.empty()) {
    const auto [name, value] = httplib::make_basic_authentication_header(proxy.user, proxy.password, true);
    request.append(name).append(": ").append(value).append("\r\n");
  }
  if (!send_all(socket, request + "\r\n")) return kSilent;
  std::string answer;  // read by bytes, because what follows belongs to the server
  while (!answer.ends_with("\r\n\r\n")) {
    const std::string byte = receive(socket, 1);
    if (byte.empty() || answer.size() == kTunnelAnswerBytesMax) return kSilent;
    answer += byte;
  }
  const std::string status = answer.substr(0, answer.find('\r'));  // HTTP/1.1 200 Connection established
  const size_t space = status.find(' ');
  if (!status.starts_with("HTTP/") || space == std::string::npos) return "it is no HTTP proxy";
  return status[space + 1] == '2' ? "" : "it refuses the connection: " + status.substr(space + 1);
}

// RFC 1928, and RFC 1929 for the login.
std::string connect_by_socks(int socket, const Proxy& proxy, const std::string& host, uint16_t port) {
  constexpr char kVersion = 5, kPlain = 0, kLogin = 2, kConnect = 1, kIpv4 = 1, kName = 3, kIpv6 = 4;
  constexpr size_t kTextMax = 255, kIpv4Bytes = 4, kIpv6Bytes = 16, kPortBytes = 2;
  const auto text = [](const std::string& value) { return static_cast<char>(value.size()) + value; };
  if (host.size() > kTextMax || proxy.user.size() > kTextMax || proxy.password.size() > kTextMax) {
    return "the host name or the login is too long for SOCKS";
  }
  const char method = proxy.user.empty() ? kPlain : kLogin;
  if (!send_all(socket, {std::array{kVersion, char{1}, method}.data(), 3})) return kSilent;
  std::string answer = receive(socket, 2);
  if (answer.size() < 2) return kSilent;
  if (answer[0] != kVersion) return "it is no SOCKS 5 proxy";
  if (answer[1] != method) return proxy.user.empty() ? "it requires a login" : "it does not accept a login";
  if (method == kLogin) {
    if (!send_all(socket, "\1" + text(proxy.user) + text(proxy.password))) return kSilent;
    answer = receive(socket, 2);
    if (answer.size() < 2) return kSilent;
    if (answer[1] != 0) return "it rejects the login";
  }
  std::string request{kVersion, kConnect, 0};
  std::array<char, kIpv6Bytes> address{};
  if (::inet_pton(AF_INET, host.c_str(), address.data()) == 1) {
    request.append(1, kIpv4).append(address.data(), kIpv4Bytes);
  } else if (::inet_pton(AF_INET6, host.c_str(), address.data()) == 1) {
    request.append(1, kIpv6).append(address.data(), kIpv6Bytes);
  } else {
    request.append(1, kName).append(text(host));
  }
  request += {static_cast<char>(port >> 8), static_cast<char>(port & 0xff)};
  if (!send_all(socket, request)) return kSilent;
  answer = receive(socket, 4);
  if (answer.size() < 4) return kSilent;
  if (answer[1] != 0) return "it cannot connect to the server (SOCKS error " + std::to_string(answer[1]) + ")";
  // The address that the proxy uses follows, with the port.
  size_t rest = answer[3] == kIpv4 ? kIpv4Bytes : kIpv6Bytes;
  if (answer[3] == kName) {
    const std::string size = receive(socket, 1);
    if (size.empty()) return kSilent;
    rest = static_cast<unsigned char>(size[0]);
  }
  return receive(socket, rest + kPortBytes).size() < rest + kPortBytes ? kSilent : "";
}

// Tunnel comes first, so that it is destroyed last.
class TunnelledClient final : private Tunnel, public httplib::ClientImpl {
 public:
  TunnelledClient(const Proxy& proxy, const std::string& host, uint16_t port)
      : Tunnel(proxy, host, port), ClientImpl(proxy.host, proxy.port) {
    constexpr uint16_t kHttpPort = 80;
    set_default_headers(headers(kHttpPort));
  }

 private:
  bool create_and_connect_socket(Socket& socket, httplib::Error& error) override {
    if (!ClientImpl::create_and_connect_socket(socket, error)) return false;
    if (open(socket.sock)) return true;
    shutdown_socket(socket);
    close_socket(socket);
    error = httplib::Error::Read;
    return false;
  }
};

}  // namespace

bool Tunnel::open(int socket) {
  const int flags = ::fcntl(socket, F_GETFL);
  ::fcntl(socket, F_SETFL, flags & ~O_NONBLOCK);
  tunnel_error = connect(socket);
  ::fcntl(socket, F_SETFL, flags);
  return tunnel_error.empty();
}

std::string Tunnel::connect(int socket) {
  const Patience patience(socket);
  if (proxy_.kind == Proxy::Kind::https) {
    Result<std::unique_ptr<TlsRelay>> started = TlsRelay::start(socket, proxy_);
    if (!started) return started.error().context;
    relay_ = *std::move(started);
  }
  return proxy_.kind == Proxy::Kind::socks5 ? connect_by_socks(socket, proxy_, host_, port_)
                                            : connect_by_http(socket, proxy_, host_port(host_, port_));
}

httplib::Headers Tunnel::headers(uint16_t default_port) const {
  std::string host = host_port(host_, port_);
  if (port_ == default_port) host.erase(host.rfind(':'));
  return {{"Host", host}};
}

std::string take_tunnel_error() {
  if (!tunnel_error.empty()) ERR_clear_error();  // a handshake with the server has failed as a consequence
  return std::exchange(tunnel_error, {});
}

std::shared_ptr<httplib::ClientImpl> make_tunnelled_client(const Proxy& proxy, const std::string& host, uint16_t port) {
  return std::make_shared<TunnelledClient>(proxy, host, port);
}

}  // namespace millrace::kube::http
