#include "broker/objects/s3/connection.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <unistd.h>

namespace millrace::objects {

Result<std::unique_ptr<Connection>> Connection::open(const Url& url, SSL_CTX* tls, Duration connect_timeout,
                                                     const Patience& patience) {
  const auto addresses = io::posix::resolve({url.host, url.port}, io::posix::Resolve::names);
  if (!addresses) return Error{Errc::io, "the host name " + url.host + " cannot be resolved"};
  const Patience for_connecting{patience.clock, patience.stop, patience.deadline, connect_timeout};
  for (const io::posix::SocketAddress& address : *addresses) {
    const int socket = ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (socket < 0) continue;
    auto made = std::make_unique<Connection>(url.origin(), socket);
    const Status connected = made->connect(address, for_connecting);
    if (!connected && connected.error().code == Errc::shutting_down) return connected.error();
    if (!connected) continue;
    if (tls != nullptr) TRY(made->shake_hands(*tls, url.host, patience));
    return made;
  }
  return Error{Errc::io, url.origin() + " does not accept connections"};
}

Connection::~Connection() { ::close(socket_); }

Status Connection::connect(const io::posix::SocketAddress& address, const Patience& patience) {
  const int on = 1;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (::connect(socket_, address.get(), address.length) != 0 && errno != EINPROGRESS) return Errc::connection_refused;
  TRY(wait(POLLOUT, patience));
  int error = 0;
  socklen_t size = sizeof error;
  if (::getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &size) != 0 || error != 0) return Errc::connection_refused;
  return ok();
}

Status Connection::shake_hands(SSL_CTX& context, const std::string& host, const Patience& patience) {
  tls_.reset(SSL_new(&context));
  if (!tls_ || SSL_set_fd(tls_.get(), socket_) != 1) return Error{Errc::io, "TLS cannot be set up"};
  const bool is_address = X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls_.get()), host.c_str()) == 1;
  std::string name = host;  // SSL_ctrl() takes no constant
  if (!is_address &&
      (SSL_set1_host(tls_.get(), name.c_str()) != 1 ||
       SSL_ctrl(tls_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data()) != 1)) {
    return Error{Errc::invalid_config, host + " is not a valid name for TLS"};
  }
  while (true) {
    ERR_clear_error();
    const int result = SSL_connect(tls_.get());
    if (result == 1) return ok();
    const int events = events_after(result);
    if (events == 0) break;
    TRY(wait(events, patience));
  }
  const long verified = SSL_get_verify_result(tls_.get());
  if (verified == X509_V_OK) {
    return Error{Errc::io, "the TLS handshake with " + origin_ + " has failed; check whether that port uses TLS"};
  }
  return Error{Errc::invalid_config,
               "the certificate of " + origin_ + " is not trusted: " + X509_verify_cert_error_string(verified)};
}

// Returns the events that OpenSSL waits for, or 0 if the connection has ended.
int Connection::events_after(int tls_result) const {
  const int error = SSL_get_error(tls_.get(), tls_result);
  if (error == SSL_ERROR_WANT_READ) return POLLIN;
  return error == SSL_ERROR_WANT_WRITE ? POLLOUT : 0;
}

Status Connection::wait(int events, const Patience& patience) const {
  constexpr int kStopDelayMsMax = 50;
  const TimePoint end = std::min(patience.deadline, patience.clock.now() + patience.silence_max);
  pollfd wanted{.fd = socket_, .events = static_cast<short>(events)};
  do {
    if (patience.stop.is_set()) return stopped_error();
    if (patience.clock.now() > end) return Error{Errc::io, "the request to " + origin_ + " has timed out"};
  } while (::poll(&wanted, 1, kStopDelayMsMax) <= 0);
  return ok();
}

// Does not block. Returns the events to wait for, or 0 if there are unread bytes or the stream has ended.
int Connection::receive(std::span<char> into) {
  if (!unread_.empty() || has_ended_) return 0;
  ssize_t size = 0;
  if (tls_) {
    ERR_clear_error();
    size = SSL_read(tls_.get(), into.data(), static_cast<int>(into.size()));
    if (const int events = size > 0 ? 0 : events_after(static_cast<int>(size))) return events;
  } else {
    size = ::recv(socket_, into.data(), into.size(), 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return POLLIN;
  }
  has_ended_ = size <= 0;
  if (!has_ended_) unread_ = {into.data(), static_cast<size_t>(size)};
  return 0;
}

Result<std::string_view> Connection::read(size_t size, const Patience& patience) {
  while (const int events = receive()) TRY(wait(events, patience));
  const std::string_view piece = unread_.substr(0, size);
  unread_.remove_prefix(piece.size());
  return piece;
}

Result<size_t> Connection::read_into(std::span<char> into, const Patience& patience) {
  if (!unread_.empty()) {
    TRY_ASSIGN(const std::string_view buffered, read(into.size(), patience));
    return buffered.copy(into.data(), into.size());
  }
  while (const int events = receive(into)) TRY(wait(events, patience));
  return std::exchange(unread_, {}).size();
}

Status Connection::write(std::string_view data, const Patience& patience) {
  while (!data.empty() && !drops_writes_) {
    TRY(wait(POLLOUT | POLLIN, patience));
    drops_writes_ = receive() == 0;
    if (drops_writes_) break;
    ssize_t size = 0;
    if (tls_) {
      ERR_clear_error();
      size = SSL_write(tls_.get(), data.data(), static_cast<int>(data.size()));
      drops_writes_ = size <= 0 && events_after(static_cast<int>(size)) == 0;
    } else {
      size = ::send(socket_, data.data(), data.size(), MSG_NOSIGNAL);
      drops_writes_ = size < 0 && errno != EAGAIN && errno != EINTR;
    }
    if (size > 0) data.remove_prefix(static_cast<size_t>(size));
  }
  return ok();
}

bool Connection::is_reusable() { return !drops_writes_ && receive() != 0; }

}  // namespace millrace::objects
