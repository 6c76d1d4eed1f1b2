#include "operator/plan/managed_config.h"

#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/metadata/config/group_config.h"
#include "broker/metadata/config/topic_config.h"

namespace millrace::plan {
namespace {

// Brokers store a canonical form: "compact, delete" becomes "compact,delete", and "True" becomes "true".
std::string stored_form(const kube::Object& resource, const std::string& key, const std::string& value) {
  if (resource.kind() != "KafkaGroup") return metadata::normalize_topic_config(key, value).value_or(value);
  const metadata::GroupConfigKey* const known = metadata::find_group_config(key);
  return known == nullptr ? value : normalize_config(known->key, value).value_or(value);
}

}  // namespace

std::set<std::string> applied_keys(const kube::Object& resource) {
  std::set<std::string> result;
  if (!resource.has({"status", "configKeys"})) return result;
  for (const kube::Json& key : resource.json()["status"]["configKeys"]) {
    if (key.is_string()) result.insert(key.get<std::string>());
  }
  return result;
}

std::set<std::string> managed_keys(const kube::Object& resource, const admin::Config& wanted,
                                   const admin::Config& stored) {
  std::set<std::string> keys = applied_keys(resource);
  std::erase_if(keys, [&](const std::string& key) { return !stored.contains(key); });
  for (const auto& [key, value] : wanted) keys.insert(key);
  return keys;
}

ConfigChanges changes_to_config(const kube::Object& resource, const admin::Config& wanted,
                                const admin::Config& stored) {
  ConfigChanges changes;
  for (const auto& [key, value] : wanted) {
    const auto set = stored.find(key);
    const bool is_set =
        set != stored.end() && (set->second == value || set->second == stored_form(resource, key, value));
    if (!is_set) changes[key] = value;
  }
  for (const std::string& key : applied_keys(resource)) {
    if (!wanted.contains(key) && stored.contains(key)) changes[key] = std::nullopt;
  }
  return changes;
}

std::string key_list(const ConfigChanges& changes) {
  return join(changes, ", ", [](const auto& change) { return change.first; });
}

}  // namespace millrace::plan
