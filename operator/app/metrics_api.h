#pragma once

#include <memory>

#include "broker/base/clock.h"
#include "broker/io/network.h"
#include "operator/app/http_endpoint.h"
#include "operator/kube/client.h"

namespace millrace::app {

// Starts the HTTPS server of external.metrics.k8s.io, which has the lag of consumer groups. It writes nothing, so
// operators on standby run it, too. `kube` and `clock` must outlive the server. Errors: in_use, io.
Result<std::unique_ptr<HttpEndpoint>> start_metrics_api(const io::Endpoint& at, kube::Client& kube, const Clock& clock);

}  // namespace millrace::app
