#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/connect/group.h"
#include "operator/kube/client.h"

namespace millrace::kafka_connect {

// How the workers connect to their cluster.
struct WorkerLogin {
  std::optional<plan::Condition> fault;  // Ready, if they cannot
  std::string bootstrap;                 // "": the cluster has no address yet
  api::Config properties;                // the security settings of Java's client, with the credentials
  std::vector<std::string> credentials;
  std::string principal;
  std::string service_account;   // whose token logs in; "": none
  std::string audience;          // of that token
  std::string guarded_listener;  // the name of the listener if its networkPolicyPeers may keep the workers out
};

// Reads the KafkaUser and its Secret, or the authority of a listener without a login. Errors: those of kube::Client.
Result<WorkerLogin> read_worker_login(kube::Client& kube, const api::KafkaConnect& connect,
                                      const api::KafkaCluster& cluster, bool is_local);

// `before`, as long as it leads to the cluster, so that workers do not restart whenever a broker comes or goes. Pure.
std::string steady_bootstrap(const std::string& before, const std::string& now);

}  // namespace millrace::kafka_connect
