#include "broker/kafka_client/admin/registry_call.h"

#include "broker/kafka_client/admin/wire_client.h"
#include "broker/kafka_client/features.h"

namespace millrace::kafka_client {
namespace {

// Returns null unless the broker is one of Millrace. Brokers do not announce the API.
Result<Connection*> registry_connection(const std::function<Result<Connection*>()>& connect) {
  TRY_ASSIGN(Connection* const broker, connect());
  if (broker->supports(protocol::ApiKey::call_registry, {0, 0})) return broker;
  TRY_ASSIGN(const protocol::ApiVersionsResponse features, broker->call(features_request()));
  if (!supports_level(features, 1)) return static_cast<Connection*>(nullptr);
  broker->assume_support(protocol::ApiKey::call_registry, {0, 0});
  return broker;
}

}  // namespace

Result<protocol::CallRegistryResponse> call_registry(const std::function<Result<Connection*>()>& connect,
                                                     const protocol::CallRegistryRequest& request) {
  using Response = protocol::CallRegistryResponse;
  const auto is_closed = [](const Result<Response>& one) {
    return !one && one.error().code == Errc::connection_closed;
  };
  TRY_ASSIGN(Connection* const first, registry_connection(connect));
  if (first == nullptr) return Response();
  Result<Response> response = first->call(request);
  if (!is_closed(response)) return response;
  // Either the broker has stopped, or its release does not know the API. In the second case, it happens again.
  TRY_ASSIGN(Connection* const second, registry_connection(connect));
  if (second == nullptr) return Response();
  const bool is_read = request.method == "GET";
  Result<Response> again = second->call(is_read ? request : protocol::CallRegistryRequest{"GET", "/", {}});
  if (is_closed(again)) return Response();
  return is_read ? again : response;
}

}  // namespace millrace::kafka_client

namespace millrace::admin {

Result<protocol::CallRegistryResponse> WireClient::call_registry(const protocol::CallRegistryRequest& request) {
  const auto connect = [this]() -> Result<kafka_client::Connection*> {
    if (connection_ && !connection_->is_open()) connection_.reset();
    TRY(ensure_link());
    return connection_.get();
  };
  Result<protocol::CallRegistryResponse> response = kafka_client::call_registry(connect, request);
  if (!response) connection_.reset();
  return response;
}

}  // namespace millrace::admin
