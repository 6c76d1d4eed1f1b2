#pragma once

#include "broker/metadata/commands/commands.h"
#include "broker/metadata/config/schemas_config.h"

// The controller's rules for the schema registry's topic, and for topics that validate schema IDs.
namespace millrace::metadata {

// Adds the registry's defaults to any request that creates `_schemas`, and refuses more than one partition.
Result<NewTopic> shape_registry_topic(NewTopic topic, int32_t replication_factor);

// Checks a change of any topic's configuration. Error: invalid_config.
Status check_schema_config(std::string_view topic, const ConfigValues& before, const ConfigValues& after,
                           const BrokerConfigView& controller);

}  // namespace millrace::metadata
