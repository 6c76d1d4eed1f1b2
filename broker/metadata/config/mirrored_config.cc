#include "broker/metadata/config/mirrored_config.h"

#include <algorithm>

#include "broker/metadata/config/topic_config.h"

namespace millrace::metadata {
namespace {

// Kafka before 3.6 has one limit for both directions.
constexpr std::string_view kTimestampDifference = "message.timestamp.difference.max.ms";

bool is_of_replicas(std::string_view name) {
  namespace keys = topic_config;
  return name == keys::kMinInsyncReplicas || name == keys::kFileDeleteDelayMs || name == keys::kBalancingEnable ||
         name.ends_with(".throttled.replicas") || name.starts_with("remote.") || name.starts_with("local.");
}

void add_setting(const SourceSetting& setting, const ConfigValues& defaults, MirroredConfig& config) {
  const auto leave_out = [&](std::string_view why) {
    config.left_out.push_back(setting.name + "=" + setting.value + ": " + std::string(why));
  };
  if (!is_mirrored_config(setting.name)) {
    const TopicConfigKey* const key = find_topic_config(setting.name);
    if (!setting.is_set_on_topic && (setting.is_built_in || key != nullptr)) return;
    if (key == nullptr) return leave_out("Millrace has no such setting");
    return leave_out(is_of_replicas(setting.name) ? "each cluster has its own value" : "it has no effect in Millrace");
  }
  const Result<std::string> value = normalize_topic_config(setting.name, setting.value);
  if (!value) return leave_out(value.error().context);
  const auto own = defaults.find(setting.name);
  if (setting.is_set_on_topic || own == defaults.end() || own->second != *value) config.values[setting.name] = *value;
}

}  // namespace

bool is_mirrored_config(std::string_view name) {
  const TopicConfigKey* const key = find_topic_config(name);
  return key != nullptr && !key->is_old && key->idle.empty() && !is_of_replicas(name);
}

MirroredConfig mirrored_config(const std::vector<SourceSetting>& settings, const ConfigValues& defaults) {
  namespace keys = topic_config;
  const bool has_both_limits = std::any_of(settings.begin(), settings.end(), [](const SourceSetting& setting) {
    return setting.name == keys::kTimestampAfterMaxMs;
  });
  MirroredConfig config;
  for (SourceSetting setting : settings) {
    if (setting.name != kTimestampDifference || has_both_limits) {
      add_setting(setting, defaults, config);
      continue;
    }
    for (const std::string_view name : {keys::kTimestampBeforeMaxMs, keys::kTimestampAfterMaxMs}) {
      setting.name = name;
      add_setting(setting, defaults, config);
    }
  }
  return config;
}

}  // namespace millrace::metadata
