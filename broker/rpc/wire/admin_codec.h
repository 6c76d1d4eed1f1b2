#pragma once

#include "broker/base/result.h"
#include "broker/metadata/commands/admin_types.h"
#include "broker/rpc/wire/broker_self.h"

namespace millrace::rpc {
namespace v1 {
class BalancePreview;
class BrokerLoad;
class BrokerSelf;
class CancelDecommissionRequest;
class ClusterReport;
class DecommissionRequest;
class DescribeClusterRequest;
class DrainLeadershipReply;
class DrainLeadershipRequest;
class MayStopReply;
class MayStopRequest;
class MovesReply;
class PlanMovesRequest;
class PreviewBalanceRequest;
class RebalanceRequest;
class ReleasePermitRequest;
class UnregisterRequest;
}  // namespace v1

// Convert the messages of admin.proto to the types of the admin API, and back. The operator uses them to call brokers,
// and brokers to forward those calls to the controller. Decoding fails with malformed; other errors mean that the
// request is not allowed. Fields of later releases are ignored. Their stop rules become `unknown`, and their quorum
// roles `follower`.

inline constexpr size_t kHolderBytesMax = 255;  // of a permit's holder, because it is stored in the metadata log

void encode(const metadata::MayStop& from, v1::MayStopRequest& to);
void encode(const metadata::ReleasePermit& from, v1::ReleasePermitRequest& to);
void encode(const metadata::DrainLeadership& from, v1::DrainLeadershipRequest& to);
void encode(const metadata::Decommission& from, v1::DecommissionRequest& to);
void encode(const metadata::CancelDecommission& from, v1::CancelDecommissionRequest& to);
void encode(const metadata::Rebalance& from, v1::RebalanceRequest& to);
void encode(const metadata::PlanMoves& from, v1::PlanMovesRequest& to);
void encode(const metadata::PreviewBalance& from, v1::PreviewBalanceRequest& to);
Result<metadata::PreviewBalance> decode(const v1::PreviewBalanceRequest& from);
void encode(const metadata::UnregisterBroker& from, v1::UnregisterRequest& to);

Result<metadata::MayStop> decode(const v1::MayStopRequest& from);
Result<metadata::ReleasePermit> decode(const v1::ReleasePermitRequest& from);
Result<metadata::DrainLeadership> decode(const v1::DrainLeadershipRequest& from);
Result<metadata::Decommission> decode(const v1::DecommissionRequest& from);
Result<metadata::CancelDecommission> decode(const v1::CancelDecommissionRequest& from);
Result<metadata::Rebalance> decode(const v1::RebalanceRequest& from);
Result<metadata::PlanMoves> decode(const v1::PlanMovesRequest& from);
Result<metadata::UnregisterBroker> decode(const v1::UnregisterRequest& from);
Result<metadata::DescribeCluster> decode(const v1::DescribeClusterRequest& from);

void encode(const metadata::MayStopReply& from, v1::MayStopReply& to);
void encode(const metadata::DrainLeadershipReply& from, v1::DrainLeadershipReply& to);
void encode(const metadata::MovePlan& from, v1::MovesReply& to);
void encode(const metadata::ClusterReport& from, v1::ClusterReport& to);
void encode(const BrokerSelf& from, v1::BrokerSelf& to);
void encode(const metadata::BalancePreview& from, v1::BalancePreview& to);
metadata::BalancePreview decode(const v1::BalancePreview& from);
void encode(const metadata::BrokerLoad& from, v1::BrokerLoad& to);

Result<metadata::MayStopReply> decode(const v1::MayStopReply& from);
metadata::DrainLeadershipReply decode(const v1::DrainLeadershipReply& from);
metadata::MovePlan decode(const v1::MovesReply& from);
Result<metadata::ClusterReport> decode(const v1::ClusterReport& from);
Result<BrokerSelf> decode(const v1::BrokerSelf& from);
metadata::BrokerLoad decode(const v1::BrokerLoad& from);

}  // namespace millrace::rpc
