// AlterUserScramCredentials (51): sets and deletes credentials. The request has salted passwords, and the controller
// gets only the keys that follow from them.

#include "broker/protocol/messages/alter_user_scram_credentials.h"

#include <map>

#include "broker/handlers/handlers.h"
#include "broker/handlers/security/access_answer.h"
#include "broker/security/scram.h"

namespace millrace::server::handlers {
namespace {

using metadata::ScramMechanism;
using protocol::AlterUserScramCredentialsResponse;

// The changes of one user, or why none of them is made.
struct CredentialChanges {
  metadata::AlterScram::Item item;
  std::optional<security::Denial> refusal;

  // Returns whether the change can be added.
  bool admits(int8_t number) {
    const auto mechanism = static_cast<ScramMechanism>(number);
    if (mechanism != ScramMechanism::sha256 && mechanism != ScramMechanism::sha512) {
      refusal = {protocol::ErrorCode::unsupported_sasl_mechanism, "unknown SCRAM mechanism"};
    } else if (item.changes.contains(mechanism)) {
      refusal = {protocol::ErrorCode::duplicate_resource, "the credential is changed twice in the request"};
    }
    return !refusal;
  }
};
using ChangesByUser = std::map<std::string, CredentialChanges>;

ChangesByUser changes_of(const protocol::AlterUserScramCredentialsRequest& request) {
  ChangesByUser users;
  for (const auto& one : request.deletions) {
    CredentialChanges& user = users[one.name];
    if (user.admits(one.mechanism)) user.item.changes[static_cast<ScramMechanism>(one.mechanism)] = std::nullopt;
  }
  for (const auto& one : request.upsertions) {
    CredentialChanges& user = users[one.name];
    if (!user.admits(one.mechanism)) continue;
    const auto mechanism = static_cast<ScramMechanism>(one.mechanism);
    user.item.changes[mechanism] =
        security::scram_credential(mechanism, std::string(one.salt.text()), one.iterations, one.salted_password.text());
  }
  return users;
}

void set_credential_outcome(auto& out, const Status& outcome) {
  set_outcome(out, outcome);
  if (outcome) return;
  const Errc code = outcome.error().code;
  if (code == Errc::not_found) out.error_code = protocol::wire(protocol::ErrorCode::resource_not_found);
  if (code == Errc::invalid_argument) out.error_code = protocol::wire(protocol::ErrorCode::unacceptable_credential);
}

// Protects a super user who would have no way back in.
std::vector<std::string> super_users_to_keep(const Services& services, const RequestContext& context) {
  if (services.authorizer == nullptr) return {};
  const auto& all = services.authorizer->settings().super_users;
  if (!all.contains(context.connection->principal.user)) return {};
  return {all.begin(), all.end()};
}

void handle_alter_user_scram_credentials(Services& services, RequestContext context,
                                         protocol::AlterUserScramCredentialsRequest request,
                                         Reply<AlterUserScramCredentialsResponse> reply) {
  const Access access(services, context);
  AlterUserScramCredentialsResponse refused;
  if (const auto denied = access.deny(on_cluster(Operation::alter))) {
    std::set<std::string> names;
    for (const auto& one : request.deletions) names.insert(one.name);
    for (const auto& one : request.upsertions) names.insert(one.name);
    for (const std::string& name : names) {
      refused.results.push_back({.user = name});
      denied->set(refused.results.back());
    }
    return reply.send(refused);
  }
  metadata::AlterScram command{.users = {}, .super_users = super_users_to_keep(services, context)};
  std::vector<std::string> names;
  for (auto& [name, user] : changes_of(request)) {
    if (user.refusal) {
      refused.results.push_back({.user = name});
      user.refusal->set(refused.results.back());
      continue;
    }
    names.push_back(user.item.user = name);
    command.users.push_back(std::move(user.item));
  }
  change_access(services, std::move(command), std::move(reply), [access, names, refused](const AccessResult& result) {
    AlterUserScramCredentialsResponse response = refused;
    for (size_t i = 0; i < names.size(); ++i) {
      auto& out = response.results.emplace_back();
      out.user = names[i];
      set_credential_outcome(out, outcome_at(result, i));
      if (out.error_code == 0) access.note_change(on_cluster(Operation::alter), "changed credentials of " + names[i]);
    }
    return response;
  });
}

}  // namespace

void run_alter_user_scram_credentials(RawRequest request) {
  run_typed<&handle_alter_user_scram_credentials>(std::move(request));
}

}  // namespace millrace::server::handlers
