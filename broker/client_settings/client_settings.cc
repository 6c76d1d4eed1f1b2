#include "broker/client_settings/client_settings.h"

#include <algorithm>
#include <utility>

#include "broker/base/config_table.h"
#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/base/text_file.h"
#include "broker/properties/properties_file.h"
#include "broker/security/jaas.h"
#include "broker/tls/client_context.h"

namespace millrace::client_settings {

namespace {

constexpr size_t kTokenBytesMax = 60 << 10;  // brokers take requests of 64 KiB before a login
constexpr size_t kClientIdBytesMax = 1024;
constexpr const char* kJaas = "sasl.jaas.config";
constexpr const char* kTokenUrl = "sasl.oauthbearer.token.endpoint.url";

Error bad_setting(const std::string& name, const std::string& why) { return {Errc::invalid_config, name + ": " + why}; }

std::string without_margins(std::string_view text) { return std::string(trim(text, " \t\f\r\n")); }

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

Result<std::string> token_in(io::FileSystem& fs, const std::string& path) {
  const Result<std::string> text = io::read_small_file(fs, path);
  if (!text) return bad_setting(kTokenUrl, text.error().to_string());
  std::string token = without_margins(normalize_text(*text));
  const bool is_word = std::all_of(token.begin(), token.end(), [](char each) { return each > ' ' && each <= '~'; });
  if (!token.empty() && is_word && token.size() <= kTokenBytesMax) return token;
  return bad_setting(kTokenUrl, path + " must have one token of at most 60 KiB, and nothing else");
}

class SettingsReader {
 public:
  SettingsReader(io::FileSystem& fs, const ConfigValues& settings) : fs_(fs), settings_(settings) {}

  // Kafka trims all values.
  std::string text(const std::string& name) const {
    const auto found = settings_.find(name);
    return found == settings_.end() ? "" : without_margins(found->second);
  }

  // Refuses references to config providers. Their literal text would serve as a wrong password or path.
  Status check_providers() const {
    for (const auto& [name, value] : settings_) {
      const bool is_security = name.starts_with("ssl.") || name.starts_with("sasl.");
      if (is_security && value.find("${") != std::string::npos && !text("config.providers").empty()) {
        return bad_setting(name, "config.providers are not supported; write the value itself");
      }
    }
    return ok();
  }

  Result<tls::Material> material() const {
    TRY_ASSIGN(const std::string authorities, trusted());
    TRY_ASSIGN(const std::vector<tls::KeyPair> keys, own_keys());
    return tls::Material{keys.empty() ? tls::KeyPair() : keys.front(), authorities};
  }

  Result<std::shared_ptr<const tls::Context>> encryption() const {
    TRY_ASSIGN(const std::string authorities, trusted());
    TRY_ASSIGN(const std::vector<tls::KeyPair> keys, own_keys());
    tls::Rules rules{.cipher_suites = split_list(text("ssl.cipher.suites"))};
    if (const std::vector<std::string> versions = split_list(text("ssl.enabled.protocols")); !versions.empty()) {
      rules.has_tls12 = std::count(versions.begin(), versions.end(), "TLSv1.2") > 0;
      rules.has_tls13 = std::count(versions.begin(), versions.end(), "TLSv1.3") > 0;
      if (!rules.has_tls12 && !rules.has_tls13) return bad_setting("ssl.enabled.protocols", "add TLSv1.2 or TLSv1.3");
    }
    const std::string check = "ssl.endpoint.identification.algorithm";
    const bool skips_host = settings_.contains(check) && text(check).empty();
    return tls::client_context(keys, authorities, rules, skips_host ? tls::HostCheck::off : tls::HostCheck::on);
  }

