#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "operator/connect/kafka/facts.h"
#include "operator/connect/rest/client.h"

// What workers and connectors may do in their cluster. Pure.
namespace millrace::kafka_connect {

// Each entry reads like "Read, Write on topic orders". There are none if the ACLs are unknown or not enforced.
std::vector<std::string> missing_acls_of_workers(const Group& group, const KafkaFacts& facts);
// `traces` are those of its failed tasks, which can name topics that the configuration does not. Such a name
// may come from a Secret, so redact the traces or the result.
std::vector<std::string> missing_acls_of(const ConnectorUse& connector, const std::vector<std::string>& traces,
                                         const Group& group, const KafkaFacts& facts);
// Some of the topics to which its tasks were denied access, for ConnectorUse::denied_topics.
std::vector<std::string> topics_denied_to(const Connector& connector);

// Why the cluster's spec.namespacePrefixes forbids the connector, and the remedy; "" if it does not.
std::string why_connector_is_refused(const ConnectorUse& connector, const Group& group);

// How the operator knows that a sink has a consumer group.
enum class GroupClaim : uint8_t {
  recorded,  // in the status of its KafkaConnector, which the cluster allowed at that time
  reported,  // by its workers, whose answers their namespace controls
};
// Whether a sink in this namespace keeps the consumer group from the sinks of other namespaces.
bool holds_consumer_group(const api::KafkaCluster& cluster, const std::string& name_space,
                          const std::string& consumer_group, GroupClaim claim);

}  // namespace millrace::kafka_connect
