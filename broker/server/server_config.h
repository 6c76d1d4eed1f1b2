#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <span>
#include <string>

#include "broker/base/config_table.h"

namespace millrace::server {

inline constexpr ConfigKey kConnectionsMax{
    .name = "max.connections",
    .type = ConfigType::int32,
    .fallback = "2147483647",
    .min = 0,
    .max = INT32_MAX,
    .dynamic = true,
    .doc =
        "Maximum number of open client connections, over all listeners. The broker closes further connections at once, "
        "so that their clients can retry; Apache Kafka lets them wait. Without a value, the limit is the number of "
        "open files that the process may have, less those that the logs need."};
inline constexpr ConfigKey kConnectionsPerIpMax{.name = "max.connections.per.ip",
                                                .type = ConfigType::int32,
                                                .fallback = "2147483647",
                                                .min = 0,
                                                .max = INT32_MAX,
                                                .dynamic = true,
                                                .doc =
                                                    "Maximum number of open client connections from one IP address. "
                                                    "The broker closes further connections at once."};
inline constexpr ConfigKey kConnectionsPerIpOverrides{
    .name = "max.connections.per.ip.overrides",
    .type = ConfigType::string,
    .fallback = "",
    .dynamic = true,
    .doc =
        "Limits that replace max.connections.per.ip for single IP addresses, such as 10.0.0.1:200,[::1]:50. Apache "
        "Kafka also accepts host names."};
inline constexpr ConfigKey kConnectionRateMax{
    .name = "max.connection.creation.rate",
    .type = ConfigType::int32,
    .fallback = "2147483647",
    .min = 0,
    .max = INT32_MAX,
    .dynamic = true,
    .doc =
        "Maximum number of new client connections per second, over all listeners. Further connections wait. The broker "
        "closes those that would wait longer than 5 seconds. 0 acts like 1."};
inline constexpr ConfigKey kNetworkThreads{
    .name = "num.network.threads",
    .type = ConfigType::int32,
    .fallback = "0",
    .min = 0,
    .max = 256,
    .dynamic = true,
    .doc =
        "Number of threads that serve client connections. Each thread handles its connections from the socket to the "
        "log. 0 means one thread for each CPU that the broker may use, which is its container's CPU limit rounded up "
        "if it has one. Apache Kafka's default is 3. A change at run time applies to new connections, and cannot "
        "exceed the number in the broker's static configuration."};

inline constexpr ConfigKey kReplicaSelector{
    .name = "replica.selector.class",
    .type = ConfigType::string,
    .fallback = "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    .valid = "org.apache.kafka.common.replica.LeaderSelector,org.apache.kafka.common.replica.RackAwareReplicaSelector",
    .nullable = true,
    .doc =
        "Replica from which consumers read. With RackAwareReplicaSelector, consumers that set client.rack read from an "
        "in-sync replica in their rack, if the rack has one (KIP-392). With LeaderSelector, or if the property is "
        "empty, consumers read from the leader, and the broker's assignors ignore racks."};
bool has_rack_aware_selector(const ConfigValues& values);

// Configuration keys of a broker for network and requests. Only dynamic keys can change while it runs.
inline constexpr std::array kServerConfig{
    ConfigKey{
        .name = "socket.request.max.bytes",
        .type = ConfigType::int32,
        .fallback = "104857600",
        .min = 1,
        .max = INT32_MAX,
        .doc = "Maximum size of a request, in bytes. The broker closes a connection that sends a larger request."},
    ConfigKey{.name = "queued.max.request.bytes",
              .type = ConfigType::int64,
              .fallback = "268435456",
              .min = 1 << 20,
              .doc = "Maximum memory, in bytes, for requests in progress and for responses that clients have not read "
                     "yet, over all connections. The broker reads no further requests while the memory is used up. "
                     "Apache Kafka's default is -1, which means no limit."},
    ConfigKey{.name = "connections.max.idle.ms",
              .type = ConfigType::int64,
              .fallback = "600000",
              .min = 1,
              .doc = "Time in milliseconds after which the broker closes a connection that sends nothing."},
    kConnectionsMax,
    kConnectionsPerIpMax,
    kConnectionsPerIpOverrides,
    kConnectionRateMax,
    ConfigKey{.name = "quota.window.num",
              .type = ConfigType::int32,
              .fallback = "11",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Size of the bursts that quotas allow. An idle client saves its quota of this number of windows, "
                     "less one."},
    ConfigKey{.name = "quota.window.size.seconds",
              .type = ConfigType::int32,
              .fallback = "1",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Length of a window of quota.window.num, in seconds. It is also the longest pause for "
                     "request_percentage and connection_creation_rate."},
    ConfigKey{.name = "controller.quota.window.num",
              .type = ConfigType::int32,
              .fallback = "11",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Size of the bursts that controller_mutation_rate allows. An idle client saves its quota of this "
                     "number of windows."},
    ConfigKey{.name = "controller.quota.window.size.seconds",
              .type = ConfigType::int32,
              .fallback = "1",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Length of a window of controller.quota.window.num, in seconds."},
    kNetworkThreads,
    ConfigKey{
        .name = "fetch.max.bytes",
        .type = ConfigType::int32,
        .fallback = "57671680",
        .min = 1024,
        .max = INT32_MAX,
        .doc =
            "Maximum size of the records in one Fetch response, in bytes. It also limits clients that ask for more."},
    ConfigKey{.name = "max.incremental.fetch.session.cache.slots",
              .type = ConfigType::int32,
              .fallback = "1000",
              .min = 0,
              .max = INT32_MAX,
              .doc = "Maximum number of incremental fetch sessions that the broker keeps."},
    kReplicaSelector,
};

// Numbers of connections, by IP address.
using AddressLimits = std::map<std::string, int32_t, std::less<>>;

struct QuotaWindow {
  int32_t samples = 11;
  int32_t sample_seconds = 1;
  // Kafka averages a rate over the complete samples, which allows a burst of this length.
  double burst_seconds() const { return static_cast<double>(samples > 1 ? samples - 1 : 1) * sample_seconds; }
};

// The values of these keys as typed fields.
struct ServerConfig {
  int32_t request_bytes_max = 104'857'600;
  int64_t queued_bytes_max = 268'435'456;
  std::chrono::milliseconds idle_max{600'000};
  int32_t connections_max = INT32_MAX;
  int32_t connections_by_files = INT32_MAX;  // applies while connections_max is not set
  int32_t connections_per_ip_max = INT32_MAX;
  AddressLimits connections_by_address{};  // from() leaves it empty; app/node/client_limits.h parses it
  int32_t connection_rate_max = INT32_MAX;
  QuotaWindow quota_window{}, mutation_window{};
  int32_t reactors = 0;
  int32_t fetch_bytes_max = 57'671'680;
  int32_t fetch_sessions_max = 1000;
  bool selects_by_rack = true;  // replica.selector.class

  // `values` must be normalized against kServerConfig. Missing ones take their defaults.
  static ServerConfig from(const ConfigValues& values);
};

}  // namespace millrace::server
