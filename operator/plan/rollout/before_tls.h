#pragma once

#include <optional>

#include "operator/api/kafka_cluster.h"
#include "operator/plan/observed.h"

namespace millrace::plan {

// For a cluster that runs without TLS and cannot get its keys yet: `cluster` with the listeners, the authorization and
// the schema registry that its brokers have now. None for other clusters.
//
// The listeners lack the fields that only concern Services, routes and the NetworkPolicy, and the new values of these
// fields may be meant for protected listeners. So plan for the result only with ClusterObserved::awaits_keys, which
// leaves these objects and the advertised addresses as they are.
std::optional<api::KafkaCluster> before_tls(const api::KafkaCluster& cluster, const ClusterObserved& observed);

}  // namespace millrace::plan
