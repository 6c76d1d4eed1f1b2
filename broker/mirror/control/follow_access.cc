// Copies the source's ACLs and quotas.
#include <algorithm>
#include <cmath>

#include "broker/metadata/image/quota_entities.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/messages/describe_acls.h"
#include "broker/protocol/messages/describe_client_quotas.h"

namespace millrace::mirror {
namespace {

using metadata::Acl;
using metadata::ResourceType;

template <class Names>
bool applies_to_one(const Acl& acl, const Names& names) {
  if (!acl.is_prefix) return acl.name == "*" || names.contains(acl.name);
  const auto next = names.lower_bound(acl.name);
  return next != names.end() && next->starts_with(acl.name);
}

// ACLs on the cluster are left out, because they would let the source choose this cluster's administrators.
std::vector<Acl> select_acls(const Watch& watch, const Spec& spec, std::vector<Acl> acls) {
  const metadata::ImagePointer image = watch.context.image();
  std::set<std::string> topics, groups, principals;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) topics.insert(entry->name);
  for (const auto& each : watch.groups) {
    if (spec.has_group(each.first)) groups.insert(each.first);
  }
  const auto is_of_topics = [&](const Acl& acl) {
    return acl.type == ResourceType::topic && (applies_to_one(acl, topics) || spec.has_topic(acl.name));
  };
  for (const Acl& acl : acls) {
    if (is_of_topics(acl)) principals.insert(acl.principal);
  }
  const std::vector<Acl>& copied = find_mirror(*image, watch.name)->acls;
  std::erase_if(acls, [&](const Acl& acl) {
    // Only a revocation removes an ACL. It may cover other topics too, and a new controller does not know the groups
    // yet.
    if (std::binary_search(copied.begin(), copied.end(), acl)) return false;
    if (acl.type == ResourceType::transactional_id) return acl.allows && !principals.contains(acl.principal);
    if (acl.type != ResourceType::group) return !is_of_topics(acl);
    return !applies_to_one(acl, groups) && !spec.has_group(acl.name);
  });
  return acls;
}

Task<Result<std::vector<Acl>>> read_acls(Watch& watch, Source& source) {
  constexpr int8_t kAny = 1;
  const protocol::DescribeAclsRequest request{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
  CO_TRY_ASSIGN(const protocol::DescribeAclsResponse response, co_await source.call(Source::kAnyBroker, request));
  CO_TRY(check_code(response.error_code, "reading the ACLs", response.error_message));
  std::vector<Acl> acls;
  for (const auto& resource : response.resources) {
    for (const auto& one : resource.acls) {
      Result<Acl> acl =
          Acl::from({resource.resource_type, resource.resource_name, resource.pattern_type,
                     source.access().spec.principal_here(one.principal), one.host, one.operation, one.permission_type});
      // Without a denial, the other ACLs would allow too much.
      if (!acl && one.permission_type != static_cast<int8_t>(acl::Permission::allow))
        co_return Error{Errc::io, "a denial for " + one.principal + " is not valid here: " + acl.error().context};
      if (acl) acls.push_back(*std::move(acl));
    }
  }
  if (find_mirror(*watch.context.image(), watch.name) == nullptr) co_return Errc::conflict;
  co_return select_acls(watch, source.access().spec, std::move(acls));
}

std::optional<metadata::QuotaEntity> entity_of(const Spec& spec,
                                               const protocol::DescribeClientQuotasResponse::EntryData& entry) {
  metadata::QuotaEntity entity;
  for (const auto& part : entry.entity) {
    const metadata::QuotaEntityType* const type = metadata::find_quota_entity_type(part.entity_type);
    // Addresses belong to the source's network.
    if (type == nullptr || type->part == &metadata::QuotaEntity::ip) return std::nullopt;
    if (part.entity_name && (part.entity_name->empty() || part.entity_name->size() > metadata::kQuotaNameBytesMax))
      return std::nullopt;
    entity.*type->part = part.entity_name.value_or("");
  }
  if (entity.user && !entity.user->empty()) {
    const std::string principal = spec.principal_here(std::string(metadata::kUserPrefix) + *entity.user);
    if (!principal.starts_with(metadata::kUserPrefix) || principal == metadata::kUserPrefix) return std::nullopt;
    entity.user = principal.substr(metadata::kUserPrefix.size());
  }
  return entry.entity.empty() ? std::nullopt : std::optional(entity);
}

Task<Result<std::map<metadata::QuotaEntity, metadata::QuotaLimits>>> read_quotas(Source& source) {
  const protocol::DescribeClientQuotasRequest request;
  CO_TRY_ASSIGN(const protocol::DescribeClientQuotasResponse response,
                co_await source.call(Source::kAnyBroker, request));
  CO_TRY(check_code(response.error_code, "reading the quotas", response.error_message));
  std::map<metadata::QuotaEntity, metadata::QuotaLimits> quotas;
  if (!response.entries) co_return quotas;
  for (const auto& entry : *response.entries) {
    const std::optional<metadata::QuotaEntity> entity = entity_of(source.access().spec, entry);
    for (const auto& value : entry.values) {
      const std::optional<metadata::QuotaKey> key = metadata::quota_key_named(value.key);
      if (entity && key && key != metadata::QuotaKey::connection_creation_rate && std::isfinite(value.value) &&
          value.value > 0)
        quotas[*entity][*key] = value.value;
    }
  }
  co_return quotas;
}

}  // namespace

Task<Status> follow_access(Watch& watch, Source& source) {
  const metadata::ImagePointer image = watch.context.image();
  const std::vector<const MirroredTopic*> topics = topics_of(*image, watch.name);
  const auto is_copy = [&](const MirroredTopic* entry) {
    return entry->role() == metadata::MirrorRole::copy && image->find_topic(entry->id) != nullptr;
  };
  if (!watch.is_copied_by_source && std::none_of(topics.begin(), topics.end(), is_copy)) co_return ok();
  metadata::FollowAccess command{watch.name, {}, {}};
  Status result = ok();
  if (source.access().spec.copies_acls) {
    Result<std::vector<Acl>> acls = co_await read_acls(watch, source);
    if (!acls) result = acls.error();
    if (acls) command.acls = *std::move(acls);
  }
  if (source.access().spec.copies_quotas) {
    auto quotas = co_await read_quotas(source);
    if (!quotas) result = quotas.error();
    if (quotas) command.quotas = *std::move(quotas);
  }
  if (!command.acls && !command.quotas) co_return result;
  Task<Status> changed = watch.context.change({std::move(command)}, [](const metadata::ClusterImage&) { return true; });
  CO_TRY(co_await changed);
  co_return result;
}

}  // namespace millrace::mirror
