// The controller: the ACLs and quotas that mirrors copy. A mirror's record lists those that follow its source. One that
// is listed and does not exist was deleted here, and stays listed until the source has deleted it too.
#include <algorithm>
#include <set>

#include "broker/metadata/controller/access_decisions.h"
#include "broker/metadata/controller/mirror_decisions.h"
#include "broker/metadata/state/controller_state.h"

namespace millrace::metadata {

namespace {

using Records = std::vector<machine::Record>;

struct Following {
  bool has_copies = false;  // The mirror of a primary would bring back what its standby has not removed yet.
  bool was_primary = false;
};

Following following_of(const ClusterImage& image, const Mirror& mirror) {
  Following following;
  for (const auto& [id, topic] : mirrors_of(image).topics) {
    if (topic->mirror != mirror.name || topic->role() != MirrorRole::copy || image.find_topic(id) == nullptr) continue;
    following.has_copies = !mirror.is_finished;
    following.was_primary = following.was_primary || topic->told_at > Offset{0};
  }
  return following;
}

// This holds for a move, also after its promotion, and for a standby. It does not hold for the mirror of a primary.
bool has_topics(const ClusterImage& image, const Mirror& mirror) {
  const auto& topics = mirrors_of(image).topics;
  return std::any_of(topics.begin(), topics.end(), [&](const auto& each) {
    return each.second->mirror == mirror.name && !each.second->is_followed && image.find_topic(each.first) != nullptr;
  });
}

// Whether the source may have made the ACL of a pattern of this cluster. It does so only for its copies of topics.
bool may_be_narrowed(const ClusterImage& image, const FollowAcls& command, const Following& following, const Acl& acl) {
  if (acl.type != ResourceType::topic) return false;
  if (command.copied_by_source.contains(acl.name)) return true;
  // The source may have deleted that copy or its mirror since.
  const TopicImage* const topic = image.find_topic(acl.name);
  const MirroredTopic* const entry = topic == nullptr ? nullptr : find_mirrored(image, topic->id);
  return entry != nullptr ? entry->told_at > Offset{0} : command.is_paired || following.was_primary;
}

bool is_listed_by(const std::vector<const Mirror*>& mirrors, const Acl& acl) {
  return std::ranges::any_of(mirrors, [&](const Mirror* one) { return std::ranges::binary_search(one->acls, acl); });
}

void add_mirror(Records& records, const Mirror& before, Mirror next) {
  if (next != before) add(records, MirrorRecord{before.name, std::make_shared<const Mirror>(std::move(next))});
}

}  // namespace

Status add_change(Records& records, const ControllerState& state, const FollowAcls& command,
                  const DecisionContext& /*context*/) {
  const ClusterImage& image = state.image();
  const Mirror* const mirror = find_mirror(image, command.mirror);
  if (mirror == nullptr) return Errc::conflict;
  Following following = following_of(image, *mirror);
  if (command.expects_copies && !mirror->is_finished) following.has_copies = true;
  const auto exists = [&](const Acl& acl) { return image.acls && image.acls->all.find(acl) != nullptr; };
  std::set<Acl> at_source(command.created.begin(), command.created.end());
  at_source.insert(command.kept.begin(), command.kept.end());
  // What a primary and its standby both have follows the primary, also after they have switched.
  const bool adopts = (command.is_paired && command.is_from_administrator) || following.was_primary;
  // A denial that several sources have stays until the last of them has lifted it. A primary is not overruled by the
  // mirrors of other standbys.
  std::vector<const Mirror*> others, with_topics, copying;
  for (const auto& [name, other] : mirrors_of(image).by_name) {
    if (name == mirror->name || other->acls.empty()) continue;
    others.push_back(other.get());
    if (has_topics(image, *other)) with_topics.push_back(other.get());
    if (following_of(image, *other).has_copies) copying.push_back(other.get());
  }
  const auto is_shared = [&](const Acl& acl) {
    return !acl.allows && is_listed_by(adopts ? with_topics : others, acl);
  };
  std::set<Acl> listed, removed;
  for (const Acl& acl : mirror->acls) {
    if (at_source.contains(acl) || (exists(acl) && !following.has_copies)) {
      listed.insert(acl);
    } else if (exists(acl) && !is_shared(acl)) {
      removed.insert(acl);
    }
  }
  for (const Acl& acl : command.revoked) {
    if (following.has_copies && following.was_primary && exists(acl) && !at_source.contains(acl)) removed.insert(acl);
  }
  size_t bytes = 0;
  for (const Acl& acl : listed) bytes += text_bytes(acl);
  const auto adopt = [&](const Acl& acl) {
    // A primary's mirror would hold the denials that a move has brought.
    if (!following.has_copies && !acl.allows && is_listed_by(copying, acl)) return;
    const bool fits = listed.size() < kMirroredAccessMax && bytes + text_bytes(acl) <= kMirroredAclBytesMax;
    if (exists(acl) && fits && listed.insert(acl).second) bytes += text_bytes(acl);
  };
  if (adopts) std::ranges::for_each(at_source, adopt);
  for (const Acl& acl : command.created) {
    if (is_shared(acl)) adopt(acl);
  }
  for (const Acl& acl : removed) add(records, AclRecord{acl, false});
  disown_denials(image, removed, records);
  // Another mirror would take such a denial for deleted here, and never create it again.
  const auto is_lifted = [&](const Acl& acl) { return !acl.allows && removed.contains(acl); };
  for (const auto& [name, other] : mirrors_of(image).by_name) {
    if (name == mirror->name || std::ranges::none_of(other->acls, is_lifted)) continue;
    Mirror rest = *other;
    std::erase_if(rest.acls, is_lifted);
    add_mirror(records, *other, std::move(rest));
  }
  size_t count = (image.acls ? image.acls->all.size() : 0) - removed.size();
  for (const Acl& acl : command.created) {
    if (!following.has_copies || exists(acl)) continue;
    // The new primary may have imposed a denial again that this cluster had lifted.
    if (!listed.insert(acl).second && (acl.allows || !following.was_primary)) continue;
    // The mirror has left room for these, so another command has come between.
    if (count >= kAclsMax || listed.size() > kMirroredAccessMax) return Errc::conflict;
    // Another mirror has copied it, and it was deleted here. A move that has ended does not overrule a primary.
    // A primary's list does not count, because it also has what the source of a move has revoked.
    if (acl.allows && is_listed_by(adopts ? copying : with_topics, acl)) continue;
    // Because it is listed, it counts as deleted with the pattern.
    if (may_be_narrowed(image, command, following, acl) && is_implied_by_own_pattern(image, *mirror, acl)) continue;
    ++count;
    add(records, AclRecord{acl, true});
  }
  Mirror next = *mirror;
  next.acls.assign(listed.begin(), listed.end());
  add_mirror(records, *mirror, std::move(next));
  return ok();
}

Status add_change(Records& records, const ControllerState& state, const FollowQuotas& command,
                  const DecisionContext& /*context*/) {
  const ClusterImage& image = state.image();
  const Mirror* const mirror = find_mirror(image, command.mirror);
  if (mirror == nullptr) return Errc::conflict;
  const Following following = following_of(image, *mirror);
  const auto find = [&](const QuotaEntity& one) { return image.quotas ? image.quotas->entities.find(one) : nullptr; };
  size_t count = image.quotas ? image.quotas->entities.size() : 0;
  std::set<QuotaEntity> listed;
  for (const QuotaEntity& entity : mirror->quotas) {
    if (command.quotas.contains(entity) || (find(entity) != nullptr && !following.has_copies)) {
      listed.insert(entity);
    } else if (find(entity) != nullptr) {
      add(records, ClientQuotaRecord{entity, {}});
      --count;
    }
  }
  bool is_full = false;
  for (const auto& [entity, limits] : command.quotas) {
    const QuotaLimits* const current = find(entity);
    if (current != nullptr && *current == limits) {
      const bool adopts = following.was_primary || (!following.has_copies && command.is_from_administrator);
      if (adopts && listed.size() < kMirroredAccessMax) listed.insert(entity);
    } else if (following.has_copies && current != nullptr) {
      if (listed.contains(entity)) add(records, ClientQuotaRecord{entity, limits});
    } else if (following.has_copies && !listed.contains(entity)) {
      is_full = count >= kQuotaEntitiesMax || listed.size() >= kMirroredAccessMax;
      if (is_full) continue;
      add(records, ClientQuotaRecord{entity, limits});
      listed.insert(entity);
      ++count;
    }
  }
  // The changes come first, and the next round reports the limit.
  if (is_full && records.empty()) {
    return Error{Errc::policy_violation, "a mirror copies at most " + std::to_string(kMirroredAccessMax) +
                                             " quotas, and a cluster has at most " + std::to_string(kQuotaEntitiesMax)};
  }
  Mirror next = *mirror;
  next.quotas.assign(listed.begin(), listed.end());
  add_mirror(records, *mirror, std::move(next));
  return ok();
}

void release_mirrored_quotas(Records& records, const ClusterImage& image, const std::set<QuotaEntity>& changed) {
  for (const auto& [name, mirror] : mirrors_of(image).by_name) {
    const auto is_changed = [&](const QuotaEntity& entity) { return changed.contains(entity); };
    if (std::ranges::none_of(mirror->quotas, is_changed) || !has_topics(image, *mirror)) continue;
    Mirror next = *mirror;
    std::erase_if(next.quotas, is_changed);
    add_mirror(records, *mirror, std::move(next));
  }
}

}  // namespace millrace::metadata
