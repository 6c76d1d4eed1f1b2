#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "broker/base/mutex.h"
#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/state/decisions.h"
#include "broker/machine/runner.h"
#include "broker/machine/shards/log_errors.h"

namespace millrace::coordinator {

inline GroupErrc errc_of(const Error& error) { return machine::client_error_of<GroupErrc>(error); }

// The state machine of one partition of __consumer_offsets, with its waiting replies and its alarm. Thread-safe.
// GroupCoordinator and commands in progress own it; timers refer to it weakly.
class GroupShard : public std::enable_shared_from_this<GroupShard> {
 public:
  template <class Reply>
  using Done = std::function<void(Reply)>;

  GroupShard(const GroupCoordinatorOptions& options, PartitionIndex partition, Groups groups, Offset next,
             std::shared_ptr<machine::LogWriter> log);
  ~GroupShard();
  void start();  // starts the timers

  void join(JoinCommand command, Done<JoinReply> done);
  void sync(SyncCommand command, Done<SyncReply> done);
  void heartbeat(HeartbeatCommand command, Done<GroupErrc> done);
  void leave(LeaveCommand command, Done<LeaveReply> done);
  void consumer_heartbeat(ConsumerHeartbeat command, Done<ConsumerHeartbeatReply> done);
  void describe_consumers(std::string group, Done<ConsumerGroupDescription> done);
  void share_heartbeat(ShareHeartbeat command, Done<ShareHeartbeatReply> done);
  void describe_share_group(std::string group, Done<ShareGroupDescription> done);
  void access_share_state(ShareStateCommand command, Done<ShareStateReply> done);
  void read_share_offsets(std::string group, Done<ShareOffsets> done);
  void change_share_offsets(ShareOffsetsChange command, Done<ShareOffsetsChanged> done);
  void streams_heartbeat(streams::Heartbeat command, Done<streams::HeartbeatReply> done);
  void describe_streams(std::string group, Done<streams::Description> done);
  void commit_offsets(CommitCommand command, Done<CommitReply> done);
  void commit_in_transaction(TransactionalCommitCommand command, Done<CommitReply> done);
  void end_transaction(const protocol::TransactionEnd& end, Done<GroupErrc> done);
  void list_transactions(Done<std::vector<protocol::TransactionEnd>> done);
  void fetch_offsets(FetchOffsetsCommand command, Done<FetchOffsetsReply> done);
  void delete_offsets(DeleteOffsetsCommand command, Done<DeleteOffsetsReply> done);
  void list(ListCommand command, Done<ListReply> done);
  void read_commits(Done<AllCommits> done);
  void find_members(const std::shared_ptr<const MemberSearch>& search, Done<FoundMembers> done);
  void describe(std::string group, Done<GroupDescription> done);
  void remove(std::string group, Done<GroupErrc> done);
  void forget(std::shared_ptr<const DeletedTopics> topics);  // repeats until complete, in the order of the calls

  PartitionIndex partition() const { return partition_; }
  bool failed() const { return runner_.failed(); }
  // Answers all waiting requests with not_coordinator. Returns when no thread uses the machine.
  void stop();

 private:
  using Pointer = std::shared_ptr<GroupShard>;

  // An operation whose answer waits for the log. Answered once, by the commit or after its timeout.
  struct Unanswered {
    virtual ~Unanswered() = default;
    virtual void give_up() = 0;
    bool take() { return !answered.exchange(true); }
    std::atomic<bool> answered{false};
  };
  template <class Reply, class Fail>
  struct Operation;

  template <class Reply, class Decide, class Fail>
  void run(Decide decide, Fail fail, Done<Reply> done);
  // Identifies a transactional commit that waits for the transaction's coordinator. An end of the transaction voids it:
  // the commit would open a transaction that nothing ends (KIP-890).
  using Entry = std::pair<ProducerId, uint64_t>;
  std::optional<Entry> add_entry(const Producer& producer);  // none: too many
  bool is_valid(const Entry& entry);
  void drop(const Entry& entry);
  void void_entries(const protocol::TransactionEnd& end);
  void write_pending(std::shared_ptr<const TransactionalCommitCommand> command, Entry entry,
                     LeaderEpoch coordinator_epoch, Done<CommitReply> done);
  void delete_offsets(std::shared_ptr<const DeleteOffsetsCommand> command, DeleteOffsetsReply so_far,
                      Done<DeleteOffsetsReply> done);
  void continue_share_change(std::shared_ptr<const ShareOffsetsChange> command, std::vector<GroupErrc> so_far,
                             Done<ShareOffsetsChanged> done);
  Context context(machine::Now now) const;
  void carry_out(Effects effects);
  void give_up_in_time(std::shared_ptr<Unanswered> operation);
  void wait_until(TimePoint at);
  void give_up_overdue();
  void arm(TimePoint at);
  void forget_from(std::shared_ptr<const DeletedTopics> topics, ForgetPlace place);
  void forget_next();
  bool is_undeleting();
  void ring();
  void arm_expiry();
  void expire(std::optional<std::string> after);
  ReplyToken park(Done<JoinReply> done);
  ReplyToken park(Done<SyncReply> done);
  void release(ReplyToken token, JoinReply reply);
  void release(ReplyToken token, SyncReply reply);
  enum class AndThen { go_on, close };
  void release_all(GroupErrc error, AndThen then);

  const GroupCoordinatorOptions& options_;
  const PartitionIndex partition_;
  const std::shared_ptr<machine::LogWriter> log_;
  const GroupConfig config_;

  Mutex mutex_;  // no function is called while it is held
  ReplyToken last_token_ GUARDED_BY(mutex_) = 0;
  std::optional<GroupErrc> closed_ GUARDED_BY(mutex_);  // once set, no request waits
  std::unordered_map<ReplyToken, Done<JoinReply>> joins_ GUARDED_BY(mutex_);
  std::unordered_map<ReplyToken, Done<SyncReply>> syncs_ GUARDED_BY(mutex_);
  std::deque<std::shared_ptr<const DeletedTopics>> forgetting_ GUARDED_BY(mutex_);  // the first is under way
  uint64_t last_entry_ GUARDED_BY(mutex_) = 0;
  std::map<Entry, ProducerEpoch> entries_ GUARDED_BY(mutex_);  // the valid ones
  std::optional<TimePoint> armed_ GUARDED_BY(mutex_);
  struct Overdue {
    TimePoint at;
    std::shared_ptr<Unanswered> operation;
  };
  std::deque<Overdue> unanswered_ GUARDED_BY(mutex_);  // by time; bounded by the runner's queue, plus answered ones
  bool is_waiting_ GUARDED_BY(mutex_) = false;         // a timer is set for the first of them

  machine::Runner<Groups> runner_;
};

}  // namespace millrace::coordinator
