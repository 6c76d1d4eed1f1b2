#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/machine/log_writer.h"
#include "broker/metadata/commands/commands.h"
#include "broker/metadata/commands/tier_commands.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/metadata/state/cluster_report.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {

struct Assessment;
struct BalancerSurvey;
struct ChangeMirrors;
struct ChangeRecovery;
enum class SurveyFor : uint8_t;

// The controller's interface for request handlers and for app/. Every call returns at once and calls `done` exactly
// once, on the thread that committed the answer; a handler then posts to its own loop. Thread-safe. Errors of a whole
// call: overloaded, message_too_large, shutting_down; disk_full (nothing changed, and nothing will until there is
// space); storage_offline and io from the metadata log (the outcome is unknown).
class Controller {
 public:
  template <class Reply>
  using Done = std::function<void(Result<Reply>)>;

  virtual ~Controller() = default;
  virtual void create_topics(CreateTopics command, Done<CreateTopicsReply> done) = 0;
  virtual void delete_topics(DeleteTopics command, Done<DeleteTopicsReply> done) = 0;
  virtual void create_partitions(CreatePartitions command, Done<CreatePartitionsReply> done) = 0;
  virtual void alter_configs(AlterConfigs command, Done<AlterConfigsReply> done) = 0;
  virtual void alter_client_quotas(AlterClientQuotas command, Done<AlterClientQuotasReply> done) = 0;
  virtual void change_access(ChangeAccess command, Done<AccessReply> done) = 0;
  virtual void change_recovery(ChangeRecovery command, Done<Unit> done) = 0;
  virtual void register_broker(RegisterBroker command, Done<RegisterBrokerReply> done) = 0;
  virtual void unregister_broker(UnregisterBroker command, Done<Unit> done) = 0;
  virtual void broker_heartbeat(BrokerHeartbeat command, Done<BrokerHeartbeatReply> done) = 0;
  virtual void alter_partition(AlterPartition command, Done<AlterPartitionReply> done) = 0;
  virtual void elect_leaders(ElectLeaders command, Done<ElectLeadersReply> done) = 0;
  virtual void alter_reassignments(AlterReassignments command, Done<AlterReassignmentsReply> done) = 0;
  virtual void update_features(UpdateFeatures command, Done<UpdateFeaturesReply> done) = 0;
  virtual void may_stop(MayStop command, Done<MayStopReply> done) = 0;
  virtual void release_permit(ReleasePermit command, Done<Unit> done) = 0;
  virtual void decommission(Decommission command, Done<Unit> done) = 0;
  virtual void cancel_decommission(CancelDecommission command, Done<Unit> done) = 0;
  virtual void decommission_progress(BrokerId node, Done<DecommissionProgress> done) = 0;
  virtual void allocate_producer_ids(AllocateProducerIds command, Done<ProducerIdBlock> done) = 0;
  // Creates __consumer_offsets with the offsets.topic.* settings if it does not exist. Returns its number of
  // partitions.
  virtual void ensure_offsets_topic(Done<int32_t> done) = 0;
  // The same for __transaction_state, with the transaction.state.log.* settings. Error: invalid_topic if the cluster
  // has no transactions (features.h).
  virtual void ensure_transactions_topic(Done<int32_t> done) = 0;
};

struct ControllerOptions {
  machine::LogWriter* log = nullptr;
  const Clock* clock = nullptr;
  BrokerConfigView config;
  std::function<Uuid()> new_uuid;      // returns random ids; only decisions call it, so a replay does not need it
  std::function<QuorumView()> quorum;  // returns the current state of the quorum; must not block; may be empty
  // Returns true while the disk has little space left for the metadata log. Client requests that add metadata then fail
  // with disk_full.
  std::function<bool()> is_short_of_space;  // called on any thread; may be empty
  ImageBuilder recovered;                   // has applied all records of the log
  FormerController former{};                // if known
  // Called when the log has failed; all later commands are refused. See machine::RunnerOptions.
  std::function<void(const Error&)> on_failed;
};

// The controller of a cluster whose metadata log this process writes. A new log needs a cluster id first: call
// initialize().
class LocalController : public Controller {
 public:
  // Stops the machine. Close the log writer first.
  virtual ~LocalController() = default;
  static std::unique_ptr<LocalController> start(ControllerOptions options);

  // Writes the cluster id and feature levels, unless the log has an id. Fails with cluster_mismatch if the log has
  // another id.
  virtual void initialize(std::string cluster_id, FeatureRanges features, Done<Unit> done) = 0;
  // Fences silent brokers, elects leaders, expires permits and moves replicas. Call it every kTickInterval, or earlier
  // if the last reply says so. If two ticks are more than half a session apart, the second one fences no broker. A
  // cluster with one broker needs no ticks.
  virtual void tick(Done<TickReply> done) = 0;
  // Fails with conflict if the report is ignored; see BrokerGone.
  virtual void note_gone(BrokerGone command, Done<Unit> done) = 0;
  virtual void drain_leadership(DrainLeadership command, Done<DrainLeadershipReply> done) = 0;
  virtual void rebalance(Rebalance command, Done<MovePlan> done) = 0;
  // Returns the moves that a decommission of the broker would start, or a rebalance if no broker is given. Lists at
  // most kPlannedMovesMax of them.
  virtual void plan_moves(std::optional<BrokerId> decommission, Done<MovePlan> done) = 0;
  // The two steps of the balancer that need the controller's state; see placement/balancer.h.
  virtual void survey(SurveyFor purpose, Done<BalancerSurvey> done) = 0;
  virtual void take_assessment(Assessment assessment, Done<std::string> done) = 0;
  virtual void commit_remote_log(CommitRemoteLog command, Done<Unit> done) = 0;
  virtual void change_mirrors(ChangeMirrors command, Done<Unit> done) = 0;
  // Puts off the commands that create, grow or delete topics, so that the backup can take a consistent point. A time of
  // zero ends that. So does the first heartbeat or tick after the time has passed.
  virtual void hold_topics(Duration time) = 0;
  virtual void forget_tier(ForgetTier command, Done<Unit> done) = 0;
  virtual void describe_cluster(Done<ClusterReport> done) = 0;
  virtual void set_voters(SetVoters command, Done<Unit> done) = 0;  // call after each change of the quorum
  virtual void stop() = 0;                                          // see machine::Runner::stop()
};

}  // namespace millrace::metadata
