#pragma once

#include <memory>
#include <string>

#include "broker/io/posix/posix_loopback_ports.h"
#include "broker/io/posix/posix_process.h"
#include "cli/base/world.h"
#include "cli/local/kafka_home.h"
#include "operator/app/http_endpoint.h"
#include "operator/app/operator_runtime.h"
#include "operator/local/node.h"
#include "operator/local/store.h"

namespace millrace::cli {

// The local backend and the operator of `millrace local up`, with real processes. The destructor stops the brokers
// cleanly. Their data and the objects remain.
class LocalCluster {
 public:
  // `directory` is the directory of StateDir. `program_directory` contains millrace-broker.
  static Result<std::unique_ptr<LocalCluster>> start(World& world, const std::string& directory,
                                                     const std::string& program_directory, const KafkaHome& kafka,
                                                     local::Store& store);
  uint16_t http_port() const { return http_->port(); }  // port of the operator

 private:
  LocalCluster() = default;

  // In the order of construction. The operator stops first, then the brokers, then the watches.
  io::posix::PosixProcessRunner runner_;
  io::posix::PosixLoopbackPorts ports_;
  std::unique_ptr<local::StorePump> pump_;
  std::unique_ptr<local::Node> node_;
  std::unique_ptr<app::OperatorRuntime> runtime_;
  std::unique_ptr<app::HttpEndpoint> http_;
};

}  // namespace millrace::cli
