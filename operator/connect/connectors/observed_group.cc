#include "operator/connect/connectors/observed_group.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/api/typed.h"

namespace millrace::kafka_connect {

const Connector* ObservedGroup::find(const std::string& connector) const {
  const auto found = connectors.find(connector);
  return found == connectors.end() ? nullptr : &found->second;
}

const api::ConnectorPlugin* ObservedGroup::plugin_of(const std::string& class_name) const {
  for (const api::ConnectorPlugin& plugin : plugins) {
    const std::string simple = plugin.class_name.substr(plugin.class_name.find_last_of(".$") + 1);
    if (plugin.class_name == class_name || simple == class_name || simple == class_name + "Connector") return &plugin;
  }
  return nullptr;
}

Declared Declared::from(const kube::Object& object) {
  Declared declared;
  Result<api::KafkaConnector> read = api::KafkaConnector::from(object);
  if (!read) {
    // A mistake in the configuration must not keep users from stopping or deleting the connector.
    declared.invalid = read.error().context;
    kube::Json rest = object.json();
    if (object.has({"spec", "config"})) rest["spec"].erase("config");
    read = api::KafkaConnector::from(kube::Object(std::move(rest)));
  }
  if (read) {
    declared.resource = *std::move(read);
  } else {
    declared.resource = api::read_identity<api::KafkaConnector>(object);
    declared.resource.deletion_policy = "Retain";
  }
  declared.resource.object = object;
  return declared;
}

ConnectorUse Declared::use(const ObservedGroup& observed) const {
  const api::ConnectorPlugin* const plugin = observed.plugin_of(resource.class_name);
  return {.name = resource.connector,
          .is_sink = plugin != nullptr && plugin->type == "sink",
          .config = resource.whole_config(),
          .deletes_offsets = resource.deletion_policy == "DeleteWithOffsets"};
}

void discard_outdated_states(const Group& group, const KafkaFacts& kafka, Connectors& connectors) {
  for (auto& [name, connector] : connectors) {
    for (Instance& task : connector.tasks) {
      const auto worker = std::ranges::find(group.workers, task.worker_id, &Worker::id);
      const auto written = kafka.task_times.find(name + "-" + std::to_string(task.id));
      if (worker == group.workers.end() || written == kafka.task_times.end() || task.state == "UNASSIGNED") continue;
      if (written->second < worker->started_ms) task = {task.id, "UNKNOWN", task.worker_id};
    }
  }
}

}  // namespace millrace::kafka_connect
