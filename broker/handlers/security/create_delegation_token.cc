// CreateDelegationToken (38).

#include "broker/protocol/messages/create_delegation_token.h"

#include "broker/handlers/handlers.h"
#include "broker/handlers/security/token_answer.h"
#include "broker/io/random.h"

namespace millrace::server::handlers {
namespace {

using protocol::CreateDelegationTokenRequest;
using protocol::CreateDelegationTokenResponse;

protocol::ErrorCode refuse_creation(const Services& services, const RequestContext& context, const Access& access,
                                    const CreateDelegationTokenRequest& request, const std::string& owner) {
  using protocol::ErrorCode;
  if (!may_manage_tokens(context) || (has_groups(context) && owner == context.connection->principal.user))
    return ErrorCode::delegation_token_request_not_allowed;
  const std::string resource = std::string(metadata::kUserPrefix) + owner;
  // Without ACLs, a token for another owner would let each user become any other.
  if (owner != context.connection->principal.user &&
      (!access.is_enforced() || !access.may({Operation::create_tokens, ResourceType::user, resource}))) {
    return ErrorCode::delegation_token_authorization_failed;
  }
  const std::string owner_type = request.owner_principal_type.value_or("");
  const auto is_user = [](const auto& renewer) { return renewer.principal_type == kUserType; };
  if ((!owner_type.empty() && owner_type != kUserType) ||
      !std::all_of(request.renewers.begin(), request.renewers.end(), is_user)) {
    return ErrorCode::invalid_principal_type;
  }
  return refuse_tokens(services, context);
}

void handle_create_delegation_token(Services& services, RequestContext context, CreateDelegationTokenRequest request,
                                    Reply<CreateDelegationTokenResponse> reply) {
  const Access access(services, context);
  metadata::DelegationToken token;
  token.requester = context.connection->principal.user;
  token.owner = request.owner_principal_name.value_or("").empty() ? token.requester : *request.owner_principal_name;
  CreateDelegationTokenResponse response;
  response.principal_type = response.token_requester_principal_type = kUserType;
  response.principal_name = token.owner;
  response.token_requester_principal_name = token.requester;
  response.error_code = protocol::wire(refuse_creation(services, context, access, request, token.owner));
  if (response.error_code != 0) return reply.send(response);
  const security::DelegationSettings& settings = *services.delegation;
  const int64_t asked_ms = request.max_lifetime_ms > 0 ? request.max_lifetime_ms : settings.lifetime_max_ms;
  for (const auto& renewer : request.renewers) token.renewers.push_back(renewer.principal_name);
  token.issued_ms = services.clock->wall_ms();
  token.max_ms = token.issued_ms + std::min(asked_ms, settings.lifetime_max_ms);
  token.expires_ms = std::min(token.max_ms, token.issued_ms + settings.expiry_ms);
  const std::string id = services.random->uuid().to_string();
  const std::string hmac = security::token_hmac(settings.secret, id);
  security::add_token_credentials(token, hmac);
  const Principal& requester = context.connection->principal;
  change_access(services, metadata::CreateToken{id, token, requester.is_stored, requester.tenant}, std::move(reply),
                [access, response, id, hmac, token](const AccessResult& result) {
                  CreateDelegationTokenResponse made = response;
                  made.error_code = protocol::wire(token_error(result));
                  if (made.error_code != 0) return made;
                  made.issue_timestamp_ms = token.issued_ms;
                  made.expiry_timestamp_ms = token.expires_ms;
                  made.max_timestamp_ms = token.max_ms;
                  made.token_id = id;
                  made.hmac = Bytes::copy_of(hmac);
                  access.note_change({Operation::create, ResourceType::delegation_token, id}, "owner " + token.owner);
                  return made;
                });
}

}  // namespace

void run_create_delegation_token(RawRequest request) { run_typed<&handle_create_delegation_token>(std::move(request)); }

}  // namespace millrace::server::handlers
