// The controller: mirrors, and the ACLs and quotas that they copy.
#include <algorithm>
#include <set>

#include "broker/metadata/config/mirrored_config.h"
#include "broker/metadata/controller/mirror_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/state/controller_state.h"

namespace millrace::metadata {

namespace {

// A client that was not restarted keeps the producer ID that the source gave it. From now on, the IDs of this cluster
// are far from those, also if the source has made such a jump itself.
void add_producer_id_jump(std::vector<machine::Record>& records, const ClusterImage& image,
                          const DecisionContext& context) {
  constexpr int64_t kJumpMin = int64_t{1} << 32, kJumpsMax = 255;
  if (image.next_producer_id >= kJumpMin) return;
  const auto jumps = static_cast<int64_t>(std::hash<Uuid>{}(context.new_uuid()) % kJumpsMax) + 1;
  add(records, ProducerIdsRecord{kNoBroker, jumps * kJumpMin});
}

Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const SetMirror& command,
                  const DecisionContext& context) {
  const ClusterImage& image = state.image();
  const Mirror* const current = find_mirror(image, command.name);
  if ((current == nullptr ? std::nullopt : std::optional(*current)) != command.expected) return Errc::conflict;
  if (command.next) {
    if (current == nullptr && mirrors_of(image).by_name.size() >= kMirrorsMax)
      return Error{Errc::policy_violation, "a cluster has at most " + std::to_string(kMirrorsMax) + " mirrors"};
    if (current == nullptr) add_producer_id_jump(records, image, context);
    add(records, MirrorRecord{command.name, std::make_shared<const Mirror>(*command.next)});
    return ok();
  }
  for (const auto& [id, topic] : mirrors_of(image).topics) {
    if (topic->mirror != command.name) continue;
    if (topic->role() != MirrorRole::none && image.find_topic(id) != nullptr) return Errc::conflict;
    add(records, MirroredTopicRecord{id, nullptr});
  }
  add(records, MirrorRecord{command.name, nullptr});
  return ok();
}

Status follow_acls(std::vector<machine::Record>& records, const ClusterImage& image, const std::vector<Acl>& acls,
                   std::vector<Acl>& own) {
  const auto exists = [&](const Acl& acl) { return image.acls && image.acls->all.find(acl) != nullptr; };
  const std::set<Acl> wanted(acls.begin(), acls.end());
  std::set<Acl> kept;
  for (const Acl& acl : own) {
    if (wanted.contains(acl)) kept.insert(acl);
    if (!wanted.contains(acl) && exists(acl)) add(records, AclRecord{acl, false});
  }
  size_t count = image.acls ? image.acls->all.size() : 0;
  for (const Acl& acl : wanted) {
    if (exists(acl)) continue;
    if (++count > kAclsMax)
      return Error{Errc::policy_violation, "a cluster has at most " + std::to_string(kAclsMax) + " ACLs"};
    add(records, AclRecord{acl, true});
    kept.insert(acl);
  }
  own.assign(kept.begin(), kept.end());
  return ok();
}

Status follow_quotas(std::vector<machine::Record>& records, const ClusterImage& image,
                     const std::map<QuotaEntity, QuotaLimits>& wanted, std::vector<QuotaEntity>& own) {
  std::set<QuotaEntity> kept;
  for (const QuotaEntity& entity : own) {
    if (wanted.contains(entity)) kept.insert(entity);
    if (!wanted.contains(entity)) add(records, ClientQuotaRecord{entity, {}});
  }
  size_t count = image.quotas ? image.quotas->entities.size() : 0;
  for (const auto& [entity, limits] : wanted) {
    const QuotaLimits* const current = image.quotas ? image.quotas->entities.find(entity) : nullptr;
    if (current != nullptr && (*current == limits || !kept.contains(entity))) continue;
    if (current == nullptr && ++count > kQuotaEntitiesMax)
      return Error{Errc::policy_violation, "a cluster has at most " + std::to_string(kQuotaEntitiesMax) + " quotas"};
    add(records, ClientQuotaRecord{entity, limits});
    kept.insert(entity);
  }
  own.assign(kept.begin(), kept.end());
  return ok();
}

// What a primary and its standby both have counts as copied, so that its changes follow after they have switched.
void adopt_common_access(const ClusterImage& image, const FollowAccess& command, Mirror& mirror) {
  if (command.acls && image.acls) {
    std::set<Acl> acls(command.acls->begin(), command.acls->end());
    acls.insert(mirror.acls.begin(), mirror.acls.end());
    std::erase_if(acls, [&](const Acl& acl) { return image.acls->all.find(acl) == nullptr; });
    mirror.acls.assign(acls.begin(), acls.end());
  }
  if (command.quotas && image.quotas) {
    std::set<QuotaEntity> entities(mirror.quotas.begin(), mirror.quotas.end());
    for (const auto& [entity, limits] : *command.quotas) {
      const QuotaLimits* const own = image.quotas->entities.find(entity);
      if (own != nullptr && *own == limits) entities.insert(entity);
    }
    std::erase_if(entities, [&](const QuotaEntity& one) { return image.quotas->entities.find(one) == nullptr; });
    mirror.quotas.assign(entities.begin(), entities.end());
  }
}

Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const FollowAccess& command,
                  const DecisionContext& /*context*/) {
  const Mirror* const current = find_mirror(state.image(), command.mirror);
  if (current == nullptr || current->is_finished) return Errc::conflict;
  Mirror next = *current;
  bool has_copies = false, was_primary = false;
  for (const auto& [id, topic] : mirrors_of(state.image()).topics) {
    if (topic->mirror != command.mirror || topic->role() != MirrorRole::copy || state.image().find_topic(id) == nullptr)
      continue;
    has_copies = true;
    was_primary = was_primary || topic->told_at > Offset{0};
  }
  if (was_primary || !has_copies) adopt_common_access(state.image(), command, next);
  // The mirror of a primary would bring back what its standby has not removed yet.
  if (has_copies && command.acls) TRY(follow_acls(records, state.image(), *command.acls, next.acls));
  if (has_copies && command.quotas) TRY(follow_quotas(records, state.image(), *command.quotas, next.quotas));
  if (std::max(next.acls.size(), next.quotas.size()) > kMirroredAccessMax) {
    return Error{Errc::policy_violation,
                 "a mirror copies at most " + std::to_string(kMirroredAccessMax) + " ACLs, and as many quotas"};
  }
  if (next != *current) add(records, MirrorRecord{command.mirror, std::make_shared<const Mirror>(std::move(next))});
  return ok();
}

}  // namespace

