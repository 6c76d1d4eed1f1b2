#include "broker/protocol/messages/get_telemetry_subscriptions.h"

#include "broker/handlers/handlers.h"
#include "broker/protocol/compression.h"
#include "broker/server/services.h"
#include "broker/telemetry/client_telemetry.h"
#include "broker/telemetry/sender_of.h"

namespace millrace::server::handlers {
namespace {

using protocol::GetTelemetrySubscriptionsRequest;
using protocol::GetTelemetrySubscriptionsResponse;

// Needs no ACL, as in Kafka.
void handle_get_telemetry_subscriptions(Services& services, RequestContext context,
                                        GetTelemetrySubscriptionsRequest request,
                                        Reply<GetTelemetrySubscriptionsResponse> reply) {
  using protocol::Codec;
  telemetry::ClientTelemetry::Instructions instructions{.error = protocol::ErrorCode::unsupported_version};
  if (services.telemetry != nullptr) {
    instructions = services.telemetry->instruct(telemetry::sender_of(context, request.client_instance_id));
  }
  GetTelemetrySubscriptionsResponse response;
  response.error_code = protocol::wire(instructions.error);
  if (instructions.error != protocol::ErrorCode::none) return reply.send(response);
  response.client_instance_id = instructions.instance;
  response.subscription_id = instructions.demand.id;
  for (const Codec codec : {Codec::zstd, Codec::lz4, Codec::gzip, Codec::snappy}) {
    response.accepted_compression_types.push_back(static_cast<int8_t>(codec));
  }
  response.push_interval_ms = instructions.demand.interval_ms;
  response.telemetry_max_bytes = instructions.bytes_max;
  response.delta_temporality = false;
  response.requested_metrics = std::move(instructions.demand.prefixes);
  reply.send(response);
}

}  // namespace

void run_get_telemetry_subscriptions(RawRequest request) {
  run_typed<&handle_get_telemetry_subscriptions>(std::move(request));
}

}  // namespace millrace::server::handlers
