#pragma once

#include "operator/controller/engine/kind.h"

namespace millrace::controller {

// Compares the status of a KafkaCluster with its brokers, apart from its reconciliations, which may rest for half a
// minute or wait for a broker that hangs. A check takes Ready away, corrects Available, and renews status.checkedAt
// and status.load. Only a reconciliation makes a cluster Ready.
void check_health(const Services& services, const kube::Object& cluster);

}  // namespace millrace::controller
