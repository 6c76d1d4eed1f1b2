#pragma once

#include <string>

#include "broker/base/clock.h"
#include "operator/controller/engine/engine.h"
#include "operator/kube/http/api_client.h"

namespace millrace::app {

// The current metrics of the operator and its process, in Prometheus' text format. `oldest_pass` is the age of the
// oldest running reconciliation.
std::string metrics_text(const controller::EngineMetrics& metrics, Duration oldest_pass,
                         const std::vector<kube::Object>& users);

// Metrics about requests to the API server and about leadership, in Prometheus' text format.
std::string metrics_text(const kube::http::ApiMetrics& metrics, bool leads);

}  // namespace millrace::app
