#pragma once

#include "broker/client_settings/client_settings.h"

namespace millrace::client_settings {

inline constexpr std::string_view kRegistryPrefix = "schema.registry.";

// Like portable(), but adds the login and the stores for a schema registry to `kept`, all with kRegistryPrefix. In
// `settings`, only the stores need that prefix, as in Confluent's clients.
Status keep_registry_settings(io::FileSystem& fs, const ConfigValues& settings, ConfigValues& kept);

}  // namespace millrace::client_settings
