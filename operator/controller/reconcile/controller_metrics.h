#pragma once

#include "broker/base/clock.h"
#include "broker/base/metrics.h"
#include "operator/kube/object.h"

namespace millrace::controller {

struct UserCertificate {
  kube::ObjectKey user;
  Timestamp expires_ms = kNoTimestamp;
};

// Counters of the operator's own work. app/ defines the names of the metrics.
struct ControllerMetrics {
  Counter cluster_passes;  // finished reconciliations of KafkaClusters, including failed and invalid ones
  Counter cluster_failures;
  Counter cluster_invalid;  // ended by a mistake in the specification
  Counter topic_passes;
  Counter topic_failures;
  Counter topic_invalid;
  Counter user_passes;
  Counter user_failures;
  Counter user_invalid;
  Counter group_passes;
  Counter group_failures;
  Counter group_invalid;
  Counter mirror_passes;
  Counter mirror_failures;
  Counter mirror_invalid;
  Counter schema_passes;
  Counter schema_failures;
  Counter schema_invalid;
  Counter connect_passes;
  Counter connect_failures;
  Counter connect_invalid;
  Counter connector_passes;
  Counter connector_failures;
  Counter connector_invalid;
  DurationHistogram pass_duration;
  Gauge queue_keys;      // objects that wait for reconciliation
  Counter dropped_keys;  // objects dropped because the queue was full
};

}  // namespace millrace::controller
