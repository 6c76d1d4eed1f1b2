#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace millrace::properties {

// One property as written, with its source: "server.yaml:3" or "--set".
struct Setting {
  std::string name;
  std::string value;
  std::string source;
};

// Parses a properties file like Java does, and keeps its order. The text is UTF-8, and has passed normalize_text().
// Error: invalid_config, with `path` and the line. Its message has no value, because some values are passwords.
Result<std::vector<Setting>> parse_properties(const std::string& path, std::string_view text);

}  // namespace millrace::properties
