#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/metadata/config/topic_config.h"

// Subscriptions to the metrics of clients (KIP-714). A subscription is a configuration resource, and exists as long as
// it has a value. telemetry/ interprets the values.
namespace millrace::metadata {

inline constexpr size_t kMetricSubscriptionsMax = 100;     // in a cluster
inline constexpr size_t kSubscriptionTextBytesMax = 4096;  // of the name, and of each value

// The configurations of a subscription.
extern const ConfigKey kSubscriptionInterval;
extern const ConfigKey kSubscriptionMatch;
extern const ConfigKey kSubscriptionMetrics;
std::span<const ConfigKey> subscription_config_table();

// The properties of brokers.
extern const ConfigKey kTelemetryMaxBytes;
extern const ConfigKey kClientSeriesMax;
std::span<const ConfigKey> client_metrics_properties();

// Returns the value in canonical form. Like Kafka, fails with invalid_argument for an unknown key or an interval out of
// range, and otherwise with invalid_config. telemetry::Selectors checks the items of kSubscriptionMatch.
Result<std::string> normalize_subscription_config(std::string_view name, std::string_view text);
std::vector<EffectiveConfig> describe_subscription_config(const ConfigValues& values);

}  // namespace millrace::metadata
