#pragma once

#include "broker/kafka_client/client.h"
#include "operator/admin/cluster_admin.h"
#include "operator/kube/client.h"
#include "operator/plan/plan.h"

namespace millrace::plan {

// What carries out steps.
struct Clients {
  kube::Client& kube;
  admin::Client* kafka = nullptr;                         // null: no step concerns a topic
  admin::ClusterAdmin* brokers = nullptr;                 // null: no step concerns a broker
  std::map<kube::ObjectKey, Applied>* applied = nullptr;  // null: no step applies an object
  Plan* plan = nullptr;                                   // A Call may add notes to it, and amend its conditions.
  std::map<std::string, Status>* results = nullptr;       // by the descriptions of the steps
};

}  // namespace millrace::plan

namespace millrace::controller {

// The objects that were last applied for a resource. The API server may store an object in another form; this record
// keeps the operator from applying it again and again. A new operator applies each such object once more.
using AppliedObjects = std::map<kube::ObjectKey, plan::Applied>;

// Carries out the steps of a plan in order until one fails, and returns that error. If Kubernetes refuses a Service, a
// PodMonitor, a PodDisruptionBudget or the growth of a claim, the other steps follow, and the first such error is
// returned at the end. `object` is the reconciled resource.
Status execute(const plan::Plan& plan, const plan::Clients& clients, kube::Object& object);

}  // namespace millrace::controller
