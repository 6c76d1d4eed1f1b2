#pragma once

#include "broker/metadata/config/topic_config.h"
#include "broker/replication/partition.h"

namespace millrace::replication {

// Returns a topic's effective configuration for its partitions on this broker.
PartitionConfig partition_config(const metadata::ClusterImage& image, const metadata::TopicImage& topic,
                                 const metadata::BrokerConfigView& broker);

}  // namespace millrace::replication
