#include "broker/server/server_config.h"

#include <algorithm>

#include "broker/base/ensure.h"

namespace millrace::server {
namespace {

const ConfigKey& key(std::string_view name) {
  const ConfigKey* found = find_config_key(kServerConfig, name);
  ENSURE(found != nullptr);
  return *found;
}

// Kafka's users write the largest number for "without limit". Adding that to a time would overflow, so this is the
// maximum.
constexpr int64_t kForEverMs = int64_t{100} * 365 * 24 * 3600 * 1000;

}  // namespace

bool has_rack_aware_selector(const ConfigValues& values) {
  return config_string(values, kReplicaSelector).ends_with(".RackAwareReplicaSelector");
}

ServerConfig ServerConfig::from(const ConfigValues& values) {
  const auto number = [&](std::string_view name) { return config_int(values, key(name)); };
  const auto small = [&](std::string_view name) { return static_cast<int32_t>(number(name)); };
  return {
      .request_bytes_max = small("socket.request.max.bytes"),
      .queued_bytes_max = number("queued.max.request.bytes"),
      .idle_max = std::chrono::milliseconds(std::min(number("connections.max.idle.ms"), kForEverMs)),
      .connections_max = small(kConnectionsMax.name),
      .connections_per_ip_max = small(kConnectionsPerIpMax.name),
      .connection_rate_max = small(kConnectionRateMax.name),
      .quota_window = {small("quota.window.num"), small("quota.window.size.seconds")},
      .mutation_window = {small("controller.quota.window.num"), small("controller.quota.window.size.seconds")},
      .reactors = small(kNetworkThreads.name),
      .fetch_bytes_max = small("fetch.max.bytes"),
      .fetch_sessions_max = small("max.incremental.fetch.session.cache.slots"),
      .selects_by_rack = has_rack_aware_selector(values),
  };
}

}  // namespace millrace::server
