#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "broker/metadata/commands/commands.h"
#include "broker/metadata/config/group_config.h"
#include "broker/metadata/image/features.h"

namespace millrace::metadata {

// The level of millrace.version that a configuration of a group or a subscription needs; 0 for other resources.
inline int16_t config_level(ConfigResourceType type, std::string_view name) {
  if (type == ConfigResourceType::client_metrics) return kClientMetricsLevel;
  if (type != ConfigResourceType::group) return 0;
  const GroupConfigKey* const key = find_group_config(name);
  return key == nullptr ? kConsumerGroupsLevel : std::max(key->level, kConsumerGroupsLevel);
}

}  // namespace millrace::metadata
