#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/result.h"

// A blocking client of the REST API of Confluent's Schema Registry. transports.h creates clients, and subjects.h has
// typed requests.
namespace millrace::schema_client {

inline constexpr size_t kReplyBytesMax = size_t{32} << 20;
inline constexpr int kReplyDepthMax = 64;

struct Call {
  std::string method;
  std::string target;  // the path, which begins with "/", and the query, both escaped
  std::string body{};
};
struct Reply {
  int status = 0;
  std::string body;
};
// A reply with any status is a success.
using Transport = std::function<Result<Reply>(const Call&)>;

// For one thread at a time. The context of an error is a clause, which is the registry's own message if it has sent
// one. That text is untrusted. The codes are:
//   unsupported_version   the cluster has no built-in registry, or it is off
//   io                    the registry is unavailable or refuses the login, so other requests would fail too
//   shutting_down         the request was interrupted
//   permission_denied     403
//   not_found             404
//   conflict              409: the schema is incompatible
//   policy_violation      42205: the registry's mode forbids the request
//   in_use                42206: another schema references this one
//   invalid_argument      any other status from 400 to 499
//   malformed             any other status, or a reply that is not JSON or exceeds a limit
class Client {
 public:
  explicit Client(Transport transport) : transport_(std::move(transport)) {}

  Result<nlohmann::json> send(const Call& call) const;
  Result<nlohmann::json> get(const std::string& target) const;

 private:
  Transport transport_;
};

}  // namespace millrace::schema_client
