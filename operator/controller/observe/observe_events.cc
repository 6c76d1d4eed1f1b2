#include <algorithm>
#include <utility>

#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::controller {

namespace {

// The note of the newest event with one of these reasons.
std::string last_note(kube::Client& kube, std::initializer_list<std::string_view> reasons, const kube::ObjectKey& about,
                      std::string since) {
  std::string said;
  const Result<std::vector<kube::Object>> events = kube.events_about(about);
  if (!events) return said;
  for (const kube::Object& event : *events) {
    if (std::find(reasons.begin(), reasons.end(), event.text_at({"reason"})) == reasons.end()) continue;
    std::string when = event.text_at({"deprecatedLastTimestamp"});
    if (when.empty()) when = event.text_at({"metadata", "creationTimestamp"});
    if (when < since) continue;
    since = std::move(when);
    said = event.text_at({"note"});
  }
  return said;
}

// The kubelet reports a volume that it cannot mount, or a missing network, only in events. Each pod would cost a
// request, so only the first one is explained.
void explain_creation(kube::Client& kube, const std::string& name_space, std::vector<plan::PodFacts>& pods) {
  const auto pod = std::ranges::find(pods, std::string("ContainerCreating"), &plan::PodFacts::trouble);
  if (pod == pods.end()) return;
  const std::string why = last_note(kube, {"FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox"},
                                    {"Pod", name_space, pod->name}, pod->created);
  if (!why.empty()) pod->trouble = "node " + pod->node + " cannot start the pod: " + why;
}

}  // namespace

std::string last_event(kube::Client& kube, std::string_view reason, const kube::ObjectKey& about, std::string since) {
  return last_note(kube, {reason}, about, std::move(since));
}

void explain_by_events(kube::Client& kube, const std::vector<kube::Object>& claims, const api::KafkaCluster& cluster,
                       plan::ClusterObserved& observed) {
  explain_creation(kube, cluster.name_space, observed.pods);
  const auto has_no_node = [](const plan::PodFacts& pod) { return !pod.is_ready && pod.node.empty(); };
  const bool lacks_pods = static_cast<int32_t>(observed.pods.size()) < plan::followed(cluster, observed).replicas;
  if (!lacks_pods && std::none_of(observed.pods.begin(), observed.pods.end(), has_no_node)) return;
  std::string newest;  // creation of the newest pod; earlier failures to create one are over
  for (plan::PodFacts& pod : observed.pods) {
    newest = std::max(newest, pod.created);
    if (!has_no_node(pod)) continue;
    const kube::Object* const claim = claim_of(claims, pod);
    if (claim == nullptr || claim->text_at({"status", "phase"}) == "Bound") continue;
    const std::string since = claim->text_at({"metadata", "creationTimestamp"});
    const std::string why = last_event(kube, "ProvisioningFailed", claim->key(), since);
    if (!why.empty()) {
      pod.trouble = "the volume of claim " + claim->name() + " cannot be created: " + why;
    }
  }
  if (lacks_pods) {
    observed.why_no_pod = last_event(
        kube, "FailedCreate", {"StatefulSet", cluster.name_space, desired::stateful_set_name(cluster.name)}, newest);
  }
}

}  // namespace millrace::controller
