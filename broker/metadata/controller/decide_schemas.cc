#include <algorithm>

#include "broker/metadata/controller/schema_decisions.h"

namespace millrace::metadata {

Result<NewTopic> shape_registry_topic(NewTopic topic, int32_t replication_factor) {
  if (topic.partitions > 1 || topic.assignments.size() > 1)
    return Error{Errc::invalid_partitions, "the schema registry needs _schemas with one partition"};
  if (topic.assignments.empty() && topic.partitions == kDefaultCount) topic.partitions = 1;
  if (topic.assignments.empty() && topic.replication_factor == kDefaultCount)
    topic.replication_factor = replication_factor;
  const auto add_default = [&](std::string_view name, std::string value) {
    if (std::none_of(topic.config.begin(), topic.config.end(), [&](const auto& one) { return one.first == name; }))
      topic.config.emplace_back(name, std::move(value));
  };
  add_default(topic_config::kCleanupPolicy, "compact");
  add_default(topic_config::kUncleanElection, "false");
  add_default(topic_config::kSegmentBytes, std::to_string(kSchemasBatchBytes));
  add_default(topic_config::kMaxMessageBytes, std::to_string(kSchemasBatchBytes));
  return topic;
}

Status check_schema_config(std::string_view topic, const ConfigValues& before, const ConfigValues& after,
                           const BrokerConfigView& controller) {
  if (validates_schemas(after) && !validates_schemas(before) && !has_schema_registry(controller)) {
    return Error{
        Errc::invalid_config,
        "the validation of schema IDs needs the schema registry: set millrace.schemas.listener on the brokers, "
        "or spec.schemaRegistry in the KafkaCluster"};
  }
  if (!is_registry_topic(topic, controller)) return ok();
  const auto value_in = [](const ConfigValues& values, std::string_view name) {
    const auto found = values.find(name);
    return found == values.end() ? std::string_view() : found->second;
  };
  const std::string_view policy = value_in(after, topic_config::kCleanupPolicy);
  if (policy != "compact" && (before.empty() || policy != value_in(before, topic_config::kCleanupPolicy)))
    return Error{Errc::invalid_config, "the schema registry needs _schemas with cleanup.policy=compact"};
  if (value_in(after, topic_config::kRemoteStorageEnable) == "true" &&
      value_in(before, topic_config::kRemoteStorageEnable) != "true")
    return Error{Errc::invalid_config, "the schema registry needs _schemas without tiered storage"};
  return ok();
}

}  // namespace millrace::metadata
