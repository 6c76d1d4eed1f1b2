#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/principal.h"

namespace millrace::security {

// The broker's reaction to one SASL token.
struct Step {
  enum class Kind : uint8_t { more, done, failed, waits };  // waits: call again with the same token in a moment
  Kind kind = Kind::failed;
  std::string token{};               // for the client. After a failure: the message; "" for the usual one
  Principal principal{};             // after a failure: the name that the client has claimed
  Timestamp ends_ms = kNoTimestamp;  // of the credential
  std::string why{};                 // a failure for the audit log. The client never learns it

  static Step failure(std::string reason, std::string user = {}) {
    return {.principal = {.user = std::move(user)}, .why = std::move(reason)};
  }
};

// The server's side of one login with one mechanism.
class Exchange {
 public:
  virtual ~Exchange() = default;
  virtual Step step(std::string_view token, bool may_wait) = 0;
};

inline std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (size_t at = 0; (at = text.find(separator)) != std::string_view::npos; text.remove_prefix(at + 1)) {
    parts.push_back(text.substr(0, at));
  }
  parts.push_back(text);
  return parts;
}

}  // namespace millrace::security
