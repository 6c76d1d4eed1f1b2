#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/client_settings/settings_reader.h"
#include "broker/client_settings/token_endpoint.h"
#include "broker/kafka_client/login.h"

namespace millrace::client_settings {

inline constexpr const char* kJaas = "sasl.jaas.config";
inline constexpr const char* kTokenUrl = "sasl.oauthbearer.token.endpoint.url";
inline constexpr const char* kLoginHandler = "sasl.login.callback.handler.class";
inline constexpr const char* kClientHandler = "sasl.client.callback.handler.class";
inline constexpr const char* kClientId = "sasl.oauthbearer.client.credentials.client.id";
inline constexpr const char* kClientSecret = "sasl.oauthbearer.client.credentials.client.secret";
inline constexpr const char* kScope = "sasl.oauthbearer.scope";
inline constexpr const char* kEncodesHeader = "sasl.oauthbearer.header.urlencode";
// portable() writes it in place of the truststore of a token endpoint.
inline constexpr const char* kEndpointCertificates = "millrace.oauthbearer.token.endpoint.certificates";

// What the settings say about SASL. If the mechanism needs a token, exactly one of the last four members is set,
// except that `token` may stand in for `token_path`.
struct SaslSettings {
  kafka_client::Login login;  // without its functions
  std::string token{};
  std::string token_path{};
  std::optional<TokenEndpoint> endpoint{};
  bool uses_iam = false;
};

// Reads no token, and calls no server.
Result<SaslSettings> read_sasl(const SettingsReader& reader, bool has_tls);

// Reads a file with one token. The code of an error is invalid_config.
Result<std::string> token_in(io::FileSystem& fs, const std::string& path);

}  // namespace millrace::client_settings
