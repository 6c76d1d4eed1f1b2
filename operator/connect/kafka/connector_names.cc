#include "operator/connect/kafka/connector_names.h"

#include "broker/base/strings.h"
#include "broker/metadata/image/topic_name.h"

namespace millrace::kafka_connect {
namespace {

std::vector<std::string> list_property(const api::Config& config, const std::string& name) {
  const std::string value = trimmed_property(config, name);
  std::vector<std::string> items;
  for (const std::string_view item : split(value, ',')) {
    if (!trim(item).empty()) items.emplace_back(trim(item));
  }
  return items;
}

bool may_reroute(const api::Config& config) {
  for (const std::string& alias : list_property(config, "transforms")) {
    const std::string type = trimmed_property(config, "transforms." + alias + ".type");
    if (!type.starts_with("org.apache.kafka.connect.transforms.") || type.ends_with("Router")) return true;
  }
  return config.contains("topic.naming.strategy") || config.contains("topic.mapper");  // of Debezium and MongoDB
}

}  // namespace

std::string trimmed_property(const api::Config& config, const std::string& name) {
  const auto found = config.find(name);
  return found == config.end() ? std::string() : std::string(trim(found->second));
}

bool is_valid_topic(std::string_view name) { return static_cast<bool>(metadata::check_topic_name(name)); }

bool overrides_client(const ConnectorUse& connector, std::string_view prefix) {
  for (const char* const client : {"producer.override.", "consumer.override.", "admin.override."}) {
    const std::string name = std::string(client).append(prefix);
    const auto next = connector.config.lower_bound(name);
    if (next != connector.config.end() && next->first.starts_with(name)) return true;
  }
  return false;
}

std::string consumer_group_of(const ConnectorUse& sink) {
  const std::string own = trimmed_property(sink.config, kSinkGroupProperty);
  return own.empty() ? "connect-" + sink.name : own;
}

ConnectorNames names_used_by(const ConnectorUse& connector) {
  const api::Config& config = connector.config;
  ConnectorNames names;
  if (connector.is_sink) {
    names.inputs = list_property(config, "topics");
    names.input_pattern = trimmed_property(config, "topics.regex");
    names.dead_letter_topic = trimmed_property(config, "errors.deadletterqueue.topic.name");
    return names;
  }
  names.offset_topic = trimmed_property(config, "offsets.storage.topic");
  names.creates_output = config.contains("topic.creation.default.partitions");
  if (may_reroute(config)) return names;
  // For other plugins, `topic` can be a topic of the external system.
  const std::string plugin = trimmed_property(config, "connector.class");
  names.output =
      trimmed_property(config, plugin.find("FileStreamSource") != std::string::npos ? "topic" : "kafka.topic");
  names.output_prefix = trimmed_property(config, "topic.prefix");
  if (!names.output_prefix.empty()) {
    names.output.clear();  // The plugin may join the two.
    if (plugin.starts_with("io.debezium.") && !config.contains("topic.delimiter")) names.output_prefix += '.';
  }
  return names;
}

}  // namespace millrace::kafka_connect
