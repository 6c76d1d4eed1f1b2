#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/groups/state/decisions.h"
#include "broker/groups/state/share_commands.h"

namespace millrace::coordinator {

// The rules of share groups (KIP-932). Like those of decisions.h, the functions have no side effects.

using NewUuid = std::function<Uuid()>;

// Returns why the request is invalid in every state of the group; null if it is valid.
const char* find_fault(const ShareHeartbeat& command);
// The command must be valid. If the new topics do not fit one batch, there is no reply and the caller must repeat it.
GroupDecision<std::optional<ShareHeartbeatReply>> decide_share_heartbeat(const Groups& groups,
                                                                         const ShareHeartbeat& command,
                                                                         const Context& context,
                                                                         const NewUuid& new_uuid);
GroupDecision<ShareGroupDescription> decide_describe_share_group(const Groups& groups, const std::string& id);
GroupDecision<DeleteStep> decide_delete_share_group(const ShareGroups& groups, const std::string& id);  // it must exist
// Does one bounded step of ending sessions or of removing orphans. Effects::alarm is the time of the next call.
GroupDecision<Unit> decide_share_alarm(const ShareGroups& groups, TimePoint now);

// The commands of share_state.h. The second function serves all kinds but `load`.
GroupDecision<ShareStateReply> decide_share_load(const ShareGroups& groups, const ShareStateCommand& command,
                                                 const ClusterView& cluster, const Uuid& new_owner);
GroupDecision<ShareStateReply> decide_share_access(const ShareGroups& groups, const ShareStateCommand& command);

GroupDecision<ShareOffsets> decide_read_share_offsets(const ShareGroups& groups, const std::string& id,
                                                      const ClusterView& cluster);
// Changes the items from `from` on, as many as fit one step. The reply has these items only.
GroupDecision<ShareOffsetsChanged> decide_change_share_offsets(const Groups& groups, const ShareOffsetsChange& command,
                                                               size_t from, const ClusterView& cluster,
                                                               const NewUuid& new_uuid);
// Adds the progress of all share groups, for the metrics of their lag. Sets the error if it leaves groups out.
void add_share_commits(const ShareGroups& groups, const ClusterView& cluster, AllCommits& all);
// The first part of decide_forget(), with the same `place` as its next step. It has no records once it is complete.
GroupDecision<ForgetStep> decide_forget_share_topics(const ShareGroups& groups, const DeletedTopics& topics,
                                                     const ForgetPlace& place);

}  // namespace millrace::coordinator
