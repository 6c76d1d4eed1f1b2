#pragma once

#include <string>
#include <vector>

#include "operator/kafka_client/configs.h"

// The configuration of groups. Errors have complete messages.
namespace millrace::kafka_client {

Result<std::vector<ConfigEntry>> read_group_config(Cluster& cluster, const std::string& group);  // sorted by key
Status alter_group_config(Cluster& cluster, const std::string& group, const std::vector<admin::ConfigChange>& changes);

}  // namespace millrace::kafka_client
