#pragma once

#include <optional>
#include <string>

#include "broker/groups/state/decisions.h"
#include "broker/groups/streams/streams_commands.h"

namespace millrace::coordinator::streams {

// The rules of streams groups (KIP-1071). Like those of decisions.h, the functions have no side effects.

// Returns the reply to a request that is invalid in every state of the group.
std::optional<HeartbeatReply> refuse_invalid(const Heartbeat& command);
// The command must be valid. A join creates the group, or replaces an empty classic group.
GroupDecision<HeartbeatReply> decide_heartbeat(const Groups& groups, const Heartbeat& command, const Context& context);
GroupDecision<Description> decide_describe(const Groups& groups, const std::string& id, const ClusterView& cluster);

// Check whether the sender may commit or fetch offsets of the group.
GroupErrc check_commit(const Group& group, const CommitCommand& command);
GroupErrc check_transaction(const Group& group, const CommitCommand& command);
GroupErrc check_fetch(const Group& group, const FetchOffsetsCommand& command);

}  // namespace millrace::coordinator::streams
