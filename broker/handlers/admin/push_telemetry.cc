#include "broker/protocol/messages/push_telemetry.h"

#include "broker/handlers/handlers.h"
#include "broker/server/services.h"
#include "broker/telemetry/client_telemetry.h"
#include "broker/telemetry/sender_of.h"

namespace millrace::server::handlers {
namespace {

using protocol::PushTelemetryRequest;
using protocol::PushTelemetryResponse;

// Needs no ACL, as in Kafka.
void handle_push_telemetry(Services& services, RequestContext context, PushTelemetryRequest request,
                           Reply<PushTelemetryResponse> reply) {
  protocol::ErrorCode error = protocol::ErrorCode::unsupported_version;
  if (services.telemetry != nullptr) {
    error = services.telemetry->receive(telemetry::sender_of(context, request.client_instance_id),
                                        {.demand_id = request.subscription_id,
                                         .is_last = request.terminating,
                                         .codec = request.compression_type,
                                         .metrics = request.metrics.view()});
  }
  PushTelemetryResponse response;
  response.error_code = protocol::wire(error);
  reply.send(response);
}

}  // namespace

void run_push_telemetry(RawRequest request) { run_typed<&handle_push_telemetry>(std::move(request)); }

}  // namespace millrace::server::handlers
