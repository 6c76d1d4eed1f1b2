// Describes a streams group for StreamsGroupDescribe.

#include "broker/groups/classic/transition.h"
#include "broker/groups/streams/streams_decisions.h"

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

}  // namespace millrace::coordinator::streams
