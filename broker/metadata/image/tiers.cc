#include "broker/metadata/image/tiers.h"

#include <algorithm>

#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

Uuid tier_id_of(const ConfigValues& topic_config) {
  const auto found = topic_config.find(kTierId);
  return found == topic_config.end() ? Uuid() : Uuid::parse(found->second).value_or(Uuid());
}

bool operator==(const Tiers& a, const Tiers& b) {
  const auto same_log = [](const auto& one, const auto& other) { return *one.second == *other.second; };
  return std::equal(a.logs.begin(), a.logs.end(), b.logs.begin(), b.logs.end(), same_log) &&
         std::equal(a.retired.begin(), a.retired.end(), b.retired.begin(), b.retired.end());
}

const Tiers& tiers_of(const ClusterImage& image) {
  static const Tiers kNoTiers;
  return image.tiers ? *image.tiers : kNoTiers;
}

Uuid store_of(const ClusterImage& image) {
  const auto& logs = tiers_of(image).logs;
  return logs.empty() ? Uuid() : logs.begin()->second->store;
}

RemoteLogPointer find_remote_log(const ClusterImage& image, const RemoteLogId& id) {
  const RemoteLogPointer* const found = tiers_of(image).logs.find(id);
  return found == nullptr ? nullptr : *found;
}

}  // namespace millrace::metadata
