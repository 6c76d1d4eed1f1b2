#pragma once

#include <string>

#include "broker/kafka_client/cluster.h"
#include "operator/connect/group.h"

namespace millrace::kafka_connect {

// Why one of the topics in which the workers keep their state is unfit, and the remedy; "" if none is. `view` must have
// asked for all three. Both clients are those of the group's cluster.
Result<std::string> check_storage_topics(kafka_client::Cluster& cluster, admin::Client& kafka,
                                         const kafka_client::ClusterView& view, const Group& group);

}  // namespace millrace::kafka_connect
