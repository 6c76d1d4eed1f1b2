#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "operator/desired/desired.h"
#include "operator/desired/secret.h"

// The objects for spec.console. Pure.
namespace millrace::desired {

inline constexpr std::string_view kConsole = "console";  // the component, and its container
inline constexpr uint16_t kConsolePort = 8443;
// In the order of creation, which is the reverse of that of deletion. So the Service exists whenever another one does.
inline constexpr std::array<std::string_view, 6> kConsoleKinds{"Service", "Secret",      "ServiceAccount",
                                                               "Role",    "RoleBinding", "Deployment"};

// The name of all these objects.
inline std::string console_name(const api::KafkaCluster& cluster) { return cluster.name + "-console"; }
// The pod lacks kClusterLabel, by which users select brokers in rules for anti-affinity and in disruption budgets.
inline kube::Labels console_selector(const api::KafkaCluster& cluster) {
  return {{"millrace.dev/console", cluster.name}};
}
inline std::string console_host(const api::KafkaCluster& cluster) {
  return console_name(cluster) + "." + cluster.name_space + ".svc";
}
std::string console_url(const api::KafkaCluster& cluster);

// The functions below need a cluster that has spec.console.

// The listener that checks the logins. Error: invalid_config, with advice for the author of the specification.
Result<api::ListenerSpec> console_listener(const api::KafkaCluster& cluster);
// The names under which the console answers, apart from those of the loopback interface.
std::vector<std::string> console_hosts(const api::KafkaCluster& cluster);
// The console may read these kinds, except for those that are denied to an operator with the roles of an older release.
inline constexpr std::array kConsoleOptionalKinds{"KafkaGroup", "KafkaSchema", "KafkaConnect", "KafkaConnector"};
// One object of each of kConsoleKinds, and after the Service a NetworkPolicy if the console has peers. `files` come
// from console_files(). Other files give another pod template.
std::vector<kube::Object> console_objects(const api::KafkaCluster& cluster, const Defaults& defaults,
                                          const SecretData& files, const std::set<std::string>& denied_kinds = {});
kube::Json console_pod(const api::KafkaCluster& cluster, const Defaults& defaults, const SecretData& files);

}  // namespace millrace::desired
