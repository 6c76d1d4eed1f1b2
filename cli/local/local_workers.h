#pragma once

#include <cstdint>
#include <iosfwd>

#include "cli/base/state_dir.h"
#include "operator/kube/client.h"

// The workers and connectors of Kafka Connect in a local cluster.
namespace millrace::cli {

// Call it only while nothing runs. The pods of the last run name its --kafka-home and its brokers' ports. Workers keep
// their state in topics, so the operator can create them again.
Status forget_workers(kube::Client& kube);

// The highest restart count among the unready workers of a KafkaConnect.
Result<int64_t> worker_restarts(kube::Client& kube, const kube::ObjectKey& connect);

// The field `connects` of `local status`, and the same for people.
Result<kube::Json> connects_status(kube::Client& kube, const StateDir& dir, bool is_running);
void print_connects_status(std::ostream& out, const kube::Json& connects);

}  // namespace millrace::cli
