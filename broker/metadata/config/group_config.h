#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/cluster_image.h"

// The configurations of single groups (KIP-848). A configuration exists independently of its group.
namespace millrace::metadata {

inline constexpr size_t kConfiguredGroupsMax = 10'000;    // in a cluster
inline constexpr size_t kGroupConfigTextBytesMax = 1024;  // of the id of such a group, and of each value

// The values that are set on a consumer group. The controller has checked them against its own group.consumer.min.*
// and group.consumer.max.*. A broker's limits may differ or may have changed since.
struct ConsumerGroupOverrides {
  std::optional<int32_t> session_timeout_ms{};
  std::optional<int32_t> heartbeat_interval_ms{};
  std::optional<int32_t> assignment_interval_ms{};
  friend bool operator==(const ConsumerGroupOverrides&, const ConsumerGroupOverrides&) = default;
};
ConsumerGroupOverrides consumer_group_overrides(const ClusterImage& image, std::string_view group);

// Return the effective value of a key of group_config_table(): the group's own, else that of the broker's synonym, else
// the default. As a number, a group's own value is clamped to this broker's limits.
std::string group_config_text(const ClusterImage& image, std::string_view group, std::string_view name,
                              const BrokerConfigView& broker);
int64_t group_config_int(const ClusterImage& image, std::string_view group, std::string_view name,
                         const BrokerConfigView& broker);
double group_config_double(const ClusterImage& image, std::string_view group, std::string_view name,
                           const BrokerConfigView& broker);

// Parses a duration of ISO 8601 in days, hours, minutes and seconds: PnDTnHnMn.nS. The result saturates.
std::optional<int64_t> parse_duration_ms(std::string_view iso8601);

struct GroupConfigKey {
  // A broker property that limits the values, and its default. Without a name there is no such limit.
  struct Bound {
    std::string_view name{};
    std::string_view fallback{};
  };
  ConfigKey key;
  std::string_view synonym{};  // the broker property that gives the default, if any
  Bound min{};
  Bound max{};
  std::string_view idle{};   // the reason why the key has no effect; empty: it has one
  bool is_internal = false;  // described only if it is set
  int16_t level = 0;         // of millrace.version, if the key needs a higher one than group configurations do
};

// All group configurations of Kafka and of Millrace, sorted by name.
std::span<const GroupConfigKey> group_config_table();
const GroupConfigKey* find_group_config(std::string_view name);

// Returns the value in canonical form. Fails with invalid_config if the key is unknown, or if the value is not valid
// or is outside the broker's limits.
Result<std::string> normalize_group_config(const ClusterImage& image, std::string_view name, std::string_view text,
                                           const BrokerConfigView& broker);
// Fails with invalid_config if values contradict each other, for example if sessions would end between two heartbeats.
Status check_group_config(const ClusterImage& image, const ConfigValues& overrides, const BrokerConfigView& broker);

// Returns the effective values with their sources and synonyms, in the order of the table.
std::vector<EffectiveConfig> describe_group_config(const ClusterImage& image, const ConfigValues& overrides,
                                                   const BrokerConfigView& broker);

}  // namespace millrace::metadata
