#pragma once

#include <string>
#include <vector>

#include "cli/output/blocked.h"
#include "operator/kube/client.h"

// KafkaConnects, their pods and their KafkaConnectors as `why` and the console show them. No worker is asked.
namespace millrace::cli {

struct ConnectResources {
  std::vector<kube::Object> connects;
  std::vector<kube::Object> connectors;  // also those in the cluster's namespace whose KafkaConnect does not exist
  std::vector<std::string> denied;       // namespaces that the user may not list; "*" stands for all others
};
// Those of a KafkaCluster. There are none if the installation lacks the CRDs.
Result<ConnectResources> connect_resources_of(kube::Client& kube, const kube::Object& cluster);

Result<std::vector<kube::Object>> worker_pods(kube::Client& kube, const kube::Object& connect);
// "" if the worker is ready. It omits the pod's termination message, which is a part of the log and may hold secrets.
std::string worker_trouble(const kube::Object& pod);

struct ObjectCommand;
// Such as "`millrace connector stop shop -n team`", for the cluster of this command line.
std::string suggested_command(const ObjectCommand& line, const std::string& verb, const kube::ObjectKey& object);

// These add what is not ready, with the cause and the next step.
void add_worker_blocks(const ObjectCommand& line, kube::Client& kube, const kube::Object& connect,
                       std::vector<Blocked>& all);
void add_connector_block(const ObjectCommand& line, const kube::Object& connector, std::vector<Blocked>& all);

}  // namespace millrace::cli
