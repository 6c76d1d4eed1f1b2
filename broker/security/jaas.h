#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace millrace::security {

struct JaasEntry {
  std::string module;  // the class, without its package
  std::map<std::string, std::string> options;
};

// Parses "CLASS FLAG KEY=VALUE …;" as Java does, with comments and with values in single or double quotes. Error:
// invalid_config. Its message has no value, because values are passwords.
Result<JaasEntry> parse_jaas(std::string_view text);

struct JaasFileEntry {
  std::string section;
  std::string module;
  std::string text;  // as parse_jaas() takes it
};

// Parses a file of sections "NAME { ENTRY … };". Errors as above.
Result<std::vector<JaasFileEntry>> parse_jaas_file(std::string_view text);

}  // namespace millrace::security
