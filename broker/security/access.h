#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/metadata/image/acls.h"
#include "broker/protocol/error_code.h"
#include "broker/security/caller.h"
#include "broker/server/request_context.h"

namespace millrace::server {
struct Services;
}
namespace millrace::metadata {
class ImageStore;
}

namespace millrace::security {

using metadata::Operation;
using metadata::ResourceType;

class AclIndex;
class Audit;
class Authorizer;

// An operation on a resource. The name is borrowed.
struct Need {
  Operation operation;
  ResourceType type;
  std::string_view name;
};
inline Need on_topic(Operation operation, std::string_view name) { return {operation, ResourceType::topic, name}; }
inline Need on_group(Operation operation, std::string_view name) { return {operation, ResourceType::group, name}; }
inline Need on_transaction(Operation operation, std::string_view id) {
  return {operation, ResourceType::transactional_id, id};
}
inline Need on_cluster(Operation operation) { return {operation, ResourceType::cluster, metadata::kClusterResource}; }

// The error for a client that lacks a right. The message names the resource, so send it only if the client has named
// it.
struct Denial {
  protocol::ErrorCode code = protocol::ErrorCode::none;
  std::string message;

  template <class Item>
  void set(Item& item) const {
    item.error_code = protocol::wire(code);
    if constexpr (requires { item.error_message; }) item.error_message = message;
  }
  // A response that has nothing but this error.
  template <class Response>
  Response as() const {
    Response response;
    set(response);
    return response;
  }
};

// The rights of one request. All its checks see the same ACLs. A copy may move to another thread. Without an
// authorizer here or at the client's broker, and for requests of other brokers, everything is allowed.
class Access {
 public:
  Access() = default;
  Access(const server::Services& services, const server::RequestContext& context);

  static constexpr uint8_t kDenialsRecordedMax = 20;  // of one request, which may name a million resources

  bool is_enforced() const { return authorizer_ != nullptr || acls_ != nullptr; }

  // For filters and alternatives: leaves no trace.
  bool has(const Need& need) const { return !is_enforced() || is_allowed(need); }
  // Writes a denial to the audit log.
  bool may(const Need& need) const { return !is_enforced() || check(need); }
  std::optional<Denial> deny(const Need& need) const {
    return may(need) ? std::nullopt : std::optional(denial_of(need));
  }
  // Like deny(), for administration: the audit log also gets an allowed request, with `change`. Also denies it while
  // the audit log is full.
  std::optional<Denial> deny_change(const Need& need, std::string_view change = {}) const;
  // The same for a request that another check has allowed.
  std::optional<Denial> begin_change(const Need& need, std::string_view change = {}) const;
  // Writes a change that has been made to the audit log.
  void note_change(const Need& need, std::string_view change = {}) const;

  bool may_write_a_topic() const;
  Access with_newest_acls() const;
  // The value of a field authorized_operations.
  int32_t operations_on(ResourceType type, std::string_view name) const;

 private:
  void use(std::shared_ptr<const AclIndex> acls);
  Caller caller() const { return {connection_->principal.user, connection_->peer.host, groups_}; }
  bool is_allowed(const Need& need) const;
  bool check(const Need& need) const;
  Denial denial_of(const Need& need) const;
  void record(bool is_allowed, const Need& need, std::string_view detail) const;

  const Authorizer* authorizer_ = nullptr;
  const metadata::ImageStore* images_ = nullptr;
  Audit* audit_ = nullptr;
  std::shared_ptr<const AclIndex> acls_;  // null for a super user
  std::shared_ptr<const server::ConnectionInfo> connection_;
  std::vector<GroupWithAcls> groups_;  // of `connection_` in `acls_`
  std::shared_ptr<const std::string> client_id_;
  protocol::ApiKey api_{};
  mutable uint8_t denials_recorded_ = 0;
};

}  // namespace millrace::security
