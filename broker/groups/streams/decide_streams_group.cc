// The decisions about a streams group that no member asks for.

#include <algorithm>

#include "broker/groups/classic/transition.h"
#include "broker/groups/state/burial.h"
#include "broker/groups/streams/streams_change.h"
#include "broker/machine/log_writer.h"

namespace millrace::coordinator::streams {

GroupDecision<Description> decide_describe(const Groups& groups, const std::string& id, const ClusterView& cluster) {
  const Group* group = groups.find_streams(id);
  if (group == nullptr) {
    return just(
        Description{GroupErrc::group_id_not_found, id, groups.find(id) != nullptr || groups.is_share_group(id)});
  }
  const Memory& memory = *groups.streams_memory(id);
  Description description{.id = id,
                          .state = group->state(),
                          .epoch = group->version.epoch,
                          .assignment_epoch = group->assigned.epoch,
                          .topology = group->topology,
                          .layout = memory.layout};
  if (group->topology && !memory.layout)
    description.layout = std::make_shared<const Layout>(lay_out(*group->topology, cluster));
  for (const auto& [member_id, member] : group->members()) {
    description.members.emplace_back(*member, or_default(memory.progress.find(member_id)));
  }
  return just(std::move(description));
}

GroupDecision<Unit> decide_timeouts(const Groups& groups, const std::string& id, const Context& context) {
  constexpr size_t kPartsOfMember = 3;
  const size_t bytes_max = std::min(kTombstoneBytesPerStep, context.batch_bytes_max / 2);
  Change change(groups, id, context);
  std::optional<TimePoint>& next = change.memory().timers.next_look;
  next.reset();
  uint32_t expired = 0;
  size_t bytes = 0;
  for (const auto& [member, deadlines] : groups.streams_memory(id)->timers.members) {
    const bool is_due = deadlines.first() <= context.now.monotonic;
    if (is_due) bytes += kPartsOfMember * (id.size() + member.size() + machine::LogWriter::kRecordOverheadMax);
    if (is_due && (expired == 0 || bytes <= bytes_max)) {
      change.remove_member(member);
      ++expired;
    } else {
      next = std::min(next.value_or(TimePoint::max()), deadlines.first());
    }
  }
  GroupDecision<Unit> decision = change.finish();
  decision.reply.effects.members_expired = expired;
  return decision;
}

}  // namespace millrace::coordinator::streams
