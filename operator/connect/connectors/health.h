#pragma once

#include "operator/connect/connectors/observed_group.h"

// Turns what the workers report about a connector into its status. Pure.
namespace millrace::kafka_connect {

// A worker keeps its ID when it restarts. This makes the states UNKNOWN that its previous process has written.
void discard_outdated_states(const Group& group, const KafkaFacts& kafka, Connectors& connectors);
// Sets the states, the tasks, the errors, the lag and the topics. Without an answer of the workers, the states are
// UNKNOWN.
void describe_connector(const std::string& name, const ObservedGroup& observed, const Redactor& redactor,
                        api::KafkaConnectorStatus& status);
// The condition Ready of a connector that has the configuration of its spec. `state` is that of the spec.
plan::Condition health_of(const api::KafkaConnectorStatus& status, const std::string& state);

}  // namespace millrace::kafka_connect
