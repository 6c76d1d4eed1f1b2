#include "operator/plan/rollout/before_tls.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/plan/cluster_objects.h"
#include "operator/plan/rollout/rollout_record.h"

namespace millrace::plan {

std::optional<api::KafkaCluster> before_tls(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const kube::Object* const map = find_config_map(cluster, observed);
  const std::optional<Revision> present = Revision::of(map != nullptr ? map : find_stateful_set(cluster, observed));
  // Pods may still have TLS while it is being turned off.
  const auto has_tls = [](const PodFacts& pod) { return !pod.broker_tls.empty(); };
  if (!present || present->from().contains("brokerTls") || std::ranges::any_of(observed.pods, has_tls))
    return std::nullopt;
  kube::Json object = cluster.object.json();
  kube::Json& spec = object["spec"];
  spec["brokerTls"] = false;
  for (const char* const field : {"listeners", "authorization", "schemaRegistry"}) {
    spec[field] = present->made.at({"from", "spec", field});
    if (spec[field].is_null()) spec.erase(field);
  }
  Result<api::KafkaCluster> before = api::KafkaCluster::from(kube::Object(std::move(object)));
  return before ? std::optional(*std::move(before)) : std::nullopt;
}

}  // namespace millrace::plan
