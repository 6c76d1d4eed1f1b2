#pragma once

#include <string>

#include "broker/base/clock.h"
#include "operator/controller/engine/engine.h"

namespace millrace::app {

// The current metrics of the operator and its process, in Prometheus' text format. `oldest_pass` is the age of the
// oldest running reconciliation.
std::string metrics_text(const controller::EngineMetrics& metrics, Duration oldest_pass,
                         const std::vector<kube::Object>& users);

}  // namespace millrace::app
