#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/node_time.h"
#include "tests/sim/world.h"

#include "broker/app/node/broker_status.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/security/authorizer.h"

namespace millrace::sim {

inline constexpr const char* kDataDirectory = "/data";

// Where the first broker listens, as the operator's local backend has it; each next one kPortStride further.
inline constexpr uint16_t kClientPort = 9092, kRpcPort = 9091, kHttpPort = 9404, kPortStride = 100;
constexpr uint16_t port_of(BrokerId broker, uint16_t first) {
  return static_cast<uint16_t>(first + kPortStride * broker.value());
}

// The machine that a process runs on; it outlives the process.
struct Machine {
  BrokerId id;
  std::string cluster_id = "cluster-of-simulation-";  // 22 characters, as a real one
  std::vector<BrokerId> voters;                       // that begin the cluster
  ConfigValues values;
  io::sim::SimFileSystem* fs = nullptr;
  NodeClock* clock = nullptr;
  io::sim::SimRandom* random = nullptr;
  io::Network* network = nullptr;
  std::string boot_id;  // another one after a loss of power
  NodeLoop::Around around;
  bool has_bucket = true;  // if the world has one
};

// One process of a broker, from its start to its stop or crash. It runs the product's app::Broker on a simulated disk,
// simulated clocks and simulated networks. Call all functions between two steps.
class BrokerRun : private io::DiskThreads {
 public:
  struct Events {
    std::function<void(const metadata::ImagePointer&)> on_image;  // within a step
    std::function<void(const Error&)> on_end;                     // it cannot go on; within a step, perhaps repeatedly
  };
  BrokerRun(World& world, const Machine& machine, Events events);
  ~BrokerRun() override;  // after crash() or once stop() is done

  Status start();
  // Hands over what it leads, answers what is owed, closes every log; then calls `done` between two steps.
  void stop(std::function<void()> done);
  // Nothing of it runs any more, and nothing that it does on the way is seen by anybody. The disk is dead already.
  void crash();

  void hold_metadata(Duration time);  // the broker goes on with the image that it has
  void suspend(TimePoint until);
  // What an operator asks of the controller through this broker. `done` once, unless the process ends before.
  void ask(control::ControllerCall call, Duration timeout, control::ControllerDone done);
  Result<rpc::BrokerSelf> self() const;
  bool may_wait_for_disk(const NodeLoop& loop) const;
  bool is_serving() const { return broker_.is_serving(); }
  bool is_stopping() const { return broker_.is_stopping(); }
  control::MetadataQuorum* quorum() { return broker_.quorum.member.get(); }
  metadata::ImagePointer image() const { return broker_.images.load(); }
  const Clock& clock() const { return broker_.clock(); }
  const Uuid& incarnation() const { return broker_.incarnation(); }
  replication::PartitionManager* partitions() {
    return broker_.applies_images() ? broker_.replicas.partitions.get() : nullptr;
  }
  const replication::ReplicationMetrics& replication_metrics() const { return broker_.replicas.metrics; }
  const tiering::TieringMetrics& tiering_metrics() const { return broker_.replicas.tiering_metrics; }
  void set_bucket_outage(bool outage) { world_.bucket->set_outage(*store_, outage); }

 private:
  void post(Queue queue, std::function<void()> task) override;
  NodeLoop* new_loop();
  void on_image(const metadata::ImagePointer& image);
  void on_serving();
  void flush_soon();
  // Returns a function that runs `action` between two steps, unless the process has ended by then.
  std::function<void()> afterwards(std::function<void()> action);
  void stop_serving();
  void close();
  void destroy();

  World& world_;
  const Machine& machine_;
  const Events events_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  const app::NodeConfig config_;
  std::vector<std::unique_ptr<NodeLoop>> loops_;
  NodeLoop *quorum_loop_ = new_loop(), *apply_loop_ = new_loop(), *transactions_loop_ = new_loop();
  NodeLoop *reactor_ = new_loop(), *flush_loop_ = new_loop();
  const std::array<NodeLoop*, 2> disk_threads_{new_loop(), new_loop()};
  const std::unique_ptr<objects::ObjectStore> store_ =
      world_.bucket && machine_.has_bucket ? world_.bucket->connect() : nullptr;
  NodeLoop *uploads_loop_ = store_ ? new_loop() : nullptr, *downloads_loop_ = store_ ? new_loop() : nullptr;
  RaftLink raft_link_;
  ControllerLink controller_link_;
  replication::testing::SimPeerTransport peer_transport_;
  security::Authorizer authorizer_{{.super_users = {"ANONYMOUS"}}};
  app::Broker broker_;
  app::BrokerStatus status_{broker_, {}};
  bool is_accepting_ = false;
  bool is_quorum_stopped_ = false;  // or is being stopped
  std::function<void()> stopped_;
};

}  // namespace millrace::sim
