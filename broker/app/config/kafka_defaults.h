#pragma once

#include <string>
#include <vector>

#include "broker/app/config/config_file.h"

namespace millrace::app {

// Completes a configuration that was written for Apache Kafka's container image. `settings` has the properties of all
// sources; of several with the same name, the last one counts. `host` is this container's name in its network.
//
// - Adds that image's defaults: data in /var/lib/kafka/data, and clients at localhost:9092.
// - Derives `listeners` from `advertised.listeners`, or the other way round, if only one of them is there.
// - Adds the address for other brokers, if the configuration names other brokers and has no listener for them.
// - Removes properties that say how nodes share Kafka's work, such as process.roles, once they are obeyed.
//
// Returns a sentence for each reason why this node cannot take the place that its configuration gives it in the
// cluster.
std::vector<std::string> complete_like_kafka(std::vector<Setting>& settings, const std::string& host);

}  // namespace millrace::app
