#include <algorithm>

#include "broker/groups/classic/transition.h"
#include "broker/groups/state/consumer_decisions.h"
#include "broker/groups/streams/endpoints.h"
#include "broker/groups/streams/streams_change.h"

namespace millrace::coordinator::streams {
namespace {

size_t profile_bytes(const Profile& profile) {
  size_t bytes = profile.process.size() + (profile.endpoint ? profile.endpoint->first.size() : 0);
  for (const auto* text : {&profile.instance_id, &profile.rack}) bytes += *text ? (*text)->size() : 0;
  for (const auto& [name, value] : profile.tags) bytes += name.size() + value.size();
  return bytes;
}

class StreamsBeat {
 public:
  using Decision = GroupDecision<HeartbeatReply>;

  StreamsBeat(const Groups& groups, const Heartbeat& command, const Context& context)
      : groups_(groups),
        command_(command),
        id_(command.member_id),
        now_(context.now.monotonic),
        change_(groups, command.group, context),
        group_(change_.group()),
        memory_(change_.memory()) {}

  Decision decide() {
    if (joins()) return join();
    // A member that has outlived its group must join again. After group_id_not_found it would stop for good.
    if (!group_.topology) return command_.epoch > kJoinEpoch ? refuse_stranger() : refuse_group();
    const Member* member = command_.instance_id ? group_.find_instance(command_.instance_id) : group_.find(id_);
    if (member == nullptr) return refuse_stranger();
    if (member->id != id_)
      return refuse(GroupErrc::fenced_instance_id, "Another member has taken over the instance id.");
    if (command_.epoch < kJoinEpoch) return leave();
    const Holding& holding = member->holding();
    const bool has_moved = command_.process && *command_.process != member->profile().process;
    if (has_moved || (command_.epoch != holding.epoch && !has_missed_answer(holding))) {
      return refuse(GroupErrc::fenced_member_epoch, "The member must give up its tasks and join again.");
    }
    if (reports_unknown_task(holding)) {
      return refuse(GroupErrc::invalid_request, "The member reports a task that the topology does not have.");
    }
    return serve(member->profile());
  }

 private:
  static Decision refuse(GroupErrc error, std::string message) {
    return just(HeartbeatReply{error, std::move(message)});
  }
  static Decision refuse_stranger() { return refuse(GroupErrc::unknown_member_id, "The group has no such member."); }
  static Decision refuse_group() { return refuse(GroupErrc::group_id_not_found, "The group is not a streams group."); }
  bool joins() const { return command_.epoch == kJoinEpoch; }

  bool has_missed_answer(const Holding& holding) const {
    return command_.epoch == holding.previous_epoch && command_.owned &&
           std::all_of(command_.owned->begin(), command_.owned->end(),
                       [&](const Task& task) { return holding.assigned.contains(task); });
  }

  // A member may still have tasks of a topic that was created again with fewer partitions.
  bool reports_unknown_task(const Holding& holding) {
    const Layout& layout = change_.layout();
    return command_.owned && !layout.fault &&
           std::any_of(command_.owned->begin(), command_.owned->end(),
                       [&](const Task& task) { return !layout.has(task) && !holding.since(task); });
  }

  Decision join() {
    if ((group_.members().empty() || !group_.topology) && !change_.open(command_.topology)) return refuse_group();
    const Member* instance = group_.find_instance(command_.instance_id);
    // Without a process id, the member counts as a process of its own.
    Profile profile{.instance_id = command_.instance_id, .topology_epoch = command_.topology->epoch, .process = id_};
    if (const Member* known = group_.find(id_)) {
      if (command_.instance_id && instance != known) {
        return refuse(GroupErrc::fenced_instance_id, "The member has joined with another instance id.");
      }
      profile.instance_id = known->profile().instance_id;
    } else if (instance != nullptr) {
      if (instance->holding().epoch != kAwayEpoch) {
        return refuse(GroupErrc::unreleased_instance_id, "Another member still uses the instance id.");
      }
      change_.replace_member(*instance, id_);
    } else if (std::ssize(group_.members()) >= change_.settings().size_max) {
      return refuse(GroupErrc::group_max_size_reached, "The group has reached group.streams.max.size, which is " +
                                                           std::to_string(change_.settings().size_max) + ".");
    }
    if (auto refused = refuse_other_topology()) return std::move(*refused);
    return serve(std::move(profile));
  }

