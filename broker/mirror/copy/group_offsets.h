#pragma once

#include "broker/mirror/context.h"

// What mirrors do to the offsets of the groups that this broker coordinates.
namespace millrace::mirror {

Task<CommitOutcome> commit_copy(const Context& context, GroupCopy group);

// Lowers the offsets above the cuts to the cuts. Returns the groups that refuse this: share groups, and those with
// members.
Task<Result<std::vector<std::string>>> rewind_groups(const Context& context, RewindRequest request);

}  // namespace millrace::mirror
