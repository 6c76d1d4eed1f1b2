#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"

// Reads stores in Java's former default format, JKS.
namespace millrace::client_settings {

inline bool is_jks(std::string_view content) { return content.starts_with("\xfe\xed\xfe\xed"); }

// Returns the store's certificates and keys as PEM text. Without `key_password`, it leaves out the keys. Like Java, it
// checks the store's integrity only if there is a password. Error: invalid_config.
Result<std::string> jks_to_pem(std::string_view content, const std::string& password, const std::string* key_password);

}  // namespace millrace::client_settings
