#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/base/config_table.h"
#include "cli/session/target.h"

namespace millrace::cli {

// What `mirror create` and `mirror check` are told about a mirror.
struct MirrorDefinition {
  std::string source;
  std::string source_config;  // the path of a properties file, or ""
  std::string topics, excluded_topics;
  std::string groups, excluded_groups;
  int64_t bytes_per_second = 0;     // 0: no limit
  int32_t replication_factor = -1;  // -1: the target's default
  bool copies_acls = false;
  bool copies_quotas = false;
  std::vector<std::string> principals;      // FROM=>TO
  std::vector<std::string> topic_settings;  // KEY=VALUE
  std::string schemas_url, schemas_context;
};

void add_mirror_definition(CLI::App* verb, MirrorDefinition& definition);

// The errors of these functions are invalid_config, with complete messages.

// The properties of broker/protocol/mirror_api.h.
Result<ConfigValues> mirror_properties(const MirrorDefinition& definition);
// The source's addresses, and the settings of its properties file.
Result<Target> mirror_source(World& world, const MirrorDefinition& definition);
// The settings of the source that the brokers need.
Result<ConfigValues> mirror_client_settings(World& world, const MirrorDefinition& definition, const Target& source);

}  // namespace millrace::cli
