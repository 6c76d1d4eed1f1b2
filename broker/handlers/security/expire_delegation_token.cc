// ExpireDelegationToken (40): ends a token now, or after a time.

#include "broker/protocol/messages/expire_delegation_token.h"

#include "broker/handlers/handlers.h"
#include "broker/handlers/security/token_answer.h"

namespace millrace::server::handlers {
namespace {

void handle_expire_delegation_token(Services& services, RequestContext context,
                                    protocol::ExpireDelegationTokenRequest request,
                                    Reply<protocol::ExpireDelegationTokenResponse> reply) {
  change_token(services, context, request.hmac, request.expiry_time_period_ms, /*renews=*/false, std::move(reply));
}

}  // namespace

void run_expire_delegation_token(RawRequest request) { run_typed<&handle_expire_delegation_token>(std::move(request)); }

}  // namespace millrace::server::handlers
