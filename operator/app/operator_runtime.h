#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/io/posix/epoll_event_loop.h"
#include "broker/io/posix/epoll_network.h"
#include "broker/kafka_client/admin/wire_client.h"
#include "operator/admin/cluster_admin.h"
#include "operator/app/freezable_client.h"
#include "operator/controller/engine/engine.h"
#include "operator/kube/client.h"

namespace millrace::app {

struct RuntimeOptions {
  kube::Client* kube = nullptr;  // client of either backend
  const Clock* clock = nullptr;
  desired::Defaults defaults;
  std::vector<std::string> name_spaces;  // empty: all namespaces
  std::string kafka_home{};              // for the workers of KafkaConnects on the local backend
};

// The operator without its backend. Members are in the order of construction. The destructor stops the operator.
class OperatorRuntime {
 public:
  // Errors: io (no threads or file descriptors left), those of kube::Client::watch.
  static Result<std::unique_ptr<OperatorRuntime>> start(const RuntimeOptions& options);
  ~OperatorRuntime();
  // For /metrics and /readyz. Thread-safe.
  std::string metrics() const;
  std::string why_not_ready() const;

 private:
  explicit OperatorRuntime(kube::Client& client) : kube_(client) {}

  FreezableClient kube_;
  const Clock* clock_ = nullptr;
  io::posix::EpollNetwork network_;
  std::unique_ptr<io::posix::EpollEventLoop> loop_;
  std::unique_ptr<admin::WireConnector> kafka_;
  std::unique_ptr<admin::ClusterAdminConnector> brokers_;
  std::unique_ptr<controller::Engine> engine_;
};

// The version of this build, such as "0.1.0".
std::string product_version();

}  // namespace millrace::app
