// Copies the source's ACLs and quotas.
#include <algorithm>
#include <cmath>
#include <iterator>

#include "broker/metadata/image/quota_entities.h"
#include "broker/mirror/control/access_rules.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/messages/describe_acls.h"
#include "broker/protocol/messages/describe_client_quotas.h"

namespace millrace::mirror {
namespace {

using Quotas = std::map<metadata::QuotaEntity, metadata::QuotaLimits>;

Task<Result<SourceAcls>> read_acls(Source& source) {
  constexpr int8_t kAny = 1;
  const protocol::DescribeAclsRequest request{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
  CO_TRY_ASSIGN(const protocol::DescribeAclsResponse response, co_await source.call(Source::kAnyBroker, request));
  Status read = check_code(response.error_code, "reading the ACLs", response.error_message);
  const protocol::ErrorCode code = code_of(response.error_code);
  if (code == protocol::ErrorCode::security_disabled || code == protocol::ErrorCode::unsupported_version)
    read.error().code = Errc::unsupported_version;
  CO_TRY(read);
  SourceAcls acls;
  for (const auto& resource : response.resources) {
    for (const auto& one : resource.acls) {
      const bool allows = one.permission_type == static_cast<int8_t>(acl::Permission::allow);
      const std::string principal = principal_of_acl(source.access().spec, one.principal, allows);
      Result<Acl> acl = Acl::from({resource.resource_type, resource.resource_name, resource.pattern_type, principal,
                                   one.host, one.operation, one.permission_type});
      if (acl) {
        acls.valid.push_back(*std::move(acl));
      } else if (!allows) {
        Acl& denial = acls.invalid_denials.emplace_back();
        denial.type = static_cast<metadata::ResourceType>(resource.resource_type);
        denial.is_prefix = resource.pattern_type != static_cast<int8_t>(acl::PatternType::literal);
        denial.name = resource.resource_name;
        denial.principal = principal;
      }
    }
  }
  co_return acls;
}

// Whether the primary would revoke an ACL in vain, because it was set here too and the mirror may not adopt it.
bool lacks_trust(const Watch& watch, const metadata::ClusterImage& image, const AccessHere& here,
                 const metadata::FollowAcls& command) {
  const auto is_own = [&](const Acl& acl) {
    return !here.copied.contains(acl) && image.acls && image.acls->all.find(acl) != nullptr;
  };
  return command.is_paired && !command.is_from_administrator &&
         (std::ranges::any_of(command.created, is_own) || std::ranges::any_of(command.kept, is_own)) &&
         !here.copies.empty() && !has_yielded(image, watch.name);
}

Task<Status> change(const Context& context, metadata::ChangeMirrors command) {
  return context.change(std::move(command), [](const metadata::ClusterImage&) { return true; });
}

// Whether a wildcard or prefix among `acls` covers this one, and is otherwise the same.
bool is_covered(Acl acl, const std::set<Acl>& acls) {
  for (acl.is_prefix = true; !acl.name.empty(); acl.name.pop_back()) {
    if (acls.contains(acl)) return true;
  }
  acl.is_prefix = false;
  acl.name = "*";
  return acls.contains(acl);
}

// A limit that refuses the whole change must not keep a permission alive. So this falls back to the changes that only
// take access away, and then to the revocations alone, which need no room. It returns the first error.
Task<Status> change_or_revoke(Watch& watch, uint64_t reading, metadata::FollowAcls command,
                              const std::set<Acl>& copied) {
  const Context& context = watch.context;
  Task<Status> changing = change(context, {command});
  const Status whole = co_await changing;
  if (whole || (whole.error().code != Errc::conflict && whole.error().code != Errc::message_too_large)) co_return whole;
  // The parts of a pattern stay until the pattern itself replaces them.
  const std::set<Acl> wanted(command.created.begin(), command.created.end());
  std::ranges::copy_if(copied, std::back_inserter(command.kept),
                       [&](const Acl& acl) { return !acl.allows || is_covered(acl, wanted); });
  std::ranges::copy(command.created, std::back_inserter(command.kept));
  const std::set<Acl> at_source(command.kept.begin(), command.kept.end());
  std::erase_if(command.revoked, [&](const Acl& acl) { return at_source.contains(acl); });
  std::erase_if(command.created, [](const Acl& acl) { return acl.allows; });
  std::erase_if(command.kept, [&](const Acl& acl) { return !copied.contains(acl); });
  for (int attempt = 0; attempt < 2 && watch.acl_readings.may_apply(reading); ++attempt, command.created.clear()) {
    Task<Status> revoking = change(context, {command});
    const Status revoked = co_await revoking;
    if (revoked) break;
  }
  co_return whole;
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

Quotas quotas_in(const Spec& spec, const protocol::DescribeClientQuotasResponse& response) {
  Quotas quotas;
  if (!response.entries) return quotas;
  for (const auto& entry : *response.entries) {
    const std::optional<metadata::QuotaEntity> entity = entity_of(spec, entry);
    for (const auto& value : entry.values) {
      const std::optional<metadata::QuotaKey> key = metadata::quota_key_named(value.key);
      if (entity && key && key != metadata::QuotaKey::connection_creation_rate && std::isfinite(value.value) &&
          value.value > 0)
        quotas[*entity][*key] = value.value;
    }
  }
  return quotas;
}

Task<Status> follow_quotas(Watch& watch, Source& source) {
  const uint64_t reading = watch.quota_readings.begin();
  const protocol::DescribeClientQuotasRequest request;
  CO_TRY_ASSIGN(const protocol::DescribeClientQuotasResponse response,
                co_await source.call(Source::kAnyBroker, request));
  CO_TRY(check_code(response.error_code, "reading the quotas", response.error_message));
  if (!watch.quota_readings.may_apply(reading)) co_return ok();
  metadata::FollowQuotas command{watch.name, quotas_in(source.access().spec, response), watch.is_source_administrator};
  Task<Status> changed = change(watch.context, {std::move(command)});
  co_return co_await changed;
}

}  // namespace

Task<Status> follow_acls(Watch& watch, Source& source) {
  constexpr int kAttemptsMax = 3;
  std::vector<Response::MirrorStatus> mirrors;
  SourceAcls acls;
  uint64_t reading = 0;
  // The caller relies on this pass, so an outdated one reads again.
  for (int attempt = 0; attempt == 0 || !watch.acl_readings.may_apply(reading); ++attempt) {
    if (attempt == kAttemptsMax) co_return Errc::conflict;
    // The list comes first. An ACL that is deleted and created again between the two calls is then among the ACLs.
    CO_TRY_ASSIGN(mirrors, co_await mirrors_at_source(watch, source));
    reading = watch.acl_readings.begin();
    CO_TRY_ASSIGN(acls, co_await read_acls(source));
  }
  const metadata::ImagePointer image = watch.context.image();
  const Mirror* const mirror = find_mirror(*image, watch.name);
  if (mirror == nullptr) co_return Errc::conflict;
  const Spec& spec = source.access().spec;
  const AccessHere here = access_here(watch, spec, *image, *mirror);
  AclChoice choice = choose_acls(spec, acls, here);
  metadata::FollowAcls command{watch.name, std::move(choice.created), std::move(choice.kept), {}, !mirrors.empty()};
  command.is_from_administrator = watch.is_source_administrator;
  command.expects_copies = std::ranges::any_of(
      watch.coming_copies, [&](const auto& one) { return image->find_topic(one.first) == nullptr; });
  if (choice.problem.empty() && lacks_trust(watch, *image, here, command)) {
    choice.problem =
        "those that were set in both clusters do not follow the source, because its mirror has not reached this "
        "cluster with the permission Alter";
  }
  for (const Response::MirrorStatus& back : mirrors) {
    for (const Response::TopicStatus& topic : back.topics) {
      if (topic.state != protocol::mirror_state::kSkipped) command.copied_by_source.insert(topic.name);
    }
    for (const auto& one : back.revoked_acls) {
      Result<Acl> acl = Acl::from({one.resource_type, one.resource_name, one.pattern_type,
                                   principal_of_acl(spec, one.principal, /*allows=*/true), one.host, one.operation,
                                   static_cast<int8_t>(acl::Permission::allow)});
      if (acl && acl->type != metadata::ResourceType::cluster) command.revoked.push_back(*std::move(acl));
    }
  }
  Task<Status> changed = change_or_revoke(watch, reading, std::move(command), here.copied);
  CO_TRY(co_await changed);
  watch.narrowed_acls = std::move(choice.narrowed);
  watch.closed_copies = std::move(choice.closed);
  watch.exposed_copies = std::move(choice.exposed);
  watch.lifted_denials = std::move(choice.lifted);
  watch.note(kChoosingAcls, choice.problem.empty() ? ok() : Error{Errc::io, choice.problem});
  co_return ok();
}

bool may_lack_acls(const Mirror& mirror, const Status& copied) {
  if (copied) return false;
  const Errc code = copied.error().code;
  return !mirror.acls.empty() || (code != Errc::permission_denied && code != Errc::unsupported_version);
}

Task<Status> follow_access(Watch& watch, Source& source) {
  const metadata::ImagePointer image = watch.context.image();
  const auto has_partner = [&](const MirroredTopic* entry) {
    return (entry->role() == metadata::MirrorRole::copy || entry->is_followed) &&
           image->find_topic(entry->id) != nullptr;
  };
  const bool is_needed = watch.is_copied_by_source || !watch.coming_copies.empty() ||
                         std::ranges::any_of(topics_of(*image, watch.name), has_partner);
  Status quotas = ok();
  if (is_needed && source.access().spec.copies_quotas) quotas = co_await follow_quotas(watch, source);
  watch.note(kCopyingQuotas, quotas);
  if (is_needed && source.access().spec.copies_acls) co_return co_await follow_acls(watch, source);
  watch.narrowed_acls.clear();
  watch.closed_copies.clear();
  watch.exposed_copies.clear();
  watch.note(kChoosingAcls, ok());
  co_return ok();
}

}  // namespace millrace::mirror
