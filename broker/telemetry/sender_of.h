#pragma once

#include "broker/server/request_context.h"
#include "broker/telemetry/subscriptions.h"

namespace millrace::telemetry {

// Must be called on the connection's event loop, because logins and ApiVersions requests change these fields.
inline Sender sender_of(const server::RequestContext& context, const Uuid& instance) {
  const server::ConnectionInfo& connection = *context.connection;
  return {.instance = instance,
          .user = connection.principal.user,
          .client_id = *context.client_id,
          .software_name = connection.software_name,
          .software_version = connection.software_version,
          .address = connection.peer.host,
          .port = connection.peer.port};
}

}  // namespace millrace::telemetry
