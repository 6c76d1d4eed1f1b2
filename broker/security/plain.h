#pragma once

#include <memory>
#include <string_view>

#include "broker/base/result.h"
#include "broker/security/exchange.h"
#include "broker/security/settings.h"

namespace millrace::security {

// SASL PLAIN (RFC 4616). An unknown user costs the same as a wrong password.
std::unique_ptr<Exchange> plain_exchange(std::shared_ptr<const Passwords> passwords);

// Parses lines NAME=PASSWORD. Skips empty lines, and those that begin with #. Error: invalid_config, with the number of
// the line.
Result<Passwords> parse_passwords(std::string_view text);

}  // namespace millrace::security
