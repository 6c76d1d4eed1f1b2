#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/app/config/config_file.h"

namespace millrace::app {

// Environment variables by name.
using Variables = std::map<std::string, std::string>;

// The configuration that environment variables of Apache Kafka's container image ask for.
struct KafkaEnvironment {
  std::vector<Setting> settings;      // the source is the variable's name
  std::vector<std::string> warnings;  // variables without effect
  std::vector<std::string> problems;  // names that look like typing mistakes
};

// Reads variables as that image does: KAFKA_LOG_RETENTION_MS is the property log.retention.ms, "__" stands for an
// underscore, and "___" for a hyphen. CLUSTER_ID is the cluster's id. Ignores empty variables, and those that
// Kubernetes sets in the pods of a namespace with a Service named kafka.
KafkaEnvironment read_kafka_environment(const Variables& variables);

std::string variable_of(std::string_view property);
// Removes blanks, the carriage return of a file from Windows, and quotes. `docker run --env-file` passes all of them.
std::string_view variable_content(std::string_view value);

}  // namespace millrace::app
