#include "broker/client_settings/settings_reader.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "broker/base/strings.h"
#include "broker/client_settings/java_store.h"
#include "broker/tls/client_context.h"

namespace millrace::client_settings {

std::string without_margins(std::string_view text) { return std::string(trim(text, " \t\f\r\n")); }

std::string shown_value(const std::string& value) {
  constexpr size_t kWordBytesMax = 32;
  const bool is_word = value.size() <= kWordBytesMax && std::ranges::all_of(value, [](unsigned char each) {
                         return std::isalnum(each) != 0 || each == '_' || each == '-';
                       });
  return is_word ? value : "(hidden)";
}

std::string SettingsReader::text(const std::string& name) const {
  const auto found = settings_.find(name);
  return found == settings_.end() ? "" : without_margins(found->second);
}

Result<SettingsReader::Protocol> SettingsReader::protocol() const {
  const std::string given = text("security.protocol"), name = to_upper(given);
  if (name.empty() || name == "PLAINTEXT") return Protocol{};
  if (name != "SSL" && name != "SASL_SSL" && name != "SASL_PLAINTEXT") {
    return bad_setting("security.protocol",
                       "'" + shown_value(given) + "' is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL");
  }
  TRY(check_providers());
  return Protocol{.has_tls = name.ends_with("SSL"), .has_sasl = name.starts_with("SASL")};
}

// Refuses references to config providers. Their literal text would serve as a wrong password or path.
Status SettingsReader::check_providers() const {
  for (const auto& [name, value] : settings_) {
    const bool is_security = name.starts_with("ssl.") || name.starts_with("sasl.");
    if (is_security && value.find("${") != std::string::npos && !text("config.providers").empty()) {
      return bad_setting(name, "config.providers are not supported; write the value itself");
    }
  }
  return ok();
}

Result<tls::Material> SettingsReader::material() const {
  TRY_ASSIGN(const std::string authorities, trusted());
  TRY_ASSIGN(const std::vector<tls::KeyPair> keys, own_keys());
  return tls::Material{keys.empty() ? tls::KeyPair() : keys.front(), authorities};
}

Result<std::shared_ptr<const tls::Context>> SettingsReader::encryption() const {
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

// The author of an encrypted store chooses how long it takes to open, on a thread that others need.
Status SettingsReader::check_format(const std::string& setting, std::string_view content) const {
  const bool is_plain_pem = content.find("-----BEGIN ") != std::string_view::npos &&
                            content.find("BEGIN ENCRYPTED") == std::string_view::npos;
  if (stores_ != Stores::unencrypted_pem || content.empty() || is_plain_pem) return ok();
  return bad_setting(setting, std::string(fs_ == nullptr ? "a broker" : "a tenant's mirror") +
                                  " takes only PEM text that is not encrypted");
}

Result<std::string> SettingsReader::read_file(const std::string& setting, const std::string& path) const {
  if (fs_ == nullptr) return bad_setting(setting, "a broker reads no store from a file; send its content as PEM text");
  Result<std::string> content = io::read_small_file(*fs_, path);
  if (!content) return bad_setting(setting, content.error().to_string());
  if (content->empty()) return bad_setting(setting, path + " is empty");
  TRY(check_format(setting, *content));
  return content;
}

Result<SettingsReader::Store> SettingsReader::store(const std::string& file_setting,
                                                    const std::string& text_setting) const {
  const std::string path = text(file_setting);
  if (path.empty()) {
    TRY(check_format(text_setting, text(text_setting)));
    return Store{text_setting, text(text_setting)};
  }
  if (!text(text_setting).empty()) {
    return bad_setting(text_setting, "it and " + file_setting + " exclude each other; remove one");
  }
  TRY_ASSIGN(std::string content, read_file(file_setting, path));
  return Store{file_setting, std::move(content)};
}

Result<std::string> SettingsReader::certificates_of(Store store, const std::string& password) const {
  if (store.content.empty()) return std::string();
  Result<std::string> read = std::move(store.content);
  if (stores_ == Stores::also_jks && is_jks(*read)) read = jks_to_pem(*read, password, nullptr);
  if (read) read = tls::read_truststore(*read, password);
  if (!read) return bad_setting(store.setting, read.error().context);
  return read;
}

Result<std::string> SettingsReader::trusted_in(const std::string& setting, const std::string& path,
                                               const std::string& password) const {
  TRY_ASSIGN(std::string content, read_file(setting, path));
  return certificates_of({setting, std::move(content)}, password);
}

Result<std::string> SettingsReader::trusted_text(const std::string& setting, const std::string& content) const {
  TRY(check_format(setting, content));
  return certificates_of({setting, content}, "");
}

Result<std::string> SettingsReader::trusted() const {
  TRY_ASSIGN(Store found, store("ssl.truststore.location", kTrustedText));
  return certificates_of(std::move(found), text("ssl.truststore.password"));
}

Result<std::vector<tls::KeyPair>> SettingsReader::own_keys() const {
  TRY_ASSIGN(Store found, store("ssl.keystore.location", kKeyText));
  if (text(kKeyText).empty() != text(kChainText).empty()) {
    return bad_setting(kKeyText, std::string("it and ") + kChainText + " need each other");
  }
  if (found.content.empty()) return std::vector<tls::KeyPair>();
  if (found.setting == kKeyText) {
    found.content += "\n" + text(kChainText);
    TRY(check_format(kChainText, found.content));
  }
  const std::string password = text("ssl.keystore.password"), key_password = text("ssl.key.password");
  if (stores_ == Stores::also_jks && is_jks(found.content)) {
    Result<std::string> pem = jks_to_pem(found.content, password, key_password.empty() ? &password : &key_password);
    if (!pem) return bad_setting(found.setting, pem.error().context);
    found.content = *std::move(pem);
  }
  const bool is_pem = found.content.find("-----BEGIN") != std::string::npos;
  Result<std::vector<tls::KeyPair>> read =
      tls::read_client_keys(found.content, is_pem ? key_password : password, key_password);
  if (!read) return bad_setting(found.setting, read.error().context);
  return read;
}

}  // namespace millrace::client_settings
