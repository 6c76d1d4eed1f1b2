#include "broker/metadata/image/mirrors.h"

#include <algorithm>
#include <utility>

namespace millrace::metadata {

bool operator==(const Mirrors& a, const Mirrors& b) {
  const auto same = [](const auto& one, const auto& other) { return *one.second == *other.second; };
  return std::equal(a.by_name.begin(), a.by_name.end(), b.by_name.begin(), b.by_name.end(), same) &&
         std::equal(a.topics.begin(), a.topics.end(), b.topics.begin(), b.topics.end(), same);
}

const Mirrors& mirrors_of(const ClusterImage& image) {
  static const Mirrors kNoMirrors;
  return image.mirrors ? *image.mirrors : kNoMirrors;
}

const Mirror* find_mirror(const ClusterImage& image, std::string_view name) {
  const auto* const found = mirrors_of(image).by_name.find(name);
  return found == nullptr ? nullptr : found->get();
}

const MirroredTopic* find_mirrored(const ClusterImage& image, const Uuid& topic) {
  const auto* const found = mirrors_of(image).topics.find(topic);
  return found == nullptr ? nullptr : found->get();
}

MirrorRole mirror_role(const ClusterImage& image, const Uuid& topic) {
  const MirroredTopic* const found = find_mirrored(image, topic);
  return found == nullptr ? MirrorRole::none : found->role();
}

bool is_implied_by_own_pattern(const ClusterImage& image, const Mirror& mirror, Acl acl) {
  if (!image.acls || !acl.allows || acl.is_prefix || acl.name == "*") return false;
  const auto is_own = [&] {
    return image.acls->all.find(acl) != nullptr && !std::binary_search(mirror.acls.begin(), mirror.acls.end(), acl);
  };
  const std::string name = std::exchange(acl.name, "*");
  if (is_own()) return true;
  acl.is_prefix = true;
  for (acl.name = name; !acl.name.empty(); acl.name.pop_back()) {
    if (is_own()) return true;
  }
  return false;
}

std::vector<Acl> revoked_acls(const ClusterImage& image, const Mirror& mirror) {
  std::vector<Acl> revoked;
  for (const Acl& acl : mirror.acls) {
    const bool is_missing = !image.acls || image.acls->all.find(acl) == nullptr;
    if (acl.allows && is_missing && !is_implied_by_own_pattern(image, mirror, acl)) revoked.push_back(acl);
  }
  return revoked;
}

Uuid copy_id_of(const TopicImage& topic) { return copy_id_of(topic, topic.id); }

Uuid copy_id_of(const TopicImage& topic, const Uuid& earlier_id) {
  const auto found = topic.config.find(kCopyId);
  const std::string prefix = found == topic.config.end() ? "" : earlier_id.to_string() + "/";
  if (prefix.empty() || !found->second.starts_with(prefix)) return Uuid();
  return Uuid::parse(std::string_view(found->second).substr(prefix.size())).value_or(Uuid());
}

bool is_copied_again(const TopicImage& before, const TopicImage& now) {
  const auto truncations_of = [](const TopicImage& topic) {
    const auto found = topic.config.find(kCopyTruncations);
    return found == topic.config.end() ? std::string_view() : std::string_view(found->second);
  };
  return copy_id_of(before) != copy_id_of(now) || truncations_of(before) != truncations_of(now);
}

bool has_yielded_since(const ClusterImage& image, std::string_view topic, Timestamp time) {
  const TopicImage* const found = image.mirrors ? image.find_topic(topic) : nullptr;
  const MirroredTopic* const entry = found == nullptr ? nullptr : find_mirrored(image, found->id);
  if (entry == nullptr || entry->role() == MirrorRole::read_only) return false;
  return entry->role() == MirrorRole::copy || (entry->told_at > Offset{0} && entry->since_ms >= time);
}

}  // namespace millrace::metadata
