#pragma once

#include <vector>

#include "broker/control/partition_meter.h"
#include "broker/protocol/api_key.h"
#include "broker/replication/manager/partition_manager.h"

// Collects the input of the PartitionMeter from the parts of a broker that do the work.
namespace millrace::app {

std::vector<control::PartitionMeter::Replica> metered_replicas(replication::PartitionManager& partitions);

void add_requests(control::PartitionMeter::Requests& requests, protocol::ApiKey api, uint64_t count);

}  // namespace millrace::app
