#pragma once

#include "broker/base/metrics.h"

namespace millrace::coordinator {

// Counters of all group coordinators on this broker.
struct CoordinatorMetrics {
  Counter rebalances_completed;  // new generations with members, and new targets in groups of KIP-848
  Counter groups_converted;      // with members, between the classic protocol and that of KIP-848
  Counter members_expired;       // removed after a timeout of their session or of a rebalance phase
  Counter offsets_committed;     // counted for each partition
  Counter offsets_expired;
  Counter groups_expired;
  Counter append_failures;  // failed appends of a coordinator's records; its partition is then loaded again
  Gauge partitions_loaded;  // partitions of __consumer_offsets that this broker coordinates
};

}  // namespace millrace::coordinator
