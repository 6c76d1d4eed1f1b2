#pragma once

#include <map>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace millrace::security {

struct JaasEntry {
  std::string module;  // the class, without its package
  std::map<std::string, std::string> options;
};

// Parses "CLASS FLAG KEY=VALUE …;" as Java does, with comments and with values in single or double quotes. Error:
// invalid_config. Its message has no value, because values are passwords.
Result<JaasEntry> parse_jaas(std::string_view text);

}  // namespace millrace::security
