#pragma once

#include <string_view>

#include "operator/kube/client.h"

namespace millrace::local {

// Keeps a pod object until its process has ended. Pods removes the finalizer.
inline constexpr std::string_view kProcessFinalizer = "millrace.dev/local-process";
// Keeps a claim until its directory is deleted. Pods removes the finalizer.
inline constexpr std::string_view kVolumeFinalizer = "millrace.dev/local-volume";

// Does the work of Kubernetes' controllers for StatefulSets, as far as docs/internals/local-backend.md promises it.
// Pods 0…N-1 are created at once (Parallel), surplus pods are deleted from the highest, claims are created and kept,
// and the status is updated. A pod keeps its template until someone deletes the pod (OnDelete). There is no thread and
// no state: each call starts from the current objects.
// It returns the first error; the other StatefulSets are still processed. Conflicts are not errors: the next call
// decides again.
Status reconcile_stateful_sets(kube::Client& client);

// Ignores errors from concurrent changes. The next pass decides again.
template <class T>
Status unless_raced(const Result<T>& result) {
  if (result) return ok();
  const Errc code = result.error().code;
  return code == Errc::conflict || code == Errc::already_exists || code == Errc::not_found ? ok() : result.error();
}

}  // namespace millrace::local
