#pragma once

#include <string>

#include "broker/handlers/security/access_answer.h"
#include "broker/security/scram.h"

// Shared by the handlers of delegation tokens (KIP-48).
namespace millrace::server::handlers {

inline constexpr const char* kUserType = "User";

// A token must not live on through its own successors.
inline bool may_manage_tokens(const RequestContext& context) {
  return context.connection->principal.has_logged_in && !context.connection->principal.by_token;
}

// A delegation token has no groups, so it would let its owner escape the denials for present and future groups.
inline bool has_groups(const RequestContext& context) { return context.connection->principal.groups != nullptr; }

inline bool has_tokens(const Services& services) {
  return services.delegation != nullptr && !services.delegation->secret.empty();
}

inline protocol::ErrorCode refuse_tokens(const Services& services, const RequestContext& context) {
  if (!may_manage_tokens(context)) return protocol::ErrorCode::delegation_token_request_not_allowed;
  return has_tokens(services) ? protocol::ErrorCode::none : protocol::ErrorCode::delegation_token_auth_disabled;
}

inline protocol::ErrorCode token_error(const AccessResult& result) {
  if (!result) return admin_error_code(result.error().code);
  const Status& outcome = result->items.front();
  if (outcome) return protocol::ErrorCode::none;
  const Errc code = outcome.error().code;
  if (code == Errc::not_found) return protocol::ErrorCode::delegation_token_not_found;
  if (code == Errc::permission_denied) return protocol::ErrorCode::delegation_token_owner_mismatch;
  return code == Errc::timed_out ? protocol::ErrorCode::delegation_token_expired : admin_error_code(code);
}

// RenewDelegationToken and ExpireDelegationToken. For `period_ms` see metadata::ChangeToken.
template <class Response>
void change_token(Services& services, const RequestContext& context, const Bytes& hmac, int64_t period_ms, bool renews,
                  Reply<Response> reply) {
  const protocol::ErrorCode code = renews && has_groups(context)
                                       ? protocol::ErrorCode::delegation_token_request_not_allowed
                                       : refuse_tokens(services, context);
  if (code != protocol::ErrorCode::none) return reply.send(security::Denial{code, {}}.as<Response>());
  change_access(services,
                metadata::ChangeToken{.hmac_digest = security::token_digest(hmac.text()),
                                      .caller = context.connection->principal.user,
                                      .period_ms = period_ms,
                                      .renews = renews,
                                      .may_extend = !has_groups(context)},
                std::move(reply), [](const AccessResult& result) {
                  Response response;
                  response.error_code = protocol::wire(token_error(result));
                  response.expiry_timestamp_ms = result ? result->expires_ms : kNoTimestamp;
                  return response;
                });
}

}  // namespace millrace::server::handlers
