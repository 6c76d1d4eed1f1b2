#pragma once

#include <optional>
#include <string>

#include "broker/base/clock.h"

namespace millrace::objects {

struct Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token{};  // may be empty
  std::optional<Timestamp> expires_ms{};

  friend bool operator==(const Credentials&, const Credentials&) = default;
};

}  // namespace millrace::objects
