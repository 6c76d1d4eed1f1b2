#include "cli/session/registry_choice.h"

#include "cli/base/cli11.h"
#include "cli/session/admin_verb.h"

namespace millrace::cli {

void add_registry_options(CLI::App* verb, RegistryChoice& choice) {
  CLI::Option* const url = add_text_option(verb, "--schema-registry", choice.url, "URL",
                                           "Use this schema registry. Default: the one in the cluster's brokers");
  add_text_option(verb, "--schema-registry-config", choice.settings_file, "FILE",
                  "Client properties for the schema registry")
      ->needs(url);
}

Result<schema_client::HttpOptions> http_options_of(World& world, const RegistryChoice& choice) {
  ClientSettings settings;
  if (!choice.settings_file.empty()) {
    const Result<std::string> text = io::read_small_file(world.fs, choice.settings_file);
    if (!text) return misuse(text.error().to_string());
    TRY(add_settings(choice.settings_file, *text, settings));
  }
  return schema_client::HttpOptions{.url = choice.url, .settings = {settings.begin(), settings.end()}};
}

Result<schema_client::Client> registry_of(Session& session, const RegistryChoice& choice) {
  if (choice.url.empty()) return schema_client::over_kafka(session.cluster());
  TRY_ASSIGN(const schema_client::HttpOptions options, http_options_of(session.world(), choice));
  return schema_client::over_http(session.world().fs, options);
}

Error registry_error(const Error& error) {
  if (error.code == Errc::unsupported_version) {
    return {error.code, error.context +
                            "; turn it on with spec.schemaRegistry or millrace.schemas.listener, or name another "
                            "registry with --schema-registry URL"};
  }
  if (error.code != Errc::io && error.code != Errc::malformed) return error;
  return {error.code, "cannot use the schema registry: " + error.context};
}

}  // namespace millrace::cli
