#include <algorithm>

#include "broker/groups/classic/transition.h"
#include "broker/groups/consumer/consumer_change.h"

namespace millrace::coordinator {
namespace {

bool is_blank(std::string_view text) { return text.find_first_not_of(" \t\r\n") == std::string_view::npos; }
bool is_too_long(std::string_view text) { return text.size() > kTextBytesMax; }

class Beat {
 public:
  using Decision = GroupDecision<ConsumerHeartbeatReply>;

  Beat(const Groups& groups, const ConsumerHeartbeat& command, const Context& context)
      : config_(groups.config().consumer),
        command_(command),
        id_(command.member_id),
        change_(groups, command.group, context),
        has_group_(groups.find(command.group) != nullptr) {
    change_.filter_topics(command.may_describe);
    const std::optional<TimePoint>& changed_at = change_.timers().changed_at;
    follows_change_ = changed_at && context.now.monotonic < *changed_at + change_.times().heartbeat_interval;
  }

  Decision decide() {
    if (command_.assignor && std::none_of(config_.assignors.begin(), config_.assignors.end(),
                                          [&](Assignor each) { return to_string(each) == *command_.assignor; })) {
      std::string message = "The broker does not offer this assignor. It offers:";
      for (const Assignor each : config_.assignors) message.append(" ").append(to_string(each));
      return refuse(GroupErrc::unsupported_assignor, message + ".");
    }
    if (command_.epoch == kJoinEpoch) return join();
    if (!change_.group().has_records()) return refuse_without_group();
    const GroupErrc error = change_.group().check_member(id_, command_.instance_id);
    if (error == GroupErrc::fenced_instance_id) return refuse(error, "Another member has taken over the instance id.");
    if (error != GroupErrc::none || change_.member(id_).is_classic()) return refuse_stranger();
    if (command_.epoch < kJoinEpoch) return leave();
    const ConsumerMember& member = change_.member(id_);
    if (command_.epoch != member.holding().epoch && !has_missed_answer(member)) {
      return refuse(GroupErrc::fenced_member_epoch, "The member's epoch is " +
                                                        std::to_string(member.holding().epoch.value()) +
                                                        ". The member must give up its partitions and join again.");
    }
    return serve(member.profile());
  }

 private:
  static Decision refuse(GroupErrc error, std::string message) {
    return just(ConsumerHeartbeatReply{error, std::move(message)});
  }
  static Decision refuse_stranger() { return refuse(GroupErrc::unknown_member_id, "The group has no such member."); }

  // A group may become classic because this member has expired. After group_id_not_found the client would stop for
  // good instead of joining again.
  Decision refuse_without_group() const {
    if (has_group_ && command_.epoch > kJoinEpoch) return refuse_stranger();
    return refuse(GroupErrc::group_id_not_found, "No consumer group has this id.");
  }

  bool has_missed_answer(const ConsumerMember& member) const {
    // A late copy must not restore an old subscription, because the client would not send the new one again.
    if (command_.topics && *command_.topics != member.profile().topics) return false;
    if (command_.pattern && *command_.pattern != member.profile().pattern) return false;
    const Holding& holding = member.holding();
    return command_.epoch == holding.previous_epoch && command_.owned &&
           std::all_of(command_.owned->begin(), command_.owned->end(),
                       [&](const PartitionId& partition) { return holding.assigned.contains(partition); });
  }

  Decision join() {
    if (const Status opened = change_.open(); !opened) {
      return refuse(GroupErrc::group_id_not_found, opened.error().context);
    }
    const ConsumerMember* instance = change_.group().find_instance(command_.instance_id);
    if (const ConsumerMember* known = change_.group().find(id_)) {
      if (command_.instance_id && instance != known) {
        return refuse(GroupErrc::fenced_instance_id, "The member has joined with another instance id.");
      }
      return serve({.instance_id = known->profile().instance_id});
    }
    if (instance != nullptr) {
      // Classic static members stop without telling the coordinator.
      if (instance->holding().epoch != kAwayEpoch && !instance->is_classic()) {
        return refuse(GroupErrc::unreleased_instance_id, "Another member still uses the instance id.");
      }
      change_.replace_member(*instance, id_);
    } else if (change_.is_full()) {
      return refuse(GroupErrc::group_max_size_reached, "The group has reached group.consumer.max.size, which is " +
                                                           std::to_string(config_.size_max) + ".");
    }
    return serve({.instance_id = command_.instance_id});
  }

  Decision leave() {
    if (command_.epoch == kAwayEpoch) {
      change_.mark_away(id_);
    } else {
      change_.remove_member(id_);
    }
    return change_.finish(ConsumerHeartbeatReply{.member_id = id_, .epoch = command_.epoch});
  }

