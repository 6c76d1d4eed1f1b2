#pragma once

#include <string_view>
#include <vector>

#include "broker/machine/record.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Name of a hidden dynamic default that holds the controller's static min.insync.replicas. The high watermark and
// elections depend on that value, so leaders and controller must use the same one, even while brokers restart one by
// one with a new configuration file. If neither the topic nor the dynamic configuration sets it, the value in the
// controller's file counts for all brokers. Clients can neither set nor see this entry. If it is missing, every
// controller so far had the built-in value.
inline constexpr std::string_view kMinInsyncOfController = "millrace.controller.min.insync.replicas";

// Called when a controller begins. Adds a record if the log does not have this controller's value.
void add_min_insync_of_controller(std::vector<machine::Record>& records, const ClusterImage& image,
                                  const BrokerConfigView& config);

}  // namespace millrace::metadata
