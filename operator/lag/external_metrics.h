#pragma once

#include <string_view>

#include "operator/kube/client.h"
#include "operator/kube/http/http.h"
#include "operator/lag/cluster_lags.h"

namespace millrace::lag {

// Answers a GET of Kubernetes' API external.metrics.k8s.io/v1beta1 with JSON: the list of metrics, the lag of one
// consumer group, the utilization of one cluster, or a Status that names the error. `selector` is the parameter
// labelSelector. Both texts are decoded.
kube::http::HttpAnswer answer_metrics_request(kube::Client& kube, ClusterLags& lags, std::string_view path,
                                              std::string_view selector, Timestamp now);

}  // namespace millrace::lag
