#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operator/connect/kafka/facts.h"

// The names in Kafka that a connector's configuration reveals. Pure.
namespace millrace::kafka_connect {

inline constexpr const char* kSinkGroupProperty = "consumer.override.group.id";

// The names are as the user wrote them, so they may be invalid or have placeholders. "": there is none.
struct ConnectorNames {
  // Of a sink:
  std::vector<std::string> inputs;
  std::string input_pattern;
  std::string dead_letter_topic;
  // Of a source. Its output is known only for common plugins, and only if no transformation may reroute records.
  std::string output;
  std::string output_prefix;
  std::string offset_topic;
  bool creates_output = false;
};
ConnectorNames names_used_by(const ConnectorUse& connector);

// Without the surrounding spaces, which Kafka ignores; "" if it is not set.
std::string trimmed_property(const api::Config& config, const std::string& name);
// Only the workers know what such a value stands for.
inline bool is_resolved_by_workers(std::string_view value) { return value.find("${") != std::string_view::npos; }
bool is_valid_topic(std::string_view name);
// Whether the connector sets a property that begins with `prefix` for a client that the workers create for it.
bool overrides_client(const ConnectorUse& connector, std::string_view prefix);

}  // namespace millrace::kafka_connect
