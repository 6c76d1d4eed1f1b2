#include "broker/metadata/image/mirrors.h"

#include <algorithm>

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

}  // namespace millrace::metadata
