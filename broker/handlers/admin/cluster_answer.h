#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/metadata/image/cluster_image.h"
#include "broker/protocol/error_code.h"

namespace millrace::server::handlers {

// Shared by Metadata, DescribeTopicPartitions and DescribeCluster: the cluster as clients of one listener see it.

// The address of a broker for clients of `listener`.
struct BrokerAddress {
  const metadata::BrokerImage* broker = nullptr;
  const metadata::ListenerEndpoint* endpoint = nullptr;
};
std::vector<BrokerAddress> brokers_on(const metadata::ClusterImage& image, std::string_view listener,
                                      bool include_fenced);

// A partition's leader for clients of `listener`. Errors: leader_not_available if there is no live leader,
// listener_not_found if the leader does not have the listener.
struct LeaderAnswer {
  protocol::ErrorCode error = protocol::ErrorCode::none;
  int32_t leader = -1;
};
LeaderAnswer leader_on(const metadata::ClusterImage& image, const metadata::PartitionImage& partition,
                       std::string_view listener);

std::vector<int32_t> ids_of(const std::vector<BrokerId>& brokers);
std::vector<int32_t> offline_of(const metadata::ClusterImage& image, const std::vector<BrokerId>& brokers);
std::vector<int32_t> online_of(const metadata::ClusterImage& image, const std::vector<BrokerId>& brokers);

// Returns any live broker, because all accept admin requests; -1 if there is none.
int32_t controller_of(const metadata::ClusterImage& image);

}  // namespace millrace::server::handlers
