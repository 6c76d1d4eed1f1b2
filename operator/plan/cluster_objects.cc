// Compares the objects that a KafkaCluster owns with those that it should own.

#include "operator/plan/cluster_objects.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/host_port.h"
#include "broker/base/strong_id.h"
#include "operator/desired/external.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/quorum.h"
#include "operator/desired/routes.h"
#include "operator/plan/access/cluster_addresses.h"
#include "operator/plan/access/cluster_ports.h"
#include "operator/plan/access/cluster_security.h"
#include "operator/plan/cluster/cluster_health.h"
#include "operator/plan/cluster/cluster_live.h"
#include "operator/plan/cluster/cluster_restart.h"
#include "operator/plan/cluster/cluster_room.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/rollout/cluster_rollout.h"

namespace millrace::plan {

namespace {

desired::Present present_of(const api::KafkaCluster& now, const ClusterObserved& observed,
                            const desired::Defaults& defaults) {
  desired::Present present{.config_map = find_config_map(now, observed),
                           .set = find_stateful_set(now, observed),
                           .addresses = client_addresses(now, observed, defaults),
                           .assigned = assigned_services(now, observed, defaults),
                           .live_keys = live_keys(now, observed),
                           .recoveries = {},
                           .has_log = metadata_log_annotation(now, observed),
                           .has_served = has_served(now, observed),
                           .has_lagging_replicas = observed.kafka.is_certain() ? has_lagging_replicas(observed.kafka)
                                                                               : allows_no_eviction(observed)};
  for (const kube::Object& object : observed.owned) {
    if (std::ranges::count(desired::kRouteKinds, object.kind()) > 0) present.route_kinds.insert(object.kind());
  }
  for (const PodFacts& pod : observed.pods) {
    if (desired::log_source(pod.log_from)) present.recoveries.insert(pod.log_from);
  }
  return present;
}

// plan_addresses() for a cluster whose Services must not change. Only brokers that have addresses already can run.
bool keep_addresses(api::KafkaCluster& now, const desired::Present& present, Plan& plan) {
  int32_t known = 0;
  while (known < now.replicas && desired::advertised_before(now, present.config_map, known)) ++known;
  if (known == now.replicas) return true;
  plan.blocked_by.push_back({"ExternalAddress", name_of(BrokerId{known}),
                             "the broker gets its external address when the cluster has its certificates"});
  if (present.set == nullptr || known < present.set->number_at({"spec", "replicas"})) return false;
  now.replicas = known;
  return true;
}

}  // namespace

kube::Object annotated(const kube::Object& object, std::string_view name, const std::string& value) {
  kube::Json changed = object.json();
  changed["metadata"]["annotations"][std::string(name)] = value;
  return kube::Object(std::move(changed));
}

const kube::Object& stateful_set_of(const std::vector<kube::Object>& wanted) {
  const auto found = std::ranges::find(wanted, "StatefulSet", &kube::Object::kind);
  ENSURE(found != wanted.end());
  return *found;
}

bool allows_no_eviction(const ClusterObserved& observed) {
  return std::any_of(observed.owned.begin(), observed.owned.end(), [](const kube::Object& one) {
    return one.kind() == "PodDisruptionBudget" && one.number_at({"spec", "maxUnavailable"}, 1) == 0;
  });
}

void plan_budget(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  if (!observed.kafka.is_certain()) return;
  const std::vector<kube::Object> budgets = with_room_for_pending(
      desired::pod_disruption_budget(cluster, has_lagging_replicas(observed.kafka)), cluster, observed);
  if (find_owned(observed, budgets.back().key()) == nullptr) return;
  for (const kube::Object& budget : budgets) {
    const kube::Object* const present = find_owned(observed, budget.key());
    const auto differs = [&](const char* field) {
      return present->number_at({"spec", field}, -1) != budget.number_at({"spec", field}, -1);
    };
    if (present == nullptr || differs("maxUnavailable") || differs("minAvailable") ||
        (budgets.size() > 1 && !is_there(budget, observed))) {
      plan.steps.emplace_back(ApplyObject{with_applied_hash(budget)});
    }
  }
  const kube::Object* const second = budget_for_pending(cluster, observed);
  if (budgets.size() == 1 && second != nullptr && !second->is_deleting() && second->is_owned_by(cluster.uid)) {
    plan.steps.emplace_back(DeleteObject{second->key(), second->uid()});
  }
}

const kube::Object* find_owned(const ClusterObserved& observed, const kube::ObjectKey& key) {
  const auto found = std::ranges::find(observed.owned, key, &kube::Object::key);
  return found == observed.owned.end() ? nullptr : &*found;
}

const kube::Object* find_config_map(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  return find_owned(observed, {"ConfigMap", cluster.name_space, desired::config_map_name(cluster.name)});
}

const kube::Object* find_stateful_set(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  return find_owned(observed, {"StatefulSet", cluster.name_space, desired::stateful_set_name(cluster.name)});
}

std::vector<kube::Object> wanted_objects(const api::KafkaCluster& now, const ClusterObserved& observed,
                                         const desired::Defaults& defaults) {
  std::vector<kube::Object> result = objects_with_rollout(now, observed, defaults, present_of(now, observed, defaults));
  const auto budget = std::ranges::find(result, "PodDisruptionBudget", &kube::Object::kind);
  if (budget != result.end()) {
    const std::vector<kube::Object> budgets = with_room_for_pending(*budget, now, observed);
    result.insert(result.erase(budget), budgets.begin(), budgets.end());
  }
  std::erase_if(result, [&](const kube::Object& one) { return observed.missing_kinds.contains(one.kind()); });
  keep_ways_to_pods(desired::template_hash_of(stateful_set_of(result)), observed, result);
  return result;
}

void plan_objects(const api::KafkaCluster& cluster, const std::vector<kube::Object>& wanted,
                  const ClusterObserved& observed, Plan& plan) {
  for (const kube::Object& object : wanted) {
    if (!waits_for_keys(object.key(), cluster, observed)) plan_apply(object, observed, plan);
  }
  const std::string hash = desired::template_hash_of(stateful_set_of(wanted));
  for (const kube::Object& object : observed.owned) {
    if (leads_to_old_pods(object, hash, observed) || waits_for_keys(object.key(), cluster, observed)) continue;
    const bool is_wanted = std::ranges::find(wanted, object.key(), &kube::Object::key) != wanted.end();
    if (is_wanted || object.is_deleting() || !object.is_owned_by(cluster.uid)) continue;
    plan.steps.push_back(DeleteObject{object.key(), object.uid()});
  }
}

bool plan_addresses(api::KafkaCluster& now, const ClusterObserved& observed, const desired::Defaults& defaults,
                    Plan& plan) {
  const desired::Present present = present_of(now, observed, defaults);
  const std::vector<kube::Object> services = desired::external_services(now, defaults, present.assigned);
  if (present.addresses.size() == services.size()) return true;
  if (observed.awaits_keys) return keep_addresses(now, present, plan);
  const size_t before = plan.steps.size();
  const auto apply_services = [&] {
    for (const kube::Object& service : services) plan_apply(service, observed, plan);
    return plan.steps.size() > before;
  };
  if (present.set == nullptr && apply_services()) return false;
  const auto started = present.set == nullptr ? 0 : static_cast<int32_t>(present.set->number_at({"spec", "replicas"}));
  int32_t known = now.replicas;
  for (const api::ListenerSpec& listener : now.listeners) {
    for (int32_t i = 0; desired::is_external(listener, defaults) && i < now.replicas; ++i) {
      const std::string name = desired::external_service_name(now, listener, i);
      if (present.addresses.contains(name)) continue;
      if (i < started && desired::advertised_before(now, present.config_map, i)) continue;
      known = std::min(known, i);
      if (!plan.blocked_by.empty()) continue;
      plan.blocked_by.push_back(
          {"ExternalAddress", "Service " + name,
           "the broker cannot start until Service " + name + " has an external address for clients"});
    }
  }
  if (present.set == nullptr) return false;
  if (known < started) {
    apply_services();
    return false;
  }
  now.replicas = known;
  return true;
}

void plan_advertised(const api::KafkaCluster& now, const ClusterObserved& observed, const desired::Defaults& defaults,
                     Plan& plan) {
  if (!observed.kafka.is_certain()) return;
  const desired::Addresses known = client_addresses(now, observed, defaults);
  for (const metadata::BrokerReport& broker : observed.kafka.brokers) {
    std::string moved;
    for (const api::ListenerSpec& listener : now.listeners) {
      const auto address = known.find(desired::external_service_name(now, listener, broker.id.value()));
      const std::string name = desired::variable_part(listener.name);
      const metadata::ListenerEndpoint* const told = broker.find_listener(name);
      if (address == known.end() || told == nullptr) continue;
      const PodFacts* const pod = observed.find_pod(broker.id.value());
      const std::string node = pod == nullptr ? "" : pod->host_ip;
      const std::string& host = address->second.host.empty() ? node : address->second.host;
      if (host.empty()) continue;
      const std::string is_at = host_port(host, address->second.port);
      if (host_port(told->host, told->port) == is_at) continue;
      moved.append(moved.empty() ? "" : ",").append(name).append("://").append(is_at);
    }
    if (moved.empty()) continue;
    plan.steps.emplace_back(
        AlterBrokerConfig{.broker = broker.id.value(), .changes = {{"advertised.listeners", moved}}});
    plan.notes.push_back({false, "AddressChanged", name_of(broker.id) + " now has the address " + moved});
  }
}

}  // namespace millrace::plan
