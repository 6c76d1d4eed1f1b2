#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operator/desired/security.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

// The stage of TLS between brokers that new pods get. It moves towards `require` or `disabled`, as the description
// of spec.brokerTls says, but never further than one stage from any pod.
desired::BrokerTls broker_tls_stage(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Whether pods can mount Secrets, and have the operator's own image. Another image may lack TLS.
bool supports_tls(const api::KafkaCluster& cluster, const desired::Defaults& defaults);

// Whether this object must be neither written nor deleted, because of ClusterObserved::awaits_keys.
bool waits_for_keys(const kube::ObjectKey& key, const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Gives `followed` its stage, and the operator's listener if it is secure.
void follow_security(const ClusterObserved& observed, api::KafkaCluster& followed);

void add_security_faults(const api::KafkaCluster& cluster, const desired::Defaults& defaults,
                         std::vector<SpecFault>& faults);

// The hosts that clients outside the Kubernetes cluster are told by listeners with TLS.
std::map<std::string, std::set<std::string>> external_hosts(const api::KafkaCluster& followed,
                                                            const ClusterObserved& observed,
                                                            const desired::Defaults& defaults);

}  // namespace millrace::plan
