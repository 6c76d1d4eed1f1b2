#include <algorithm>

#include "broker/groups/classic/transition.h"
#include "broker/groups/consumer/consumer_change.h"
#include "broker/groups/state/burial.h"
#include "broker/groups/state/share_decisions.h"
#include "broker/groups/streams/streams_change.h"
#include "broker/machine/log_writer.h"

namespace millrace::coordinator {
namespace {

std::optional<TimePoint> earlier(std::optional<TimePoint> a, std::optional<TimePoint> b) {
  if (!a) return b;
  return b ? std::min(*a, *b) : a;
}

void expire_pending(Group& group, TimePoint now) {
  std::vector<std::string> expired;
  for (const auto& [id, until] : group.pending) {
    if (until <= now) expired.push_back(id);
  }
  for (const std::string& id : expired) group.pending.erase(id);
}

// Removes members whose session has expired, and members that joined but never asked for their assignment.
bool expire_members(Transition& transition, TimePoint now) {
  Group& group = transition.group();
  const bool sync_is_over = group.sync_deadline && *group.sync_deadline <= now;
  if (sync_is_over) group.sync_deadline.reset();
  std::vector<std::string> expired;
  for (const auto& [id, member] : group.members) {
    const std::optional<TimePoint> deadline = member->deadline();
    if ((deadline && *deadline <= now) || (sync_is_over && member->sync_pending)) expired.push_back(id);
  }
  for (const std::string& id : expired) {
    transition.remove_member(id);
    transition.count_expired();
  }
  return !expired.empty();
}

GroupDecision<Unit> look_at_classic(const Groups& groups, const std::string& id, machine::Now now) {
  Transition transition(groups, id, now);
  Group& group = transition.group();
  expire_pending(group, now.monotonic);
  const bool join_is_over = group.join_deadline && *group.join_deadline <= now.monotonic;
  if (expire_members(transition, now.monotonic)) transition.rebalance();
  transition.check_joined();
  if (join_is_over && group.phase == GroupPhase::preparing_rebalance) transition.extend_initial_delay_or_complete();
  group.look_at_all();
  return transition.finish(Unit{});
}

size_t pattern_bytes(const ConsumerMember& member) { return member.profile().pattern.size(); }
size_t pattern_bytes(const streams::Member& /*member*/) { return 0; }

// Removes members whose time is up, as many as fit one step. The alarm stays due for the others.
template <class Change>
GroupDecision<Unit> look_at_members(const Groups& groups, const std::string& id, const ConsumerTimers& timers,
                                    const Context& context) {
  constexpr size_t kTombstonesPerMember = 4;  // its three parts and its regular expression
  const size_t bytes_max = std::min(kTombstoneBytesPerStep, context.batch_bytes_max / 2);
  Change change(groups, id, context);
  std::optional<TimePoint> next;
  uint32_t expired = 0;
  size_t bytes = 0;
  for (const auto& [member, deadlines] : timers.members) {
    const bool is_due = deadlines.first() <= context.now.monotonic;
    if (is_due) {
      bytes += kTombstonesPerMember * (id.size() + member.size() + machine::LogWriter::kRecordOverheadMax) +
               pattern_bytes(change.member(member));
    }
    if (is_due && (expired == 0 || bytes <= bytes_max)) {
      change.remove_member(member);
      ++expired;
    } else {
      next = earlier(next, deadlines.first());
    }
  }
  change.timers().next_look = next;
  GroupDecision<Unit> decision = change.finish();
  decision.reply.effects.members_expired = expired;
  return decision;
}

GroupDecision<Unit> look_at_group(const Groups& groups, const std::string& id, const Context& context) {
  if (const auto* timers = groups.timers_of(id)) return look_at_members<ConsumerChange>(groups, id, *timers, context);
  if (const auto* memory = groups.streams_memory(id)) {
    return look_at_members<streams::Change>(groups, id, memory->timers, context);
  }
  return look_at_classic(groups, id, context.now);
}

}  // namespace

GroupDecision<Unit> decide_alarm(const Groups& groups, const Context& context) {
  const auto alarm = groups.next_alarm();
  GroupDecision<Unit> decision = just(Unit{});
  if (!alarm || alarm->first > context.now.monotonic) {
    decision = decide_share_alarm(groups.shares(), context.now.monotonic);
    if (alarm) decision.reply.effects.alarm = earlier(decision.reply.effects.alarm, alarm->first);
    return decision;
  }
  const std::string& id = alarm->second;
  decision = look_at_group(groups, id, context);
  // The effects have the next alarm of this group. This adds that of the other groups.
  const auto next = groups.alarm_after(*alarm);
  decision.reply.effects.alarm =
      earlier(decision.reply.effects.alarm, next ? std::optional(next->first) : std::nullopt);
  decision.reply.effects.alarm =
      earlier(decision.reply.effects.alarm, groups.shares().next_alarm(context.now.monotonic));
  return decision;
}

}  // namespace millrace::coordinator
