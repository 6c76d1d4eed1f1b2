#pragma once

#include <functional>

#include "broker/machine/decision.h"
#include "broker/metadata/commands/admin_types.h"
#include "broker/metadata/commands/commands.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/records/records.h"
#include "broker/planner/new_partitions.h"

namespace millrace::metadata {

struct ControllerState;

// The metadata quorum as its leader sees it. Without voters no rule protects the quorum.
struct QuorumView {
  std::vector<VoterReport> voters;
  std::string recovery{};        // name of the recovery (raft::Recovery) by which the leader's log became that of all
  std::vector<BrokerId> lost{};  // by that recovery: brokers whose data directories were lost
};

// The previous controller, and the latest time at which a majority may have confirmed it. Its broker counts its session
// from that time or earlier (BrokerHeartbeatReply::confirmed_ago).
struct FormerController {
  BrokerId id = kNoBroker;
  TimePoint until{};
};

class ReplicaIndex;

// The inputs of decisions besides the state.
struct DecisionContext {
  BrokerConfigView config;         // for defaults such as num.partitions
  std::function<Uuid()> new_uuid;  // for new topics; the id is in the records, so a replay does not need it
  machine::Now now;
  std::function<QuorumView()> quorum;             // called by few decisions; empty: there is no quorum
  const planner::Pressures* pressures = nullptr;  // for new partitions; null: none are known
  const ReplicaIndex* index = nullptr;            // of the image; null: a decision that needs it builds its own
};
inline planner::Pressures pressures_of(const DecisionContext& context) {
  return context.pressures == nullptr ? planner::Pressures() : *context.pressures;
}
inline QuorumView quorum_of(const DecisionContext& context) { return context.quorum ? context.quorum() : QuorumView{}; }

template <class Reply>
using Decision = machine::Decision<Reply, ControllerState>;

// Decides one command. The functions have no side effects except calls of new_uuid. The records of a decision apply to
// the image in their order. decide_<subject>.cc has the functions of each subject. Decisions that depend on brokers'
// replicas or heartbeats take the whole state.
Decision<CreateTopicsReply> decide(const ClusterImage& image, const CreateTopics& command,
                                   const DecisionContext& context);
Decision<DeleteTopicsReply> decide(const ClusterImage& image, const DeleteTopics& command,
                                   const DecisionContext& context);
Decision<CreatePartitionsReply> decide(const ClusterImage& image, const CreatePartitions& command,
                                       const DecisionContext& context);
Decision<AlterConfigsReply> decide(const ClusterImage& image, const AlterConfigs& command,
                                   const DecisionContext& context);
Decision<AlterClientQuotasReply> decide(const ClusterImage& image, const AlterClientQuotas& command);
Decision<Result<AccessReply>> decide(const ClusterImage& image, const ChangeAccess& command,
                                     const DecisionContext& context);
Decision<Result<ProducerIdBlock>> decide(const ClusterImage& image, const AllocateProducerIds& command);
Decision<Result<int32_t>> decide_offsets_topic(const ClusterImage& image, const DecisionContext& context);
// Fails with invalid_topic below kTransactionsLevel.
Decision<Result<int32_t>> decide_transactions_topic(const ClusterImage& image, const DecisionContext& context);
// Returns the first records of a log: the cluster id, and the upper ends of `features` as finalized levels.
Decision<Status> decide_initialization(const ClusterImage& image, const std::string& cluster_id,
                                       const FeatureRanges& features = {});

Decision<Result<RegisterBrokerReply>> decide(const ControllerState& state, const RegisterBroker& command,
                                             const DecisionContext& context);
Decision<Status> decide(const ControllerState& state, const BrokerGone& command, const DecisionContext& context);
Decision<Status> decide(const ControllerState& state, const UnregisterBroker& command, const DecisionContext& context);
Decision<Result<BrokerHeartbeatReply>> decide(const ControllerState& state, const BrokerHeartbeat& command,
                                              const DecisionContext& context);
Decision<TickReply> decide(const ControllerState& state, const Tick& command, const DecisionContext& context);
Decision<Result<AlterPartitionReply>> decide(const ControllerState& state, const AlterPartition& command,
                                             const DecisionContext& context);
Decision<ElectLeadersReply> decide(const ControllerState& state, const ElectLeaders& command,
                                   const DecisionContext& context);
Decision<AlterReassignmentsReply> decide(const ControllerState& state, const AlterReassignments& command,
                                         const DecisionContext& context);
Decision<Result<MayStopReply>> decide(const ControllerState& state, const MayStop& command,
                                      const DecisionContext& context);
Decision<Status> decide(const ControllerState& state, const ReleasePermit& command, const DecisionContext& context);
// Returns the reason why no holder can get a permit to stop `id` now; nothing if the node may stop or has a permit.
std::optional<StopRefusal> why_needed(const ControllerState& state, BrokerId id, const DecisionContext& context);
Decision<Status> decide(const ControllerState& state, const Decommission& command, const DecisionContext& context);
Decision<Status> decide(const ControllerState& state, const CancelDecommission& command,
                        const DecisionContext& context);
DecommissionProgress decommission_progress(const ControllerState& state, BrokerId node, TimePoint now);
Decision<Result<DrainLeadershipReply>> decide(const ControllerState& state, const DrainLeadership& command,
                                              const DecisionContext& context);
Decision<Result<MovePlan>> decide(const ControllerState& state, const Rebalance& command,
                                  const DecisionContext& context);
Decision<UpdateFeaturesReply> decide(const ClusterImage& image, const UpdateFeatures& command);
Decision<Status> decide(const ClusterImage& image, const SetVoters& command);

void add(std::vector<machine::Record>& records, const MetadataRecord& record);

// Checks a manual placement. The replicas must be distinct, registered brokers, at least one of them unfenced, and
// `replication_factor` in number (0: any number except none). The message of invalid_replica_assignment gives the
// reason.
Status check_assignment(const ClusterImage& image, PartitionIndex partition, const std::vector<BrokerId>& replicas,
                        size_t replication_factor);

}  // namespace millrace::metadata
