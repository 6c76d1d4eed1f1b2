#pragma once

#include <functional>

#include "broker/kafka_client/connection.h"
#include "broker/protocol/messages/call_registry.h"

namespace millrace::kafka_client {

// Sends a request to the schema registry of a broker. `connect` returns an open connection. The status is 0 if the
// registry is off, and also for Apache Kafka and for releases without a registry. Only a GET is ever sent twice.
Result<protocol::CallRegistryResponse> call_registry(const std::function<Result<Connection*>()>& connect,
                                                     const protocol::CallRegistryRequest& request);

}  // namespace millrace::kafka_client
