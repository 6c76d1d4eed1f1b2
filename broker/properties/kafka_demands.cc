#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/config_table.h"
#include "broker/properties/kafka_properties.h"

namespace millrace::properties {
namespace {

constexpr std::string_view kNoClasses = "the broker loads no Java classes";
constexpr std::string_view kNoPolicies = "policies are not supported, so the broker accepts every request of this kind";
constexpr std::string_view kNoQuotas = "only quotas that are set with kafka-configs or the admin API apply";
constexpr std::string_view kInListeners = "listeners replaces it, with addresses of the form NAME://HOST:PORT";
constexpr std::string_view kInAdvertised =
    "advertised.listeners replaces it, with addresses of the form NAME://HOST:PORT";

constexpr auto kDemands = std::to_array<Demand>({
    // Access control, policies, quotas and encryption.
    {"principal.builder.class", "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
     kNoClasses},
    {"create.topic.policy.class.name", "", kNoPolicies},
    {"alter.config.policy.class.name", "", kNoPolicies},
    {"client.quota.callback.class", "", kNoQuotas},
    {"quota.producer.default", "9223372036854775807", kNoQuotas},
    {"quota.consumer.default", "9223372036854775807", kNoQuotas},
    {"log.message.timestamp.difference.max.ms", "9223372036854775807",
     "log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms replace it"},
    {"security.inter.broker.protocol", "PLAINTEXT", "millrace.rpc.tls.mode protects the traffic between brokers"},
    {"security.providers", "", kNoClasses},
    {"ssl.engine.factory.class", "", kNoClasses},
    {"sasl.server.callback.handler.class",
     "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler", kNoClasses},
    {"sasl.oauthbearer.jwt.validator.class", "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator",
     kNoClasses},
    {"listener.name.", "", "only properties of TLS and SASL can differ between listeners"},
    {"config.providers", "",
     "configuration providers are not supported, so the broker would use the names of secrets as their values"},
    // Addresses for clients.
    {"host.name", "", kInListeners},
    {"port", "9092", kInListeners},
    {"advertised.host.name", "", kInAdvertised},
    {"advertised.port", "9092", kInAdvertised},
    // Data directories, and membership in the cluster.
    {"metadata.log.dir", "", "the metadata log is always in log.dirs"},
    {"cordoned.log.dirs", "", "the broker has a single data directory, which cannot be cordoned"},
    {"process.roles", "broker", "every broker stores partitions; a node cannot be a controller only"},
    {"controller.quorum.bootstrap.servers", "", "controller.quorum.voters replaces it"},
    {"controller.quorum.auto.join.enable", "false",
     "a broker becomes a voter only through controller.quorum.voters or kafka-metadata-quorum add-controller"},
});

}  // namespace

std::span<const Demand> demands() { return kDemands; }

std::string_view unmet_demand(std::string_view name, std::string_view value) {
  const auto demand =
      std::find_if(kDemands.begin(), kDemands.end(), [&](const Demand& one) { return is_named_by(one.name, name); });
  if (demand == kDemands.end()) return {};
  const std::vector<std::string> items = split_list(value);
  const bool asks = !items.empty() && std::find(items.begin(), items.end(), demand->unless) == items.end();
  return asks ? demand->why : std::string_view{};
}

}  // namespace millrace::properties
