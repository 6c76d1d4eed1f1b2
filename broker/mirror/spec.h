#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/config_table.h"
#include "broker/io/network.h"
#include "broker/machine/shards/pattern.h"

namespace millrace::mirror {

// Chooses topics or groups.
struct Selection {
  std::set<std::string, std::less<>> names;
  std::optional<machine::Pattern> pattern;
  std::optional<machine::Pattern> excluded;
  std::optional<machine::Pattern> open_ended{};  // the alternatives of `pattern` that end with ".*"

  // Empty patterns match nothing. Error: invalid_config.
  static Result<Selection> parse(const std::vector<std::string>& names, std::string_view pattern,
                                 std::string_view excluded = {});
  bool is_empty() const { return names.empty() && !pattern; }
  bool has(std::string_view name) const;
  // Whether it certainly has every name that begins with `prefix`.
  bool has_all_with(std::string_view prefix) const { return !excluded && open_ended && open_ended->matches(prefix); }
};

// The properties of a mirror; see broker/protocol/mirror_api.h.
struct Spec {
  std::vector<io::Endpoint> addresses;
  Selection topics, groups;
  std::optional<std::vector<std::string>> tenant_prefixes;
  int64_t bytes_per_second = 0;
  int32_t replication_factor = -1;
  bool copies_acls = false;
  bool copies_quotas = false;
  ConfigValues principals;  // beginnings, and what replaces them
  ConfigValues topic_settings;
  std::string schemas_url, schemas_context;

  // Error: invalid_config, with a complete message.
  static Result<Spec> parse(const ConfigValues& properties);
  bool may_see(std::string_view name) const;  // by the tenant's prefixes
  bool has_topic(std::string_view name) const;
  bool has_group(std::string_view name) const { return may_see(name) && groups.has(name); }
  std::string principal_here(const std::string& at_source) const;
};

}  // namespace millrace::mirror
