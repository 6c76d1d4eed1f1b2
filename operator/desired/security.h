#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"
#include "operator/kube/object.h"

// How the pods of a secure cluster differ from others. docs/internals/operator.md has the rules.
namespace millrace::desired {

// The values of millrace.rpc.tls.mode. Brokers whose stages are neighbours can call each other.
enum class BrokerTls : uint8_t { disabled, allow, prefer, require };
// On pods and their template: the stage. It is missing for `disabled`.
inline constexpr std::string_view kBrokerTls = "millrace.dev/broker-tls";
std::string to_string(BrokerTls stage);  // "" for `disabled`
BrokerTls broker_tls_of(std::string_view annotation);
inline BrokerTls broker_tls_of(const api::KafkaCluster& followed) {
  return broker_tls_of(followed.object.annotation(kBrokerTls));
}

// Whether a listener has TLS or authentication, or the cluster has authorization.
bool is_secure(const api::KafkaCluster& cluster);

// The listener of a secure cluster that admits only the operator. No listener of users can have a hyphen in its name.
inline constexpr std::string_view kOperatorListener = "millrace-op";
inline constexpr uint16_t kOperatorPort = 9090;
bool has_operator_listener(const kube::Object& pod);

std::string security_protocol(const api::ListenerSpec& listener);  // such as SASL_SSL
// The audience that tokens of service accounts must have.
inline std::string token_audience(const api::KafkaCluster& cluster) {
  return cluster.name + "." + cluster.name_space + ".millrace.dev";
}

// Whether the property could lock the operator out, or would seem to protect listeners that it does not.
bool is_reserved_for_security(std::string_view name);

// Adds arguments and volumes to a pod template, unless the stage of `followed` is `disabled`.
void add_security(const api::KafkaCluster& followed, kube::Json& pod);

// A command or arguments in spec.template replace those of the operator. Returns a setting for security that they lack,
// or "".
std::string dropped_security_setting(const api::KafkaCluster& cluster);

}  // namespace millrace::desired
