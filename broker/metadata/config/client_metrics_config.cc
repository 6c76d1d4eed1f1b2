#include "broker/metadata/config/client_metrics_config.h"

#include <array>

namespace millrace::metadata {

constexpr ConfigKey kSubscriptionInterval{.name = "interval.ms",
                                          .type = ConfigType::int32,
                                          .fallback = "300000",
                                          .min = 100,
                                          .max = 3'600'000,
                                          .doc = "Time in milliseconds between two pushes of a client."};
constexpr ConfigKey kSubscriptionMatch{
    .name = "match",
    .type = ConfigType::list,
    .fallback = "",
    .doc = "Selectors of the form NAME=EXPRESSION, all of which a client must match."};
constexpr ConfigKey kSubscriptionMetrics{
    .name = "metrics",
    .type = ConfigType::list,
    .fallback = "",
    .doc = "Name prefixes of the metrics that clients push, or * for all metrics."};

constexpr ConfigKey kTelemetryMaxBytes{
    .name = "telemetry.max.bytes",
    .type = ConfigType::int32,
    .fallback = "1048576",
    .min = 1,
    .doc = "Maximum size in bytes of the metrics in one push of a client, before and after decompression."};
constexpr ConfigKey kClientSeriesMax{
    .name = "millrace.telemetry.series.max",
    .type = ConfigType::int32,
    .fallback = "10000",
    .min = 0,
    .max = 100'000,
    .dynamic = true,
    .doc = "Maximum number of series that a broker exports for the metrics that clients push."};

std::span<const ConfigKey> subscription_config_table() {
  static constexpr std::array kKeys{kSubscriptionInterval, kSubscriptionMatch, kSubscriptionMetrics};
  return kKeys;
}

std::span<const ConfigKey> client_metrics_properties() {
  static constexpr std::array kKeys{kTelemetryMaxBytes, kClientSeriesMax};
  return kKeys;
}

Result<std::string> normalize_subscription_config(std::string_view name, std::string_view text) {
  const ConfigKey* const key = find_config_key(subscription_config_table(), name);
  if (key == nullptr) {
    return Error{Errc::invalid_argument,
                 "unknown configuration " + std::string(name) + "; a subscription has interval.ms, match and metrics"};
  }
  if (text.size() > kSubscriptionTextBytesMax) {
    return Error{Errc::invalid_config,
                 std::string(name) + " can have at most " + std::to_string(kSubscriptionTextBytesMax) + " bytes"};
  }
  // Kafka reports a malformed value and a value out of range with different errors, so the first check has no range.
  TRY(normalize_config({.name = key->name, .type = key->type}, text));
  Result<std::string> in_range = normalize_config(*key, text);
  if (!in_range) return Error{Errc::invalid_argument, in_range.error().context};
  return in_range;
}

std::vector<EffectiveConfig> describe_subscription_config(const ConfigValues& values) {
  std::vector<EffectiveConfig> described;
  for (const ConfigKey& key : subscription_config_table()) {
    EffectiveConfig config{
        .name = std::string(key.name), .value = std::string(key.fallback), .type = key.type, .doc = key.doc};
    if (const auto set = values.find(key.name); set != values.end()) {
      config.value = set->second;
      config.source = ConfigSource::client_metrics;
      config.synonyms.push_back({config.name, config.value, config.source});
    }
    described.push_back(std::move(config));
  }
  return described;
}

}  // namespace millrace::metadata
