#pragma once

#include <map>
#include <memory>
#include <string>

#include "tests/sim/operator_side.h"

#include "broker/io/sim/sim_file_system.h"
#include "broker/io/sim/sim_random.h"
#include "broker/kafka_client/admin/wire_client.h"
#include "operator/controller/engine/engine.h"
#include "operator/local/pods.h"
#include "operator/local/stateful_sets.h"
#include "operator/local/store.h"
#include "operator/sim/faulty_client.h"

namespace millrace::sim {

// The operator of a run, on the local backend: a KafkaCluster's manifest becomes the run's brokers, is changed while
// these fail, and has to become true again. All of it is product code but for the disk, processes and networks.
// Between two steps.
class SimOperator {
 public:
  SimOperator(Cluster& cluster, uint64_t seed);
  ~SimOperator();

  void start();
  // Somebody does something to the cluster, or the operator's process dies.
  void disturb();
  // Nobody changes anything any more.
  void calm_down();
  // Whether the newest manifest asks for that broker.
  bool wants(BrokerId broker) const { return broker.value() < replicas_; }
  // What the newest manifest says is so.
  bool is_settled();
  std::string describe();

 private:
  void apply();
  void check_ready();
  void check_health();
  void look();
  void begin_operator();

  Cluster& cluster_;
  io::sim::SimRandom random_;
  io::sim::SimFileSystem fs_;
  const std::unique_ptr<io::sim::SimEventLoop> loop_;
  std::unique_ptr<local::Store> store_;
  SimProcesses processes_;
  SimPorts ports_;
  SimAdminConnector brokers_;
  admin::WireConnector kafka_;
  std::unique_ptr<local::Pods> pods_;
  std::unique_ptr<kube::FaultyClient> api_;  // the operator's way to the store
  std::unique_ptr<controller::Engine> engine_;
  bool is_checking_ = false;
  int64_t replicas_ = 3;
  int64_t setting_ = 700;
  std::map<std::string, TimePoint> unusable_since_;  // partitions with their epochs, while the cluster is Ready
};

}  // namespace millrace::sim
