// Members of the classic protocol in a group of KIP-848. JoinGroup reports a member's partitions and reconciles it,
// SyncGroup delivers the result, and Heartbeat tells the member when to join again.

#include <algorithm>

#include "broker/groups/classic/transition.h"
#include "broker/groups/consumer/consumer_change.h"
#include "broker/groups/consumer/reconcile.h"
#include "broker/groups/state/migration.h"

namespace millrace::coordinator {
namespace {

GroupDecision<Unit> answered(GroupDecision<Unit> decision, ReplyToken token, JoinReply reply) {
  decision.reply.effects.joins.emplace_back(token, std::move(reply));
  return decision;
}

GroupDecision<Unit> answered(GroupDecision<Unit> decision, ReplyToken token, SyncReply reply) {
  decision.reply.effects.syncs.emplace_back(token, std::move(reply));
  return decision;
}

template <class Command>
GroupErrc check_classic_member(const ConsumerGroup& group, const Command& command) {
  if (const GroupErrc error = group.check_member(command.member_id, command.instance_id); error != GroupErrc::none) {
    return error;
  }
  const ConsumerMember& member = *group.find(command.member_id);
  if (!member.is_classic()) return GroupErrc::unknown_member_id;
  return command.generation == member.holding().epoch ? GroupErrc::none : GroupErrc::illegal_generation;
}

// `known` is the member that the sender is or replaces.
GroupErrc check_mixed_join(const GroupConfig& config, const ConsumerChange& change, const JoinCommand& command,
                           const ConsumerMember* known, bool has_given_id) {
  if (const GroupErrc error = check_join(config, command); error != GroupErrc::none) return error;
  const bool may_mix = config.consumer.may_upgrade || config.consumer.may_downgrade;
  if ((!may_mix && (known == nullptr || !known->is_classic())) || command.protocol_type != kConsumerProtocolType ||
      common_protocol(change.group(), command.protocols, known) == nullptr) {
    return GroupErrc::inconsistent_group_protocol;
  }
  if (known == nullptr && change.is_full()) return GroupErrc::group_max_size_reached;
  if (command.member_id.empty()) return GroupErrc::none;
  if (known != nullptr && known->id != command.member_id) return GroupErrc::fenced_instance_id;
  // An expired member must learn that it has lost its partitions. Otherwise it commits their old offsets.
  const bool is_valid = known != nullptr ? known->is_classic() : !command.instance_id && has_given_id;
  return is_valid ? GroupErrc::none : GroupErrc::unknown_member_id;
}

// A join interrupts an eager member. So a member that waits for partitions joins only when all of them are free.
bool must_join(const ConsumerGroup& group, const ConsumerMember& member, const ClusterView& cluster) {
  const Holding& holding = member.holding();
  if (holding.epoch != group.assigned.epoch || !holding.revoking.empty()) return true;
  return holding.waits && !next_holding(group, member, std::nullopt, cluster).waits;
}

}  // namespace

GroupDecision<Unit> decide_mixed_join(const Groups& groups, const JoinCommand& command, const Context& context) {
  const auto refuse = [&](GroupErrc error, const std::string& member_id) {
    return answered(just(Unit{}), command.token, JoinReply{.error = error, .member_id = member_id});
  };
  ConsumerChange change(groups, command.group, context);
  const ConsumerMember* known =
      command.instance_id ? change.group().find_instance(command.instance_id) : change.group().find(command.member_id);
  const TimePoint now = context.now.monotonic;
  const TimePoint* given_until = change.timers().given.find(command.member_id);
  const bool has_given_id = given_until != nullptr && now < *given_until;
  if (const GroupErrc error = check_mixed_join(groups.config(), change, command, known, has_given_id);
      error != GroupErrc::none) {
    return refuse(error, command.member_id);
  }
  const bool is_new = command.member_id.empty();
  const std::string& id = is_new ? command.new_member_id : command.member_id;
  if (is_new && !command.instance_id && command.needs_known_id) {
    change.timers().give_id(id, now + std::chrono::milliseconds(command.session_timeout_ms), now);
    return answered(change.finish(), command.token, JoinReply{.error = GroupErrc::member_id_required, .member_id = id});
  }
  auto subscription = read_subscription(command.protocols.front().metadata, *context.cluster);
  if (!subscription) return refuse(GroupErrc::inconsistent_group_protocol, command.member_id);
  change.timers().given.erase(id);

  Profile profile{.instance_id = known != nullptr ? known->profile().instance_id : command.instance_id,
                  .rack = std::move(subscription->rack),
                  .client_id = command.client_id,
                  .client_host = command.client_host,
                  .topics = std::move(subscription->topics),
                  .rebalance_timeout_ms = command.rebalance_timeout_ms,
                  .classic = Profile::Classic{command.session_timeout_ms, command.protocols}};
  if (is_new && known != nullptr) change.replace_member(*known, id);
  change.put_member(id, std::move(profile));
  change.update_targets();
  change.reconcile(id, std::move(subscription->owned));
  change.timers().begin_step(change.member(id), now);  // until its SyncGroup
  JoinReply reply{.generation = change.member(id).holding().epoch,
                  .protocol_type = command.protocol_type,
                  .protocol = command.protocols.front().name,
                  .member_id = id};
  return answered(change.finish(), command.token, std::move(reply));
}

GroupDecision<Unit> decide_mixed_sync(const Groups& groups, const SyncCommand& command, const Context& context) {
  const auto refuse = [&](GroupErrc error) { return answered(just(Unit{}), command.token, SyncReply{error}); };
  ConsumerChange change(groups, command.group, context);
  if (const GroupErrc error = check_classic_member(change.group(), command); error != GroupErrc::none) {
    return refuse(error);
  }
  const ConsumerMember& member = change.member(command.member_id);
  const Profile::Classic& classic = *member.profile().classic;
  const std::string name = command.protocol.value_or(classic.protocols.front().name);
  if ((command.protocol_type && command.protocol_type != kConsumerProtocolType) ||
      std::none_of(classic.protocols.begin(), classic.protocols.end(),
                   [&](const JoinProtocol& each) { return each.name == name; })) {
    return refuse(GroupErrc::inconsistent_group_protocol);
  }
  const Holding& holding = member.holding();
  // A member that must revoke partitions keeps its epoch, and learns from this answer which ones stay.
  if (holding.epoch != change.group().assigned.epoch && holding.revoking.empty()) {
    return refuse(GroupErrc::rebalance_in_progress);
  }
  SyncReply reply{GroupErrc::none, std::string(kConsumerProtocolType), name,
                  write_assignment(partitions_of(holding.assigned), classic, *context.cluster)};
  change.hear(command.member_id);
  change.timers().end_step(change.member(command.member_id));
  return answered(change.finish(), command.token, std::move(reply));
}

GroupDecision<GroupErrc> decide_mixed_heartbeat(const Groups& groups, const HeartbeatCommand& command,
                                                const Context& context) {
  ConsumerChange change(groups, command.group, context);
  if (const GroupErrc error = check_classic_member(change.group(), command); error != GroupErrc::none) {
    return just(error);
  }
  change.hear(command.member_id);
  change.update_targets();
  const ConsumerMember& member = change.member(command.member_id);
  if (!must_join(change.group(), member, *context.cluster)) return change.finish(GroupErrc::none);
  if (!change.timers().members.find(member.id)->step) change.timers().begin_step(member, context.now.monotonic);
  return change.finish(GroupErrc::rebalance_in_progress);
}

// Administrators use LeaveGroup to remove members of both protocols.
GroupDecision<LeaveReply> decide_mixed_leave(const Groups& groups, const LeaveCommand& command,
                                             const Context& context) {
  ConsumerChange change(groups, command.group, context);
  LeaveReply reply;
  for (const LeavingMember& leaving : command.members) {
    const ConsumerMember* instance = change.group().find_instance(leaving.instance_id);
    const std::string id = leaving.member_id.empty() && instance != nullptr ? instance->id : leaving.member_id;
    reply.members.push_back(change.group().check_member(id, leaving.instance_id));
    if (reply.members.back() == GroupErrc::none) change.remove_member(id);
  }
  return change.finish(std::move(reply));
}

}  // namespace millrace::coordinator
