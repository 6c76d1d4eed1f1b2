// SaslAuthenticate (36): one step of a login.

#include "broker/protocol/messages/sasl_authenticate.h"

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/server/login.h"

namespace millrace::server::handlers {
namespace {

void handle_sasl_authenticate(Services&, RequestContext context, protocol::SaslAuthenticateRequest request,
                              Reply<protocol::SaslAuthenticateResponse> reply) {
  Login* const login = context.connection->login.get();
  if (login == nullptr || login->mechanisms().empty()) {
    protocol::SaslAuthenticateResponse response;
    response.error_code = protocol::wire(protocol::ErrorCode::illegal_sasl_state);
    response.error_message = "this listener has no SASL";
    return reply.send(response);
  }
  const bool is_held = reply.hold();  // later requests depend on the outcome
  login->authenticate(std::string(request.auth_bytes.text()),
                      [is_held, shared = share(std::move(reply))](const LoginAnswer& answer) {
                        protocol::SaslAuthenticateResponse response;
                        response.error_code = protocol::wire(answer.error);
                        response.error_message = answer.message;
                        response.auth_bytes = Bytes::copy_of(answer.token);
                        response.session_lifetime_ms = answer.lifetime_ms;
                        if (response.error_code != 0) return shared->send_last(response);
                        if (is_held) shared->go_on(false);
                        shared->send(response);
                      });
}

}  // namespace

void run_sasl_authenticate(RawRequest request) { run_typed<&handle_sasl_authenticate>(std::move(request)); }

}  // namespace millrace::server::handlers
