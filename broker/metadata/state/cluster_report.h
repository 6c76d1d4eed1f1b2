#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "broker/metadata/state/decisions.h"
#include "broker/metadata/state/replica_index.h"

namespace millrace::metadata {

// A summary of the cluster for people and operators. Its size is proportional to the number of brokers.
struct BrokerReport {
  BrokerId id;
  int64_t epoch = -1;
  Uuid directory_id;
  bool fenced = true;
  bool shutting_down = false;
  Timestamp state_since_ms = kNoTimestamp;
  std::optional<std::chrono::milliseconds> heard_ago;  // since its last heartbeat; none: unknown to this controller
  BrokerLoad load;                                     // from that heartbeat
  std::string rack;
  std::vector<ListenerEndpoint> listeners;
  RpcEndpoint rpc;
  ReplicaIndex::Counts counts;
  std::optional<StopPermit> permit;  // an unexpired permit
  std::optional<DecommissionProgress> decommission;
};
struct ClusterReport {
  std::string cluster_id;
  BrokerId controller = kNoBroker;
  Offset applied{-1};
  Timestamp now_ms = kNoTimestamp;
  int32_t topics = 0;
  int32_t partitions = 0;
  int32_t leaderless = 0;
  int32_t under_min_isr = 0;              // partitions with a leader that refuse writes with acks=all
  int32_t replicas_being_added = 0;       // by reassignments, and not yet in sync
  std::vector<BrokerReport> brokers;      // by id
  std::vector<QuorumView::Voter> voters;  // as the controller sees them
};

// `now.monotonic` must come from the clock that the state uses. A state built from an image alone has no heartbeats.
ClusterReport report_of(const ControllerState& state, machine::Now now, const QuorumView& quorum,
                        const BrokerConfigView& config);

}  // namespace millrace::metadata
