#pragma once

#include "broker/groups/state/share_commands.h"
#include "broker/mirror/context.h"

// What mirrors do to the offsets of the groups that this broker coordinates. A copied offset never takes back the
// progress that a group has made in this cluster, and only copied offsets are deleted.
namespace millrace::mirror {

Task<CommitOutcome> commit_copy(const Context& context, GroupCopy group);
Task<CommitOutcome> forget_copy(const Context& context, GroupCopy group);  // with the group, if it has no other offsets
Task<Result<std::vector<GroupHere>>> list_offsets(const Context& context, ListRequest request);
// Lowers the offsets above the cuts to the cuts. Returns the groups that refuse this, because they have members.
Task<Result<std::vector<std::string>>> rewind_groups(const Context& context, RewindRequest request);

CommitOutcome outcome_of(coordinator::GroupErrc error);
Task<CommitOutcome> remove_group(const Context& context, std::string group);

// share_offsets.cc
Task<CommitOutcome> commit_share_copy(const Context& context, GroupCopy group);
Task<CommitOutcome> forget_share_copy(const Context& context, GroupCopy group);
Task<CommitOutcome> change_share_offsets(const Context& context, coordinator::ShareOffsetsChange command);

// What the start offset of a share group at the source means for the group here.
enum class ShareCopy : uint8_t {
  same,
  replaces,
  differs,
  marks,  // The new primary has all progress of the group here, which therefore counts as copied from now on.
};
ShareCopy share_copy_of(const coordinator::ShareHead& here, Offset at_source, const MirroredTopic& entry);

}  // namespace millrace::mirror
