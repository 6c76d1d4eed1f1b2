// Changes that running brokers take over: configuration that needs no restart, and their racks.

#include "operator/plan/cluster/cluster_live.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "broker/properties/properties.h"
#include "operator/desired/live_properties.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster/broker_maintenance.h"

namespace millrace::plan {

namespace {

// The keys that the operator has set. An annotation of the ConfigMap stores them.
std::set<std::string> keys_set_before(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  std::set<std::string> keys;
  for (const kube::Object& one : observed.owned) {
    if (one.kind() != "ConfigMap" || one.name() != desired::config_map_name(cluster.name)) continue;
    std::istringstream words(one.annotation(desired::kLiveKeys));
    for (std::string word; std::getline(words, word, ',');) keys.insert(word);
  }
  return keys;
}

std::string as_stored(const std::string& key, const std::string& value) {
  const Result<properties::Checked> checked = properties::check(key, value);
  return checked ? checked->value : value;
}

const std::string kMinInsync = "min.insync.replicas";

// Whether a cluster is shrinking below three brokers, and some still run with the default of two in-sync replicas. Its
// topics have at most two replicas, so no broker would get a permit for the restart that lowers that default.
bool has_outdated_minimum(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const metadata::BrokerReport* const third = observed.kafka.find(2);
  return cluster.object.number_at({"spec", "replicas"}) < 3 && (third == nullptr || third->decommission) &&
         std::ranges::any_of(observed.pods, [](const PodFacts& pod) { return pod.default_replicas == "3"; });
}

// A value that the specification or someone else has set takes precedence over the lowered default.
api::Config wanted_live_config(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  api::Config wanted = desired::live_config(cluster);
  for (const int32_t id : brokers_named_by(cluster.object, desired::kDemotedBrokers)) {
    std::string& ids = wanted[desired::kDemotedProperty];
    ids += (ids.empty() ? "" : ",") + std::to_string(id);
  }
  if (observed.live && has_outdated_minimum(cluster, observed) &&
      (!observed.live->contains(kMinInsync) || keys_set_before(cluster, observed).contains(kMinInsync))) {
    wanted.try_emplace(kMinInsync, "1");
  }
  return wanted;
}

}  // namespace

bool needs_live_config(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  return !live_keys(cluster, observed).empty() || has_outdated_minimum(cluster, observed);
}

std::set<std::string> live_keys(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  std::set<std::string> keys = keys_set_before(cluster, observed);
  if (observed.live) std::erase_if(keys, [&](const std::string& key) { return !observed.live->contains(key); });
  for (const auto& [key, value] : wanted_live_config(cluster, observed)) keys.insert(key);
  return keys;
}

void plan_live_config(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  if (!observed.live) return;
  const api::Config wanted = wanted_live_config(cluster, observed);
  AlterBrokerConfig step;
  for (const auto& [key, value] : wanted) {
    const auto now = observed.live->find(key);
    if (now == observed.live->end() || (now->second != value && now->second != as_stored(key, value)))
      step.changes[key] = value;
  }
  for (const std::string& key : keys_set_before(cluster, observed)) {
    if (!wanted.contains(key) && observed.live->contains(key)) step.changes[key] = std::nullopt;
  }
  // Older brokers refuse this property, which must not delay the others.
  if (const auto demoted = step.changes.extract(desired::kDemotedProperty))
    plan.steps.emplace_back(AlterBrokerConfig{.changes = {{demoted.key(), demoted.mapped()}}});
  if (!step.changes.empty()) plan.steps.emplace_back(std::move(step));
}

void plan_racks(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  if (!cluster.rack || !observed.kafka.is_certain()) return;
  std::string without;
  for (const PodFacts& pod : observed.pods) {
    const metadata::BrokerReport* const broker = observed.kafka.find(pod.ordinal);
    if (pod.rack.empty() && !pod.node.empty()) without += (without.empty() ? "" : ", ") + pod.node;
    if (broker == nullptr || pod.rack.empty() || broker->rack == pod.rack) continue;
    plan.steps.emplace_back(AlterBrokerConfig{.broker = pod.ordinal, .changes = {{"broker.rack", pod.rack}}});
  }
  if (without.empty()) return;
  warn("NoRack",
       "the label " + cluster.rack->topology_key +
           ", which spec.rack.topologyKey names, is missing or cannot be read on these nodes: " + without,
       plan);
}

}  // namespace millrace::plan
