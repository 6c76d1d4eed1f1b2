// RenewDelegationToken (39).

#include "broker/protocol/messages/renew_delegation_token.h"

#include "broker/handlers/handlers.h"
#include "broker/handlers/security/token_answer.h"

namespace millrace::server::handlers {
namespace {

void handle_renew_delegation_token(Services& services, RequestContext context,
                                   protocol::RenewDelegationTokenRequest request,
                                   Reply<protocol::RenewDelegationTokenResponse> reply) {
  const int64_t longest_ms = has_tokens(services) ? services.delegation->expiry_ms : 0;
  const int64_t period_ms = request.renew_period_ms > 0 ? std::min(request.renew_period_ms, longest_ms) : longest_ms;
  change_token(services, context, request.hmac, period_ms, /*renews=*/true, std::move(reply));
}

}  // namespace

void run_renew_delegation_token(RawRequest request) { run_typed<&handle_renew_delegation_token>(std::move(request)); }

}  // namespace millrace::server::handlers
