#include "broker/app/config/kafka_environment.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>

#include "broker/base/strings.h"
#include "broker/properties/kafka_properties.h"
#include "broker/properties/process_config.h"
#include "broker/properties/properties.h"

namespace millrace::app {
namespace {

constexpr std::string_view kPrefix = "KAFKA_";

// Properties that start scripts and plug-ins read, and the broker does not. Some resemble properties of the broker.
constexpr auto kOfOthers =
    std::to_array<std::string_view>({"classpath", "confluent.", "debug", "gc.log.opts", "heap.opts", "home", "jmx.",
                                     "jvm.performance.opts", "log4j.", "opts", "rest.", "tools.log4j.", "version"});

// "_" is a dot, "__" an underscore and "___" a hyphen.
std::string property_of(std::string_view variable) {
  variable.remove_prefix(kPrefix.size());
  std::string name;
  for (size_t i = 0; i < variable.size(); ++i) {
    if (variable[i] != '_') {
      name += to_lower(variable[i]);
    } else if (variable.substr(i).starts_with("___")) {
      name += '-';
      i += 2;
    } else if (variable.substr(i).starts_with("__")) {
      name += '_';
      i += 1;
    } else {
      name += '.';
    }
  }
  return name;
}

// Kubernetes sets such variables for each Service, and Docker for each linked container.
bool describes_a_service(std::string_view name, std::string_view value) {
  constexpr std::string_view kPort = "_PORT_";
  const size_t port = name.find(kPort);
  const std::string_view after = port == std::string_view::npos ? std::string_view() : name.substr(port + kPort.size());
  const bool is_address = value.starts_with("tcp://") || value.starts_with("udp://") || value.starts_with("sctp://");
  return name.ends_with("_SERVICE_HOST") || name.find("_SERVICE_PORT") != std::string_view::npos ||
         (!after.empty() && std::isdigit(static_cast<unsigned char>(after.front())) != 0) ||
         (name.ends_with("PORT") && is_address);
}

bool is_of_others(std::string_view property) {
  return std::any_of(kOfOthers.begin(), kOfOthers.end(),
                     [&](std::string_view other) { return properties::is_named_by(other, property); });
}

// The most similar property, also among those without effect here; "" if none is similar.
std::string_view nearest_property(std::string_view name) {
  static const std::vector<ConfigKey> kNames = [] {
    const auto keys = properties::all_keys();
    std::vector<ConfigKey> names(keys.begin(), keys.end());
    for (const std::string_view kafka : properties::kafka_properties()) names.push_back({.name = kafka});
    return names;
  }();
  return nearest_config_name(kNames, name);
}

// A property that the broker obeys, or refuses for a reason that the user should read.
bool counts(std::string_view property, std::string_view value) {
  return properties::is_known(property) || !properties::unmet_demand(property, value).empty() ||
         property == "process.roles" || property == "inter.broker.listener.name";
}

// Returns the correct name of a variable with a typing mistake.
std::string correct_name(std::string_view property) {
  const std::string_view nearest = nearest_property(property);
  return nearest.empty() ? std::string() : variable_of(nearest);
}

// Three brokers that know each other only through ZooKeeper would become three clusters. The first of them looks like a
// single broker, the others do not.
bool misses_zookeeper(const Variables& variables) {
  const auto value = [&](const char* name) {
    const auto found = variables.find(name);
    return found == variables.end() ? std::string_view() : variable_content(found->second);
  };
  const auto exceeds_1 = [&](const char* name) { return value(name) > "1"; };  // also "10", as text
  return !value("KAFKA_ZOOKEEPER_CONNECT").empty() && value("KAFKA_CONTROLLER_QUORUM_VOTERS").empty() &&
         (exceeds_1("KAFKA_BROKER_ID") || exceeds_1("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR") ||
          exceeds_1("KAFKA_DEFAULT_REPLICATION_FACTOR") || exceeds_1("KAFKA_MIN_INSYNC_REPLICAS"));
}

// These variables are not obeyed, because a separate registry may share the file that has them, and the built-in one
// would take its topic away.
std::string_view registry_remedy(std::string_view variable) {
  if (variable == "SCHEMA_REGISTRY_LISTENERS" || variable == "KARAPACE_PORT")
    return "to turn on the built-in schema registry, set KAFKA_MILLRACE_SCHEMAS_LISTENER=:8081";
  if (variable.ends_with("_COMPATIBILITY_LEVEL") || variable == "KARAPACE_COMPATIBILITY")
    return "set the level with the registry's request PUT /config";
  return {};
}

std::string unknown_variable(const std::string& variable, const std::string& correct) {
  return "unknown variable " + variable + "; did you mean " + correct + "?";
}

}  // namespace

std::string variable_of(std::string_view property) {
  std::string name(kPrefix);
  for (const char c : property) {
    if (c == '.' || c == '_' || c == '-') {
      name += c == '.' ? "_" : c == '_' ? "__" : "___";
    } else {
      name += to_upper(c);
    }
  }
  return name;
}

std::string_view variable_content(std::string_view value) {
  value = trim(value);
  const bool is_quoted =
      value.size() >= 2 && value.front() == value.back() && (value.front() == '"' || value.front() == '\'');
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

KafkaEnvironment read_kafka_environment(const Variables& variables) {
  KafkaEnvironment result;
  std::string ignored;
  for (const auto& [variable, text] : variables) {
    const std::string value(variable_content(text));
    if (value.empty()) continue;
    if (variable == "CLUSTER_ID") {
      result.settings.push_back({std::string(properties::kClusterId.name), value, variable});
      continue;
    }
    if (describes_a_service(variable, value)) continue;
    if (variable.starts_with("SCHEMA_REGISTRY_") || variable.starts_with("KARAPACE_") ||
        variable.starts_with("REDPANDA_")) {
      if (const std::string_view remedy = registry_remedy(variable); !remedy.empty()) {
        result.warnings.push_back(variable + " has no effect; " + std::string(remedy));
      } else {
        ignored += (ignored.empty() ? "" : ", ") + variable;
      }
    }
    if (!variable.starts_with(kPrefix)) continue;
    const std::string property = property_of(variable);
    if (counts(property, value)) {
      result.settings.push_back({property, value, variable});
      continue;
    }
    const bool is_known_to_kafka = properties::is_kafka_only_property(property) ||
                                   properties::is_former_property(property) || is_of_others(property);
    const std::string correct = is_known_to_kafka ? std::string() : correct_name(property);
    if (correct.empty()) {
      ignored += (ignored.empty() ? "" : ", ") + variable;
    } else {
      result.problems.push_back(unknown_variable(variable, correct));
    }
  }
  if (misses_zookeeper(variables)) {
    result.problems.push_back(
        "KAFKA_ZOOKEEPER_CONNECT: brokers do not find each other through ZooKeeper: name them in "
        "KAFKA_CONTROLLER_QUORUM_VOTERS, or remove the variable if there is only one broker");
  }
  if (!ignored.empty()) result.warnings.push_back("ignored variables, which have no effect: " + ignored);
  return result;
}

}  // namespace millrace::app