  Decision serve(Profile profile) {
    profile.client_id = command_.client_id;
    profile.client_host = command_.client_host;
    if (command_.rack) profile.rack = command_.rack;
    if (command_.rebalance_timeout_ms) profile.rebalance_timeout_ms = *command_.rebalance_timeout_ms;
    if (command_.topics) profile.topics = *command_.topics;
    if (command_.pattern) profile.pattern = *command_.pattern;
    if (command_.assignor) profile.assignor = command_.assignor;
    if (const Status added = change_.add_pattern(profile.pattern); !added) {
      return refuse(GroupErrc::invalid_regular_expression,
                    "SubscribedTopicRegex is not a valid regular expression: " + added.error().context);
    }
    const bool is_new = change_.group().find(id_) == nullptr;
    change_.put_member(id_, std::move(profile));
    change_.update_targets();
    if (is_new && change_.has_oversized_targets())
      return refuse(GroupErrc::unknown_server_error, kOversizedGroupMessage);
    // A request with the previous epoch only gets the missed answer. It may be a late copy, whose list of partitions
    // is out of date.
    const bool is_behind = command_.epoch != kJoinEpoch && command_.epoch != change_.member(id_).holding().epoch;
    const bool has_news = is_behind || change_.reconcile(id_, command_.owned);
    const bool is_full = command_.rebalance_timeout_ms && (command_.topics || command_.pattern) && command_.owned;
    const Holding& holding = change_.member(id_).holding();
    ConsumerHeartbeatReply reply{.member_id = id_, .epoch = holding.epoch, .heartbeat_interval = interval(holding)};
    if (awaits_confirmation(holding) || has_news || is_full) reply.assignment = partitions_of(holding.assigned);
    return change_.finish(std::move(reply));
  }

  // A late copy of a request can get partitions without a new epoch. Its answer reaches no client, and no later request
  // shows that. So answers repeat such an assignment until the client reports it.
  bool awaits_confirmation(const Holding& holding) {
    auto& confirmed = change_.timers().confirmed;
    if (holding.previous_epoch != holding.epoch || !holding.revoking.empty() || confirmed.find(id_) != nullptr)
      return false;
    if (command_.owned != partitions_of(holding.assigned)) return true;
    confirmed.put(id_, true);
    return false;
  }

  // A member learns of changes only from its heartbeats. It sends them more often while it waits for partitions, and
  // shortly after a change, because members tend to start and stop together.
  std::chrono::milliseconds interval(const Holding& holding) const {
    const std::chrono::milliseconds usual = change_.times().heartbeat_interval;
    const bool expects_news = follows_change_ || holding.waits || holding.epoch < change_.group().version.epoch;
    return expects_news ? std::min(usual, config_.rebalance_heartbeat_interval) : usual;
  }

  const ConsumerConfig& config_;
  const ConsumerHeartbeat& command_;
  const std::string& id_;
  ConsumerChange change_;
  const bool has_group_;  // of any type
  bool follows_change_ = false;
};

}  // namespace

const char* find_fault(const ConsumerHeartbeat& command) {
  if (is_blank(command.member_id)) return "MemberId must not be empty.";
  if (is_blank(command.group)) return "GroupId must not be empty.";
  if (command.instance_id && is_blank(*command.instance_id)) return "InstanceId must not be empty.";
  if (command.rack && is_blank(*command.rack)) return "RackId must not be empty.";
  if (is_too_long(command.group) || is_too_long(command.member_id) || is_too_long(command.instance_id.value_or("")) ||
      is_too_long(command.rack.value_or("")) ||
      (command.topics && std::any_of(command.topics->begin(), command.topics->end(), is_too_long))) {
    return "An id or a name is too long.";
  }
  if (command.topics && command.topics->size() > kSubscribedNamesMax) return "The subscription names too many topics.";
  if (command.epoch < kAwayEpoch) return "MemberEpoch is invalid.";
  if (command.epoch == kAwayEpoch && !command.instance_id) return "MemberEpoch -2 needs an InstanceId.";
  if (command.rebalance_timeout_ms.value_or(0) < 0) return "RebalanceTimeoutMs is invalid.";
  if (command.epoch != kJoinEpoch) return nullptr;
  if (!command.rebalance_timeout_ms) return "A member that joins must send RebalanceTimeoutMs.";
  if (!command.owned || !command.owned->empty()) return "A member that joins must send empty TopicPartitions.";
  if (!command.topics && !command.pattern) return "A member that joins must send topic names or a regular expression.";
  return nullptr;
}

GroupDecision<ConsumerHeartbeatReply> decide_consumer_heartbeat(const Groups& groups, const ConsumerHeartbeat& command,
                                                                const Context& context) {
  if (groups.is_share_group(command.group)) {
    return just(ConsumerHeartbeatReply{GroupErrc::group_id_not_found, "The group with this id is a share group."});
  }
  if (groups.find_streams(command.group) != nullptr) {
    return just(ConsumerHeartbeatReply{GroupErrc::group_id_not_found, "The group with this id is a streams group."});
  }
  return Beat(groups, command, context).decide();
}

}  // namespace millrace::coordinator
