// Finds brokers that wait for a node that is gone, because their volumes are on its disk.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "operator/controller/observe/observe.h"

namespace millrace::controller {

namespace {

using kube::Json;

constexpr std::string_view kHostname = "kubernetes.io/hostname";
// On a claim: the name of the node for which the volume was created.
constexpr std::string_view kSelectedNode = "volume.kubernetes.io/selected-node";
constexpr std::string_view kOutOfService = "node.kubernetes.io/out-of-service";

// With more than one such pod, no volume is replaced. Each look at one costs up to three requests.
constexpr int32_t kPodsMax = 3;

// The label of the only node that can use a volume.
struct Home {
  std::string label;
  std::string value;
};

// Nothing if another node could use the volume now or later, such as a new node in the same zone. Drivers for local
// disks use labels of their own, whose value is the name of the node.
std::optional<Home> home_of(const kube::Object& volume, const std::string& selected_node) {
  const Json& terms = volume.at({"spec", "nodeAffinity", "required", "nodeSelectorTerms"});
  if (terms.size() != 1) return std::nullopt;
  for (const Json& rule : terms[0].value("matchExpressions", Json::array())) {
    const Json values = rule.value("values", Json::array());
    if (rule.value("operator", "") != "In" || values.size() != 1) continue;
    Home home{rule.value("key", ""), values[0].get<std::string>()};
    const bool is_named = !selected_node.empty() && home.value == selected_node;
    if (home.label == kHostname || is_named) return home;
  }
  return std::nullopt;
}

// Whether an administrator has declared that the node is off. Kubernetes then deletes its pods by the same rule. A node
// that is only not ready may still run them.
bool is_out_of_service(const kube::Object& node) {
  if (node.is_ready()) return false;
  const Json& taints = node.at({"spec", "taints"});
  return std::any_of(taints.begin(), taints.end(),
                     [](const Json& taint) { return taint.value("key", "") == kOutOfService; });
}

// The name of the node if it is gone, otherwise "".
Result<std::string> lost_node_at(kube::Client& kube, const Home& home, const std::string& selected_node) {
  TRY_ASSIGN(const std::vector<kube::Object> nodes, kube.list("Node", "", {{home.label, home.value}}));
  if (!nodes.empty()) {
    return std::all_of(nodes.begin(), nodes.end(), is_out_of_service) ? nodes.front().name() : std::string();
  }
  // A node that runs may have lost the label.
  const std::string& name = selected_node.empty() ? home.value : selected_node;
  const Result<kube::Object> node = kube.get({"Node", "", name});
  if (!node && node.error().code != Errc::not_found) return node.error();
  return !node || is_out_of_service(*node) ? name : std::string();
}

Result<std::string> lost_node_of(kube::Client& kube, const kube::Object& claim) {
  const std::string name = claim.text_at({"spec", "volumeName"});
  if (name.empty()) return std::string();
  const Result<kube::Object> volume = kube.get({"PersistentVolume", "", name});
  if (!volume && volume.error().code == Errc::not_found) return std::string();
  TRY(volume);
  const std::string selected_node = claim.annotation(kSelectedNode);
  const std::optional<Home> home = home_of(*volume, selected_node);
  return home ? lost_node_at(kube, *home, selected_node) : std::string();
}

}  // namespace

Status find_lost_nodes(kube::Client& kube, const std::vector<kube::Object>& claims, const api::KafkaCluster& cluster,
                       plan::ClusterObserved& observed) {
  if (!cluster.storage.replace_lost_after_seconds) return ok();
  int32_t looked_at = 0;
  for (plan::PodFacts& pod : observed.pods) {
    if (!pod.waits_for_node() || ++looked_at > kPodsMax) continue;
    const kube::Object* const claim = claim_of(claims, pod);
    if (claim == nullptr) continue;
    Result<std::string> lost = lost_node_of(kube, *claim);
    if (!lost && lost.error().code == Errc::permission_denied) {
      pod.node_error = lost.error().context;
      continue;
    }
    TRY(lost);
    if (lost->empty()) continue;
    pod.trouble = "its volume is on node " + *lost + ", which is gone";
    pod.lost_node = *std::move(lost);
  }
  return ok();
}

}  // namespace millrace::controller