Decision<Status> decide(const ControllerState& state, const ChangeMirrors& command, const DecisionContext& context) {
  Decision<Status> decision{.records = {}, .reply = require_level(state.image(), kMirrorsLevel, "mirrors"), .also = {}};
  if (decision.reply && awaits_restore(state.image()))
    decision.reply = Error{Errc::policy_violation, "the cluster is being restored"};
  if (!decision.reply) return decision;
  decision.reply = std::visit([&](const auto& change) { return add_change(decision.records, state, change, context); },
                              command.change);
  if (!decision.reply) decision.records.clear();
  // It comes last, because a tiered topic may have recorded a lower level.
  if (!decision.records.empty()) add_level_in_use(decision.records, state.image(), kMirrorsLevel);
  return decision;
}

Status check_mirrored_config(const ClusterImage& image, const TopicImage& topic, const ConfigValues& after) {
  const MirroredTopic* const entry = find_mirrored(image, topic.id);
  if (entry == nullptr || entry->role() != MirrorRole::copy) return ok();
  for (const auto& [one, other] : {std::pair(&topic.config, &after), std::pair(&after, &topic.config)}) {
    for (const auto& [name, value] : *one) {
      const auto found = other->find(name);
      if (!is_mirrored_config(name) || (found != other->end() && found->second == value)) continue;
      return Error{Errc::invalid_config, name + " follows the source of mirror " + entry->mirror +
                                             " until the topic is promoted; change it at the source"};
    }
  }
  return ok();
}

}  // namespace millrace::metadata
