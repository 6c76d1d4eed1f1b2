#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/io/file_system.h"
#include "broker/properties/properties_file.h"

namespace millrace::app {

using properties::Setting;

// Reads the properties of a file in their order. The file is a YAML map or Kafka's server.properties (key=value, parsed
// like Java does). ${env:NAME} in a value is replaced by an environment variable (KIP-887). Errors: those of reading
// the file; invalid_config, with the file and each invalid line.
Result<std::vector<Setting>> read_config_file(io::FileSystem& fs, const std::string& path);

// FILE.optional beside FILE has properties that brokers of some releases may not know: each release takes those
// that it knows. Operators write it for brokers whose release they cannot tell.
inline constexpr std::string_view kOptionalSuffix = ".optional";

}  // namespace millrace::app
