// SaslHandshake (17): a client chooses the mechanism for its login, or for the renewal of its session.

#include "broker/protocol/messages/sasl_handshake.h"

#include "broker/handlers/handlers.h"
#include "broker/server/login.h"

namespace millrace::server::handlers {
namespace {

void handle_sasl_handshake(Services&, RequestContext context, protocol::SaslHandshakeRequest request,
                           Reply<protocol::SaslHandshakeResponse> reply) {
  protocol::SaslHandshakeResponse response;
  Login* const login = context.connection->login.get();
  if (login == nullptr || login->mechanisms().empty()) {
    response.error_code = protocol::wire(protocol::ErrorCode::illegal_sasl_state);
    return reply.send(response);
  }
  response.error_code = protocol::wire(login->handshake(request.mechanism, context.version == 0).error);
  response.mechanisms = login->mechanisms();
  response.error_code == 0 ? reply.send(response) : reply.send_last(response);
}

}  // namespace

void run_sasl_handshake(RawRequest request) { run_typed<&handle_sasl_handshake>(std::move(request)); }

}  // namespace millrace::server::handlers
