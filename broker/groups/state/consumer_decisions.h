#pragma once

#include <string>

#include "broker/groups/cluster_view.h"
#include "broker/groups/state/consumer_commands.h"
#include "broker/groups/state/decisions.h"

namespace millrace::coordinator {

// The rules of groups of KIP-848. Like those of decisions.h, the functions have no side effects.

inline constexpr const char* kOversizedGroupMessage =
    "The group's records are too large. Increase max.message.bytes of __consumer_offsets.";

// Returns why the request is invalid in every state of the group; null if it is valid.
const char* find_fault(const ConsumerHeartbeat& command);
// The command must be valid. A join creates the group, or converts a classic one.
GroupDecision<ConsumerHeartbeatReply> decide_consumer_heartbeat(const Groups& groups, const ConsumerHeartbeat& command,
                                                                const Context& context);
GroupDecision<ConsumerGroupDescription> decide_describe_consumers(const Groups& groups, const std::string& id);

// Requests of the classic protocol to a group for which Groups::has_consumers() is true. No reply waits for other
// members, and the group has no leader.
GroupDecision<Unit> decide_mixed_join(const Groups& groups, const JoinCommand& command, const Context& context);
GroupDecision<Unit> decide_mixed_sync(const Groups& groups, const SyncCommand& command, const Context& context);
GroupDecision<GroupErrc> decide_mixed_heartbeat(const Groups& groups, const HeartbeatCommand& command,
                                                const Context& context);
GroupDecision<LeaveReply> decide_mixed_leave(const Groups& groups, const LeaveCommand& command, const Context& context);

// Check whether the sender may commit or fetch offsets of the group.
GroupErrc check_consumer_commit(const ConsumerGroup& group, const CommitCommand& command);
GroupErrc check_consumer_transaction(const ConsumerGroup& group, const CommitCommand& command);
GroupErrc check_consumer_fetch(const ConsumerGroup& group, const FetchOffsetsCommand& command);

}  // namespace millrace::coordinator
