#pragma once

#include "broker/control/controller_client.h"
#include "broker/control/controller_host.h"
#include "broker/control/quorum_membership.h"
#include "broker/metadata/controller/controller.h"

namespace millrace::control {

// The metadata::Controller that each broker's request handlers use. Calls that a broker needs to serve its own clients
// go to the controller, wherever it is: automatic creation of topics, creation of internal topics, producer ids. All
// other calls belong to client requests for the controller, which server::ControllerRoute forwards to it. Their result
// depends on where the handler runs:
// - At the controller, with a `host`: the controller executes the call, or fails with not_controller if it has ended;
//   then nothing happened.
// - At the client's own broker, without a `host`, after no controller has answered: timed_out. The forwarded request
//   may have taken effect, so the call is not executed here, even if the controller is on this broker.
// Thread-safe.
class ControllerProxy final : public metadata::Controller {
 public:
  ControllerProxy(ControllerHost* host, ControllerClient& client) : host_(host), client_(client) {}

  void create_topics(metadata::CreateTopics command, Done<metadata::CreateTopicsReply> done) override;
  void delete_topics(metadata::DeleteTopics command, Done<metadata::DeleteTopicsReply> done) override;
  void create_partitions(metadata::CreatePartitions command, Done<metadata::CreatePartitionsReply> done) override;
  void alter_configs(metadata::AlterConfigs command, Done<metadata::AlterConfigsReply> done) override;
  void alter_client_quotas(metadata::AlterClientQuotas command, Done<metadata::AlterClientQuotasReply> done) override;
  void change_access(metadata::ChangeAccess command, Done<metadata::AccessReply> done) override;
  void change_recovery(metadata::ChangeRecovery command, Done<Unit> done) override;
  void register_broker(metadata::RegisterBroker command, Done<metadata::RegisterBrokerReply> done) override;
  void unregister_broker(metadata::UnregisterBroker command, Done<Unit> done) override;
  void broker_heartbeat(metadata::BrokerHeartbeat command, Done<metadata::BrokerHeartbeatReply> done) override;
  void alter_partition(metadata::AlterPartition command, Done<metadata::AlterPartitionReply> done) override;
  void elect_leaders(metadata::ElectLeaders command, Done<metadata::ElectLeadersReply> done) override;
  void alter_reassignments(metadata::AlterReassignments command, Done<metadata::AlterReassignmentsReply> done) override;
  void update_features(metadata::UpdateFeatures command, Done<metadata::UpdateFeaturesReply> done) override;
  void may_stop(metadata::MayStop command, Done<metadata::MayStopReply> done) override;
  void release_permit(metadata::ReleasePermit command, Done<Unit> done) override;
  void decommission(metadata::Decommission command, Done<Unit> done) override;
  void cancel_decommission(metadata::CancelDecommission command, Done<Unit> done) override;
  void decommission_progress(BrokerId node, Done<metadata::DecommissionProgress> done) override;
  void allocate_producer_ids(metadata::AllocateProducerIds command, Done<metadata::ProducerIdBlock> done) override;
  void ensure_offsets_topic(Done<int32_t> done) override;
  void ensure_transactions_topic(Done<int32_t> done) override;

 private:
  template <class Method, class Command, class Reply>
  void here(Method method, Command command, Done<Reply> done);
  void ensure_topic(ControllerCall call, Done<int32_t> done);

  ControllerHost* const host_;
  ControllerClient& client_;
};

// The QuorumMembership for the same case: answers on the client's own broker after no controller has answered.
// Thread-safe.
class LostQuorum final : public QuorumMembership {
 public:
  void add_voter(const QuorumMemberName& voter, Duration timeout, Done<Unit> done) override;
  void remove_voter(const QuorumMemberName& voter, Duration timeout, Done<Unit> done) override;
  Result<QuorumDescription> describe() const override;
};

}  // namespace millrace::control
