#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace millrace::kafka_client {

inline constexpr std::string_view kPlain = "PLAIN", kScram256 = "SCRAM-SHA-256", kScram512 = "SCRAM-SHA-512",
                                  kOAuthBearer = "OAUTHBEARER", kMskIam = "AWS_MSK_IAM";

// A server chooses the iterations of SCRAM. With too few it could guess the password, and with too many it would keep
// the client busy. Kafka stores credentials only within these bounds.
inline constexpr int32_t kScramIterationsMin = 4096, kScramIterationsMax = 16384;

// The credentials of a client for SASL.
struct Login {
  std::string mechanism;  // one of the five above
  std::string user{};
  std::string password{};
  bool is_delegation_token = false;  // for SCRAM: the user is the token's id, and the password its HMAC
  // For OAUTHBEARER. Each login calls it on the event loop, because tokens are replaced. Its errors have complete
  // messages.
  std::function<Result<std::string>()> read_token{};
  std::map<std::string, std::string> extensions{};  // of OAUTHBEARER
  // Replaces read_token if another thread gets the token. Before it connects to `host`, a connection calls it on the
  // event loop until there is a result, for at most Transport::request_timeout. For AWS_MSK_IAM, the token is the
  // signed message.
  std::function<std::optional<Result<std::string>>(const std::string& host)> poll_token{};
  std::function<void()> on_refusal{};  // optional; called on the event loop if a broker refuses the login
};

}  // namespace millrace::kafka_client
