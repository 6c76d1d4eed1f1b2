#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/image/features.h"

namespace millrace::metadata {

// An entry of a topic's configuration: the Kubernetes namespace whose KafkaTopics may manage the topic. Brokers only
// store it. DescribeConfigs returns it only to clients that ask for it by name, so that tools which copy or compare
// configurations do not meet it. A change needs the permission ALTER on the cluster.
inline constexpr std::string_view kTopicOwner = "millrace.owner.namespace";
inline constexpr size_t kTopicOwnerBytesMax = 63;
inline constexpr int16_t kTopicOwnerLevel = 5;

// Whether every broker, and so every controller, knows the entry. Older releases ignore it in the metadata log, so it
// needs no finalized level.
inline bool keeps_topic_owners(const ClusterImage& image) {
  return std::all_of(image.brokers.begin(), image.brokers.end(), [](const auto& broker) {
    const auto supported = broker.second.features.find(std::string(kVersionFeature));
    return supported != broker.second.features.end() && supported->second.max >= kTopicOwnerLevel;
  });
}

}  // namespace millrace::metadata
