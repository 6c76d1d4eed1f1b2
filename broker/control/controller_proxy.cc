#include "broker/control/controller_proxy.h"

#include <utility>

#include "broker/metadata/commands/recovery_commands.h"

namespace millrace::control {

using metadata::Controller;

namespace {

// While a Metadata request creates a topic, the client's later requests wait on the connection, Produce included. A
// healthy controller takes milliseconds, and clients retry.
constexpr std::chrono::milliseconds kCreationMax{500};
// The same for a search for a coordinator. Its topic has many partitions, and all of them need a leader.
constexpr std::chrono::seconds kInternalTopicMax{2};
// All new producers of this broker's clients wait for the same answer, which a broken connection may have lost. Another
// request costs only a block of ids.
constexpr std::chrono::seconds kProducerIdsMax{1};

const Error kEnded{Errc::not_controller, "the controller has just stopped"};
const Error kNobody{Errc::timed_out, "no controller has answered"};

// Returns whether each topic has only a name, as automatic creation requests it.
bool is_automatic(const metadata::CreateTopics& command) {
  if (command.validate_only) return false;
  for (const metadata::NewTopic& topic : command.topics) {
    if (topic.partitions != metadata::kDefaultCount || topic.replication_factor != metadata::kDefaultCount ||
        !topic.assignments.empty() || !topic.config.empty()) {
      return false;
    }
  }
  return true;
}

// Collects the outcomes of topics that are created one by one, and calls `done` after the last one.
struct Creation {
  Mutex mutex;
  metadata::CreateTopicsReply reply GUARDED_BY(mutex);
  size_t left GUARDED_BY(mutex) = 0;
  Controller::Done<metadata::CreateTopicsReply> done;
};

}  // namespace

template <class Method, class Command, class Reply>
void ControllerProxy::here(Method method, Command command, Done<Reply> done) {
  if (host_ == nullptr) return done(kNobody);
  const std::shared_ptr<metadata::LocalController> controller = host_->controller();
  if (controller == nullptr) return done(kEnded);
  Controller& asked = *controller;
  (asked.*method)(std::move(command), [controller, done = std::move(done)](Result<Reply> reply) {
    if (!reply && reply.error().code == Errc::shutting_down) return done(kEnded);
    done(std::move(reply));
  });
}

void ControllerProxy::create_topics(metadata::CreateTopics command, Done<metadata::CreateTopicsReply> done) {
  if (host_ != nullptr || command.topics.empty() || !is_automatic(command)) {
    return here(&Controller::create_topics, std::move(command), std::move(done));
  }
  auto creation = std::make_shared<Creation>();
  creation->done = std::move(done);
  {
    MutexLock lock(creation->mutex);
    creation->left = command.topics.size();
    for (const metadata::NewTopic& topic : command.topics) {
      creation->reply.topics.emplace_back(topic.name, Error{Errc::timed_out, {}});
    }
  }
  for (size_t i = 0; i < command.topics.size(); ++i) {
    const std::string& name = command.topics[i].name;
    client_.call(AutoCreateTopic{name}, kCreationMax, [creation, i, name](const Result<ControllerAnswer>& answer) {
      metadata::CreateTopicsReply reply;
      {
        MutexLock lock(creation->mutex);
        creation->reply.topics[i].second =
            answer ? Result<metadata::CreatedTopic>(metadata::CreatedTopic{.name = name}) : answer.error();
        if (--creation->left > 0) return;
        reply = std::move(creation->reply);
      }
      creation->done(std::move(reply));
    });
  }
}

void ControllerProxy::allocate_producer_ids(metadata::AllocateProducerIds command,
                                            Done<metadata::ProducerIdBlock> done) {
  client_.call(command, kProducerIdsMax, [done = std::move(done)](const Result<ControllerAnswer>& answer) {
    if (!answer) return done(answer.error());
    done(std::get<metadata::ProducerIdBlock>(*answer));
  });
}

void ControllerProxy::ensure_topic(ControllerCall call, Done<int32_t> done) {
  client_.call(std::move(call), kInternalTopicMax, [done = std::move(done)](const Result<ControllerAnswer>& answer) {
    if (!answer) return done(answer.error());
    done(std::get<OffsetsTopicReply>(*answer).partitions);
  });
}
void ControllerProxy::ensure_offsets_topic(Done<int32_t> done) { ensure_topic(EnsureOffsetsTopic{}, std::move(done)); }
void ControllerProxy::ensure_transactions_topic(Done<int32_t> done) {
  ensure_topic(EnsureTransactionsTopic{}, std::move(done));
}

void ControllerProxy::delete_topics(metadata::DeleteTopics command, Done<metadata::DeleteTopicsReply> done) {
  here(&Controller::delete_topics, std::move(command), std::move(done));
}
void ControllerProxy::create_partitions(metadata::CreatePartitions command,
                                        Done<metadata::CreatePartitionsReply> done) {
  here(&Controller::create_partitions, std::move(command), std::move(done));
}
void ControllerProxy::alter_configs(metadata::AlterConfigs command, Done<metadata::AlterConfigsReply> done) {
  here(&Controller::alter_configs, std::move(command), std::move(done));
}
void ControllerProxy::alter_client_quotas(metadata::AlterClientQuotas command,
                                          Done<metadata::AlterClientQuotasReply> done) {
  here(&Controller::alter_client_quotas, std::move(command), std::move(done));
}
void ControllerProxy::change_access(metadata::ChangeAccess command, Done<metadata::AccessReply> done) {
  here(&Controller::change_access, std::move(command), std::move(done));
}
void ControllerProxy::change_recovery(metadata::ChangeRecovery command, Done<Unit> done) {
  here(&Controller::change_recovery, std::move(command), std::move(done));
}
void ControllerProxy::register_broker(metadata::RegisterBroker command, Done<metadata::RegisterBrokerReply> done) {
  here(&Controller::register_broker, std::move(command), std::move(done));
}
void ControllerProxy::unregister_broker(metadata::UnregisterBroker command, Done<Unit> done) {
  here(&Controller::unregister_broker, command, std::move(done));
}
void ControllerProxy::broker_heartbeat(metadata::BrokerHeartbeat command, Done<metadata::BrokerHeartbeatReply> done) {
  here(&Controller::broker_heartbeat, command, std::move(done));
}
void ControllerProxy::alter_partition(metadata::AlterPartition command, Done<metadata::AlterPartitionReply> done) {
  here(&Controller::alter_partition, std::move(command), std::move(done));
}
void ControllerProxy::elect_leaders(metadata::ElectLeaders command, Done<metadata::ElectLeadersReply> done) {
  here(&Controller::elect_leaders, std::move(command), std::move(done));
}
void ControllerProxy::alter_reassignments(metadata::AlterReassignments command,
                                          Done<metadata::AlterReassignmentsReply> done) {
  here(&Controller::alter_reassignments, std::move(command), std::move(done));
}
void ControllerProxy::update_features(metadata::UpdateFeatures command, Done<metadata::UpdateFeaturesReply> done) {
  here(&Controller::update_features, std::move(command), std::move(done));
}
void ControllerProxy::may_stop(metadata::MayStop command, Done<metadata::MayStopReply> done) {
  here(&Controller::may_stop, std::move(command), std::move(done));
}
void ControllerProxy::release_permit(metadata::ReleasePermit command, Done<Unit> done) {
  here(&Controller::release_permit, std::move(command), std::move(done));
}
void ControllerProxy::decommission(metadata::Decommission command, Done<Unit> done) {
  here(&Controller::decommission, command, std::move(done));
}
void ControllerProxy::cancel_decommission(metadata::CancelDecommission command, Done<Unit> done) {
  here(&Controller::cancel_decommission, command, std::move(done));
}
void ControllerProxy::decommission_progress(BrokerId node, Done<metadata::DecommissionProgress> done) {
  here(&Controller::decommission_progress, node, std::move(done));
}

void LostQuorum::add_voter(const QuorumMemberName&, Duration, Done<Unit> done) { done(kNobody); }
void LostQuorum::remove_voter(const QuorumMemberName&, Duration, Done<Unit> done) { done(kNobody); }
Result<QuorumDescription> LostQuorum::describe() const { return kNobody; }

}  // namespace millrace::control
