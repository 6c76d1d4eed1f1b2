#pragma once

#include <string_view>
#include <vector>

#include "broker/machine/record.h"
#include "broker/metadata/state/decisions.h"

// A cluster that lost most voters for good goes on with the metadata log of one broker (raft::Recovery). Its owner
// accepts the loss of those data directories. The loss is open until every broker has registered again and every
// partition has a leader. Meanwhile:
// - A broker that has not registered since counts as dead: its former process follows another log.
// - A lost directory has no copies, and an empty one may replace it. If only lost directories had all committed records
//   of a partition, the longest log of the other replicas leads, however long the search waits for one of them.
// - unclean.leader.election.enable counts as false, and an unclean election by command takes the longest log: another
//   live replica may be empty.
namespace millrace::metadata {

// Name of a hidden dynamic default. Its value is OFFSET,LOST,...@NAME: where the log continues, the ids of the brokers
// whose directories were lost, and the recovery's name. Once the loss is over, only @NAME is left. Clients can neither
// set nor see this entry.
inline constexpr std::string_view kAcceptedLoss = "millrace.controller.accepted.loss";

struct AcceptedLoss {
  int64_t first_epoch = -1;    // brokers with a smaller epoch have not registered since; -1: no loss is open
  std::vector<BrokerId> lost;  // including those that have registered since

  bool is_open() const { return first_epoch >= 0; }
  bool is_older(const BrokerImage& broker) const { return broker.epoch < first_epoch; }
  bool has_lost(const BrokerImage& broker) const;  // and the broker has not registered since
};
AcceptedLoss accepted_loss(const ClusterImage& image);

// Called when a controller begins. Adds the record if this is the first controller after a recovery.
void add_accepted_loss(std::vector<machine::Record>& records, const ClusterImage& image, const QuorumView& quorum);

// Adds the record that ends an open loss, if every broker has registered again. All partitions must have leaders.
void end_accepted_loss(std::vector<machine::Record>& records, const ClusterImage& image);

// Names the absent brokers that have replicas of partitions without a leader; "" if no loss is open or every partition
// has a leader.
std::string awaited_after_loss(const ControllerState& state);

}  // namespace millrace::metadata
