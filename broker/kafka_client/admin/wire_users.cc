// The part of WireClient that sets users.

#include "broker/kafka_client/admin/wire_calls.h"
#include "broker/protocol/messages/put_user.h"
#include "broker/tls/crypto.h"

namespace millrace::admin {
namespace {

constexpr int8_t kScramSha512 = 2;
constexpr int32_t kIterations = 4096;
constexpr int8_t kListOutsiders = 3, kKeepGroup = 4;  // intents

protocol::PutUserRequest request_for(const UserChange& change) {
  protocol::PutUserRequest request;
  request.name = change.name;
  request.owner = change.owner;
  request.former_owner = change.former_owner;
  const bool keeps_group = change.intent == UserChange::Intent::keep && change.name.starts_with(acl::kGroupPrefix);
  request.intent = keeps_group ? kKeepGroup : static_cast<int8_t>(change.intent);
  request.former_password_ms = change.former_password_ms;
  request.max_acls = change.max_acls;
  request.aliases = change.aliases;
  if (!change.password.empty()) {
    auto& credential = request.credentials.emplace_back();
    credential.mechanism = kScramSha512;
    credential.iterations = kIterations;
    credential.salt = Bytes::copy_of(change.salt);
    credential.salted_password =
        Bytes::copy_of(change.salted_password.empty() ? salted_password_of(change) : change.salted_password);
  }
  for (const acl::Acl& one : change.acls) {
    const acl::AclFields fields = one.fields();
    auto& sent = request.acls.emplace_back();
    sent.resource_type = fields.resource_type;
    sent.resource_name = one.name;
    sent.pattern_type = fields.pattern_type;
    sent.host = one.host;
    sent.operation = fields.operation;
    sent.permission_type = fields.permission;
  }
  for (const auto& [key, value] : change.quotas) {
    auto& quota = request.quotas.emplace_back();
    quota.key = key;
    quota.value = value;
  }
  return request;
}

// Asks who owns a user, with a request that cannot change anything. Brokers of all releases answer with the owner if it
// differs from the request's, and otherwise refuse the empty alias.
protocol::PutUserRequest request_to_look_at(const std::string& name) {
  // The name of a real owner contains a slash, so "nobody" differs from all of them.
  return request_for({.name = name, .owner = "nobody", .aliases = {""}});
}

}  // namespace

std::string salted_password_of(const UserChange& change) {
  if (change.password.empty()) return {};
  return tls::salted_password(tls::Hash::sha512, change.password, change.salt, kIterations);
}

Result<UserAnswer> WireClient::put_user(const UserChange& change) {
  const bool looks = change.intent == UserChange::Intent::look;
  const protocol::PutUserRequest request = looks ? request_to_look_at(change.name) : request_for(change);
  UserAnswer answer;
  TRY(at_controller([&]() -> Status {
    TRY_ASSIGN(const protocol::PutUserResponse response, read(request));  // a repetition changes nothing
    answer = {response.owner, response.has_authorizer};
    if (!answer.rival.empty()) return ok();
    if (request.intent == kKeepGroup && response.error_message.value_or("").starts_with("intent"))
      return Error{Errc::invalid_argument, "the brokers are too old for the ACLs of groups; upgrade them first"};
    Status done = status_of(response.error_code, response.error_message, "user " + change.name);
    const bool is_refused =
        !done && (done.error().code == Errc::invalid_argument || done.error().code == Errc::policy_violation);
    return looks && is_refused ? ok() : done;
  }));
  return answer;
}

Result<std::vector<OwnedUser>> WireClient::describe_users_outside(const std::vector<std::string>& name_spaces) {
  protocol::PutUserRequest request;
  request.intent = kListOutsiders;
  request.namespaces = name_spaces;
  std::vector<OwnedUser> users;
  constexpr int kPagesMax = 500;  // each has 100 of a cluster's 50,000 users
  for (int page = 0; page < kPagesMax; ++page) {
    const Result<protocol::PutUserResponse> response = read(request);
    if (!response && response.error().code == Errc::unsupported_version) break;
    TRY(response);
    // Older brokers refuse the intent, or repeat the first page.
    if (static_cast<protocol::ErrorCode>(response->error_code) == protocol::ErrorCode::invalid_request) break;
    TRY(status_of(response->error_code, response->error_message, "users"));
    if (response->outsiders.empty() || response->outsiders.front().name <= request.name) break;
    for (const auto& one : response->outsiders) users.push_back({one.name, one.owner});
    request.name = users.back().name;
  }
  return users;
}

}  // namespace millrace::admin
