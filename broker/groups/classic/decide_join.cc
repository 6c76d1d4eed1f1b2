#include <algorithm>

#include "broker/groups/classic/transition.h"

namespace millrace::coordinator {
namespace {

constexpr size_t kInstanceIdMax = 249;
constexpr size_t kProtocolsMax = 100;  // of one member; the search for a common one compares all pairs

// Returns whether the group has room for the member. During a rebalance, only members that have rejoined count.
bool has_room(const Group& group, std::string_view member_id, int32_t size_max) {
  const Member* member = group.find(member_id);
  const auto max = static_cast<size_t>(size_max);
  switch (group.phase) {
    case GroupPhase::empty:
      return true;
    case GroupPhase::preparing_rebalance:
      return (member != nullptr && member->join != 0) || group.joining() < max;
    case GroupPhase::completing_rebalance:
    case GroupPhase::stable:
      return member != nullptr || group.members.size() < max;
  }
  return false;
}

class Join {
 public:
  Join(const Groups& groups, const JoinCommand& command, machine::Now now)
      : groups_(groups), command_(command), now_(now), transition_(groups, command.group, now) {}

  GroupDecision<Unit> decide() {
    if (const GroupErrc error = check_join(groups_.config(), command_); error != GroupErrc::none) return refuse(error);
    const bool has_stream_threads = !streams::or_default(groups_.find_streams(command_.group)).members().empty();
    if (has_stream_threads || groups_.is_share_group(command_.group)) {
      return refuse(GroupErrc::inconsistent_group_protocol);
    }
    Group& group = transition_.group();
    if (groups_.find(command_.group) == nullptr && !command_.member_id.empty()) {
      return refuse(GroupErrc::unknown_member_id);
    }
    if (!has_room(group, command_.member_id, groups_.config().group_size_max)) return no_room();
    if (!group.supports(command_.protocol_type, command_.protocols)) {
      return refuse(GroupErrc::inconsistent_group_protocol);
    }
    if (!command_.member_id.empty()) return known_id();
    return command_.instance_id ? new_static_member() : new_dynamic_member();
  }

 private:
  GroupDecision<Unit> refuse(GroupErrc error, std::string member_id) {
    GroupDecision<Unit> decision = just(Unit{});
    JoinReply reply;
    reply.error = error;
    reply.member_id = std::move(member_id);
    decision.reply.effects.joins.emplace_back(command_.token, std::move(reply));
    return decision;
  }
  GroupDecision<Unit> refuse(GroupErrc error) { return refuse(error, command_.member_id); }

  // Removes a member that rejoins after others took all places. Otherwise the rebalance would wait for it.
  GroupDecision<Unit> no_room() {
    if (transition_.group().find(command_.member_id) == nullptr) return refuse(GroupErrc::group_max_size_reached, "");
    JoinReply reply;
    reply.error = GroupErrc::group_max_size_reached;
    transition_.answer_join(command_.token, std::move(reply));
    transition_.remove_member(command_.member_id);
    transition_.check_joined();
    return transition_.finish(Unit{});
  }

  GroupDecision<Unit> new_dynamic_member() {
    if (!command_.needs_known_id) return admit(command_.new_member_id);
    transition_.group().give_id(command_.new_member_id,
                                now_.monotonic + std::chrono::milliseconds(command_.session_timeout_ms));
    JoinReply reply;
    reply.error = GroupErrc::member_id_required;
    reply.member_id = command_.new_member_id;
    transition_.answer_join(command_.token, std::move(reply));
    return transition_.finish(Unit{});
  }

