#pragma once

#include <atomic>
#include <cstdint>

#include "broker/base/clock.h"
#include "broker/io/random.h"
#include "broker/replication/links/catch_up_budget.h"
#include "broker/replication/links/catch_up_pace.h"
#include "broker/replication/links/isr_keeper.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/peer_messages.h"
#include "broker/replication/replication_metrics.h"

namespace millrace::replication {

// The objects that all links of a broker share. It outlives the links. Its members are thread-safe or constant.
struct LinkContext {
  PartitionManager& partitions;
  Clock& clock;
  io::Random& random;
  ReplicationMetrics& metrics;
  CatchUpBudget& catch_up;
  CatchUpPace& pace;                 // for replicas that are not in sync
  CatchUpBudget& leader_throttle;    // for partitions whose throttle() slows the leader
  CatchUpBudget& follower_throttle;  // for partitions whose throttle() slows the follower
  const Hello& self;                 // without the broker's epoch
  IsrKeeper& isr_keeper;
  const std::atomic<uint32_t>& threads;  // the replication threads that the load needs

  Hello hello() const {
    Hello hello = self;
    hello.broker_epoch = isr_keeper.broker_epoch().load(std::memory_order_relaxed);
    return hello;
  }
  bool is_compatible(const Hello& peer) const {
    return peer.cluster_id == self.cluster_id && peer.broker != self.broker;
  }
};

}  // namespace millrace::replication
