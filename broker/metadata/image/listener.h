#pragma once

#include <string_view>

#include "broker/base/result.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Parses HOST:PORT, with or without brackets around an IPv6 address. The result has no listener name. Error:
// invalid_config.
Result<ListenerEndpoint> parse_address(std::string_view text);
// Parses Kafka's form NAME://HOST:PORT. Error: invalid_config.
Result<ListenerEndpoint> parse_listener(std::string_view text);

// Whether the host is a wildcard such as 0.0.0.0, which servers can listen on but clients cannot connect to.
bool is_any_address(std::string_view host);

}  // namespace millrace::metadata