  Result<kafka_client::Login> login() const {
    kafka_client::Login result{.mechanism = text("sasl.mechanism")};
    const std::string& mechanism = result.mechanism;
    if (mechanism != kafka_client::kPlain && mechanism != kafka_client::kScram256 &&
        mechanism != kafka_client::kScram512 && mechanism != kafka_client::kOAuthBearer) {
      return bad_setting("sasl.mechanism", (mechanism.empty() ? "it is missing" : mechanism + " is not supported") +
                                               "; use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
    }
    security::JaasEntry entry;
    if (!text(kJaas).empty()) {
      Result<security::JaasEntry> parsed = security::parse_jaas(text(kJaas));
      if (!parsed) return bad_setting(kJaas, parsed.error().context);
      entry = *std::move(parsed);
    }
    if (mechanism == kafka_client::kOAuthBearer) return with_token(std::move(result), entry);
    result.user = entry.options["username"];
    result.password = entry.options["password"];
    result.is_delegation_token = to_upper(entry.options["tokenauth"]) == "TRUE";
    if (!result.user.empty() && !result.password.empty()) return result;
    return bad_setting(kJaas, mechanism + " needs a user and a password here: org.apache.kafka.common.security." +
                                  (mechanism == kafka_client::kPlain ? "plain.Plain" : "scram.Scram") +
                                  R"(LoginModule required username="NAME" password="PASSWORD";)");
  }

 private:
  struct Store {
    std::string setting;  // that names or has it
    std::string content;  // "": there is none
  };

  Result<Store> store(const std::string& file_setting, const std::string& text_setting) const {
    const std::string path = text(file_setting);
    if (path.empty()) return Store{text_setting, text(text_setting)};
    if (!text(text_setting).empty()) {
      return bad_setting(text_setting, "it and " + file_setting + " exclude each other; remove one");
    }
    Result<std::string> content = io::read_small_file(fs_, path);
    if (!content) return bad_setting(file_setting, content.error().to_string());
    if (content->empty()) return bad_setting(file_setting, path + " is empty");
    return Store{file_setting, *std::move(content)};
  }

  Result<std::string> trusted() const {
    TRY_ASSIGN(const Store found, store("ssl.truststore.location", "ssl.truststore.certificates"));
    if (found.content.empty()) return std::string();
    Result<std::string> read = tls::read_truststore(found.content, text("ssl.truststore.password"));
    if (!read) return bad_setting(found.setting, read.error().context);
    return read;
  }

  Result<std::vector<tls::KeyPair>> own_keys() const {
    const std::string key = "ssl.keystore.key", chain = "ssl.keystore.certificate.chain";
    TRY_ASSIGN(Store found, store("ssl.keystore.location", key));
    if (text(key).empty() != text(chain).empty()) return bad_setting(key, "it and " + chain + " need each other");
    if (found.content.empty()) return std::vector<tls::KeyPair>();
    if (found.setting == key) found.content += "\n" + text(chain);
    const bool is_pem = found.content.find("-----BEGIN") != std::string::npos;
    const std::string key_password = text("ssl.key.password");
    Result<std::vector<tls::KeyPair>> read =
        tls::read_client_keys(found.content, is_pem ? key_password : text("ssl.keystore.password"), key_password);
    if (!read) return bad_setting(found.setting, read.error().context);
    return read;
  }

  Result<kafka_client::Login> with_token(kafka_client::Login result, const security::JaasEntry& entry) const {
    const std::string path = path_of_url(text(kTokenUrl));
    if (!path.empty()) {
      TRY(token_in(fs_, path));
      result.read_token = [fs = &fs_, path] { return token_in(*fs, path); };
    } else if (entry.options.contains("token")) {
      result.read_token = [token = entry.options.at("token")]() -> Result<std::string> { return token; };
    } else {
      return bad_setting(kTokenUrl, "this command asks no server for tokens; name a file with one, as file:///PATH");
    }
    constexpr std::string_view kExtension = "extension_";
    for (const auto& [name, value] : entry.options) {
      if (name.starts_with(kExtension)) result.extensions[name.substr(kExtension.size())] = value;
    }
    return result;
  }

  io::FileSystem& fs_;
  const ConfigValues& settings_;
};

}  // namespace

Status add_settings(const std::string& path, std::string_view text, ConfigValues& into) {
  // Otherwise no setting would be found, and the command would connect without TLS.
  if (text.find('\0') != std::string_view::npos)
    return bad_setting(path, "the file is UTF-16 or no text; save it as UTF-8");
  TRY_ASSIGN(const std::vector<properties::Setting> all, properties::parse_properties(path, normalize_text(text)));
  for (const properties::Setting& one : all) into[one.name] = without_margins(one.value);
  return ok();
}

Status use_settings(io::FileSystem& fs, const ConfigValues& settings, kafka_client::Transport& transport) {
  const SettingsReader reader(fs, settings);
  if (const std::string id = reader.text("client.id"); !id.empty()) {
    if (id.size() > kClientIdBytesMax) return bad_setting("client.id", "it has more than 1,024 bytes");
    transport.client_id = id;
  }
  const std::string given = reader.text("security.protocol"), protocol = to_upper(given);
  if (protocol.empty() || protocol == "PLAINTEXT") return ok();
  if (protocol != "SSL" && protocol != "SASL_SSL" && protocol != "SASL_PLAINTEXT") {
    return bad_setting("security.protocol", "'" + given + "' is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL");
  }
  TRY(reader.check_providers());
  if (protocol.ends_with("SSL")) {
    TRY_ASSIGN(transport.encryption, reader.encryption());
  }
  if (protocol.starts_with("SASL")) {
    TRY_ASSIGN(transport.login, reader.login());
  }
  return ok();
}

Result<tls::Material> tls_material(io::FileSystem& fs, const ConfigValues& settings) {
  return SettingsReader(fs, settings).material();
}

Result<ConfigValues> portable(io::FileSystem& fs, const ConfigValues& settings) {
  kafka_client::Transport transport;
  TRY(use_settings(fs, settings, transport));
  const SettingsReader reader(fs, settings);
  ConfigValues kept;
  const auto keep = [&](std::initializer_list<const char*> names) {
    for (const char* const name : names) {
      if (settings.contains(name)) kept[name] = reader.text(name);
    }
  };
  if (transport.encryption || transport.login) keep({"security.protocol"});
  if (transport.encryption) {
    keep({"ssl.cipher.suites", "ssl.enabled.protocols", "ssl.endpoint.identification.algorithm"});
    TRY_ASSIGN(const tls::Material material, reader.material());
    if (!material.trusted.empty()) kept["ssl.truststore.certificates"] = material.trusted;
    if (!material.own.key.empty()) {
      kept["ssl.keystore.key"] = material.own.key;
      kept["ssl.keystore.certificate.chain"] = material.own.chain;
    }
  }
  if (transport.login) keep({"sasl.mechanism", kJaas});
  if (transport.login && transport.login->read_token) {
    keep({kTokenUrl});
    TRY_ASSIGN(kept[kInlineToken], transport.login->read_token());
  }
  return kept;
}

std::string without_protocols(std::string addresses) {
  constexpr std::string_view kMark = "://";
  for (size_t mark = 0; (mark = addresses.find(kMark)) != std::string::npos;) {
    const size_t comma = addresses.rfind(',', mark);
    const size_t begin = comma == std::string::npos ? 0 : comma + 1;
    addresses.erase(begin, mark + kMark.size() - begin);
  }
  return addresses;
}

}  // namespace millrace::client_settings
