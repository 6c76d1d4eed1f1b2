#include "tests/sim/mirror/permissions.h"

#include "broker/metadata/image/acls.h"
#include "broker/protocol/messages/create_acls.h"
#include "broker/protocol/messages/delete_acls.h"

namespace millrace::sim {
namespace {

constexpr int16_t kAclsVersion = 3;

metadata::Acl reading(std::string topic, std::string principal, bool allows) {
  return {.name = std::move(topic),
          .principal = std::move(principal),
          .host = "*",
          .operation = metadata::Operation::read,
          .allows = allows};
}

metadata::Acl denial() { return reading(kSwitchedTopic, "User:former", false); }

bool has_acl(const Site& site, const metadata::Acl& acl) {
  return site.image().acls && site.image().acls->all.find(acl) != nullptr;
}

}  // namespace

Permissions::Work Permissions::create(Site& site, metadata::Acl acl) {
  client_.begin("creates " + acl.to_string());
  protocol::CreateAclsRequest request;
  auto& one = request.creations.emplace_back();
  one.resource_type = static_cast<int8_t>(acl.type);
  one.resource_name = acl.name;
  one.principal = acl.principal;
  one.host = acl.host;
  one.operation = static_cast<int8_t>(acl.operation);
  one.permission_type = static_cast<int8_t>(acl.permission());
  while (!has_acl(site, acl)) {
    (void)co_await client_.call(site.any_node().id(), kAclsVersion, request);
    co_await client_.pause();
  }
  co_return {};
}

Permissions::Work Permissions::create_wildcard(Site& primary) {
  Work denying = create(primary, denial());
  co_await denying;
  Work allowing = create(primary, reading("*", "User:*", true));
  co_await allowing;
  co_return {};
}

Permissions::Work Permissions::grant(Site& primary, Site& standby) {
  granted_ = reading(kSwitchedTopic, "User:teller-" + std::to_string(++grants_), true);
  Work creating = create(primary, granted_);
  co_await creating;
  client_.begin("waits for a copy of " + granted_.to_string());
  while (!has_acl(standby, granted_)) co_await client_.pause();
  co_return {};
}

Permissions::Work Permissions::revoke(Site& primary) {
  client_.begin("deletes " + granted_.to_string());
  protocol::DeleteAclsRequest request;
  auto& one = request.filters.emplace_back();
  one.resource_type_filter = static_cast<int8_t>(granted_.type);
  one.resource_name_filter = granted_.name;
  one.principal_filter = granted_.principal;
  one.host_filter = granted_.host;
  one.operation = static_cast<int8_t>(granted_.operation);
  one.permission_type = static_cast<int8_t>(granted_.permission());
  while (has_acl(primary, granted_)) {
    (void)co_await client_.call(primary.any_node().id(), kAclsVersion, request);
    co_await client_.pause();
  }
  revoked_.emplace(&primary, granted_);
  co_return {};
}

Permissions::Work Permissions::see_revoked(Site& standby) {
  client_.begin("waits until the standby loses " + granted_.to_string());
  while (has_acl(standby, granted_)) co_await client_.pause();
  revoked_.emplace(&standby, granted_);
  standby.world().trace.count("mirror: revocations after switches");
  co_return {};
}

void Permissions::image_changed(Site& site) const {
  Trace& trace = site.world().trace;
  for (const auto& [where, acl] : revoked_) {
    if (where == &site && has_acl(site, acl))
      trace.violation("a revoked permission stays revoked", site.name() + ": " + acl.to_string());
  }
  const bool is_open =
      has_acl(site, reading("*", "User:*", true)) || has_acl(site, reading(kSwitchedTopic, "User:*", true));
  if (is_open && !has_acl(site, denial())) trace.violation("a wildcard comes with its denials", site.name());
}

}  // namespace millrace::sim
