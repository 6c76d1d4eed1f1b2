#pragma once

#include <span>
#include <string_view>

#include "broker/base/config_table.h"

namespace millrace::security {

// Configuration keys for TLS, SASL and ACLs. None changes while the broker runs; the files that they name do.
std::span<const ConfigKey> security_config();

// These two prefixes give the ssl.* properties of the ports that are no Kafka listeners.
inline constexpr std::string_view kListenerPrefix = "listener.name.";
inline constexpr std::string_view kRpcPrefix = "millrace.rpc.", kHttpPrefix = "millrace.http.";

// Returns the name without a prefix for one listener or mechanism, such as listener.name.external.plain. Returns other
// names unchanged.
std::string_view general_name(std::string_view name);
// Whether a prefix can give a listener its own value of this key.
bool may_differ_by_listener(std::string_view general);
// Whether the value must appear in no response and no message.
bool is_secret(std::string_view general);

bool has_authorizer(const ConfigValues& values);

}  // namespace millrace::security