  GroupDecision<Unit> new_static_member() {
    Group& group = transition_.group();
    const std::string* instance = group.instances.find(*command_.instance_id);
    if (instance == nullptr) return admit(command_.new_member_id);
    const std::string old_id = *instance;
    const bool is_unchanged = group.find(old_id)->protocols == command_.protocols;
    const std::string old_leader = group.leader.value_or("");
    const std::string& id = command_.new_member_id;
    transition_.replace_static_member(*command_.instance_id, old_id, id);
    transition_.update_member(command_, id);
    // Unchanged protocols do not change the vote.
    if (group.phase != GroupPhase::stable || (!is_unchanged && group.protocol != group.vote())) {
      return rebalance_with_new_id();
    }
    // The member gets its former place without a rebalance, so the others notice nothing.
    Member& member = group.edit(id);
    group.set_join(member, 0);
    const bool skips = command_.can_skip_assignment && group.is_leader(id);
    JoinReply reply = transition_.current_generation(member, skips);
    reply.skip_assignment = skips;
    // A client that cannot be told to skip the assignment must not see itself as the leader. It would assign partitions
    // without knowing the members.
    if (!command_.can_skip_assignment) reply.leader = old_leader;
    transition_.answer_join(command_.token, std::move(reply));
    transition_.log_group();
    return transition_.finish(Unit{});
  }

  GroupDecision<Unit> known_id() {
    Group& group = transition_.group();
    const std::string& id = command_.member_id;
    if (group.pending.find(id) != nullptr) {
      if (command_.instance_id) return refuse(GroupErrc::unknown_member_id);  // static members get no ids
      return admit(id);
    }
    if (const GroupErrc error = group.check_member(id, command_.instance_id); error != GroupErrc::none) {
      return refuse(error);
    }
    const Member& member = *group.find(id);
    const bool is_unchanged = member.protocols == command_.protocols;
    switch (group.phase) {
      case GroupPhase::empty:
        return refuse(GroupErrc::unknown_member_id);
      case GroupPhase::preparing_rebalance:
        break;
      case GroupPhase::completing_rebalance:
        if (is_unchanged) return answer_current(group.is_leader(id));
        break;
      case GroupPhase::stable:
        // A leader joins again to assign partitions anew.
        if (is_unchanged && !group.is_leader(id)) return answer_current(false);
        break;
    }
    transition_.update_member(command_, id);
    transition_.rebalance();
    return transition_.finish(Unit{});
  }

  // The reply was lost, or a follower checks its generation. Nothing changes for the member.
  GroupDecision<Unit> answer_current(bool with_members) {
    Member& member = transition_.group().edit(command_.member_id);
    member.heard = now_.monotonic;
    transition_.answer_join(command_.token, transition_.current_generation(member, with_members));
    return transition_.finish(Unit{});
  }

  GroupDecision<Unit> admit(const std::string& id) {
    transition_.add_member(command_, id);
    return rebalance_with_new_id();
  }

  // The next coordinator would fence a static member whose instance is logged with an earlier member id.
  GroupDecision<Unit> rebalance_with_new_id() {
    transition_.rebalance();
    if (command_.instance_id && transition_.group().logged_instances.find(*command_.instance_id) != nullptr) {
      transition_.log_group();
    }
    return transition_.finish(Unit{});
  }

  const Groups& groups_;
  const JoinCommand& command_;
  const machine::Now now_;
  Transition transition_;
};

}  // namespace

GroupErrc check_join(const GroupConfig& config, const JoinCommand& command) {
  if (command.group.empty() || command.group.size() > kTextBytesMax) return GroupErrc::invalid_group_id;
  if (command.session_timeout_ms < config.session_timeout_min_ms ||
      command.session_timeout_ms > config.session_timeout_max_ms) {
    return GroupErrc::invalid_session_timeout;
  }
  if (command.instance_id && (command.instance_id->empty() || command.instance_id->size() > kInstanceIdMax)) {
    return GroupErrc::invalid_request;
  }
  if (command.protocol_type.empty() || command.protocol_type.size() > kTextBytesMax || command.protocols.empty() ||
      command.protocols.size() > kProtocolsMax ||
      std::any_of(command.protocols.begin(), command.protocols.end(),
                  [](const JoinProtocol& protocol) { return protocol.name.size() > kTextBytesMax; })) {
    return GroupErrc::inconsistent_group_protocol;
  }
  return GroupErrc::none;
}

GroupDecision<Unit> decide_join(const Groups& groups, const JoinCommand& command, machine::Now now) {
  return Join(groups, command, now).decide();
}

}  // namespace millrace::coordinator
