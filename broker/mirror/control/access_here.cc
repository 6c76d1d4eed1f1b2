// Describes this cluster's topics and ACLs for the choice of the ACLs that a mirror copies.
#include <algorithm>

#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/image/recovery.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/metadata/image/trash_size.h"
#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {
namespace {

// A primary and its standby share their trash. ACLs that were narrowed for it would outlive a later revocation.
Names own_trash(const Watch& watch, const metadata::ClusterImage& image, const Mirror& mirror) {
  Names names;
  if (watch.is_source_administrator || has_yielded(image, mirror.name)) return names;
  for (const auto& [id, topic] : recovery_of(image).trash) {
    const auto origin = topic->config.find(metadata::kDeletedCopyOf);
    const bool was_copy = origin != topic->config.end() && origin->second == mirror.source_cluster;
    if (!was_copy && topic->successor.is_zero()) names.insert(topic->name);
  }
  return names;
}

// The source's records are also in future copies, in deleted ones, and in saved records, which have the ACLs of the
// topic that they were saved from.
Names names_to_guard(const Watch& watch, const Spec& spec, const metadata::ClusterImage& image, const Mirror& mirror,
                     const AccessHere& here) {
  const Names& own = here.own_topics;
  Names names;
  const auto add = [&](std::string_view name) {
    if (!own.contains(name)) names.emplace(name);
    for (auto from = acl::topic_of_saved(name); from; from = acl::topic_of_saved(*from)) {
      if (!own.contains(*from)) names.emplace(*from);
    }
  };
  // Saved records have no entry once they are complete, and can outlive their topic.
  const auto add_if_left_behind = [&](std::string_view name) {
    const auto from = acl::topic_of_saved(name);
    if (from && image.find_topic(*from) == nullptr && !here.trashed.contains(*from) && spec.has_topic(*from)) add(name);
  };
  for (const auto& each : watch.coming_copies) add(each.first);
  for (const auto& each : image.topics()) add_if_left_behind(each.first);
  for (const MirroredTopic* const entry : topics_of(image, mirror.name)) {
    if (acl::topic_of_saved(entry->name) && image.find_topic(entry->id) != nullptr) add(entry->name);
  }
  for (const auto& [id, topic] : recovery_of(image).trash) {
    const auto origin = topic->config.find(metadata::kDeletedCopyOf);
    if (origin != topic->config.end() && origin->second == mirror.source_cluster) add(topic->name);
    add_if_left_behind(topic->name);
  }
  return names;
}

// Whether the records were saved from a topic of this cluster. A long name has lost the end of that topic's name.
bool is_saved_from_own(const AccessHere& here, std::string_view saved, std::string_view stem) {
  const auto has_one = [&](const Names& names) {
    const auto first = names.lower_bound(stem);
    return first != names.end() && first->starts_with(stem);
  };
  if (here.own_topics.contains(stem) && !here.promoted.contains(stem)) return true;
  if (stem == metadata::kSchemasTopic) return !here.copies.contains(stem) && !here.promoted.contains(stem);
  return saved.size() >= acl::kShortenedSavedBytes && has_one(here.own_topics) && !has_one(here.promoted);
}

}  // namespace

bool has_yielded(const metadata::ClusterImage& image, const std::string& mirror) {
  return std::ranges::any_of(topics_of(image, mirror),
                             [](const MirroredTopic* entry) { return entry->told_at > Offset{0}; });
}

AccessHere access_here(const Watch& watch, const Spec& spec, const metadata::ClusterImage& image,
                       const Mirror& mirror) {
  AccessHere here{.trashed = own_trash(watch, image, mirror), .copied = {mirror.acls.begin(), mirror.acls.end()}};
  std::vector<std::pair<std::string_view, std::string_view /*stem*/>> saved;
  for (const auto& [name, topic] : image.topics()) {
    const MirroredTopic* const entry = find_mirrored(image, topic->id);
    const bool is_of_mirror = entry != nullptr && entry->mirror == mirror.name;
    // The patterns cover the first two at the source as well, and the authorizer protects the third like its topic.
    if (!is_of_mirror && (metadata::is_internal_topic(name) || name == metadata::kSchemasTopic)) continue;
    if (const auto original = acl::topic_of_saved(name)) {
      saved.emplace_back(name, *original);
      continue;
    }
    const bool is_copy = is_of_mirror && entry->role() == metadata::MirrorRole::copy;
    (is_copy ? here.copies : here.own_topics).insert(name);
    if (is_of_mirror && !is_copy) here.promoted.insert(name);
  }
  for (const auto& [name, stem] : saved) {
    if (is_saved_from_own(here, name, stem)) here.own_topics.emplace(name);
  }
  for (const auto& each : watch.groups) {
    if (spec.has_group(each.first)) here.groups.insert(each.first);
  }
  for (const Acl& acl : mirror.acls) {
    if (!image.acls || image.acls->all.find(acl) == nullptr) here.deleted.insert(acl);
  }
  here.coming = names_to_guard(watch, spec, image, mirror, here);
  here.is_copied_by_source = watch.is_copied_by_source;
  here.is_source_administrator = watch.is_source_administrator || has_yielded(image, mirror.name);
  size_t others = 0;
  if (image.acls) {
    for (const auto& each : image.acls->all) {
      if (here.copied.contains(each.first)) continue;
      ++others;
      here.own.insert(each.first);
    }
  }
  here.room = std::min(here.room, metadata::kAclsMax - std::min(others, metadata::kAclsMax));
  return here;
}

}  // namespace millrace::mirror
