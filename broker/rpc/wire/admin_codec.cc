#include "broker/rpc/wire/admin_codec.h"

#include <algorithm>
#include <limits>

#include "broker/rpc/wire/admin.pb.h"

namespace millrace::rpc {
namespace {

using std::chrono::milliseconds;

constexpr int64_t kNoDuration = -1;

void fill(v1::PartitionName& to, const metadata::PartitionName& from) {
  to.set_topic(from.topic);
  to.set_partition(from.partition.value());
}
metadata::PartitionName read(const v1::PartitionName& from) { return {from.topic(), PartitionIndex{from.partition()}}; }

void fill(v1::Address& to, const std::string& host, uint16_t port) {
  to.set_host(host);
  to.set_port(port);
}
Result<uint16_t> port_of(const v1::Address& from) {
  if (from.port() > std::numeric_limits<uint16_t>::max()) return Error{Errc::malformed, "a port is out of range"};
  return static_cast<uint16_t>(from.port());
}

int64_t to_wire(const std::optional<milliseconds>& from) { return from ? from->count() : kNoDuration; }
std::optional<milliseconds> read_duration(int64_t from) {
  return from < 0 ? std::nullopt : std::optional(milliseconds(from));
}

std::string directory_to_wire(const Uuid& from) { return from.is_zero() ? std::string() : from.to_string(); }
Result<Uuid> read_directory(const std::string& from) { return from.empty() ? Result<Uuid>(Uuid{}) : Uuid::parse(from); }

// Maps rules to protobuf's names, whose numbers never change.
v1::StopRefusal::Rule to_wire(metadata::StopRule rule) {
  switch (rule) {
    case metadata::StopRule::other_permit:
      return v1::StopRefusal::OTHER_PERMIT;
    case metadata::StopRule::min_insync:
      return v1::StopRefusal::MIN_INSYNC;
    case metadata::StopRule::no_other_leader:
      return v1::StopRefusal::NO_OTHER_LEADER;
    case metadata::StopRule::quorum_majority:
      return v1::StopRefusal::QUORUM_MAJORITY;
    case metadata::StopRule::unknown:
      break;
  }
  return v1::StopRefusal::UNKNOWN;
}
metadata::StopRule read(v1::StopRefusal::Rule rule) {
  switch (rule) {
    case v1::StopRefusal::OTHER_PERMIT:
      return metadata::StopRule::other_permit;
    case v1::StopRefusal::MIN_INSYNC:
      return metadata::StopRule::min_insync;
    case v1::StopRefusal::NO_OTHER_LEADER:
      return metadata::StopRule::no_other_leader;
    case v1::StopRefusal::QUORUM_MAJORITY:
      return metadata::StopRule::quorum_majority;
    default:
      return metadata::StopRule::unknown;
  }
}

v1::QuorumSelf::Role to_wire(QuorumSelf::Role role) {
  switch (role) {
    case QuorumSelf::Role::candidate:
      return v1::QuorumSelf::CANDIDATE;
    case QuorumSelf::Role::leader:
      return v1::QuorumSelf::LEADER;
    case QuorumSelf::Role::follower:
      break;
  }
  return v1::QuorumSelf::FOLLOWER;
}
QuorumSelf::Role read(v1::QuorumSelf::Role role) {
  switch (role) {
    case v1::QuorumSelf::LEADER:
      return QuorumSelf::Role::leader;
    case v1::QuorumSelf::CANDIDATE:
      return QuorumSelf::Role::candidate;
    default:
      return QuorumSelf::Role::follower;
  }
}

Status check_holder(const std::string& holder) {
  if (holder.size() <= kHolderBytesMax) return ok();
  return Error{Errc::invalid_argument,
               "the name of a permit's holder can have at most " + std::to_string(kHolderBytesMax) + " bytes"};
}

void fill(v1::MovesReply::Move& to, const metadata::PlannedMove& from) {
  fill(*to.mutable_partition(), from.partition);
  for (const BrokerId id : from.before) to.add_before(id.value());
  for (const BrokerId id : from.after) to.add_after(id.value());
}
metadata::PlannedMove read(const v1::MovesReply::Move& from) {
  metadata::PlannedMove to{.partition = read(from.partition())};
  for (const int32_t id : from.before()) to.before.emplace_back(id);
  for (const int32_t id : from.after()) to.after.emplace_back(id);
  return to;
}

void fill(v1::BrokerShare& to, const metadata::BrokerShare& from) {
  to.set_load(from.load);
  to.set_bytes(from.bytes);
  to.set_replicas(from.replicas);
  to.set_leaders(from.leaders);
}
metadata::BrokerShare read(const v1::BrokerShare& from) {
  return {from.load(), from.bytes(), from.replicas(), from.leaders()};
}

// ---- parts of a report

void fill(v1::UsageRates& to, const metadata::UsageRates& from) {
  to.set_cpu_permille(from.cpu_permille);
  to.set_cpu_millicores(from.cpu_millicores);
  to.set_received_bytes(from.received_bytes);
  to.set_sent_bytes(from.sent_bytes);
}
metadata::UsageRates read(const v1::UsageRates& from) {
  return {from.cpu_permille(), from.cpu_millicores(), from.received_bytes(), from.sent_bytes()};
}

constexpr std::pair<metadata::BalancerPhase, v1::BalancerReport::Phase> kPhases[] = {
    {metadata::BalancerPhase::suspended, v1::BalancerReport::SUSPENDED},
    {metadata::BalancerPhase::off, v1::BalancerReport::OFF},
    {metadata::BalancerPhase::balanced, v1::BalancerReport::BALANCED},
    {metadata::BalancerPhase::imbalanced, v1::BalancerReport::IMBALANCED},
    {metadata::BalancerPhase::moving, v1::BalancerReport::MOVING}};

void fill(v1::BalancerReport& to, const metadata::BalancerReport& from) {
  to.set_mode(std::string(to_string(from.mode)));
  to.set_after_seconds(static_cast<int32_t>(from.after.count()));
  for (const auto& [ours, on_wire] : kPhases) {
    if (ours == from.phase) to.set_phase(on_wire);
  }
  to.set_words(from.words);
  to.set_moves_left(from.moves_left);
  to.set_bytes_left(from.bytes_left);
  to.set_left_ms(to_wire(from.remaining));
  to.set_leader_moves(from.leader_moves);
  to.set_replica_moves(from.replica_moves);
}
metadata::BalancerReport read(const v1::BalancerReport& from) {
  metadata::BalancerReport to{.mode = metadata::balancing_mode_of(from.mode()).value_or(metadata::BalancingMode::off),
                              .after = std::chrono::seconds(from.after_seconds()),
                              .phase = metadata::BalancerPhase::suspended,
                              .words = from.words(),
                              .moves_left = from.moves_left(),
                              .bytes_left = from.bytes_left(),
                              .remaining = read_duration(from.left_ms()),
                              .leader_moves = from.leader_moves(),
                              .replica_moves = from.replica_moves()};
  for (const auto& [ours, on_wire] : kPhases) {
    if (on_wire == from.phase()) to.phase = ours;
  }
  return to;
}

using RestoreStage = metadata::RecoveryReport::Stage;
constexpr std::pair<RestoreStage, v1::RecoveryReport::Stage> kRestoreStages[] = {
    {RestoreStage::none, v1::RecoveryReport::NONE},
    {RestoreStage::selecting, v1::RecoveryReport::SELECTING},
    {RestoreStage::creating, v1::RecoveryReport::CREATING},
    {RestoreStage::downloading, v1::RecoveryReport::DOWNLOADING},
    {RestoreStage::copying, v1::RecoveryReport::COPYING},
    {RestoreStage::holding, v1::RecoveryReport::HOLDING}};

void fill(v1::RecoveryReport& to, const metadata::RecoveryReport& from) {
  to.set_backup_enabled(from.is_backup_enabled);
  to.set_backup_id(from.backup_id);
  to.set_first_ms(from.first_ms);
  to.set_last_ms(from.last_ms);
  to.set_point_age_max_ms(from.point_age_max_ms);
  to.set_backup_problem(from.backup_problem);
  to.set_restored_backup_id(from.restored_backup_id);
  to.set_restored_point_ms(from.restored_point_ms);
  to.set_restore_done_bytes(from.restore_done_bytes);
  to.set_restore_total_bytes(from.restore_total_bytes);
  to.set_restore_problem(from.restore_problem);
  to.set_earlier_backup_id(from.earlier_backup_id);
  to.set_earlier_point_ms(from.earlier_point_ms);
  for (const auto& [ours, on_wire] : kRestoreStages) {
    if (ours == from.restore_stage) to.set_restore_stage(on_wire);
  }
}
metadata::RecoveryReport read(const v1::RecoveryReport& from) {
  metadata::RecoveryReport to{.is_backup_enabled = from.backup_enabled(),
                              .backup_id = from.backup_id(),
                              .first_ms = from.first_ms(),
                              .last_ms = from.last_ms(),
                              .point_age_max_ms = from.point_age_max_ms(),
                              .backup_problem = from.backup_problem(),
                              .restore_stage = RestoreStage::downloading,
                              .restored_backup_id = from.restored_backup_id(),
                              .restored_point_ms = from.restored_point_ms(),
                              .restore_done_bytes = from.restore_done_bytes(),
                              .restore_total_bytes = from.restore_total_bytes(),
                              .restore_problem = from.restore_problem(),
                              .earlier_backup_id = from.earlier_backup_id(),
                              .earlier_point_ms = from.earlier_point_ms()};
  for (const auto& [ours, on_wire] : kRestoreStages) {
    if (on_wire == from.restore_stage()) to.restore_stage = ours;
  }
  return to;
}

void fill(v1::BrokerReport& to, const metadata::BrokerReport& from) {
  to.set_id(from.id.value());
  to.set_epoch(from.epoch);
  to.set_directory_id(directory_to_wire(from.directory_id));
  to.set_fenced(from.fenced);
  to.set_shutting_down(from.shutting_down);
  to.set_state_since_ms(from.state_since_ms);
  to.set_heard_ago_ms(to_wire(from.heard_ago));
  encode(from.load, *to.mutable_load());
  if (from.partition_load) to.set_partition_load(*from.partition_load);
  to.set_rack(from.rack);
  for (const metadata::ListenerEndpoint& listener : from.listeners) {
    v1::Listener& item = *to.add_listeners();
    item.set_name(listener.listener);
    fill(*item.mutable_at(), listener.host, listener.port);
  }
  fill(*to.mutable_rpc(), from.rpc.host, from.rpc.port);
  to.set_leaders(from.counts.leaders);
  to.set_replicas(from.counts.replicas);
  to.set_in_sync(from.counts.in_sync);
  if (from.permit) {
    v1::StopPermit& permit = *to.mutable_permit();
    permit.set_holder(from.permit->holder);
    permit.set_granted_ms(from.permit->granted_ms);
    permit.set_expires_ms(from.permit->expires_ms);
  }
  if (from.decommission) {
    v1::DecommissionProgress& progress = *to.mutable_decommission();
    progress.set_since_ms(from.decommission->since_ms);
    progress.set_moves_max(from.decommission->moves_max);
    progress.set_left(from.decommission->partitions_left);
    progress.set_moving(from.decommission->moving);
    progress.set_stuck(from.decommission->stuck);
    if (from.decommission->first_stuck) fill(*progress.mutable_first_stuck(), *from.decommission->first_stuck);
    progress.set_left_ms(to_wire(from.decommission->remaining));
  }
}

metadata::DecommissionProgress read(const v1::DecommissionProgress& from) {
  metadata::DecommissionProgress to{.since_ms = from.since_ms(),
                                    .moves_max = from.moves_max(),
                                    .partitions_left = from.left(),
                                    .moving = from.moving(),
                                    .stuck = from.stuck(),
                                    .first_stuck = {},
                                    .remaining = read_duration(from.left_ms())};
  if (from.has_first_stuck()) to.first_stuck = read(from.first_stuck());
  return to;
}

Result<metadata::BrokerReport> read(const v1::BrokerReport& from) {
  metadata::BrokerReport to;
  to.id = BrokerId{from.id()};
  to.epoch = from.epoch();
  TRY_ASSIGN(to.directory_id, read_directory(from.directory_id()));
  to.fenced = from.fenced();
  to.shutting_down = from.shutting_down();
  to.state_since_ms = from.state_since_ms();
  to.heard_ago = read_duration(from.heard_ago_ms());
  if (from.has_load()) to.load = decode(from.load());
  if (from.has_partition_load()) to.partition_load = from.partition_load();
  to.rack = from.rack();
  for (const v1::Listener& listener : from.listeners()) {
    TRY_ASSIGN(const uint16_t port, port_of(listener.at()));
    to.listeners.push_back({.listener = listener.name(), .host = listener.at().host(), .port = port});
  }
  to.rpc.host = from.rpc().host();
  TRY_ASSIGN(to.rpc.port, port_of(from.rpc()));
  to.counts = {.replicas = from.replicas(), .leaders = from.leaders(), .in_sync = from.in_sync()};
  if (from.has_permit()) {
    to.permit = metadata::StopPermit{.holder = from.permit().holder(),
                                     .granted_ms = from.permit().granted_ms(),
                                     .expires_ms = from.permit().expires_ms()};
  }
  if (from.has_decommission()) to.decommission = read(from.decommission());
  return to;
}

}  // namespace

// ---- requests

void encode(const metadata::MayStop& from, v1::MayStopRequest& to) {
  to.set_node(from.node.value());
  to.set_holder(from.holder);
  to.set_ttl_ms(from.ttl.count());
  to.set_accept_single_replicas(from.accept_single_replicas);
}
Result<metadata::MayStop> decode(const v1::MayStopRequest& from) {
  TRY(check_holder(from.holder()));
  return metadata::MayStop{.node = BrokerId{from.node()},
                           .holder = from.holder(),
                           .ttl = milliseconds(from.ttl_ms()),
                           .accept_single_replicas = from.accept_single_replicas()};
}

void encode(const metadata::ReleasePermit& from, v1::ReleasePermitRequest& to) {
  to.set_node(from.node.value());
  to.set_holder(from.holder);
}
Result<metadata::ReleasePermit> decode(const v1::ReleasePermitRequest& from) {
  TRY(check_holder(from.holder()));
  return metadata::ReleasePermit{.node = BrokerId{from.node()}, .holder = from.holder()};
}

void encode(const metadata::DrainLeadership& from, v1::DrainLeadershipRequest& to) { to.set_node(from.node.value()); }
Result<metadata::DrainLeadership> decode(const v1::DrainLeadershipRequest& from) {
  return metadata::DrainLeadership{BrokerId{from.node()}};
}

void encode(const metadata::Decommission& from, v1::DecommissionRequest& to) {
  to.set_node(from.node.value());
  to.set_moves_max(from.moves_max);
}
Result<metadata::Decommission> decode(const v1::DecommissionRequest& from) {
  return metadata::Decommission{
      .node = BrokerId{from.node()},
      .moves_max = from.moves_max() == 0 ? metadata::kDecommissionMovesDefault : from.moves_max()};
}

void encode(const metadata::CancelDecommission& from, v1::CancelDecommissionRequest& to) {
  to.set_node(from.node.value());
}
Result<metadata::CancelDecommission> decode(const v1::CancelDecommissionRequest& from) {
  return metadata::CancelDecommission{BrokerId{from.node()}};
}

void encode(const metadata::Rebalance& from, v1::RebalanceRequest& to) { to.set_moves_max(from.moves_max); }
Result<metadata::Rebalance> decode(const v1::RebalanceRequest& from) {
  return metadata::Rebalance{from.moves_max() == 0 ? metadata::kRebalanceMovesDefault : from.moves_max()};
}

void encode(const metadata::PlanMoves& from, v1::PlanMovesRequest& to) {
  if (from.decommission) {
    to.set_decommission(from.decommission->value());
  } else {
    to.set_rebalance(true);
  }
}
Result<metadata::PlanMoves> decode(const v1::PlanMovesRequest& from) {
  switch (from.what_case()) {
    case v1::PlanMovesRequest::kDecommission:
      return metadata::PlanMoves{BrokerId{from.decommission()}};
    case v1::PlanMovesRequest::kRebalance:
      return metadata::PlanMoves{};
    case v1::PlanMovesRequest::WHAT_NOT_SET:
      break;
  }
  return Error{Errc::malformed, "the request asks neither for a decommission nor for a rebalance"};
}

void encode(const metadata::PreviewBalance& from, v1::PreviewBalanceRequest& to) {
  if (from.brokers) to.set_brokers(*from.brokers);
}
Result<metadata::PreviewBalance> decode(const v1::PreviewBalanceRequest& from) {
  return metadata::PreviewBalance{from.has_brokers() ? std::optional(from.brokers()) : std::nullopt};
}

void encode(const metadata::UnregisterBroker& from, v1::UnregisterRequest& to) { to.set_node(from.id.value()); }
Result<metadata::UnregisterBroker> decode(const v1::UnregisterRequest& from) {
  return metadata::UnregisterBroker{BrokerId{from.node()}};
}

Result<metadata::DescribeCluster> decode(const v1::DescribeClusterRequest&) { return metadata::DescribeCluster{}; }

// ---- replies

void encode(const metadata::MayStopReply& from, v1::MayStopReply& to) {
  to.set_granted(from.is_granted());
  to.set_expires_ms(from.expires_ms);
  for (const metadata::StopRefusal& refusal : from.refusals) {
    v1::StopRefusal& item = *to.add_refusals();
    item.set_rule(to_wire(refusal.rule));
    if (refusal.partition) fill(*item.mutable_partition(), *refusal.partition);
    item.set_since_ms(refusal.since_ms);
    item.set_words(refusal.words);
  }
  to.set_refusals_total(from.refusals_total);
}
Result<metadata::MayStopReply> decode(const v1::MayStopReply& from) {
  metadata::MayStopReply to{.refusals = {}, .refusals_total = from.refusals_total(), .expires_ms = from.expires_ms()};
  for (const v1::StopRefusal& item : from.refusals()) {
    metadata::StopRefusal& refusal = to.refusals.emplace_back();
    refusal.rule = read(item.rule());
    if (item.has_partition()) refusal.partition = read(item.partition());
    refusal.since_ms = item.since_ms();
    refusal.words = item.words();
  }
  // `granted` and the list of refusals must agree. Otherwise a broker could be stopped without a permit.
  if (from.granted() != to.is_granted()) return Error{Errc::malformed, "an answer that both grants and refuses"};
  return to;
}

void encode(const metadata::DrainLeadershipReply& from, v1::DrainLeadershipReply& to) {
  to.set_moved(from.moved);
  to.set_left(from.left);
  for (const metadata::PartitionName& name : from.first_left) fill(*to.add_first_left(), name);
  to.set_more(from.more);
}
metadata::DrainLeadershipReply decode(const v1::DrainLeadershipReply& from) {
  metadata::DrainLeadershipReply to{.moved = from.moved(), .left = from.left(), .first_left = {}, .more = from.more()};
  for (const v1::PartitionName& name : from.first_left()) to.first_left.push_back(read(name));
  return to;
}

void encode(const metadata::MovePlan& from, v1::MovesReply& to) {
  for (const metadata::PlannedMove& move : from.moves) fill(*to.add_moves(), move);
  to.set_moves_total(from.total());
  to.set_moving(from.moving);
  to.set_left(from.left);
  to.set_stuck(from.stuck);
  to.set_left_ms(to_wire(from.remaining));
}
metadata::MovePlan decode(const v1::MovesReply& from) {
  metadata::MovePlan to{.moves = {},
                        .moving = from.moving(),
                        .left = from.left(),
                        .stuck = from.stuck(),
                        .remaining = read_duration(from.left_ms()),
                        .unlisted = std::max(from.moves_total(), from.moves_size()) - from.moves_size()};
  for (const v1::MovesReply::Move& item : from.moves()) to.moves.push_back(read(item));
  return to;
}

void encode(const metadata::BalancePreview& from, v1::BalancePreview& to) {
  for (const metadata::BrokerForecast& broker : from.brokers) {
    v1::BalancePreview::Broker& item = *to.add_brokers();
    item.set_id(broker.id.value());
    if (broker.before) fill(*item.mutable_before(), *broker.before);
    if (broker.after) fill(*item.mutable_after(), *broker.after);
  }
  for (const metadata::PlannedMove& move : from.moves) fill(*to.add_moves(), move);
  to.set_leader_moves(from.leader_moves);
  to.set_replica_moves(from.replica_moves);
  to.set_bytes(from.bytes);
  to.set_duration_ms(from.duration.count());
  to.set_stuck(from.stuck);
  to.set_obstacle(from.obstacle);
  to.set_doubt(from.doubt);
}
metadata::BalancePreview decode(const v1::BalancePreview& from) {
  metadata::BalancePreview to{.leader_moves = from.leader_moves(),
                              .replica_moves = from.replica_moves(),
                              .bytes = from.bytes(),
                              .duration = milliseconds(from.duration_ms()),
                              .stuck = from.stuck(),
                              .obstacle = from.obstacle(),
                              .doubt = from.doubt()};
  for (const v1::BalancePreview::Broker& item : from.brokers()) {
    to.brokers.push_back({.id = BrokerId{item.id()},
                          .before = item.has_before() ? std::optional(read(item.before())) : std::nullopt,
                          .after = item.has_after() ? std::optional(read(item.after())) : std::nullopt});
  }
  for (const v1::MovesReply::Move& item : from.moves()) to.moves.push_back(read(item));
  return to;
}

void encode(const metadata::BrokerLoad& from, v1::BrokerLoad& to) {
  to.set_cpu_permille(from.cpu_permille);
  to.set_disk_used_bytes(from.disk_used_bytes);
  to.set_disk_free_bytes(from.disk_free_bytes);
  to.set_unreadable_replicas(from.unreadable_replicas);
  to.set_unreadable_leaders(from.unreadable_leaders);
  if (from.minute) fill(*to.mutable_minute(), *from.minute);
  if (from.recent) fill(*to.mutable_recent(), *from.recent);
  if (from.log_bytes) to.set_log_bytes(*from.log_bytes);
  if (from.object_store_problem) to.set_object_store_problem(*from.object_store_problem);
  to.set_has_hung_disk(from.has_hung_disk);
}
metadata::BrokerLoad decode(const v1::BrokerLoad& from) {
  return {.cpu_permille = from.cpu_permille(),
          .disk_used_bytes = from.disk_used_bytes(),
          .disk_free_bytes = from.disk_free_bytes(),
          .unreadable_replicas = from.unreadable_replicas(),
          .unreadable_leaders = from.unreadable_leaders(),
          .minute = from.has_minute() ? std::optional(read(from.minute())) : std::nullopt,
          .recent = from.has_recent() ? std::optional(read(from.recent())) : std::nullopt,
          .log_bytes = from.has_log_bytes() ? std::optional(from.log_bytes()) : std::nullopt,
          .object_store_problem =
              from.has_object_store_problem() ? std::optional(from.object_store_problem()) : std::nullopt,
          .has_hung_disk = from.has_hung_disk()};
}

void encode(const metadata::ClusterReport& from, v1::ClusterReport& to) {
  to.set_cluster_id(from.cluster_id);
  to.set_controller(from.controller.value());
  to.set_no_controller(from.no_controller);
  to.set_metadata_offset(from.applied.value());
  to.set_now_ms(from.now_ms);
  to.set_topics(from.topics);
  to.set_partitions(from.partitions);
  to.set_leaderless(from.leaderless);
  to.set_under_min_isr(from.under_min_isr);
  to.set_replicas_being_added(from.replicas_being_added);
  for (const metadata::BrokerReport& broker : from.brokers) fill(*to.add_brokers(), broker);
  if (from.balancer) fill(*to.mutable_balancer(), *from.balancer);
  if (from.recovery) fill(*to.mutable_recovery(), *from.recovery);
  for (const metadata::VoterReport& voter : from.voters) {
    v1::VoterReport& item = *to.add_voters();
    item.set_id(voter.id.value());
    item.set_live(voter.live);
  }
}
Result<metadata::ClusterReport> decode(const v1::ClusterReport& from) {
  metadata::ClusterReport to{.cluster_id = from.cluster_id(),
                             .controller = BrokerId{from.controller()},
                             .no_controller = from.no_controller(),
                             .applied = Offset{from.metadata_offset()},
                             .now_ms = from.now_ms(),
                             .topics = from.topics(),
                             .partitions = from.partitions(),
                             .leaderless = from.leaderless(),
                             .under_min_isr = from.under_min_isr(),
                             .replicas_being_added = from.replicas_being_added(),
                             .brokers = {},
                             .voters = {}};
  for (const v1::BrokerReport& item : from.brokers()) {
    TRY_ASSIGN(metadata::BrokerReport broker, read(item));
    to.brokers.push_back(std::move(broker));
  }
  if (from.has_balancer()) to.balancer = read(from.balancer());
  if (from.has_recovery()) to.recovery = read(from.recovery());
  for (const v1::VoterReport& item : from.voters()) to.voters.push_back({BrokerId{item.id()}, item.live()});
  return to;
}

void encode(const BrokerSelf& from, v1::BrokerSelf& to) {
  to.set_id(from.id.value());
  to.set_cluster_id(from.cluster_id);
  to.set_version(from.version);
  to.set_waits_for(from.waits_for);
  to.set_fenced(from.fenced);
  to.set_isolated(from.isolated);
  to.set_isolated_since_ms(from.isolated_since_ms);
  v1::QuorumSelf& quorum = *to.mutable_quorum();
  quorum.set_role(to_wire(from.quorum.role));
  quorum.set_leader(from.quorum.leader.value());
  quorum.set_term(from.quorum.term);
  quorum.set_committed(from.quorum.committed);
  quorum.set_last(from.quorum.last);
  quorum.set_last_term(from.quorum.last_term);
  quorum.set_log_aside(from.quorum.is_log_aside);
  for (const metadata::VoterImage& voter : from.quorum.voters) {
    v1::QuorumVoter& item = *quorum.add_voters();
    item.set_id(voter.id.value());
    item.set_directory_id(directory_to_wire(voter.directory_id));
    if (!voter.rpc.host.empty()) fill(*item.mutable_rpc(), voter.rpc.host, voter.rpc.port);
  }
  to.set_log_bytes(from.log_bytes);
  to.set_keys_digest(from.keys_digest);
  to.set_now_ms(from.now_ms);
}
Result<BrokerSelf> decode(const v1::BrokerSelf& from) {
  BrokerSelf to{.id = BrokerId{from.id()},
                .cluster_id = from.cluster_id(),
                .version = from.version(),
                .waits_for = from.waits_for(),
                .fenced = from.fenced(),
                .isolated = from.isolated(),
                .isolated_since_ms = from.isolated_since_ms(),
                .quorum = {.role = read(from.quorum().role()),
                           .leader = BrokerId{from.quorum().leader()},
                           .term = from.quorum().term(),
                           .committed = from.quorum().committed(),
                           .last = from.quorum().last(),
                           .last_term = from.quorum().last_term(),
                           .is_log_aside = from.quorum().log_aside(),
                           .voters = {}},
                .log_bytes = from.log_bytes(),
                .now_ms = from.now_ms(),
                .keys_digest = from.keys_digest()};
  for (const v1::QuorumVoter& item : from.quorum().voters()) {
    metadata::VoterImage& voter = to.quorum.voters.emplace_back();
    voter.id = BrokerId{item.id()};
    TRY_ASSIGN(voter.directory_id, read_directory(item.directory_id()));
    voter.rpc.host = item.rpc().host();
    TRY_ASSIGN(voter.rpc.port, port_of(item.rpc()));
  }
  return to;
}

}  // namespace millrace::rpc
