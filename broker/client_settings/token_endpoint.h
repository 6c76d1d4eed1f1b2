#pragma once

#include <string>

#include "broker/base/url.h"
#include "broker/client_settings/secret_cache.h"

namespace millrace::client_settings {

// The client credentials grant of OAuth 2.0 (RFC 6749, section 4.4).
struct TokenEndpoint {
  Url url;
  std::string client_id;
  std::string client_secret;
  std::string scope{};
  std::string audience{};
  std::string trusted{};  // PEM; "": the authorities of this machine
};

// Blocks. Errors: io if another attempt may succeed, or else permission_denied. Their messages are complete, and have
// neither a secret nor the body of a response.
Result<Secret> request_token(const TokenEndpoint& endpoint, const http::StopSignal& stop);

// Whether the text is one word of printable ASCII, and short enough for a login.
bool is_token(std::string_view text);

}  // namespace millrace::client_settings
