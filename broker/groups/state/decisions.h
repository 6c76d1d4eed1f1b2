#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/state/commands.h"
#include "broker/groups/state/groups.h"
#include "broker/machine/decision.h"
#include "broker/protocol/end_marker.h"

namespace millrace::coordinator {

// The effects of a decision on others than its caller.
struct Effects {
  std::vector<std::pair<ReplyToken, JoinReply>> joins;  // waiting replies to send now
  std::vector<std::pair<ReplyToken, SyncReply>> syncs;
  std::optional<TimePoint> alarm;  // call decide_alarm() no later than this
  uint32_t members_expired = 0;
  uint32_t rebalances_completed = 0;
  uint32_t groups_converted = 0;
  std::optional<std::string> oversized_group;  // its new assignment does not fit a batch of records
};

// The caller's own answer with the effects. Joins and syncs are answered through the effects, now or later.
template <class Reply>
struct Outcome {
  Reply reply;
  Effects effects;
};
template <class Reply>
using GroupDecision = machine::Decision<Outcome<Reply>, Groups>;

// The rules of classic consumer groups (static members: KIP-345, initial delay: KIP-134, ids before the first join:
// KIP-394, skipped assignments: KIP-814). The functions read the state and have no side effects; their results are in
// the records and in Decision::also. decide_<verb>.cc has each function.
GroupDecision<Unit> decide_join(const Groups& groups, const JoinCommand& command, machine::Now now);
GroupErrc check_join(const GroupConfig& config, const JoinCommand& command);  // the checks that need no group
GroupDecision<Unit> decide_sync(const Groups& groups, const SyncCommand& command, machine::Now now);
// The record with the leader's assignment is too large for the log. All members that wait for the assignment get an
// error, and the group rebalances.
GroupDecision<Unit> decide_too_large_sync(const Groups& groups, const SyncCommand& command, machine::Now now);
GroupDecision<GroupErrc> decide_heartbeat(const Groups& groups, const HeartbeatCommand& command, machine::Now now);
GroupDecision<LeaveReply> decide_leave(const Groups& groups, const LeaveCommand& command, machine::Now now);

// The functions from here on also serve groups of KIP-848 (consumer_decisions.h).
GroupDecision<CommitReply> decide_commit(const Groups& groups, const CommitCommand& command, machine::Now now);
GroupDecision<FetchOffsetsReply> decide_fetch_offsets(const Groups& groups, const FetchOffsetsCommand& command);
GroupDecision<AllCommits> decide_read_commits(const Groups& groups);

// First removes what older epochs of the producer have left, in bounded steps.
struct TransactionalCommitStep {
  CommitReply reply;
  bool more = false;  // repeat the command; `reply` is empty
};
GroupDecision<TransactionalCommitStep> decide_transactional_commit(const Groups& groups,
                                                                   const TransactionalCommitCommand& command,
                                                                   LeaderEpoch coordinator_epoch, machine::Now now);

// Whether `end` ends a transaction whose writes have `epoch`. An end with an epoch of its own leaves writes with the
// same epoch alone, because they belong to the next transaction.
bool ends(const protocol::TransactionEnd& end, ProducerEpoch epoch);

// Turns the producer's pending offsets into committed ones, or drops them. Ignores the state of their groups. Does all
// in one step unless the records exceed `bytes_max`, counted as in LogWriter. Steps may be repeated. Error:
// transaction_coordinator_fenced if a later coordinator has admitted the offsets. Old clients use an epoch for many
// transactions, so the end is probably that of an earlier one.
struct EndStep {
  GroupErrc error = GroupErrc::none;
  bool more = false;
};
// For each transaction with pending offsets, the abort that ends only this one.
std::vector<protocol::TransactionEnd> open_transactions(const Groups& groups);
bool is_still_open(const Groups& groups, const protocol::TransactionEnd& end);  // from its only_from
GroupDecision<EndStep> decide_end(const Groups& groups, const protocol::TransactionEnd& end, size_t bytes_max);

// Deletes offsets, pending ones included, from item `from` on, as many as fit one step. The reply has these items only.
GroupDecision<DeleteOffsetsReply> decide_delete_offsets(const Groups& groups, const DeleteOffsetsCommand& command,
                                                        size_t from);

GroupDecision<ListReply> decide_list(const Groups& groups, const ListCommand& command);
GroupDecision<GroupDescription> decide_describe(const Groups& groups, const std::string& group);
GroupDecision<DeleteStep> decide_delete(const Groups& groups, const std::string& group);

// Handles the passage of time for the group with the earliest alarm, if it is due. Effects::alarm is the time of the
// next call; it lies in the past if more alarms are due.
GroupDecision<Unit> decide_alarm(const Groups& groups, const Context& context);

// Finds expired offsets and empty groups, starting with the group after `after`. Does a bounded number of steps; `next`
// is where to continue.
struct ExpiryStep {
  std::optional<std::string> next;
  uint32_t offsets = 0;
  uint32_t groups = 0;
};
GroupDecision<ExpiryStep> decide_expiry(const Groups& groups, const std::optional<std::string>& after,
                                        machine::Now now);

// Removes committed and pending offsets of deleted topics in bounded steps. The cost of a step grows with the number of
// groups that have offsets of the topic, or pending offsets. Steps may be repeated.
struct ForgetPlace {
  size_t topic = 0;                  // index of the topic; behind the last one: pending offsets of all topics
  std::optional<std::string> after;  // the last completed group
};
struct ForgetStep {
  std::optional<ForgetPlace> next;  // none: complete
  bool failed = false;
};
GroupDecision<ForgetStep> decide_forget(const Groups& groups, const DeletedTopics& topics, const ForgetPlace& place);

}  // namespace millrace::coordinator
