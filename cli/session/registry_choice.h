#pragma once

#include <string>

#include "broker/schemas/client/transports.h"
#include "cli/session/session.h"

namespace millrace::cli {

// The schema registry that a command line names.
struct RegistryChoice {
  std::string url;  // "": the cluster's built-in registry
  std::string settings_file;
};

// Adds --schema-registry and --schema-registry-config.
void add_registry_options(CLI::App* verb, RegistryChoice& choice);

// Reads the settings for a choice that has a URL. Error: invalid_config, with a complete message.
Result<schema_client::HttpOptions> http_options_of(World& world, const RegistryChoice& choice);
// Sends no request. The built-in registry uses the session's connection and login, so the client is for the session's
// thread and must not outlive the session. Error: invalid_config, with a complete message.
Result<schema_client::Client> registry_of(Session& session, const RegistryChoice& choice);

// Turns an error of schema_client::Client into a complete message. It keeps the code.
Error registry_error(const Error& error);

}  // namespace millrace::cli