  std::optional<Decision> refuse_other_topology() const {
    if (*command_.topology == *group_.topology) return std::nullopt;
    if (command_.topology->epoch >= group_.topology->epoch) {
      return refuse(GroupErrc::invalid_request,
                    "The group's members have another topology. To change the topology, stop all instances of the "
                    "application and wait until the group is empty.");
    }
    // The answers to a member with an older topology name the topics of the group's topology.
    const TopicNames topics = all_topics(*group_.topology);
    if (!command_.may_describe || std::all_of(topics.begin(), topics.end(), command_.may_describe)) return std::nullopt;
    return refuse(GroupErrc::topic_authorization_failed, "The group has topics that the client may not describe.");
  }

  void note_shutdown() {
    if (command_.asks_for_shutdown && !memory_.shutdown_by) memory_.shutdown_by = id_;
  }

  Decision leave() {
    note_shutdown();
    if (command_.epoch == kAwayEpoch) {
      change_.mark_away(id_);
    } else {
      change_.remove_member(id_);
    }
    return change_.finish(HeartbeatReply{.member_id = id_, .epoch = command_.epoch});
  }

  void update_profile(Profile& profile) const {
    profile.client_id = command_.client_id;
    profile.client_host = command_.client_host;
    if (command_.rack) profile.rack = command_.rack;
    if (command_.rebalance_timeout_ms) profile.rebalance_timeout_ms = *command_.rebalance_timeout_ms;
    if (command_.process) profile.process = *command_.process;
    if (command_.endpoint) profile.endpoint = command_.endpoint;
    if (command_.tags) profile.tags = *command_.tags;
  }

  void update_progress() {
    Progress progress = command_.progress;
    if (!progress.offsets && !progress.end_offsets) return;
    const Progress& known = or_default(memory_.progress.find(id_));
    if (!progress.offsets) progress.offsets = known.offsets;
    if (!progress.end_offsets) progress.end_offsets = known.end_offsets;
    memory_.progress.put(id_, std::move(progress));
  }

  Decision serve(Profile profile) {
    const bool is_new = group_.find(id_) == nullptr;
    update_profile(profile);
    if (id_.size() + profile_bytes(profile) > kTextBytesMax) {
      return refuse(GroupErrc::invalid_request, "The ids, endpoint and tags of a member exceed 32767 bytes.");
    }
    note_shutdown();
    change_.put_member(id_, std::move(profile));
    change_.hear(id_);
    update_progress();
    change_.update_targets();
    if (is_new && change_.has_oversized_targets())
      return refuse(GroupErrc::unknown_server_error, kOversizedGroupMessage);
    // A request with the previous epoch only gets the response that the member missed. It may be a delayed duplicate,
    // so its list of tasks cannot confirm a revocation.
    const bool is_behind = !joins() && command_.epoch != change_.member(id_).holding().epoch;
    const bool has_news = is_behind || change_.reconcile(command_) || joins();
    const Member& member = change_.member(id_);
    HeartbeatReply reply{.member_id = id_,
                         .epoch = member.holding().epoch,
                         .heartbeat_interval = interval(member),
                         .task_offset_interval_ms = change_.settings().task_offset_interval_ms,
                         .acceptable_recovery_lag = change_.settings().acceptable_recovery_lag,
                         .notices = notices(member),
                         .assignment = assignment(member.holding(), has_news),
                         .endpoints_epoch = change_.endpoints()->epoch,
                         .layout = memory_.layout,
                         .creation = memory_.creation};
    if (reply.endpoints_epoch != command_.endpoints_epoch) reply.endpoints = change_.endpoints();
    return change_.finish(std::move(reply));
  }

  // Tasks can change without a new epoch, and then no request shows that the answer was lost. So answers repeat the
  // tasks until the client reports them.
  std::optional<Tasks> assignment(const Holding& holding, bool has_news) {
    auto& confirmed = memory_.timers.confirmed;
    if (!has_news && !command_.owned && confirmed.find(id_) != nullptr) return std::nullopt;
    Tasks tasks = tasks_of(holding.assigned);
    if (command_.owned != tasks) {
      confirmed.erase(id_);
      return tasks;
    }
    confirmed.put(id_, true);
    return has_news ? std::optional(std::move(tasks)) : std::nullopt;
  }

