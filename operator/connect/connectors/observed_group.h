#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operator/api/kafka_connector.h"
#include "operator/connect/connectors/change.h"
#include "operator/connect/kafka/facts.h"
#include "operator/connect/rest/redactor.h"

// What the decision about a KafkaConnector depends on.
namespace millrace::kafka_connect {

// The same for all connectors of a group.
struct ObservedGroup {
  Group group;
  std::optional<plan::Condition> outage;  // why `connectors` and `plugins` are unknown
  bool is_too_large = false;  // That is the cause of the outage, and stopping or deleting a connector may end it.
  Connectors connectors;
  std::vector<api::ConnectorPlugin> plugins;  // that all ready workers have
  Secrets secrets;
  std::set<std::string> awaited_secrets;  // with whose present values some ready worker has not started
  KafkaFacts kafka;
  bool is_rolling = false;
  bool has_several_autoscalers = false;  // of the KafkaConnect and its KafkaConnectors together
  bool is_local = false;
  TimePoint now;  // before the workers were asked
  Timestamp now_ms = 0;

  const Connector* find(const std::string& connector) const;
  // Kafka Connect also accepts a class without its package, and without the ending Connector.
  const api::ConnectorPlugin* plugin_of(const std::string& class_name) const;
};

struct Declared {
  api::KafkaConnector resource;
  std::string invalid;  // why the spec is invalid; "" if it is not. The resource then has no configuration
  std::optional<plan::Condition> name_conflict;        // another resource has the connector
  std::optional<plan::Condition> group_conflict;       // another sink has its consumer group
  std::optional<kube::ObjectKey> shares_offsets_with;  // read before its offsets are deleted
  bool is_abandoned = false;                           // its KafkaConnect or its namespace is going or gone

  static Declared from(const kube::Object& object);
  ConnectorUse use(const ObservedGroup& observed) const;
};

// A worker keeps its ID when it restarts. This makes the states UNKNOWN that its previous process has written.
void discard_outdated_states(const Group& group, const KafkaFacts& kafka, Connectors& connectors);

}  // namespace millrace::kafka_connect
