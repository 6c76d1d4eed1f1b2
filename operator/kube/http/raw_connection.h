#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "operator/kube/http/certificates.h"
#include "operator/kube/http/http.h"
#include "operator/kube/http/side.h"

namespace millrace::kube::http {

class Tunnel;

// Enables TCP keepalive. Watches only receive, so nothing else would detect a server that disappeared.
void keep_alive(int socket);

// A connection to an API server that can change from HTTP to another protocol, which httplib does not support. For one
// thread, which must block SIGPIPE. Errors are those of Http, and shutting_down after a cancellation.
class RawConnection {
 public:
  static constexpr std::chrono::seconds kSilenceMax{15};
  static constexpr size_t kAnswerBytesMax = 64u << 10;
  static constexpr int kSwitchingProtocols = 101;

  // Connects through the proxy, if there is one. Shutting down the socket `cancel` or its peer ends all waiting for the
  // server.
  static Result<std::unique_ptr<RawConnection>> open(const Access& access, const Identity& identity, int cancel);
  ~RawConnection();
  RawConnection(const RawConnection&) = delete;
  RawConnection& operator=(const RawConnection&) = delete;

  // Sends the text of a request. After kSwitchingProtocols, all bytes of the new protocol are still unread.
  Result<HttpAnswer> ask(std::string_view request);
  // A header of the response; "" if it is missing. `name` is in lower case.
  std::string header(const std::string& name) const;
  Side& side() { return side_; }

 private:
  RawConnection(const Access& access, int cancel);
  Status connect_to(const io::Endpoint& address);
  Status start_tls(const Access& access, const Identity& identity);
  Status wait(std::chrono::milliseconds timeout = kSilenceMax);
  Status read_byte(std::string& into);
  Result<std::string> read_until(std::string_view end);
  std::string read_body();

  std::string name_;  // for messages
  const int cancel_;
  std::unique_ptr<Tunnel> tunnel_;            // without TLS
  std::shared_ptr<httplib::ClientImpl> tls_;  // has the context of the session, and its tunnel
  std::unique_ptr<SSL, Freed<&SSL_free>> session_;
  Side side_;
  std::string head_;
};

}  // namespace millrace::kube::http
