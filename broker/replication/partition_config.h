#pragma once

#include "broker/metadata/config/topic_config.h"
#include "broker/replication/partition.h"

namespace millrace::replication {

// Returns a topic's effective configuration for its partitions on this broker.
PartitionConfig partition_config(const metadata::ClusterImage& image, const metadata::TopicImage& topic,
                                 const metadata::BrokerConfigView& broker);

// Returns partition_config() for the topics of one image, and computes it once for those that are configured alike.
class PartitionConfigs {
 public:
  PartitionConfigs(const metadata::ClusterImage& image, const metadata::BrokerConfigView& broker)
      : image_(image), broker_(broker) {}
  const PartitionConfig& of(const metadata::TopicImage& topic);

 private:
  const metadata::ClusterImage& image_;
  const metadata::BrokerConfigView& broker_;
  std::map<ConfigValues, PartitionConfig> ordinary_;
  std::map<Uuid, PartitionConfig> special_;  // of topics whose name or mirror matters
};

}  // namespace millrace::replication
