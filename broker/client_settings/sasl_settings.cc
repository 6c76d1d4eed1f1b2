#include "broker/client_settings/sasl_settings.h"

#include <utility>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/base/text_file.h"
#include "broker/client_settings/client_settings.h"
#include "broker/security/jaas.h"

namespace millrace::client_settings {
namespace {

// The path of file:/PATH or file:///PATH; "" for another URL.
std::string path_of_url(std::string_view url) {
  constexpr std::string_view kScheme = "file:";
  if (!url.starts_with(kScheme)) return {};
  url.remove_prefix(kScheme.size());
  if (url.starts_with("//") && !url.starts_with("///")) return {};  // names a host
  if (url.starts_with("//")) url.remove_prefix(2);
  std::string path;
  for (size_t i = 0; i < url.size(); ++i) {
    const bool may_be_escape = url[i] == '%' && i + 2 < url.size();
    const auto octet = may_be_escape ? parse_number<uint8_t>(url.substr(i + 1, 2), 16) : std::nullopt;
    path += octet ? static_cast<char>(*octet) : url[i];
    if (octet) i += 2;
  }
  return path;
}

// The value of an option that Kafka's login handler and Strimzi's know by different names.
std::string option_of(const security::JaasEntry& entry, const char* of_kafka, const char* of_strimzi) {
  for (const char* const name : {of_kafka, of_strimzi}) {
    if (const auto found = entry.options.find(name); found != entry.options.end()) return found->second;
  }
  return {};
}

Status check_iam(const security::JaasEntry& entry, bool has_tls) {
  // The login message needs TLS, because anyone who intercepts it can reuse its signature to log in.
  if (!has_tls) return bad_setting("security.protocol", "the IAM login needs SASL_SSL");
  for (const char* const name : {"awsRoleArn", "awsProfileName", "awsMskRegionProvider"}) {
    if (!entry.options.contains(name)) continue;
    return bad_setting(kJaas, std::string("the option ") + name +
                                  " is not supported; remove it, and let the source's IAM policy allow the identity "
                                  "of the process that logs in");
  }
  return ok();
}

Result<std::string> endpoint_authorities(const SettingsReader& reader, const security::JaasEntry& entry) {
  if (const std::string inlined = reader.text(kEndpointCertificates); !inlined.empty()) {
    return reader.trusted_text(kEndpointCertificates, inlined);
  }
  const std::string path = option_of(entry, "ssl.truststore.location", "oauth.ssl.truststore.location");
  if (path.empty())
    return reader.trusted_text(kJaas, option_of(entry, kTrustedText, "oauth.ssl.truststore.certificates"));
  return reader.trusted_in(kJaas, path, option_of(entry, "ssl.truststore.password", "oauth.ssl.truststore.password"));
}

Result<TokenEndpoint> read_endpoint(const SettingsReader& reader, const security::JaasEntry& entry) {
  const auto setting = [&](const char* name, const char* of_kafka, const char* of_strimzi) {
    const std::string value = reader.text(name);
    return value.empty() ? option_of(entry, of_kafka, of_strimzi) : value;
  };
  const std::string address = setting(kTokenUrl, kTokenUrl, "oauth.token.endpoint.uri");
  if (address.empty()) {
    return bad_setting(kTokenUrl, "it is missing; name a token endpoint, or a file with a token as file:///PATH");
  }
  const Result<Url> url = parse_url(address);
  if (!url) return bad_setting(kTokenUrl, "it is no file:///PATH, and " + url.error().context);
  TokenEndpoint endpoint{.url = *url,
                         .client_id = setting(kClientId, "clientId", "oauth.client.id"),
                         .client_secret = setting(kClientSecret, "clientSecret", "oauth.client.secret"),
                         .scope = setting(kScope, "scope", "oauth.scope"),
                         .audience = option_of(entry, "audience", "oauth.audience")};
  if (endpoint.client_id.empty() || endpoint.client_secret.empty()) {
    return bad_setting(kTokenUrl, std::string("only client credentials are supported; set ") + kClientId + " and " +
                                      kClientSecret + ", or the options clientId and clientSecret in " + kJaas);
  }
  if (!option_of(entry, "ssl.keystore.location", kKeyText).empty()) {
    return bad_setting(kJaas, "a client certificate for the token endpoint is not supported");
  }
  if (equal_ignoring_case(reader.text(kEncodesHeader), "true")) {
    endpoint.client_id = percent_encoded(endpoint.client_id);
    endpoint.client_secret = percent_encoded(endpoint.client_secret);
  }
  if (url->is_tls) {
    TRY_ASSIGN(endpoint.trusted, endpoint_authorities(reader, entry));
  }
  return endpoint;
}

Status read_bearer(const SettingsReader& reader, const security::JaasEntry& entry, SaslSettings& sasl) {
  constexpr std::string_view kExtension = "extension_", kIamHandler = ".IAMOAuthBearerLoginCallbackHandler";
  for (const auto& [name, value] : entry.options) {
    if (name.starts_with(kExtension)) sasl.login.extensions[name.substr(kExtension.size())] = value;
  }
  sasl.token_path = path_of_url(reader.text(kTokenUrl));
  if (sasl.token_path.find('\0') != std::string::npos) return bad_setting(kTokenUrl, "its path has a null character");
  // A token in the entry excludes the other sources, even if it is empty. The console puts a user's token there, and
  // must not log that user in with its own identity.
  if (sasl.token_path.empty() && (entry.options.contains("token") || entry.options.contains("oauth.access.token"))) {
    sasl.token = option_of(entry, "token", "oauth.access.token");
    return ok();
  }
  sasl.token = reader.text(kInlineToken);
  if (!sasl.token.empty() && !is_token(sasl.token))
    return bad_setting(kInlineToken, "it must be one token of at most 60 KiB");
  if (!sasl.token.empty() || !sasl.token_path.empty()) return ok();
  sasl.uses_iam =
      reader.text(kLoginHandler).ends_with(kIamHandler) || reader.text(kClientHandler).ends_with(kIamHandler);
  if (sasl.uses_iam) return ok();
  TRY_ASSIGN(sasl.endpoint, read_endpoint(reader, entry));
  return ok();
}

Status read_password(security::JaasEntry& entry, kafka_client::Login& login) {
  login.user = entry.options["username"];
  login.password = entry.options["password"];
  login.is_delegation_token = to_upper(entry.options["tokenauth"]) == "TRUE";
  if (!login.user.empty() && !login.password.empty()) return ok();
  return bad_setting(kJaas, login.mechanism + " needs a user and a password here: org.apache.kafka.common.security." +
                                (login.mechanism == kafka_client::kPlain ? "plain.Plain" : "scram.Scram") +
                                R"(LoginModule required username="NAME" password="PASSWORD";)");
}

}  // namespace

Result<SaslSettings> read_sasl(const SettingsReader& reader, bool has_tls) {
  const std::string mechanism = reader.text("sasl.mechanism");
  SaslSettings sasl{.login = {.mechanism = mechanism}, .uses_iam = mechanism == kafka_client::kMskIam};
  const bool has_password =
      mechanism == kafka_client::kPlain || mechanism == kafka_client::kScram256 || mechanism == kafka_client::kScram512;
  if (!has_password && mechanism != kafka_client::kOAuthBearer && !sasl.uses_iam) {
    return bad_setting("sasl.mechanism",
                       (mechanism.empty() ? "it is missing" : shown_value(mechanism) + " is not supported") +
                           "; use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM");
  }
  security::JaasEntry entry;
  if (!reader.text(kJaas).empty()) {
    Result<security::JaasEntry> parsed = security::parse_jaas(reader.text(kJaas));
    if (!parsed) return bad_setting(kJaas, parsed.error().context);
    entry = *std::move(parsed);
  }
  if (has_password) {
    TRY(read_password(entry, sasl.login));
  } else if (!sasl.uses_iam) {
    TRY(read_bearer(reader, entry, sasl));
  } else if (entry.options.contains("username") || entry.options.contains("token")) {
    // Otherwise any password would seem to be right.
    return bad_setting(kJaas, "AWS_MSK_IAM takes neither a user nor a token");
  }
  if (sasl.uses_iam) {
    TRY(check_iam(entry, has_tls));
  }
  return sasl;
}

Result<std::string> token_in(io::FileSystem& fs, const std::string& path) {
  const Result<std::string> text = io::read_small_file(fs, path);
  if (!text) return bad_setting(kTokenUrl, text.error().to_string());
  std::string token = without_margins(normalize_text(*text));
  if (is_token(token)) return token;
  return bad_setting(kTokenUrl, path + " must have one token of at most 60 KiB, and nothing else");
}

}  // namespace millrace::client_settings
