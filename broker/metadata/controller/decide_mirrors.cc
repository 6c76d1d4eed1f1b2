// The controller: mirrors.
#include "broker/metadata/config/mirrored_config.h"
#include "broker/metadata/config/tenant_limits.h"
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

Status check_room(const ClusterImage& image, const Mirror& added) {
  if (mirrors_of(image).by_name.size() >= kMirrorsMax)
    return Error{Errc::policy_violation, "a cluster has at most " + std::to_string(kMirrorsMax) + " mirrors"};
  const std::string prefix = added.owner.substr(0, added.owner.find('/')) + "_";
  if (added.owner.empty() || !added.name.starts_with(prefix)) return ok();
  size_t held = 0;
  for (const auto& each : mirrors_of(image).by_name) held += each.first.starts_with(prefix) ? 1U : 0U;
  if (held < kMirrorsOfTenantMax) return ok();
  return Error{Errc::policy_violation, "a tenant has at most " + std::to_string(kMirrorsOfTenantMax) + " mirrors"};
}

Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const SetMirror& command,
                  const DecisionContext& context) {
  const ClusterImage& image = state.image();
  const Mirror* const current = find_mirror(image, command.name);
  if ((current == nullptr ? std::nullopt : std::optional(*current)) != command.expected) return Errc::conflict;
  if (command.next) {
    if (current == nullptr) {
      TRY(check_room(image, *command.next));
      add_producer_id_jump(records, image, context);
    }
    add(records, MirrorRecord{command.name, std::make_shared<const Mirror>(*command.next)});
    return ok();
  }
  for (const auto& [id, topic] : mirrors_of(image).topics) {
    if (topic->mirror != command.name) continue;
    if (topic->role() != MirrorRole::none && image.find_topic(id) != nullptr) return Errc::conflict;
    add(records, MirroredTopicRecord{id, nullptr});
  }
  // The denials of this mirror stay for good, also those that another mirror would remove later.
  for (const auto& [name, other] : mirrors_of(image).by_name) {
    if (current == nullptr || name == command.name) continue;
    Mirror rest = *other;
    const auto stays = [&](const Acl& acl) { return !acl.allows && std::ranges::binary_search(current->acls, acl); };
    if (std::erase_if(rest.acls, stays) > 0)
      add(records, MirrorRecord{name, std::make_shared<const Mirror>(std::move(rest))});
  }
  add(records, MirrorRecord{command.name, nullptr});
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
  const auto* const followed = std::get_if<FollowTopic>(&command.change);
  const bool names_copy = followed != nullptr && has_copy_id(state.image(), *followed);
  if (!decision.records.empty())
    add_level_in_use(decision.records, state.image(), names_copy ? kCheckedCopiesLevel : kMirrorsLevel);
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
