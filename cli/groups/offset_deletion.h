#pragma once

#include <string>
#include <vector>

#include "cli/groups/group_view.h"

// Deletes committed offsets of groups other than share groups. Errors have complete messages.
namespace millrace::cli {

// Replaces "all partitions" with those in which the group has an offset. Error: not_found if a choice has no offset.
Status resolve_committed(Session& session, const std::string& group, std::vector<TopicChoice>& choices);
// Takes a resolved choice. Error: conflict if a member subscribes to the topic.
Status delete_committed(Session& session, const std::string& group, const TopicChoice& choice);

}  // namespace millrace::cli
