#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace millrace::metadata {

inline constexpr std::string_view kConnectionOverridesName = "max.connections.per.ip.overrides";

// The maximum number of connections by IP address. The addresses are as canonical_ip() returns them.
using ConnectionOverrides = std::map<std::string, int32_t, std::less<>>;

// Parses "ADDRESS:COUNT,...". Fails with invalid_config for other text, including host names.
Result<ConnectionOverrides> parse_connection_overrides(std::string_view text);

// Whether these limits refuse every connection, including that of a tool that could change them.
bool admits_no_client(int64_t connections_max, int64_t per_ip_max, const ConnectionOverrides& overrides);

}  // namespace millrace::metadata
