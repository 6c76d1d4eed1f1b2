// PutUser (20001): makes a user equal to its KafkaUser in one step. Operators send it again and again; a request that
// changes nothing writes nothing.

#include "broker/protocol/messages/put_user.h"

#include <set>

#include "broker/handlers/handlers.h"
#include "broker/handlers/security/access_answer.h"
#include "broker/metadata/image/image_store.h"
#include "broker/security/scram.h"

namespace millrace::server::handlers {
namespace {

constexpr int8_t kListOutsiders = 3, kKeepGroup = 4;
constexpr size_t kOutsidersMax = 100;  // in one response

// Lists the users after the request's name.
protocol::PutUserResponse outsiders_of(const metadata::ClusterImage& image, const protocol::PutUserRequest& request) {
  protocol::PutUserResponse response;
  if (!image.users) return response;
  const std::set<std::string_view> namespaces(request.namespaces.begin(), request.namespaces.end());
  for (const auto& [name, user] : image.users->by_name) {
    if (name <= request.name) continue;
    const std::string_view home = metadata::namespace_of_owner(user.owner);
    if (home.empty() || namespaces.contains(home)) continue;
    response.outsiders.push_back({.name = name, .owner = user.owner});
    if (response.outsiders.size() == kOutsidersMax) break;
  }
  return response;
}

Result<metadata::PutUser> wanted_by(const protocol::PutUserRequest& request) {
  using metadata::ScramMechanism;
  using Intent = metadata::PutUser::Intent;
  metadata::PutUser command{.name = request.name,
                            .owner = request.owner,
                            .former_owner = request.former_owner,
                            .intent = request.intent == kKeepGroup ? Intent::keep : static_cast<Intent>(request.intent),
                            .former_password_ms = request.former_password_ms,
                            .aliases = {request.aliases.begin(), request.aliases.end()},
                            .is_group = request.intent == kKeepGroup,
                            .max_acls = request.max_acls};
  if (command.intent < Intent::keep || command.intent > Intent::release) return Error{Errc::invalid_argument, "intent"};
  for (const auto& one : request.credentials) {
    const auto mechanism = static_cast<ScramMechanism>(one.mechanism);
    if (mechanism != ScramMechanism::sha256 && mechanism != ScramMechanism::sha512) {
      return Error{Errc::invalid_argument, "unknown SCRAM mechanism"};
    }
    command.scram[mechanism] =
        security::scram_credential(mechanism, std::string(one.salt.text()), one.iterations, one.salted_password.text());
  }
  for (const auto& one : request.acls) {
    command.acls.push_back({one.resource_type, one.resource_name, one.pattern_type, std::nullopt, one.host,
                            one.operation, one.permission_type});
  }
  for (const auto& one : request.quotas) {
    const std::optional<metadata::QuotaKey> key = metadata::quota_key_named(one.key);
    if (!key) return Error{Errc::invalid_argument, "unknown quota"};
    command.quotas[*key] = one.value;
  }
  return command;
}

void handle_put_user(Services& services, RequestContext context, protocol::PutUserRequest request,
                     Reply<protocol::PutUserResponse> reply) {
  const Access access(services, context);
  // ALTER would let the client give itself the right for quotas, too.
  if (const auto denied = access.deny(on_cluster(Operation::alter))) {
    return reply.send(denied->as<protocol::PutUserResponse>());
  }
  if (request.intent == kListOutsiders) return reply.send(outsiders_of(*services.images->load(), request));
  auto answer = [access, has_authorizer = services.authorizer != nullptr, name = request.name,
                 owner = request.owner](const AccessResult& result) {
    protocol::PutUserResponse response;
    const Status outcome = outcome_at(result, 0);
    set_outcome(response, outcome);
    if (!outcome && outcome.error().code == Errc::already_exists) {
      response.error_code = protocol::wire(protocol::ErrorCode::duplicate_resource);
      response.error_message = outcome.error().context;
    }
    response.has_authorizer = has_authorizer;
    if (result) response.owner = result->owner;
    if (result && result->has_changed) {
      access.note_change(on_cluster(Operation::alter), "changed user " + name + " for KafkaUser " + owner);
    }
    return response;
  };
  Result<metadata::PutUser> command = wanted_by(request);
  if (!command) return reply.send(answer(command.error()));
  if (services.authorizer != nullptr) command->rule = administrator_rule(services);
  change_access(services, std::move(*command), std::move(reply), std::move(answer));
}

}  // namespace

void run_put_user(RawRequest request) { run_typed<&handle_put_user>(std::move(request)); }

}  // namespace millrace::server::handlers
