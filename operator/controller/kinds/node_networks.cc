#include "operator/controller/kinds/node_networks.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "broker/metadata/config/rack_networks.h"
#include "operator/controller/execute/events.h"
#include "operator/desired/names.h"

namespace millrace::controller {
namespace {

constexpr size_t kNodeNetworksBytesMax = 32'000;  // fits into a string of Kafka's protocol

std::vector<std::string> pod_networks_of(const kube::Object& node) {
  std::vector<std::string> networks;
  for (const kube::Json& one : node.at({"spec", "podCIDRs"})) {
    if (one.is_string()) networks.push_back(one.get<std::string>());
  }
  return networks;
}

bool is_in_pod_network(const std::string& ip, const kube::Object& node) {
  const std::optional<acl::HostRange::Address> address = acl::HostRange::address_of(ip);
  for (const std::string& network : pod_networks_of(node)) {
    const std::optional<acl::HostRange> range = acl::HostRange::parse(network);
    if (address && range && range->contains(*address)) return true;
  }
  return false;
}

// Some network plugins ignore spec.podCIDRs, which would then give wrong racks. The brokers' pods reveal that.
Result<std::string> read_node_networks(kube::Client& kube, const api::KafkaCluster& cluster, const std::string& label) {
  TRY_ASSIGN(const std::vector<kube::Object> pods,
             kube.list("Pod", cluster.name_space, desired::selector(cluster.name)));
  std::string networks;
  bool has_foreign_address = false;
  const auto add = [&](const kube::Object& node) {
    for (const kube::Object& pod : pods) {
      const std::string ip = pod.text_at({"status", "podIP"});
      if (ip.empty() || pod.text_at({"spec", "nodeName"}) != node.name()) continue;
      has_foreign_address = has_foreign_address || !is_in_pod_network(ip, node);
    }
    const std::string rack = node.label(label);
    for (const std::string& network : pod_networks_of(node)) {
      if (!rack.empty()) networks.append(networks.empty() ? "" : ",").append(network).append("=").append(rack);
    }
  };
  TRY(kube.for_each("Node", "", add));
  if (has_foreign_address) {
    return Error{
        Errc::invalid_config,
        "pods do not get their addresses from spec.podCIDRs of their nodes; set millrace.rack.networks instead"};
  }
  if (networks.size() <= kNodeNetworksBytesMax) return networks;
  return Error{Errc::invalid_config, "there are too many nodes; set millrace.rack.networks instead"};
}

Status set_node_networks(const Result<LentKafka>& kafka, const std::string& networks) {
  if (!kafka) return kafka.error();
  const admin::ConfigResource all{admin::ConfigResource::Type::broker, ""};
  const std::string name(metadata::kRackNodeNetworks.name);
  TRY_ASSIGN(admin::Config now, (*kafka)->describe_config(all));
  if (now[name] == networks) return ok();
  return (*kafka)->alter_config(all, {{name, networks.empty() ? std::nullopt : std::optional(networks)}});
}

}  // namespace

void keep_node_networks(kube::Client& kube, const Clock& clock, const api::KafkaCluster& cluster,
                        std::optional<NodeNetworks>& last, const std::function<Result<LentKafka>()>& connect) {
  const bool is_wanted = cluster.rack && cluster.object.annotation(NodeNetworks::kAnnotation) == "true";
  NodeNetworks look{is_wanted ? cluster.rack->topology_key : "", clock.now()};
  if (!last && !cluster.rack) return;
  if (last && last->topology_key == look.topology_key) {
    if (look.at < last->at + NodeNetworks::kPause || (!is_wanted && last->problem.empty())) return;
  }
  const Result<std::string> networks =
      is_wanted ? read_node_networks(kube, cluster, look.topology_key) : Result<std::string>(std::string());
  // An outdated list is worse than none, because the network of a deleted node may return in another zone.
  const Status set = set_node_networks(connect(), networks ? *networks : "");
  if (!networks || !set) look.problem = (networks ? set.error() : networks.error()).to_string();
  if (is_wanted && !look.problem.empty() && (!last || last->problem != look.problem)) {
    write_event(kube, cluster.object,
                {true, "NoNodeNetworks", "cannot tell the brokers the zones of pods: " + look.problem},
                clock.wall_ms());
  }
  last = std::move(look);
}

}  // namespace millrace::controller
