#include "broker/metadata/config/group_config.h"

#include <algorithm>
#include <set>

#include "broker/base/strings.h"

namespace millrace::metadata {
namespace {

// Returns the broker key of that name. The properties of unsupported kinds of groups have none, so they get a key of
// the same type as `like`.
ConfigKey broker_key(const BrokerConfigView& broker, std::string_view name, std::string_view fallback, ConfigKey like) {
  if (const ConfigKey* const known = find_config_key(broker.keys, name)) return *known;
  like.name = name;
  like.fallback = fallback;
  return like;
}

Status check_bounds(const ClusterImage& image, const GroupConfigKey& key, const std::string& value,
                    const BrokerConfigView& broker) {
  for (const bool is_min : {true, false}) {
    const GroupConfigKey::Bound& bound = is_min ? key.min : key.max;
    if (bound.name.empty()) continue;
    const int64_t number = config_int({{std::string(key.key.name), value}}, key.key);
    const int64_t limit = effective_broker_int(image, broker_key(broker, bound.name, bound.fallback, key.key), broker);
    if (is_min ? number >= limit : number <= limit) continue;
    return Error{Errc::invalid_config, std::string(key.key.name) +
                                           (is_min ? " must be at least " : " must be at most ") +
                                           std::string(bound.name) + ", which is " + std::to_string(limit)};
  }
  return ok();
}

// Whether the text is a duration of ISO 8601 in days, hours, minutes and seconds: PnDTnHnMn.nS.
bool is_duration(std::string_view text) {
  const auto take = [&](char letter) {
    const bool is_there = !text.empty() && to_upper(text.front()) == letter;
    if (is_there) text.remove_prefix(1);
    return is_there;
  };
  const auto take_digits = [&] {
    const size_t count = std::min(text.find_first_not_of("0123456789"), text.size());
    text.remove_prefix(count);
    return count > 0;
  };
  const auto take_part = [&](char unit) {
    const std::string_view before = text;
    if (!take_digits()) return false;
    if (unit == 'S' && take('.')) take_digits();
    if (take(unit)) return true;
    text = before;
    return false;
  };
  if (!take('P')) return false;
  const bool has_days = take_part('D');
  if (!take('T')) return has_days && text.empty();
  bool has_time = false;
  for (const char unit : {'H', 'M', 'S'}) has_time = take_part(unit) || has_time;
  return has_time && text.empty();
}

// Checks the values whose form a ConfigKey cannot state.
Status check_form(std::string_view name, std::string_view value) {
  constexpr std::string_view kByDuration = "by_duration:";
  if (name == "share.auto.offset.reset" && value != "latest" && value != "earliest" &&
      !(value.starts_with(kByDuration) && is_duration(value.substr(kByDuration.size())))) {
    return Error{Errc::invalid_config, std::string(name) + " must be latest, earliest or by_duration:PnDTnHnMn.nS"};
  }
  if (name == "streams.rack.aware.assignment.tags") {
    const std::vector<std::string> tags = split_list(value);
    if (std::set(tags.begin(), tags.end()).size() < tags.size()) {
      return Error{Errc::invalid_config, std::string(name) + " has a tag more than once"};
    }
  }
  if (name == "errors.deadletterqueue.topic.name" && value.starts_with("__")) {
    return Error{Errc::invalid_config, std::string(name) + " must not begin with __"};
  }
  return ok();
}

EffectiveConfig describe_group_key(const ClusterImage& image, const GroupConfigKey& key, const ConfigValues& overrides,
                                   const BrokerConfigView& broker) {
  const ConfigKey defaults = key.synonym.empty() ? key.key : broker_key(broker, key.synonym, key.key.fallback, key.key);
  EffectiveConfig config = describe_broker_config(image, defaults, broker);
  config.name = key.key.name;
  config.type = key.key.type;
  config.read_only = false;
  config.doc = key.key.doc;
  config.idle = key.idle;
  if (const auto set = overrides.find(key.key.name); set != overrides.end()) {
    config.value = set->second;
    config.source = ConfigSource::group;
    config.synonyms.insert(config.synonyms.begin(), {config.name, config.value, config.source});
  }
  return config;
}

}  // namespace

ConsumerGroupOverrides consumer_group_overrides(const ClusterImage& image, std::string_view group) {
  const ConfigValues& values = image.group_config(group);
  const auto number = [&](std::string_view name) -> std::optional<int32_t> {
    if (!values.contains(name)) return std::nullopt;
    return static_cast<int32_t>(config_int(values, find_group_config(name)->key));
  };
  return {.session_timeout_ms = number("consumer.session.timeout.ms"),
          .heartbeat_interval_ms = number("consumer.heartbeat.interval.ms"),
          .assignment_interval_ms = number("consumer.assignment.interval.ms")};
}

Result<std::string> normalize_group_config(const ClusterImage& image, std::string_view name, std::string_view text,
                                           const BrokerConfigView& broker) {
  const GroupConfigKey* const key = find_group_config(name);
  if (key == nullptr) {
    std::vector<ConfigKey> keys;
    for (const GroupConfigKey& each : group_config_table()) keys.push_back(each.key);
    const std::string near(nearest_config_name(keys, name));
    return Error{Errc::invalid_config, "unknown group configuration " + std::string(name) +
                                           (near.empty() ? "" : "; did you mean " + near + "?")};
  }
  if (text.size() > kGroupConfigTextBytesMax) {
    return Error{Errc::invalid_config,
                 std::string(name) + " can have at most " + std::to_string(kGroupConfigTextBytesMax) + " bytes"};
  }
  TRY_ASSIGN(std::string value, normalize_config(key->key, text));
  TRY(check_form(name, value));
  TRY(check_bounds(image, *key, value, broker));
  return value;
}

Status check_group_config(const ClusterImage& image, const ConfigValues& overrides, const BrokerConfigView& broker) {
  const auto number = [&](const std::string& name) {
    const GroupConfigKey& key = *find_group_config(name);
    return config_int({{name, *describe_group_key(image, key, overrides, broker).value}}, key.key);
  };
  for (const char* const kind : {"consumer", "share", "streams"}) {
    std::string session = std::string(kind) + ".session.timeout.ms";
    const std::string heartbeat = std::string(kind) + ".heartbeat.interval.ms";
    if (!overrides.contains(session) && !overrides.contains(heartbeat)) continue;
    if (number(session) > number(heartbeat)) continue;
    return Error{Errc::invalid_config, session.append(" must be greater than ").append(heartbeat)};
  }
  return ok();
}

std::vector<EffectiveConfig> describe_group_config(const ClusterImage& image, const ConfigValues& overrides,
                                                   const BrokerConfigView& broker) {
  std::vector<EffectiveConfig> described;
  for (const GroupConfigKey& key : group_config_table()) {
    if (key.is_internal && !overrides.contains(key.key.name)) continue;
    described.push_back(describe_group_key(image, key, overrides, broker));
  }
  return described;
}

}  // namespace millrace::metadata
