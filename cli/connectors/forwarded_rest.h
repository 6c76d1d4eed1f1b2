#pragma once

#include "operator/connect/rest/client.h"
#include "operator/kube/http/api_client.h"

namespace millrace::cli {

// Reaches a worker's loopback port through the API server. It opens no local port, through which other users of this
// machine could control the worker. `api` must outlive the result.
kafka_connect::Rest forwarded_rest(kube::http::ApiClient& api, const kube::ObjectKey& pod);

}  // namespace millrace::cli
