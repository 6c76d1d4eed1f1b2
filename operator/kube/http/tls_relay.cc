#include "operator/kube/http/tls_relay.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <span>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "operator/kube/http/side.h"
#include "operator/kube/http/tls.h"

namespace millrace::kube::http {

namespace {

// The bytes that travel in one direction.
class Direction {
 public:
  // Returns whether any byte has arrived at `to`.
  bool advance(Side& from, Side& to) {
    if (unsent_.empty()) unsent_ = std::span(buffer_).first(from.read(buffer_));
    const size_t sent = unsent_.empty() ? 0 : to.write(unsent_);
    unsent_ = unsent_.subspan(sent);
    return sent > 0;
  }

 private:
  std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> buffer_{};
  std::span<char> unsent_;
};

}  // namespace

Result<std::unique_ptr<TlsRelay>> TlsRelay::start(int socket, const Proxy& proxy) {
  const std::unique_ptr<SSL_CTX, Freed<&SSL_CTX_free>> context(SSL_CTX_new(TLS_client_method()));
  if (!context) return Error{Errc::io, last_tls_error()};
  if (proxy.is_verified) {
    if (Store store = store_of(proxy.ca_pem)) SSL_CTX_set_cert_store(context.get(), store.release());
    SSL_CTX_set_default_verify_paths(context.get());
    verify_server(*context, proxy.host);
  }
  Session session(SSL_new(context.get()));
  if (!session || SSL_set_fd(session.get(), socket) != 1) return Error{Errc::io, last_tls_error()};
  if (!is_address(proxy.host)) SSL_set_tlsext_host_name(session.get(), proxy.host.c_str());
  if (SSL_connect(session.get()) != 1) {
    const std::string why = last_tls_error();
    return Error{Errc::connection_refused, "the TLS handshake failed" + (why.empty() ? why : ": " + why)};
  }
  std::array<int, 2> pair{};
  if (::fcntl(socket, F_SETFL, O_NONBLOCK) != 0 ||
      ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) != 0) {
    return Error{Errc::io, std::strerror(errno)};
  }
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) {  // httplib relies on the time-outs that it has set
    timeval time{};
    socklen_t size = sizeof time;
    ::getsockopt(socket, SOL_SOCKET, option, &time, &size);
    ::setsockopt(pair[0], SOL_SOCKET, option, &time, size);
  }
  const int encrypted = ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
  const bool is_replaced =
      encrypted >= 0 && SSL_set_fd(session.get(), encrypted) == 1 && ::dup3(pair[0], socket, O_CLOEXEC) == socket;
  const int error = errno;
  ::close(pair[0]);
  if (!is_replaced) {
    ::close(pair[1]);
    if (encrypted >= 0) ::close(encrypted);
    return Error{Errc::io, std::strerror(error)};
  }
  return std::unique_ptr<TlsRelay>(new TlsRelay(std::move(session), pair[1]));
}

TlsRelay::TlsRelay(Session session, int plain)
    : session_(std::move(session)), plain_(plain), thread_([this] { copy(); }) {}

TlsRelay::~TlsRelay() {
  ::shutdown(plain_, SHUT_RDWR);
  thread_.join();
  ::close(plain_);
  ::close(SSL_get_fd(session_.get()));
}

void TlsRelay::copy() {
  sigset_t all;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, nullptr);  // a write to a closed socket raises SIGPIPE
  Side client{.socket = plain_}, proxy{.socket = SSL_get_fd(session_.get()), .session = session_.get()};
  Direction out, in;
  for (;;) {
    client.awaited = proxy.awaited = 0;
    const bool has_sent = out.advance(client, proxy), has_received = in.advance(proxy, client);
    if (has_sent || has_received) continue;
    if (client.is_closed || proxy.is_closed) break;
    std::array<pollfd, 2> sides{pollfd{client.socket, static_cast<short>(client.awaited), 0},
                                pollfd{proxy.awaited == 0 ? -1 : proxy.socket, static_cast<short>(proxy.awaited), 0}};
    if ((::poll(sides.data(), sides.size(), -1) < 0 && errno != EINTR) || (sides[0].revents & POLLHUP) != 0) break;
  }
  ::shutdown(client.socket, SHUT_RDWR);
  ::shutdown(proxy.socket, SHUT_RDWR);
}

}  // namespace millrace::kube::http
