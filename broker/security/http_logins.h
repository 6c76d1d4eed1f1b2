#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/security/guard.h"

namespace millrace::security {

// Gives an HTTP port the TLS and the logins of a listener: Basic for SCRAM and PLAIN, Bearer for OAUTHBEARER, and
// client certificates. It remembers valid credentials until they expire or are revoked, because their check is slow.
// Used on `loop`. Stop both loops before it ends.
class HttpLogins {
 public:
  static constexpr size_t kRememberedMax = 10'000, kChecksMax = 256;
  // The error has a message for the client. It is overloaded, permission_denied, or connection_closed if the connection
  // must end because its certificate was revoked.
  using Done = std::function<void(const Result<Principal>&)>;

  HttpLogins(Guard& guard, io::EventLoop& loop, io::EventLoop& checks) : guard_(guard), loop_(loop), checks_(checks) {}

  std::shared_ptr<server::Login> protect(std::unique_ptr<io::Stream>& stream);
  // Call it while the stream of `session` is open. Calls `done` once on the loop, possibly before it returns.
  void identify(server::Login& session, const std::string& host, const std::string& authorization, Done done);

 private:
  struct Remembered {
    Step login;
    uint64_t revision = 0;  // of the credentials for which `until_ms` was computed
    Timestamp until_ms = 0;
  };
  struct Attempt {
    std::string digest, host, mechanism;
    Done done;
  };
  using AttemptPointer = std::shared_ptr<Attempt>;

  const Principal* recall(const std::string& digest);
  void finish(const AttemptPointer& attempt, const Step& step);  // on any thread
  // These run on `checks_`.
  void check(const AttemptPointer& attempt, std::string_view authorization);
  Step check_password(Attempt& attempt, const std::string& user, const std::string& password);
  void check_token(const AttemptPointer& attempt, const std::shared_ptr<Exchange>& exchange, const std::string& message,
                   TimePoint wait_until);

  Guard& guard_;
  io::EventLoop& loop_;
  io::EventLoop& checks_;
  std::map<std::string, Remembered> remembered_;  // by the digest of the header
  size_t running_ = 0;
};

}  // namespace millrace::security
