#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "operator/connect/workers/blueprint.h"

// The configuration files of a worker. Pure.
namespace millrace::kafka_connect {

// The providers that the properties name. Clients that are created from those properties must be allowed to load them.
inline constexpr const char* kDirectoryProvider = "org.apache.kafka.common.config.provider.DirectoryConfigProvider";
inline constexpr const char* kVariableProvider = "org.apache.kafka.common.config.provider.EnvVarConfigProvider";

// The condition Ready if the operator rejects a property, a logger, the template or the image.
std::optional<plan::Condition> fault_of_config(const api::KafkaConnect& connect);
// Whether this version of Apache Kafka is known to lack the allowlist for the client properties of connectors.
bool is_too_old_for_workers(std::string_view version);

std::string exactly_once_of(const api::KafkaConnect& connect);  // disabled, preparing or enabled
std::chrono::milliseconds rebalance_delay_of(const api::KafkaConnect& connect);

// It contains the credentials.
std::string worker_properties(const Blueprint& blueprint);
std::string worker_log4j2(const Blueprint& blueprint);

}  // namespace millrace::kafka_connect
