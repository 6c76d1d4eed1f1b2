#include "operator/plan/mirrors/mirror_properties.h"

#include <algorithm>

#include <re2/re2.h>

#include "broker/base/strings.h"
#include "broker/client_settings/client_settings.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/protocol/mirror_api.h"

namespace millrace::plan {
namespace {

namespace property = protocol::mirror_property;

Status check_tenant(const api::KafkaMirror& mirror, const std::vector<api::NamespacePrefixes>& prefixes) {
  if (mirror.acls || mirror.quotas) {
    return Error{Errc::invalid_config, "only a KafkaMirror in the cluster's namespace may copy ACLs or quotas"};
  }
  if (mirror.source.schema_registry) {
    return Error{Errc::invalid_config, "only a KafkaMirror in the cluster's namespace may import schemas"};
  }
  for (const api::NameSelection* selection : {&mirror.topics, &mirror.groups}) {
    for (const std::string& name : selection->names) {
      const std::string why = api::why_name_is_refused(prefixes, mirror.name_space, name);
      if (!why.empty()) return Error{Errc::invalid_config, ("the mirror cannot copy " + name).append(": ").append(why)};
    }
  }
  return ok();
}

}  // namespace

std::string why_mirror_is_refused(const std::string& name_space, const api::KafkaCluster& cluster) {
  if (name_space == cluster.name_space) return {};
  const std::string refusal = cluster.object.key().to_string() + " accepts no mirrors from namespace " + name_space;
  if (!api::admits(cluster.mirror_namespaces, name_space)) {
    return refusal + ": add that namespace to spec.mirrorNamespaces of the cluster";
  }
  // Nothing else keeps a mirror from setting the offsets of another team's groups.
  if (api::prefixes_of(cluster.namespace_prefixes, name_space).empty()) {
    return refusal + ": give that namespace a prefix in spec.namespacePrefixes of the cluster";
  }
  return {};
}

Result<ConfigValues> mirror_properties(const api::KafkaMirror& mirror,
                                       const std::vector<api::NamespacePrefixes>& prefixes) {
  if (mirror.topic_config.contains("millrace.owner.namespace")) {
    return Error{Errc::invalid_config,
                 "spec.topicConfig sets millrace.owner.namespace, which only the operator may set: remove it"};
  }
  ConfigValues properties;
  const auto set = [&](std::string_view name, std::string value) {
    if (!value.empty()) properties[std::string(name)] = std::move(value);
  };
  if (mirror.is_tenant()) {
    TRY(check_tenant(mirror, prefixes));
    properties[std::string(property::kTenantPrefixes)] = join(api::prefixes_of(prefixes, mirror.name_space), ",");
  }
  set(property::kSource, client_settings::without_protocols(mirror.source.bootstrap_servers));
  set(property::kTopicNames, join(mirror.topics.names, ","));
  set(property::kTopics, mirror.topics.pattern);
  set(property::kExcludedTopics, mirror.topics.exclude);
  set(property::kGroupNames, join(mirror.groups.names, ","));
  set(property::kGroups, mirror.groups.pattern);
  set(property::kExcludedGroups, mirror.groups.exclude);
  if (mirror.bytes_per_second) set(property::kBytesPerSecond, std::to_string(*mirror.bytes_per_second));
  if (mirror.replication_factor) set(property::kReplicationFactor, std::to_string(*mirror.replication_factor));
  if (const auto& registry = mirror.source.schema_registry) {
    set(property::kSchemasUrl, registry->url);
    set(property::kSchemasContext, registry->into_context);
  }
  if (mirror.acls) set(property::kCopiesAcls, "true");
  if (mirror.quotas) set(property::kCopiesQuotas, "true");
  for (const api::PrincipalMapping& one : mirror.principals) {
    properties[std::string(property::kPrincipalPrefix) + one.from] = one.to;
  }
  for (const auto& [name, value] : mirror.topic_config) {
    properties[std::string(property::kTopicSettingPrefix) + name] = value;
  }
  TRY(protocol::check_no_login(properties));
  return properties;
}

std::string mirror_property(const ConfigValues& properties, std::string_view name) {
  const auto found = properties.find(name);
  return found == properties.end() ? "" : found->second;
}

bool selects_topic(const ConfigValues& properties, const std::string& topic) {
  const auto list = [&](std::string_view name) { return split_list(mirror_property(properties, name)); };
  const auto matches = [&](std::string_view name) {
    return NamePattern(mirror_property(properties, name)).matches(topic);
  };
  const auto is_prefix = [&](const std::string& prefix) { return topic.starts_with(prefix); };
  if (properties.contains(property::kTenantPrefixes) &&
      std::ranges::none_of(list(property::kTenantPrefixes), is_prefix)) {
    return false;
  }
  if (topic == metadata::kSchemasTopic &&
      (properties.contains(property::kTenantPrefixes) || properties.contains(property::kSchemasUrl))) {
    return false;
  }
  const bool is_named = std::ranges::count(list(property::kTopicNames), topic) > 0;
  return (is_named || (!topic.starts_with("__") && matches(property::kTopics))) && !matches(property::kExcludedTopics);
}

NamePattern::NamePattern(const std::string& text) {
  constexpr int64_t kMemoryMax = 2 << 20;  // as in the brokers
  constexpr int kInstructionsMax = 5'000;
  if (text.empty()) return;
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kMemoryMax);
  compiled_ = std::make_shared<const RE2>(protocol::pattern_of_list(text), options);
  if (compiled_->ProgramSize() > kInstructionsMax) compiled_.reset();  // The brokers refuse it.
}

bool NamePattern::matches(const std::string& name) const { return compiled_ && RE2::FullMatch(name, *compiled_); }

}  // namespace millrace::plan
