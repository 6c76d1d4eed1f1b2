#include "broker/client_settings/source_logins.h"

#include <array>
#include <climits>
#include <cstdlib>

#include <sys/stat.h>

#include "broker/base/strings.h"
#include "broker/properties/process_config.h"

namespace millrace::client_settings {
namespace {

constexpr size_t kSettingsBytesMax = 1 << 20;

std::string directory_property() { return std::string(properties::kMirrorTokenDirectory.name); }

// Compares the names only.
bool is_inside(const std::string& path, const std::string& directory) {
  return directory.starts_with('/') && path.starts_with(std::string(trim_end(directory, "/")) + "/") &&
         (path + "/").find("/../") == std::string::npos;
}

// The path without links; "" if there is no such file.
std::string real_path(const std::string& path) {
  std::array<char, PATH_MAX> resolved{};
  return ::realpath(path.c_str(), resolved.data()) == nullptr ? "" : resolved.data();
}

// Links are followed within the directory, because the kubelet replaces files by changing a link.
Result<Secret> read_token_inside(io::FileSystem& fs, const std::string& directory, const std::string& path) {
  const std::string target = real_path(path);
  struct stat facts {};
  // Opening a named pipe would block the thread for good.
  if (!is_inside(target, real_path(directory)) || ::stat(target.c_str(), &facts) != 0 || !S_ISREG(facts.st_mode)) {
    return bad_setting(kTokenUrl, "the broker has no regular file " + path + " inside " + directory_property());
  }
  TRY_ASSIGN(std::string token, token_in(fs, target));
  return Secret{.token = std::move(token)};
}

}  // namespace

Status SourceLogins::use_settings(const ConfigValues& settings, bool is_tenant,
                                  kafka_client::Transport& transport) const {
  size_t size = 0;
  for (const auto& [name, value] : settings) size += name.size() + value.size();
  if (size > kSettingsBytesMax) return Error{Errc::invalid_config, "the client settings have more than 1 MiB"};
  const SettingsReader reader(nullptr, settings);
  TRY_ASSIGN(const SettingsReader::Protocol protocol, reader.protocol());
  if (protocol.has_sasl) {
    TRY_ASSIGN(const SaslSettings sasl, read_sasl(reader, protocol.has_tls));
    TRY_ASSIGN(transport.login, login_of(sasl, is_tenant));
  }
  if (protocol.has_tls) {
    TRY_ASSIGN(transport.encryption, reader.encryption());
  }
  return ok();
}

Result<kafka_client::Login> SourceLogins::login_of(const SaslSettings& sasl, bool is_tenant) const {
  if (is_tenant && sasl.uses_iam) {
    return bad_setting("sasl.mechanism", "a tenant's mirror cannot log in with the IAM identity of the brokers");
  }
  if (is_tenant && sasl.endpoint && !sasl.endpoint->url.is_tls) {
    return bad_setting(kTokenUrl, "the token endpoint of a tenant's mirror must use https");
  }
  if (sasl.token_path.empty()) return make_login(process_, sasl);
  if (!is_tenant && is_inside(sasl.token_path, token_directory_)) {
    kafka_client::Login login = sasl.login;
    const auto read = [fs = process_.fs, directory = token_directory_, path = sasl.token_path](
                          const std::string&, const http::StopSignal&) {
      return read_token_inside(*fs, directory, path);
    };
    fetch_tokens(process_, read, login);
    return login;
  }
  if (!sasl.token.empty()) return make_login(process_, sasl);
  return bad_setting(kTokenUrl, "the settings came without the token of " + sasl.token_path + ", and " +
                                    (is_tenant ? "a tenant's mirror cannot use the files of the brokers"
                                               : "brokers read only the files inside " + directory_property()));
}

}  // namespace millrace::client_settings
