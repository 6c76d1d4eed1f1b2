#pragma once

#include <array>
#include <string_view>

#include "broker/base/config_table.h"
#include "broker/metadata/config/topic_config.h"

// The configuration of the schema registry, and of the topics that validate schema IDs.
namespace millrace::metadata {

inline constexpr std::string_view kSchemasTopic = "_schemas";
inline constexpr int32_t kSchemasBatchBytes = 16 << 20;  // of one change, such as the removal of a subject

inline constexpr ConfigKey kSchemasListener{
    .name = "millrace.schemas.listener",
    .fallback = "",
    .doc =
        "Address of the schema registry, as HOST:PORT. Clients expect port 8081. If it is empty, the registry is "
        "off. Set it on all brokers, and stop any other registry that uses the topic _schemas first."};
inline constexpr ConfigKey kSchemasSecurityListener{
    .name = "millrace.schemas.security.listener",
    .fallback = "",
    .doc =
        "Name of the listener whose TLS settings and logins the schema registry uses. By default it is the first "
        "listener with SASL, or else the first with TLS. A PLAINTEXT listener makes all clients anonymous."};
inline constexpr ConfigKey kSchemasBytesMax{
    .name = "millrace.schemas.max.bytes",
    .type = ConfigType::int64,
    .fallback = "268435456",
    .min = 0,
    .doc =
        "Memory in bytes that the stored schemas may take on each broker. Above it, the registry refuses new schemas."};
inline constexpr std::array kSchemasConfig{kSchemasListener, kSchemasSecurityListener, kSchemasBytesMax};

inline bool has_schema_registry(const BrokerConfigView& broker) {
  return broker.static_values != nullptr && !config_string(*broker.static_values, kSchemasListener).empty();
}
// While the registry is off, `_schemas` is a topic like any other.
inline bool is_registry_topic(std::string_view topic, const BrokerConfigView& broker) {
  return topic == kSchemasTopic && has_schema_registry(broker);
}

// The names of the topic configurations for keys or for values.
struct ValidationKeys {
  std::string_view side, enable, strategy;

  bool is_on_in(const ConfigValues& topic) const {
    const auto found = topic.find(enable);
    return found != topic.end() && found->second == "true";
  }
};
inline constexpr std::array kValidationKeys{
    ValidationKeys{"key", "confluent.key.schema.validation", "confluent.key.subject.name.strategy"},
    ValidationKeys{"value", "confluent.value.schema.validation", "confluent.value.subject.name.strategy"}};

inline bool validates_schemas(const ConfigValues& topic) {
  return kValidationKeys[0].is_on_in(topic) || kValidationKeys[1].is_on_in(topic);
}

}  // namespace millrace::metadata
