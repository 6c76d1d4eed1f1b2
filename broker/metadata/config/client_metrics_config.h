#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/metadata/config/topic_config.h"

// Client metrics subscriptions (KIP-714). A subscription is a configuration resource that exists while at least one of
// its configurations is set. broker/telemetry/ interprets the values.
namespace millrace::metadata {

inline constexpr size_t kMetricSubscriptionsMax = 100;     // in a cluster
inline constexpr size_t kSubscriptionTextBytesMax = 4096;  // of the name, and of each value

// The configurations of a subscription.
extern const ConfigKey kSubscriptionInterval;
extern const ConfigKey kSubscriptionMatch;
extern const ConfigKey kSubscriptionMetrics;
std::span<const ConfigKey> subscription_config_table();

// The broker properties that limit client metrics.
extern const ConfigKey kTelemetryMaxBytes;
extern const ConfigKey kClientSeriesMax;
std::span<const ConfigKey> client_metrics_properties();

// Returns the value in canonical form. As in Kafka, an unknown key or an interval out of range is invalid_argument, and
// any other bad value is invalid_config. The selectors in `match` are checked separately, by telemetry::Selectors.
Result<std::string> normalize_subscription_config(std::string_view name, std::string_view text);
std::vector<EffectiveConfig> describe_subscription_config(const ConfigValues& values);

}  // namespace millrace::metadata
