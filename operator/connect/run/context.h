#pragma once

#include "broker/kafka_client/admin/wire_client.h"
#include "operator/connect/group.h"
#include "operator/controller/reconcile/controller_metrics.h"
#include "operator/controller/reconcile/controller_statuses.h"
#include "operator/kube/client.h"

namespace millrace::kafka_connect {

// What the threads of all groups share. All members are thread-safe or constant.
struct Context {
  kube::Client& kube;
  const Clock& clock;
  admin::WireOptions wire;
  Settings settings;
  controller::ControllerMetrics& metrics;
  controller::ResourceStatuses& statuses;
};

}  // namespace millrace::kafka_connect
