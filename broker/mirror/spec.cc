#include "broker/mirror/spec.h"

#include <algorithm>

#include "broker/acl/acl.h"
#include "broker/base/numbers.h"
#include "broker/base/url.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/protocol/mirror_api.h"

namespace millrace::mirror {
namespace {

namespace keys = protocol::mirror_property;

constexpr size_t kPropertiesBytesMax = 256 << 10;

Error bad_property(std::string_view name, const std::string& why) {
  return {Errc::invalid_config, std::string(name) + ": " + why};
}

Result<std::optional<machine::Pattern>> parse_pattern(std::string_view text) {
  if (text.empty()) return std::optional<machine::Pattern>();
  Result<machine::Pattern> pattern = machine::Pattern::parse(protocol::pattern_of_list(text));
  if (pattern) return std::optional(*std::move(pattern));
  return Error{Errc::invalid_config,
               "'" + std::string(text.substr(0, 200)) + "' is not a regular expression: " + pattern.error().context};
}

// Hands out each property once, so that the unknown ones are left.
class PropertyReader {
 public:
  explicit PropertyReader(ConfigValues properties) : left_(std::move(properties)) {}

  bool has(std::string_view name) const { return left_.contains(name); }
  std::string text(std::string_view name) {
    const auto found = left_.find(name);
    return found == left_.end() ? "" : std::move(left_.extract(found).mapped());
  }
  Result<int64_t> number(std::string_view name, int64_t min, int64_t max) {
    const std::string given = text(name);
    const int64_t value = given.empty() ? min : parse_number<int64_t>(given).value_or(min - 1);
    if (value >= min && value <= max) return value;
    return bad_property(name, "it must be a number from " + std::to_string(min) + " to " + std::to_string(max));
  }
  Result<bool> flag(std::string_view name) {
    const std::string given = text(name);
    if (given.empty() || given == "true" || given == "false") return given == "true";
    return bad_property(name, "it must be true or false");
  }
  Result<Selection> selection(std::string_view names, std::string_view pattern, std::string_view excluded) {
    return Selection::parse(split_list(text(names)), text(pattern), text(excluded));
  }
  ConfigValues with_prefix(std::string_view prefix) {
    ConfigValues found;
    for (auto at = left_.lower_bound(prefix); at != left_.end() && at->first.starts_with(prefix); at = left_.erase(at))
      found[at->first.substr(prefix.size())] = at->second;
    return found;
  }
  Status check_all_read() const {
    return left_.empty() ? ok() : bad_property(left_.begin()->first, "a mirror has no such property");
  }

