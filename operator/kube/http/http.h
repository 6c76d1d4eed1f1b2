#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/http/stop_signal.h"
#include "operator/kube/http/access.h"
#include "operator/kube/http/credentials.h"

namespace millrace::http {
class Client;
class Connection;
}  // namespace millrace::http

namespace millrace::kube::http {

using RawConnection = millrace::http::Connection;

struct HttpRequest {
  std::string method;
  std::string target;  // path and query, URL-encoded
  std::string body;
  std::string content_type = "application/json";
};
struct HttpAnswer {
  int status = 0;
  std::string body;
  // How long the server asks to wait before the next attempt (Retry-After with status 429 or 5xx).
  std::optional<std::chrono::seconds> retry_after{};
  std::string hint{};  // what may be wrong with rejected credentials; "" if nothing is known
};

// Sends HTTP/1.1 requests to one API server, over connections that are kept and reused, and follows its redirects.
// Thread-safe. Errors of all calls:
//   connection_refused, timed_out, connection_closed   no response; a change may have taken effect
//   permission_denied   the server's certificate is not trusted, or the server rejects new credentials, too
class Http {
 public:
  // More than the number of parallel callers, because each new connection costs a handshake.
  static constexpr size_t kIdleConnectionsMax = 16;
  // The API server closes idle connections after 90 s. A call that crosses that moment would fail.
  static constexpr std::chrono::seconds kIdleTimeMax{30};
  static constexpr std::chrono::seconds kConnectTimeout{5};
  static constexpr std::chrono::seconds kCallTimeout{30};  // without receiving any byte
  static constexpr std::chrono::seconds kCallTimeMax{90};  // the API server gives up after 60 s
  static constexpr size_t kAnswerBytesMax = size_t{1} << 30;
  // A call tries again if the server says when (Retry-After), for at most this time and number of attempts.
  static constexpr std::chrono::seconds kPatience{10};
  static constexpr int kAttemptsMax = 10;

  // `credentials` and `clock` must outlive this object.
  Http(Access access, Credentials& credentials, const Clock& clock, Duration call_timeout = kCallTimeout);
  ~Http();

  // A response with any status is a success. May wait for kPatience.
  Result<HttpAnswer> call(const HttpRequest& request);

  struct Upgrade {
    HttpAnswer answer;
    std::unique_ptr<RawConnection> connection;  // null if the server has opened no WebSocket
  };
  // Uses a separate connection. Shutting down the socket `cancel` or its peer ends all waiting for the server.
  Result<Upgrade> open_web_socket(const std::string& target, const std::string& protocol, int cancel);

  // A separate connection for endless responses. One thread may use it; stop() is thread-safe.
  class Stream {
   public:
    // TCP keepalive does not detect a server that hangs, so a response ends with an error after `time_max`.
    Stream(Http& http, Duration time_max) : http_(http), time_max_(time_max) {}
    // Returns at the end of the response. If the status is 200, the body goes to `take` in pieces until `take` returns
    // false. Otherwise the result has the body.
    Result<HttpAnswer> get(const std::string& target, const std::function<bool(std::string_view)>& take);
    // Ends the running get and all later ones. It does not wait.
    void stop() { stop_.set(); }

   private:
    Http& http_;
    const Duration time_max_;
    millrace::http::StopSignal stop_;
  };

 private:
  using Connection = std::unique_ptr<millrace::http::Client>;
  struct Idle {
    Identity identity;
    Connection connection;
    TimePoint since;
  };

  Result<HttpAnswer> call_once(const HttpRequest& request);

  Result<Connection> take_idle(const Identity& identity);
  void give_back(const Identity& identity, Connection connection);

  const Access access_;
  Credentials& credentials_;
  const Clock& clock_;
  const Duration call_timeout_;
  Mutex mutex_;        // a leaf
  Condition waiting_;  // calls wait here for their next attempt
  std::vector<Idle> idle_ GUARDED_BY(mutex_);
};

}  // namespace millrace::kube::http
