#include "broker/security/access.h"

#include <initializer_list>

#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/users.h"
#include "broker/protocol/api_key.h"
#include "broker/security/audit.h"
#include "broker/security/authorizer.h"
#include "broker/server/services.h"

namespace millrace::security {
namespace {

constexpr size_t kQuotedBytesMax = 300;  // clients cannot read a message of more than 32,767 bytes

constexpr uint32_t bits_of(std::initializer_list<Operation> operations) {
  uint32_t bits = 0;
  for (const Operation one : operations) bits |= AclIndex::bit_of(one);
  return bits;
}

// The operations that mean something for a type of resource.
constexpr uint32_t operations_of(ResourceType type) {
  using enum Operation;
  constexpr uint32_t kOfAll = bits_of({describe, describe_configs, alter_configs});
  if (type == ResourceType::topic) return kOfAll | bits_of({read, write, create, Operation::remove, alter});
  if (type == ResourceType::group) return kOfAll | bits_of({read, Operation::remove});
  return kOfAll | bits_of({create, alter, cluster_action, idempotent_write});
}

protocol::ErrorCode denial_code(ResourceType type) {
  switch (type) {
    case ResourceType::topic:
      return protocol::ErrorCode::topic_authorization_failed;
    case ResourceType::group:
      return protocol::ErrorCode::group_authorization_failed;
    case ResourceType::transactional_id:
      return protocol::ErrorCode::transactional_id_authorization_failed;
    case ResourceType::delegation_token:
    case ResourceType::user:
      return protocol::ErrorCode::delegation_token_authorization_failed;
    case ResourceType::any:
    case ResourceType::cluster:
      break;
  }
  return protocol::ErrorCode::cluster_authorization_failed;
}

}  // namespace

Access::Access(const server::Services& services, const server::RequestContext& context) {
  const AclRule rule = context.connection->principal.acl_rule;
  if (services.authorizer == nullptr && services.audit == nullptr && rule == AclRule::none) return;
  if (context.connection->is_of_broker()) return;
  authorizer_ = services.authorizer;
  images_ = services.images;
  audit_ = services.audit;
  connection_ = context.connection;
  client_id_ = context.client_id;
  api_ = context.api;
  if (authorizer_ != nullptr) {
    if (!authorizer_->settings().super_users.contains(connection_->principal.user)) use(authorizer_->index());
  } else if (rule != AclRule::none) {  // only until all brokers have the same settings
    use(std::make_shared<const AclIndex>(services.images->load()->acls, rule == AclRule::open_without_acls));
  }
}

void Access::use(std::shared_ptr<const AclIndex> acls) {
  acls_ = std::move(acls);
  const Principal& principal = connection_->principal;
  // For a request that has waited or was forwarded. The image is never older than the ACLs.
  if (!principal.tenant.empty() &&
      metadata::is_taken_over(images_->load()->users.get(), principal.user, principal.tenant))
    acls_ = std::make_shared<const AclIndex>(nullptr, /*is_open_without_acls=*/false);
  if (principal.groups) groups_ = acls_->find_groups(principal.groups);
}

bool Access::is_allowed(const Need& need) const {
  return !acls_ || (acls_->allowed(caller(), need.type, need.name) & AclIndex::bit_of(need.operation));
}

bool Access::check(const Need& need) const {
  if (is_allowed(need)) return true;
  record(false, need, {});
  return false;
}

void Access::record(bool is_allowed, const Need& need, std::string_view detail) const {
  if (audit_ == nullptr) return;
  if (!is_allowed && denials_recorded_ == kDenialsRecordedMax) return audit_->count_denial();
  if (!is_allowed) ++denials_recorded_;
  audit_->record({.kind = is_allowed ? AuditEvent::Kind::administration : AuditEvent::Kind::denied,
                  .user = connection_->principal.user,
                  .groups = groups_,
                  .host = connection_->peer.host,
                  .listener = connection_->listener,
                  .client_id = *client_id_,
                  .api = protocol::name(api_),
                  .operation = to_string(need.operation),
                  .resource_type = to_string(need.type),
                  .resource = need.name,
                  .detail = detail});
}

Denial Access::denial_of(const Need& need) const {
  std::string message = "User:" + connection_->principal.user.substr(0, kQuotedBytesMax) + " needs ";
  message.append(to_string(need.operation)).append(" on ");
  if (need.type == ResourceType::cluster) return {denial_code(need.type), message + "the cluster"};
  message.append(to_string(need.type)).append(" ").append(need.name.substr(0, kQuotedBytesMax));
  return {denial_code(need.type), std::move(message)};
}

std::optional<Denial> Access::deny_change(const Need& need, std::string_view change) const {
  if (is_allowed(need)) return begin_change(need, change);
  record(false, need, change);
  return denial_of(need);
}

std::optional<Denial> Access::begin_change(const Need& need, std::string_view change) const {
  if (audit_ != nullptr && audit_->is_full()) {
    return Denial{protocol::ErrorCode::request_timed_out, "the audit log is full; try again in a moment"};
  }
  note_change(need, change);
  return std::nullopt;
}

void Access::note_change(const Need& need, std::string_view change) const { record(true, need, change); }

bool Access::may_write_a_topic() const {
  if (!acls_ || acls_->may_write_a_topic(caller())) return true;
  record(false, on_topic(Operation::write, {}), "an idempotent producer needs it on some topic");
  return false;
}

Access Access::with_newest_acls() const {
  Access copy = *this;
  if (!acls_ || authorizer_ == nullptr) return copy;
  if (auto newest = authorizer_->index(); newest != acls_) copy.use(std::move(newest));
  return copy;
}

int32_t Access::operations_on(ResourceType type, std::string_view name) const {
  const uint32_t allowed = acls_ ? acls_->allowed(caller(), type, name) : ~0U;
  return static_cast<int32_t>(allowed & operations_of(type));
}

}  // namespace millrace::security
