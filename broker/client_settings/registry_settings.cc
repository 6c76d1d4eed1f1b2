#include "broker/client_settings/registry_settings.h"

namespace millrace::client_settings {

Status keep_registry_settings(io::FileSystem& fs, const ConfigValues& settings, ConfigValues& kept) {
  const std::string prefix(kRegistryPrefix);
  ConfigValues of_tls;
  for (const auto& [given, value] : settings) {
    const std::string name = given.substr(given.starts_with(prefix) ? prefix.size() : 0);
    if (name.starts_with("basic.auth.") || name.starts_with("bearer.auth.")) kept[prefix + name] = value;
    if (name.starts_with("ssl.") && name != given) of_tls[name] = value;
  }
  if (of_tls.empty()) return ok();
  of_tls["security.protocol"] = "SSL";
  const Result<ConfigValues> stores = portable(fs, of_tls);
  if (!stores) return Error{Errc::invalid_config, "for the schema registry: " + stores.error().context};
  for (const auto& [name, value] : *stores) {
    if (name.starts_with("ssl.")) kept[prefix + name] = value;
  }
  return ok();
}

}  // namespace millrace::client_settings
