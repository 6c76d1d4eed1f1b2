#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/tls/openssl.h"

namespace millrace::tls {

// The content of a keystore or truststore in any format.
struct Store {
  std::vector<Key> keys;
  std::vector<Certificate> certificates;
  std::string revocations;  // PEM
};

// Reads a PKCS12 store as Java does: a store without protection opens with any password, it may have several keys, and
// these may have a password of their own. `key_password` null: skips the keys. Errors: malformed for another format,
// invalid_config.
Result<Store> read_pkcs12(std::string_view content, const std::string& password, const std::string* key_password);

}  // namespace millrace::tls
