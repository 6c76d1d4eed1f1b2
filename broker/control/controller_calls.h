#pragma once

#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/principal.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/commands/admin_types.h"
#include "broker/metadata/commands/broker_commands.h"
#include "broker/metadata/commands/commands.h"
#include "broker/metadata/commands/partition_commands.h"
#include "broker/metadata/commands/tier_commands.h"

namespace millrace::control {

// The calls of a broker to the controller, on any broker. The comment at each call names its result. Errors:
// - not_controller: the called node does not lead the quorum; nothing happened
// - not_found: the node's address is unknown; nothing happened
// - connection_refused, connection_closed, timed_out: request or answer was lost; the call may have taken effect
// - the controller's own errors
struct EnsureOffsetsTopic {};       // result: int32_t, the number of partitions
struct EnsureTransactionsTopic {};  // the same for __transaction_state
struct AutoCreateTopic {            // result: Unit; callers treat topic_already_exists as success
  std::string name;
};
// A client's request that only the controller can answer, as the client sent it: header and body without the size. The
// result is the reply frame without the size, with the client's correlation id.
struct ForwardedRequest {
  Bytes frame;
  std::string client_host;  // for logs and for limits that apply to each client
  std::string listener;     // the listener that the client used; the reply has addresses of this listener
  Uuid repeat_id{};         // identifies repeated attempts to the controller; zero: there are none
  Principal principal{};    // as the client's broker knows it
};
struct ForwardedReply {
  Bytes frame;
};
// A request of another broker in Kafka's format, which the called broker answers itself, whether it is the controller
// or not. The frame is like that of ForwardedRequest, and so is the result, a ForwardedReply. Brokers whose release
// does not know the call answer with an error.
struct BrokerRequest {
  Bytes frame;
};
struct OffsetsTopicReply {
  int32_t partitions = 0;
};
// Result of ReleasePermit and CancelDecommission: whether there was a permit or decommission to end. If not, that is no
// error.
struct WasSo {
  bool was_so = false;
};

using ControllerCall =
    std::variant<metadata::RegisterBroker, metadata::BrokerHeartbeat, metadata::AlterPartition,
                 metadata::AllocateProducerIds, EnsureOffsetsTopic, AutoCreateTopic, ForwardedRequest,
                 metadata::MayStop, metadata::ReleasePermit, metadata::DrainLeadership, metadata::Decommission,
                 metadata::CancelDecommission, metadata::Rebalance, metadata::PlanMoves, metadata::UnregisterBroker,
                 metadata::DescribeCluster, EnsureTransactionsTopic, BrokerRequest, metadata::PreviewBalance,
                 metadata::CommitRemoteLog, metadata::ForgetTier>;
using ControllerAnswer =
    std::variant<metadata::RegisterBrokerReply, metadata::BrokerHeartbeatReply, metadata::AlterPartitionReply,
                 metadata::ProducerIdBlock, OffsetsTopicReply, Unit, ForwardedReply, metadata::MayStopReply, WasSo,
                 metadata::DrainLeadershipReply, metadata::MovePlan, metadata::ClusterReport, metadata::BalancePreview>;

using ControllerDone = std::function<void(Result<ControllerAnswer>)>;

// Carries calls to the controller on another broker. Thread-safe.
class ControllerChannel {
 public:
  virtual ~ControllerChannel() = default;
  // Calls `done` once, on any thread, within `timeout`, and never from within call().
  virtual void call(BrokerId controller, ControllerCall call, Duration timeout, ControllerDone done) = 0;
};

// Answers calls from other brokers. Called on any thread; calls `done` once, on any thread.
class ControllerServer {
 public:
  virtual ~ControllerServer() = default;
  virtual void serve(BrokerId caller, ControllerCall call, ControllerDone done) = 0;
};

}  // namespace millrace::control
