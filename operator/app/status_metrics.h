#pragma once

#include <array>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "operator/controller/engine/cache.h"
#include "operator/controller/engine/engine.h"
#include "operator/kube/http/api_client.h"

namespace millrace::app {

inline constexpr std::array kResourceKinds{"KafkaCluster", "KafkaConnect", "KafkaConnector", "KafkaGroup",
                                           "KafkaMirror",  "KafkaSchema",  "KafkaTopic",     "KafkaUser"};
inline constexpr size_t kResourcesMax = 1000;  // of each kind in the metrics

// The conditions of the resources, and the statuses of the clusters, in Prometheus' text format. If a kind has more
// than `resources_max` resources, those that are not ready take precedence.
std::string metrics_text(const controller::Cache& cache, Timestamp now, size_t resources_max = kResourcesMax);

// The workers of the KafkaConnects and the tasks of the KafkaConnectors among `resources`, in Prometheus' text format.
// If a kind has more than `resources_max` resources, those that are not ready take precedence.
std::string connect_metrics_text(const std::vector<kube::Object>& resources, size_t resources_max = kResourcesMax);

// The current metrics of the operator and its process, in Prometheus' text format. `oldest_pass` is the age of the
// oldest running reconciliation.
std::string metrics_text(const controller::EngineMetrics& metrics, Duration oldest_pass,
                         const std::vector<kube::Object>& users);

// Metrics about requests to the API server and about leadership, in Prometheus' text format.
std::string metrics_text(const kube::http::ApiMetrics& metrics, bool leads);

}  // namespace millrace::app
