// DescribeDelegationToken (41): lists tokens with their passwords.

#include "broker/protocol/messages/describe_delegation_token.h"

#include "broker/handlers/handlers.h"
#include "broker/handlers/security/token_answer.h"
#include "broker/metadata/image/image_store.h"

namespace millrace::server::handlers {
namespace {

// Without ACLs, users see only their own tokens. Others would let them become those users.
bool may_see_token(const Access& access, const std::string& caller, const std::string& id,
                   const metadata::DelegationToken& token) {
  if (token.may_be_managed_by(caller)) return true;
  const std::string owner = std::string(metadata::kUserPrefix) + token.owner;
  return access.is_enforced() && (access.may({Operation::describe, ResourceType::delegation_token, id}) ||
                                  access.may({Operation::describe_tokens, ResourceType::user, owner}));
}

void handle_describe_delegation_token(Services& services, RequestContext context,
                                      protocol::DescribeDelegationTokenRequest request,
                                      Reply<protocol::DescribeDelegationTokenResponse> reply) {
  protocol::DescribeDelegationTokenResponse response;
  response.error_code = protocol::wire(refuse_tokens(services, context));
  const std::shared_ptr<const metadata::Users> users = services.images->load()->users;
  if (response.error_code != 0 || !users) return reply.send(response);
  std::set<std::string_view> wanted;
  if (request.owners) {
    for (const auto& owner : *request.owners) wanted.insert(owner.principal_name);
  }
  const auto is_wanted = [&](const std::string& name) { return !request.owners || wanted.contains(name); };
  const Access access(services, context);
  for (const auto& [id, token] : users->tokens) {
    const bool is_asked_for = is_wanted(token.owner) || is_wanted(token.requester) ||
                              std::any_of(token.renewers.begin(), token.renewers.end(), is_wanted);
    if (!is_asked_for || !may_see_token(access, context.connection->principal.user, id, token)) continue;
    response.tokens.push_back({.principal_type = kUserType,
                               .principal_name = token.owner,
                               .token_requester_principal_type = kUserType,
                               .token_requester_principal_name = token.requester,
                               .issue_timestamp = token.issued_ms,
                               .expiry_timestamp = token.expires_ms,
                               .max_timestamp = token.max_ms,
                               .token_id = id,
                               .hmac = Bytes::copy_of(security::token_hmac(services.delegation->secret, id))});
    for (const std::string& renewer : token.renewers) {
      response.tokens.back().renewers.push_back({.principal_type = kUserType, .principal_name = renewer});
    }
  }
  reply.send(response);
}

}  // namespace

void run_describe_delegation_token(RawRequest request) {
  run_typed<&handle_describe_delegation_token>(std::move(request));
}

}  // namespace millrace::server::handlers
