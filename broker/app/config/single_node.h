#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/app/config/config_file.h"

namespace millrace::app {

// Configurations for Apache Kafka often protect the traffic between brokers with SASL, or with the truststore of the
// clients. Brokers here cannot do that, but a single node has no such traffic. So this function removes these settings
// from the configuration of a single node, and opens its port for brokers on the loopback address only. Returns a
// warning if it has changed anything.
std::optional<std::string> keep_rpc_local_if_alone(std::vector<Setting>& settings);

}  // namespace millrace::app
