#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/uuid.h"
#include "broker/io/event_loop.h"
#include "broker/io/random.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/replication/links/isr_keeper.h"
#include "broker/replication/links/peer_transport.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/replication_metrics.h"

namespace millrace::replication {

// All pointers are borrowed and outlive the replicator.
struct ReplicatorOptions {
  PartitionManager* partitions = nullptr;
  IsrKeeper* isr_keeper = nullptr;  // the keeper that the partitions report to
  PeerTransport* transport = nullptr;
  std::vector<io::EventLoop*> loops;  // links are spread over them; they append to and read logs
  Clock* clock = nullptr;
  io::Random* random = nullptr;
  ReplicationMetrics* metrics = nullptr;
  metadata::BrokerConfigView config;
  std::string cluster_id;
  BrokerId self;
  Uuid incarnation;
  Duration session = std::chrono::seconds(2);  // broker.session.timeout.ms
  // Returns the share of the time since its last call in which the busiest loop has worked. The replicator then uses as
  // many loops as the load needs. Without it, it uses all.
  std::function<double()> utilization{};
};

// Replicates this broker's partitions from and to other brokers. Create it after the PartitionManager. Destroy it
// before the PartitionManager, and only after the loops have stopped (or on the thread that runs all of them).
class Replicator {
 public:
  explicit Replicator(ReplicatorOptions options);
  ~Replicator();

  // Called by the thread that publishes images, after PartitionManager::apply() of the same image. Also call it for the
  // image that the manager was opened with.
  void apply(metadata::ImagePointer image);
  // Starts to accept links from other brokers.
  void start();
  // Whether no controller has answered for a session; see IsolationGuard. Any thread, but calls must be in the order of
  // the changes.
  void set_isolated(bool isolated);
  // Accepts no more links; open links stay.
  void stop_accepting();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace millrace::replication
