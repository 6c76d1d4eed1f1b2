#pragma once

#include <vector>

#include "operator/controller/engine/kind.h"

// The kinds that need only Kubernetes and the brokers. Each file states the invariants of its kind.
namespace millrace::controller {

Kind cluster_kind();
Kind topic_kind();
Kind user_kind();
Kind group_kind();
Kind mirror_kind();
Kind schema_kind();

// Compares the status of a KafkaCluster with its brokers, apart from its reconciliations, which may rest for half a
// minute or wait for a broker that hangs. A check takes Ready away, corrects Available, and renews status.checkedAt
// and status.load. Only a reconciliation makes a cluster Ready.
void check_health(const Services& services, const kube::Object& cluster);

inline std::vector<Kind> kafka_kinds(const desired::Defaults& defaults) {
  std::vector<Kind> kinds{cluster_kind(), topic_kind(), group_kind(), mirror_kind(), schema_kind()};
  if (!defaults.is_local) kinds.push_back(user_kind());
  return kinds;
}

}  // namespace millrace::controller