  bool awaits_assignor() const { return group_.assigned.epoch < group_.version.epoch; }

  std::vector<Notice> notices(const Member& member) {
    constexpr size_t kQuotedIdBytesMax = 255;
    using Code = Notice::Code;
    std::vector<Notice> all;
    if (member.profile().topology_epoch < group_.topology->epoch) {
      all.push_back({Code::stale_topology, "The member's topology is older than the group's."});
    }
    if (const std::optional<Notice>& fault = change_.layout().fault) {
      all.push_back(*fault);
    } else if (awaits_assignor() && member.target().empty()) {
      all.push_back({Code::assignment_delayed, "The coordinator waits for further members before it assigns tasks."});
    }
    if (memory_.shutdown_by) {
      all.push_back({Code::shutdown_application, "Member " + memory_.shutdown_by->substr(0, kQuotedIdBytesMax) +
                                                     " has asked the whole application to shut down."});
    }
    std::vector<std::string> tags = change_.settings().required_tags;
    std::erase_if(tags, [&](const std::string& tag) { return member.profile().tags.contains(tag); });
    if (command_.knows_missing_tags && !tags.empty()) {
      all.push_back({Code::missing_client_tags, "Client tags are missing: " + name_some(tags) + "."});
    }
    return all;
  }

  // A member learns of changes only from its heartbeats, so it sends them more often while it can expect news.
  std::chrono::milliseconds interval(const Member& member) {
    const auto usual = change_.settings().times.heartbeat_interval;
    const auto brief = std::min(usual, groups_.config().consumer.rebalance_heartbeat_interval);
    // The client fails after two intervals without its source topics.
    const std::optional<Notice>& fault = change_.layout().fault;
    if (fault && fault->code == Notice::Code::missing_source_topics) return usual;
    if (member.holding().waits || member.holding().epoch < group_.assigned.epoch) return brief;
    if (awaits_assignor()) {
      return std::clamp(std::chrono::ceil<std::chrono::milliseconds>(change_.next_assignment() - now_), brief, usual);
    }
    const std::optional<TimePoint>& changed_at = memory_.timers.changed_at;
    return changed_at && now_ < *changed_at + usual ? brief : usual;
  }

  const Groups& groups_;
  const Heartbeat& command_;
  const std::string& id_;
  const TimePoint now_;
  Change change_;
  const Group& group_;
  Memory& memory_;
};

const char* find_request_fault(const Heartbeat& command) {
  // The fields that consumer groups also have follow the same rules.
  const char* fault = find_fault(ConsumerHeartbeat{.group = command.group,
                                                   .member_id = command.member_id,
                                                   .epoch = command.epoch,
                                                   .instance_id = command.instance_id,
                                                   .rack = command.rack,
                                                   .rebalance_timeout_ms = command.rebalance_timeout_ms,
                                                   .topics = TopicNames(),
                                                   .owned = Partitions()});
  if (fault != nullptr) return fault;
  if (command.epoch != kJoinEpoch) return command.topology ? "Only a member that joins may send a Topology." : nullptr;
  if (!command.owned || !command.owned->empty()) return "A member that joins must send empty lists of tasks.";
  if (!command.topology) return "A member that joins must send its Topology.";
  for (const auto& subtopology : command.topology->subtopologies) {
    if (!subtopology.source_topic_regex.empty()) return "Streams groups do not support patterns for source topics.";
  }
  return nullptr;
}

}  // namespace

std::optional<HeartbeatReply> refuse_invalid(const Heartbeat& command) {
  if (const char* fault = find_request_fault(command)) return HeartbeatReply{GroupErrc::invalid_request, fault};
  if (!command.topology) return std::nullopt;
  std::optional<std::string> fault = find_topology_fault(*command.topology);
  if (!fault) return std::nullopt;
  return HeartbeatReply{GroupErrc::streams_invalid_topology, std::move(*fault)};
}

GroupDecision<HeartbeatReply> decide_heartbeat(const Groups& groups, const Heartbeat& command, const Context& context) {
  return StreamsBeat(groups, command, context).decide();
}

}  // namespace millrace::coordinator::streams
