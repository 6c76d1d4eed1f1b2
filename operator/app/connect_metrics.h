#pragma once

#include <string>
#include <vector>

#include "operator/app/status_metrics.h"
#include "operator/kube/object.h"

namespace millrace::app {

// The workers of the KafkaConnects and the tasks of the KafkaConnectors among `resources`, in Prometheus' text format.
// If a kind has more than `resources_max` resources, those that are not ready take precedence.
std::string connect_metrics_text(const std::vector<kube::Object>& resources, size_t resources_max = kResourcesMax);

}  // namespace millrace::app
