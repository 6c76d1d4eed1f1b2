#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "broker/base/logger.h"
#include "broker/base/uuid.h"
#include "broker/groups/coordinator_config.h"
#include "broker/groups/coordinator_metrics.h"
#include "broker/groups/state/commands.h"
#include "broker/groups/state/consumer_commands.h"
#include "broker/groups/state/decisions.h"
#include "broker/groups/state/groups.h"
#include "broker/groups/state/share_commands.h"
#include "broker/machine/log_writer.h"
#include "broker/machine/shards/timers.h"

namespace millrace::coordinator {

class GroupShard;
class MemberSearch;
class ShardTable;
struct FoundMembers;

struct GroupCoordinatorOptions {
  const Clock* clock = nullptr;
  machine::Timers* timers = nullptr;
  CoordinatorMetrics* metrics = nullptr;
  GroupConfig config;
  std::function<Uuid()> new_uuid;  // random, for member ids; called on any thread
  // Called when an append to the partition has failed, on any thread. Waiting requests have been answered, and later
  // ones get coordinator_load_in_progress. The owner must close the writer, replay the log and call finish_load()
  // again, or call unload(). It must not call the coordinator before it returns.
  std::function<void(PartitionIndex, const Error&)> on_failed;
  // Returns the newest view, never null. Called on any thread.
  std::function<std::shared_ptr<const ClusterView>()> cluster = [] { return std::make_shared<ClusterView>(); };
};

// The consumer groups in the partitions of __consumer_offsets that this broker leads. Handlers send commands. The owner
// (host/) reports changes of leadership with begin_load(), finish_load() and unload(). Thread-safe. Calls `done`
// exactly once, on any thread, possibly before the command returns, and only after the decision is committed to the
// partition. `done` must not block.
//
// Requests for a group that is being loaded wait. Heartbeats are answered `none` at once, so that no member loses its
// place because of the load. If a load takes longer than offsets.commit.timeout.ms, requests stop waiting for it.
//
// Errors of all commands: not_coordinator, coordinator_load_in_progress, and coordinator_not_available, after which
// clients retry (the topic is gone, too many requests wait, or the log refused the records).
class GroupCoordinator {
 public:
  template <class Reply>
  using Done = std::function<void(Reply)>;

  explicit GroupCoordinator(GroupCoordinatorOptions options);
  ~GroupCoordinator();
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  // Fills in new_member_id and the token of the command.
  void join(JoinCommand command, Done<JoinReply> done);
  void sync(SyncCommand command, Done<SyncReply> done);
  void heartbeat(HeartbeatCommand command, Done<GroupErrc> done);
  void leave(LeaveCommand command, Done<LeaveReply> done);
  // The requests of KIP-848. Unlike classic heartbeats, these wait during a load.
  void consumer_heartbeat(ConsumerHeartbeat command, Done<ConsumerHeartbeatReply> done);
  void describe_consumers(std::string group, Done<ConsumerGroupDescription> done);
  void commit_offsets(CommitCommand command, Done<CommitReply> done);
  // Commits offsets in a transaction. They count when end_transaction() reports its commit. Until then the
  // transaction's coordinator must keep the partition in the transaction.
  void commit_in_transaction(TransactionalCommitCommand command, Done<CommitReply> done);
  // A transaction that has entered this partition of __consumer_offsets has ended. The answer `none` means that its
  // offsets are committed or dropped, in the log too. A repeated call changes
  // nothing. Repeat the call after all errors but transaction_coordinator_fenced, after which a later coordinator of
  // the transaction reports its end.
  void end_transaction(PartitionIndex partition, const protocol::TransactionEnd& end, Done<GroupErrc> done);
  // Calls `each` for the transactions with pending offsets, with the abort that ends only this one.
  void list_transactions(const std::function<void(PartitionIndex, const protocol::TransactionEnd&)>& each);
  void fetch_offsets(FetchOffsetsCommand command, Done<FetchOffsetsReply> done);
  void delete_offsets(DeleteOffsetsCommand command, Done<DeleteOffsetsReply> done);
  void list(ListCommand command, Done<ListReply> done);  // all groups in partitions led here
  // Reads all committed offsets, for metrics. Calls `done` for each loaded partition, and once with an error if others
  // are being loaded. Returns the number of calls.
  size_t read_commits(const Done<AllCommits>& done);
  // Runs the search, and calls `done` with each part of the result. Returns the number of calls, which is not 0.
  size_t find_members(const std::shared_ptr<const MemberSearch>& search, const Done<FoundMembers>& done);
  void describe(std::string group, Done<GroupDescription> done);
  void remove(std::string group, Done<GroupErrc> done);

  // Share groups (KIP-932). list(), read_commits(), remove() and forget() also cover them.
  void share_heartbeat(ShareHeartbeat command, Done<ShareHeartbeatReply> done);
  void describe_share_group(std::string group, Done<ShareGroupDescription> done);
  void access_share_state(ShareStateCommand command, Done<ShareStateReply> done);
  void read_share_offsets(std::string group, Done<ShareOffsets> done);
  void change_share_offsets(ShareOffsetsChange command, Done<ShareOffsetsChanged> done);

  // Streams groups (KIP-1071), whose commands are in streams/streams_commands.h. They have offsets like other groups.
  void streams_heartbeat(streams::Heartbeat command, Done<streams::HeartbeatReply> done);
  void describe_streams(std::string group, Done<streams::Description> done);

  // Deletes the committed offsets of deleted topics. Not needed for correctness: offsets have the id of their topic, so
  // a later topic with the same name does not use them.
  void forget(DeletedTopics topics);
  // The number of partitions of __consumer_offsets; 0 until it exists.
  void set_partitions(int32_t count);
  int32_t partitions() const;
  // This broker leads the partition now; requests for it wait.
  void begin_load(PartitionIndex partition);
  // Whether requests wait during a load. Set false if another broker may lead the partition by now: requests then fail
  // with not_coordinator, until the next call or the end of the load.
  void let_wait(PartitionIndex partition, bool waits);
  // Completes a load. `groups` has applied every record of the log; `next` is the log's end. Serves the waiting
  // requests and all later ones. `gone`: topics deleted while this broker did not coordinate the partition
  // (Groups::find_gone()).
  void finish_load(PartitionIndex partition, Groups groups, Offset next, std::shared_ptr<machine::LogWriter> log,
                   DeletedTopics gone = {});
  // This broker no longer leads the partition; waiting requests fail with not_coordinator. Close the log writer first.
  // Do not call from within a reply.
  void unload(PartitionIndex partition);
  // Unloads all partitions for good.
  void stop();

  const GroupConfig& config() const { return options_.config; }

 private:
  template <class Command, class Reply>
  void ask(Command command, Done<Reply> done, void (GroupShard::*run)(Command, Done<Reply>),
           Reply (*refuse)(const Command&, GroupErrc));
  void end(const std::shared_ptr<GroupShard>& shard);

  const GroupCoordinatorOptions options_;
  const std::shared_ptr<ShardTable> shards_;
};

}  // namespace millrace::coordinator
