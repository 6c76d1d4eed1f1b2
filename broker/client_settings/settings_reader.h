#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/config_table.h"
#include "broker/base/result.h"
#include "broker/client_settings/client_settings.h"
#include "broker/io/file_system.h"
#include "broker/tls/context.h"

namespace millrace::client_settings {

inline constexpr const char *kTrustedText = "ssl.truststore.certificates", *kKeyText = "ssl.keystore.key",
                            *kChainText = "ssl.keystore.certificate.chain";

inline Error bad_setting(const std::string& name, const std::string& why) {
  return {Errc::invalid_config, name + ": " + why};
}

std::string without_margins(std::string_view text);
// A wrong value for a message. Only a single word is repeated: a lost line break joins the next setting to the value,
// and that setting may have a password.
std::string shown_value(const std::string& value);

// Reads the values of settings, and the stores that they name. It borrows its arguments.
class SettingsReader {
 public:
  // Without `fs`, the settings must have the form that portable() gives them: a setting that names a store is refused.
  SettingsReader(io::FileSystem* fs, const ConfigValues& settings, Stores stores = Stores::pem_and_pkcs12)
      : fs_(fs), settings_(settings), stores_(fs == nullptr ? Stores::unencrypted_pem : stores) {}

  std::string text(const std::string& name) const;  // Kafka trims all values.

  struct Protocol {
    bool has_tls = false;
    bool has_sasl = false;
  };
  Result<Protocol> protocol() const;

  Result<tls::Material> material() const;
  Result<std::shared_ptr<const tls::Context>> encryption() const;
  // The certificates of another truststore than the client's own, which `setting` names.
  Result<std::string> trusted_in(const std::string& setting, const std::string& path,
                                 const std::string& password) const;
  // Likewise for the content of a setting.
  Result<std::string> trusted_text(const std::string& setting, const std::string& content) const;

 private:
  struct Store {
    std::string setting;  // that names or has it
    std::string content;  // "": there is none
  };

  Status check_providers() const;
  Status check_format(const std::string& setting, std::string_view content) const;
  Result<std::string> read_file(const std::string& setting, const std::string& path) const;
  Result<Store> store(const std::string& file_setting, const std::string& text_setting) const;
  Result<std::string> certificates_of(Store store, const std::string& password) const;
  Result<std::string> trusted() const;
  Result<std::vector<tls::KeyPair>> own_keys() const;

  io::FileSystem* const fs_;
  const ConfigValues& settings_;
  const Stores stores_;
};

}  // namespace millrace::client_settings
