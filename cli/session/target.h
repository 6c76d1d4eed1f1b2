#pragma once

#include <memory>
#include <string>

#include "broker/client_settings/client_settings.h"
#include "cli/base/cluster_command.h"
#include "cli/base/world.h"
#include "operator/app/server.h"
#include "operator/kube/client.h"

namespace millrace::kube::http {
class ApiClient;
class PortForwarder;
}  // namespace millrace::kube::http

namespace millrace::cli {

using ClientSettings = ConfigValues;
using client_settings::add_settings;
using client_settings::tls_material;
using client_settings::use_settings;
using client_settings::without_protocols;

// The cluster that a command line names, and how to reach it. Copies share `objects` and `forwarder`, which are
// thread-safe. The World must outlive all copies.
struct Target {
  std::string bootstrap{};  // "host:port[,host:port…]"
  ClientSettings settings{};
  std::shared_ptr<kube::Client> objects{};  // the local store or the API client; null for a plain address
  kube::http::ApiClient* proxy = nullptr;   // on Kubernetes, the same object as `objects`
  std::string name_space{};                 // of the KafkaCluster
  std::string cluster_name{};
  std::shared_ptr<kube::http::PortForwarder> forwarder{};  // null: sessions connect to the brokers directly
  bool is_default = false;                                 // nothing names a cluster, so `bootstrap` is only a guess
};

// Reads the command's settings, and takes the first of these:
//   1. the addresses of the command line
//   2. the local or Kubernetes cluster that an option names
//   3. bootstrap.servers of the settings, or the environment variable MILLRACE_BOOTSTRAP
//   4. the local cluster in ./millrace-local, if it runs
//   5. for the plugin of kubectl, the cluster in the current context, if there is a context
//   6. localhost:9092
// Errors have complete messages. The code is invalid_config only for bad settings.
Result<Target> find_target(World& world, const ClusterCommand& command);

// Sets `objects` and `proxy`, and `name_space` if it is empty. Sends no request. In a pod, an empty choice stands for
// the pod's service account. Errors have complete messages.
Status attach_kubernetes(World& world, const app::ServerChoice& choice, Target& target);

}  // namespace millrace::cli