 private:
  ConfigValues left_;
};

Result<std::vector<io::Endpoint>> parse_addresses(const std::string& list) {
  constexpr size_t kAddressesMax = 100;
  std::vector<io::Endpoint> addresses;
  for (const std::string& each : split_list(list)) {
    const std::optional<HostPort> address = parse_host_port(each);
    if (!address || address->host.empty() || address->port == 0)
      return bad_property(keys::kSource, "'" + each + "' is not HOST:PORT");
    addresses.push_back({address->host, address->port});
  }
  if (!addresses.empty() && addresses.size() <= kAddressesMax) return addresses;
  return bad_property(keys::kSource, "it needs 1 to " + std::to_string(kAddressesMax) + " addresses");
}

Status read_schema_source(PropertyReader& reader, Spec& spec) {
  constexpr size_t kContextBytesMax = 100;
  const bool has_context = reader.has(keys::kSchemasContext);
  if (!reader.has(keys::kSchemasUrl))
    return has_context ? bad_property(keys::kSchemasContext, "it needs schemas.url") : ok();
  if (spec.tenant_prefixes) return Error{Errc::invalid_config, "the mirror of a tenant cannot import schemas"};
  spec.schemas_url = reader.text(keys::kSchemasUrl);
  if (const Result<Url> url = parse_url(spec.schemas_url); !url)
    return bad_property(keys::kSchemasUrl, "it " + url.error().context);
  const std::string& context = spec.schemas_context = reader.text(keys::kSchemasContext);
  if (has_context && (context.empty() || context.size() > kContextBytesMax || context.front() == '_' ||
                      !is_alphanumeric(context, "-_")))
    return bad_property(
        keys::kSchemasContext,
        "it has 1 to 100 letters, digits, hyphens and underscores, and does not begin with an underscore");
  return ok();
}

}  // namespace

Result<Selection> Selection::parse(const std::vector<std::string>& names, std::string_view pattern,
                                   std::string_view excluded) {
  Selection selection{.names = {names.begin(), names.end()}, .pattern = {}, .excluded = {}};
  TRY_ASSIGN(selection.pattern, parse_pattern(pattern));
  selection.open_ended = parse_pattern(protocol::open_ended_alternatives(pattern)).value_or(std::nullopt);
  TRY_ASSIGN(selection.excluded, parse_pattern(excluded));
  return selection;
}

bool Selection::has(std::string_view name) const {
  return (names.contains(name) || (pattern && pattern->matches(name))) && !(excluded && excluded->matches(name));
}

Result<Spec> Spec::parse(const ConfigValues& properties) {
  size_t bytes = 0;
  for (const auto& [name, value] : properties) bytes += name.size() + value.size();
  if (bytes > kPropertiesBytesMax)
    return Error{Errc::invalid_config, "the properties of a mirror have at most 256 KiB"};
  PropertyReader reader(properties);
  Spec spec;
  TRY_ASSIGN(spec.addresses, parse_addresses(reader.text(keys::kSource)));
  TRY_ASSIGN(spec.topics, reader.selection(keys::kTopicNames, keys::kTopics, keys::kExcludedTopics));
  TRY_ASSIGN(spec.groups, reader.selection(keys::kGroupNames, keys::kGroups, keys::kExcludedGroups));
  if (spec.topics.is_empty()) return Error{Errc::invalid_config, "a mirror needs the names of topics, or a pattern"};
  if (reader.has(keys::kTenantPrefixes)) spec.tenant_prefixes = split_list(reader.text(keys::kTenantPrefixes));
  TRY_ASSIGN(spec.bytes_per_second, reader.number(keys::kBytesPerSecond, 0, int64_t{1} << 40));
  TRY_ASSIGN(const int64_t factor, reader.number(keys::kReplicationFactor, -1, INT16_MAX));
  if (factor == 0) return bad_property(keys::kReplicationFactor, "it must not be 0");
  spec.replication_factor = static_cast<int32_t>(factor);
  TRY_ASSIGN(spec.copies_acls, reader.flag(keys::kCopiesAcls));
  TRY_ASSIGN(spec.copies_quotas, reader.flag(keys::kCopiesQuotas));
  if (spec.tenant_prefixes && (spec.copies_acls || spec.copies_quotas))
    return Error{Errc::invalid_config, "the mirror of a tenant cannot copy ACLs or quotas"};
  spec.principals = reader.with_prefix(keys::kPrincipalPrefix);
  for (const auto& [name, value] : reader.with_prefix(keys::kTopicSettingPrefix)) {
    TRY_ASSIGN(spec.topic_settings[name], metadata::normalize_topic_config(name, value));
  }
  TRY(read_schema_source(reader, spec));
  TRY(reader.check_all_read());
  return spec;
}

bool Spec::may_see(std::string_view name) const {
  // The time of one match grows with the name.
  if (tenant_prefixes && name.size() > acl::kAclTextBytesMax) return false;
  if (tenant_prefixes && name == metadata::kSchemasTopic) return false;      // It has the schemas of all tenants.
  while (const auto original = acl::topic_of_saved(name)) name = *original;  // Its owner has the saved records.
  return !tenant_prefixes || std::any_of(tenant_prefixes->begin(), tenant_prefixes->end(),
                                         [&](const std::string& prefix) { return name.starts_with(prefix); });
}

bool Spec::has_topic(std::string_view name) const {
  if (name == metadata::kSchemasTopic && !schemas_url.empty()) return false;
  const bool is_reserved = name.starts_with("__") && (tenant_prefixes || !topics.names.contains(name));
  return !is_reserved && !metadata::is_internal_topic(name) && may_see(name) && topics.has(name);
}

std::string Spec::principal_here(const std::string& at_source) const {
  // Of the beginnings that match, the longest is the last.
  for (auto at = principals.rbegin(); at != principals.rend(); ++at) {
    if (at_source.starts_with(at->first)) return at->second + at_source.substr(at->first.size());
  }
  return at_source;
}

}  // namespace millrace::mirror
