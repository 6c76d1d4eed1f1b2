#pragma once

#include "operator/controller/engine/kind.h"

namespace millrace::controller {

// How long a resource stays ready while its cluster does not answer. A restart or a slow call is no outage.
inline constexpr std::chrono::seconds kUnreachableGrace{30};

// Reconciles one resource of any kind, and returns the time until the next reconciliation. It looks up the cluster,
// the admission and the rivals. Then it repeats observe, plan and execute until a plan has no steps, and writes the
// status and the Events. It can be interrupted or repeated at any point. Invariants:
//
// - A finalizer is added before the first step, and removed after the last one.
// - A deletion acts on what the API server says, not on the cache. It waits for a cluster that is down or paused. If
//   the cluster, its namespace or the CRD is being deleted too, it leaves everything in the cluster as it is.
// - While the cluster is paused, no step is carried out.
// - A step that has failed is not repeated in the same reconciliation, and the status has its error.
//
// After an error, the caller must try again.
Result<std::chrono::milliseconds> drive(const Kind& kind, Pass& pass);

// Changes whenever a user changes the resource, and not with its status or its finalizers.
std::string intent_of(const kube::Object& object);

// Whether the object, or its namespace, is gone or being deleted.
Result<bool> is_being_deleted(kube::Client& kube, const kube::ObjectKey& key);

// Whether the schema, the API server or the brokers have rejected a value that comes from a resource's specification.
// Its author must correct it, so it does not count as a failure of the operator.
constexpr bool is_spec_error(Errc code) {
  return code == Errc::invalid_argument || code == Errc::invalid_config || code == Errc::invalid_topic ||
         code == Errc::invalid_partitions;
}

}  // namespace millrace::controller
