#include "operator/kube/http/raw_connection.h"

#include <array>
#include <charconv>

#include <httplib.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <unistd.h>

#include "broker/base/strings.h"
#include "broker/io/posix/epoll_stream.h"
#include "broker/io/posix/posix_file.h"
#include "operator/kube/http/tls.h"
#include "operator/kube/http/tunnel.h"

namespace millrace::kube::http {

namespace {

// 0 if the text does not begin with a number.
size_t leading_number(std::string_view text, int base = 10) {
  size_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
  return number;
}

}  // namespace

void keep_alive(int socket) {
  constexpr int kProbeAfterSeconds = 15, kProbeEverySeconds = 5, kProbesMax = 3;
  const auto set = [socket](int level, int option, int value) {
    ::setsockopt(socket, level, option, &value, sizeof value);
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kProbeAfterSeconds);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kProbeEverySeconds);
  set(IPPROTO_TCP, TCP_KEEPCNT, kProbesMax);
}

RawConnection::RawConnection(const Access& access, int cancel)
    : name_("the API server at " + host_port(access.host, access.port)), cancel_(cancel) {
  if (access.proxy) name_ += ", through the proxy " + host_port(access.proxy->host, access.proxy->port);
}

RawConnection::~RawConnection() {
  if (side_.socket >= 0) ::close(side_.socket);
}

Result<std::unique_ptr<RawConnection>> RawConnection::open(const Access& access, const Identity& identity, int cancel) {
  std::unique_ptr<RawConnection> made(new RawConnection(access, cancel));
  Status connected = Error{Errc::connection_refused, made->name_};
  for (const std::string& address : access.addresses_of(access.proxy ? access.proxy->host : access.host)) {
    connected = made->connect_to({address, access.proxy ? access.proxy->port : access.port});
    if (connected) break;
  }
  TRY(connected);
  if (access.is_tls) {
    TRY(made->start_tls(access, identity));
  } else if (access.proxy) {
    made->tunnel_ = std::make_unique<Tunnel>(*access.proxy, access.host, access.port);
    if (!made->tunnel_->open(made->side_.socket)) {
      return Error{Errc::connection_refused, made->name_ + ": " + take_tunnel_error()};
    }
  }
  return made;
}

Status RawConnection::connect_to(const io::Endpoint& address) {
  TRY_ASSIGN(const auto resolved, io::posix::resolve(address, io::posix::Resolve::numbers_only));
  if (side_.socket >= 0) ::close(side_.socket);
  side_ = {.socket = io::posix::make_socket(resolved.front().family()), .awaited = POLLOUT};
  if (side_.socket < 0) return io::posix::system_error(errno, "connect to", name_);
  keep_alive(side_.socket);
  int error = ::connect(side_.socket, resolved.front().get(), resolved.front().length) == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    TRY(wait(Http::kConnectTimeout));
    socklen_t size = sizeof error;
    ::getsockopt(side_.socket, SOL_SOCKET, SO_ERROR, &error, &size);
  }
  if (error != 0) return Error{Errc::connection_refused, name_};
  return ok();
}

// The context of an ordinary client verifies the server, and opens the tunnel when the handshake begins.
Status RawConnection::start_tls(const Access& access, const Identity& identity) {
  TRY_ASSIGN(tls_, make_tls_client(access, identity));
  ERR_clear_error();
  session_.reset(SSL_new(static_cast<httplib::SSLClient&>(*tls_).ssl_context()));
  if (!session_ || SSL_set_fd(session_.get(), side_.socket) != 1) return Error{Errc::io, last_tls_error()};
  side_.session = session_.get();
  while (side_.after_tls(SSL_connect(side_.session)) == 0) {
    if (const std::string why = take_tunnel_error(); !why.empty()) {
      return Error{Errc::connection_refused, name_ + ": " + why};
    }
    if (const Status ready = wait(); !ready) {
      const bool is_distrusted = access.is_verified && SSL_get_verify_result(side_.session) != X509_V_OK;
      return Error{is_distrusted ? Errc::permission_denied : ready.error().code, ready.error().context};
    }
  }
  return ok();
}

Status RawConnection::wait(std::chrono::milliseconds timeout) {
  if (side_.is_closed) {
    const std::string why = last_tls_error();
    return Error{Errc::connection_closed, why.empty() ? name_ : name_ + ": " + why};
  }
  std::array sockets{pollfd{side_.socket, static_cast<short>(std::exchange(side_.awaited, 0)), 0},
                     pollfd{cancel_, 0, 0}};
  const int ready = ::poll(sockets.data(), sockets.size(), static_cast<int>(timeout.count()));
  if (ready < 0 && errno != EINTR) return io::posix::system_error(errno, "wait for", name_);
  if (ready == 0) return Error{Errc::timed_out, name_};
  if (sockets[1].revents != 0) return Error{Errc::shutting_down, name_};
  return ok();
}

Status RawConnection::read_byte(std::string& into) {
  if (into.size() == kAnswerBytesMax) return Error{Errc::malformed, name_ + ": the response is too large"};
  char byte = 0;
  while (side_.read({&byte, 1}) == 0) TRY(wait());
  into += byte;
  return ok();
}

Result<std::string> RawConnection::read_until(std::string_view end) {
  std::string text;
  while (!text.ends_with(end)) TRY(read_byte(text));
  return text;
}

// The body only explains the status, so a part of it is better than an error.
std::string RawConnection::read_body() {
  std::string body;
  const auto read = [&](size_t size) {
    while (size > 0 && read_byte(body)) --size;
    return size == 0;
  };
  if (!equal_ignoring_case(header("transfer-encoding"), "chunked")) {
    read(leading_number(header("content-length")));
    return body;
  }
  for (;;) {
    const size_t size = leading_number(read_until("\n").value_or(""), 16);
    if (size == 0 || !read(size) || !read_until("\n")) return body;
  }
}

Result<HttpAnswer> RawConnection::ask(std::string_view request) {
  while (!request.empty()) {
    const size_t sent = side_.write(request);
    if (sent == 0) TRY(wait());
    request.remove_prefix(sent);
  }
  TRY_ASSIGN(head_, read_until("\r\n\r\n"));
  if (!head_.starts_with("HTTP/1.")) return Error{Errc::malformed, name_ + ": the response is not HTTP"};
  const auto status = static_cast<int>(leading_number(head_.substr(head_.find(' ') + 1, 3)));
  return HttpAnswer{status, status == kSwitchingProtocols ? "" : read_body()};
}

std::string RawConnection::header(const std::string& name) const {
  const std::string begin = name + ":";
  for (const std::string_view line : split(head_, '\n')) {
    if (to_lower(line).starts_with(begin)) return std::string(trim(line.substr(begin.size())));
  }
  return "";
}

}  // namespace millrace::kube::http
