#include "broker/properties/properties.h"

#include <algorithm>
#include <array>
#include <vector>

#include "broker/groups/coordinator_config.h"
#include "broker/metadata/config/client_metrics_config.h"
#include "broker/metadata/config/connection_overrides.h"
#include "broker/metadata/config/group_properties.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/rack_networks.h"
#include "broker/metadata/config/recovery_config.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/config/tiering_config.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/objects/objects_config.h"
#include "broker/properties/kafka_properties.h"
#include "broker/properties/process_config.h"
#include "broker/replication/replication_config.h"
#include "broker/security/security_config.h"
#include "broker/server/server_config.h"
#include "broker/storage/storage_config.h"
#include "broker/transactions/transaction_config.h"

namespace millrace::properties {
namespace {

std::string unknown(std::string_view name) {
  constexpr size_t kWordBytesMax = 20;
  if (name.size() > kWordBytesMax && name.find_first_of("._") == std::string_view::npos) {
    return "this is no name of a property; it is not shown, because it may be a part of a key or password";
  }
  if (const metadata::TopicConfigKey* of_topic = metadata::find_topic_config(name)) {
    const std::string_view synonym = of_topic->synonyms.front().name;
    return "unknown property " + std::string(name) + "; it is a configuration of topics" +
           (synonym.empty() ? "" : ", and the brokers' default for it is " + std::string(synonym));
  }
  const std::string_view nearest = nearest_config_name(all_keys(), name);
  std::string words = "unknown property " + std::string(name);
  if (!nearest.empty()) words.append("; did you mean ").append(nearest).append("?");
  return words;
}

// Leaves a prefix in place if the property cannot have one.
std::string_view key_name(std::string_view name) {
  const std::string_view general = security::general_name(name);
  return security::may_differ_by_listener(general) ? general : newer_name(name);
}

// Earlier releases started with any value of these properties, so an invalid one must not stop an upgraded broker.
bool was_ignored(std::string_view name) {
  return name == metadata::kTelemetryMaxBytes.name ||
         (is_kafka_only_property(name) && find_config_key(metadata::group_properties(), name) != nullptr);
}

}  // namespace

std::span<const KeyGroup> key_groups() {
  static const std::array groups{KeyGroup{"Identity, listeners and shutdown", kProcessConfig},
                                 KeyGroup{"Connections and requests", server::kServerConfig},
                                 KeyGroup{"Security", security::security_config()},
                                 KeyGroup{"Topics, leadership and heartbeats", metadata::metadata_config()},
                                 KeyGroup{"Storage", storage::kStorageConfig},
                                 KeyGroup{"Object storage", objects::kObjectsConfig},
                                 KeyGroup{"Tiered storage", metadata::kTieringConfig},
                                 KeyGroup{"Backup, restore and undelete", metadata::kRecoveryConfig},
                                 KeyGroup{"Replication and log maintenance", replication::kReplicationConfig},
                                 KeyGroup{"Consumer groups", coordinator::kCoordinatorConfig},
                                 KeyGroup{"Share groups and streams groups", metadata::group_properties()},
                                 KeyGroup{"Transactions", transactions::kTransactionConfig},
                                 KeyGroup{"Schema registry", metadata::kSchemasConfig},
                                 KeyGroup{"Client metrics", metadata::client_metrics_properties()}};
  return groups;
}

std::span<const ConfigKey> all_keys() {
  static const std::vector<ConfigKey> keys = [] {
    std::vector<ConfigKey> all;
    for (const KeyGroup& group : key_groups()) all.insert(all.end(), group.keys.begin(), group.keys.end());
    std::sort(all.begin(), all.end(), [](const ConfigKey& a, const ConfigKey& b) { return a.name < b.name; });
    return all;
  }();
  return keys;
}

std::string_view newer_name(std::string_view name) {
  if (name == "broker.id") return kNodeId.name;
  if (name == "log.dir") return kLogDirs.name;
  return name;
}

bool is_known(std::string_view name) { return find_config_key(all_keys(), key_name(name)) != nullptr; }

Result<Checked> check(std::string_view name, std::string_view value) {
  if (const ConfigKey* const key = find_config_key(all_keys(), key_name(name)); key != nullptr) {
    Result<std::string> normalized = normalize_config(*key, value);
    if (!normalized && was_ignored(name))
      return Checked{.value = std::string(value), .problem = normalized.error().context};
    TRY_ASSIGN(std::string canonical, std::move(normalized));
    if (name == metadata::kConnectionOverridesName) TRY(metadata::parse_connection_overrides(canonical));
    if (metadata::is_rack_networks_property(name)) TRY(metadata::parse_rack_networks(name, canonical));
    return Checked{key, std::move(canonical), std::string(newer_name(name))};
  }
  if (const std::string_view why = unmet_demand(key_name(name), value); !why.empty()) {
    return Error{Errc::invalid_config,
                 std::string(name) + ": " + std::string(why) + "; remove the property to start the broker"};
  }
  if (is_kafka_only_property(key_name(name)) || is_former_property(name)) return Checked{nullptr, std::string(value)};
  return Error{Errc::invalid_config, unknown(name)};
}

}  // namespace millrace::properties
