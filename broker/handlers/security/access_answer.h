#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/handlers/admin_reply.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/controller/controller.h"
#include "broker/security/authorizer.h"
#include "broker/server/services.h"
#include "broker/tls/crypto.h"

// Shared by the handlers of ACLs, credentials and delegation tokens.
namespace millrace::server::handlers {

using AccessResult = Result<metadata::AccessReply>;

// Sends the change to the controller. `answer` makes the response from an AccessResult.
template <class Response, class Change, class Answer>
void change_access(Services& services, Change change, Reply<Response> reply, Answer answer) {
  constexpr size_t kSecretBytes = 32;
  auto held = std::make_shared<TimedReply<Response>>(std::move(reply));  // these requests have no timeout
  services.controller->change_access({.change = std::move(change), .secret = tls::secret_bytes(kSecretBytes)},
                                     held->with(std::move(answer)));
}

inline Status outcome_at(const AccessResult& result, size_t item) {
  return result ? result->items.at(item) : result.error();
}

// Why a client gets no answer about ACLs; nothing if it does.
inline std::optional<security::Denial> refuse_acls(const Services& services, const Access& access,
                                                   Operation on_the_cluster) {
  if (services.authorizer != nullptr && access.is_enforced()) return access.deny(on_cluster(on_the_cluster));
  return security::Denial{protocol::ErrorCode::security_disabled, "ACLs are off: authorizer.class.name is not set"};
}

inline metadata::AdministratorRule administrator_rule(const Services& services) {
  const security::AuthorizerSettings& settings = services.authorizer->settings();
  return {.applies = settings.super_users.empty(), .is_open_without_acls = settings.is_open_without_acls};
}

// For the items of DescribeAcls and DeleteAcls.
inline metadata::AclFields filter_of(const auto& filter) {
  return {filter.resource_type_filter, filter.resource_name_filter, filter.pattern_type_filter,
          filter.principal_filter,     filter.host_filter,          filter.operation,
          filter.permission_type};
}

}  // namespace millrace::server::handlers
