#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "broker/raft/core/configuration.h"
#include "broker/raft/core/durable_end.h"
#include "broker/raft/core/event.h"
#include "broker/raft/core/log_view.h"
#include "broker/raft/core/options.h"
#include "broker/raft/core/output.h"
#include "broker/raft/core/restored.h"
#include "broker/raft/core/role.h"

namespace millrace::raft {

// The Raft algorithm of one quorum member, as a pure function: it takes events and returns outputs, without other
// effects. Its driver owns it; one thread uses it at a time, and no call re-enters it. It ignores invalid messages as
// if they were lost. Conditions that only a bug can break are ENSUREs. README.md lists the driver's duties. The
// algorithm is from Ongaro, "Consensus: Bridging Theory and Practice", 2014.
class Core {
 public:
  // `now` starts the clock. The first election can begin one timeout later.
  Core(const Options& options, const Restored& restored, TimePoint now);

  Output step(Event event);

  const RoleState& state() const { return reported_; }
  std::optional<Authority> authority() const;  // none unless this node leads and a majority has confirmed it
  Index commit() const { return commit_; }
  Index applied() const { return applied_; }
  Index durable() const { return durable_.index(); }
  bool installing() const { return incoming_ && incoming_->installing; }  // a snapshot is replacing log and machine
  const LogView& log() const { return log_; }
  const HardState& hard_state() const { return hard_; }
  const Configuration& configuration() const { return configurations_.newest(); }
  Index configuration_index() const { return configurations_.newest_index(); }
  const SnapshotMeta& snapshot() const { return snapshot_; }
  // The range of a machine snapshot at `index`, which must be applied and not older than the newest snapshot.
  SnapshotMeta describe(Index index) const;
  // Null unless this node leads and sends its log to `member`.
  const Progress* progress_of(const Member& member) const;
  const ProgressMap* followers() const;  // all followers including observers; null unless this node leads

 private:
  struct Proposal {
    RequestId request;
    Index last;
    size_t bytes;
  };
  // A snapshot that the leader is sending. During its installation the log is in an intermediate state, so this node
  // appends nothing, does not vote and starts no election.
  struct Incoming {
    SnapshotMeta meta;
    Term term;
    Member leader;
    uint64_t expected = 0;
    uint64_t written = 0;
    bool complete = false;
    bool installing = false;
    bool keep_log = false;
  };
  struct Held {
    WriteSequence needs;
    Message message;
  };

  // core.cc: events, messages, roles.
  void on(Tick);
  void on(Received& event);
  void on(NodeGone event);
  void on(HardStateDurable event);
  void send(const Member& to, MessageBody body);
  void set_hard_state(HardState state);
  void adopt(Term term);
  void become_follower(std::optional<Member> leader);
  void hear_leader(const Member& leader);
  void answer(RequestId request, Outcome outcome, Index index = {}) {
    out_.answers.push_back({request, outcome, index});
  }
  void report();
  RoleState current_state() const;
  bool is_self(const Member& member) const { return member == options_.self; }
  Leader* leader() { return std::get_if<Leader>(&role_); }
  // core_election.cc
  void restart_election_timer();
  bool may_campaign() const;
  bool heard_leader_lately() const;
  void on_election_timeout();
  void pre_campaign();
  void campaign(bool transfer);
  void ask_for_votes(Term election, bool pre, bool transfer);
  bool won(const std::map<Member, bool>& votes) const;
  void on_vote_request(const Member& from, Term term, const VoteRequest& request);
  void on_vote_reply(const Member& from, const VoteReply& reply);
  void count_own_vote();
  void become_leader();
  void check_quorum();
  Position durable_position() const;
  // core_append.cc: a follower receives the leader's log.
  void on_append_request(const Member& from, AppendRequest& request);
  void reject_append(const Member& to, const AppendRequest& request);
  void confirm_append(const Member& to, HeartbeatRound round, Index verified);
  void append_entries(Index keeps, std::vector<Entry> entries);
  void on(LogDurable event);
  // core_replicate.cc: a leader sends its log to followers.
  void on(Propose& event);
  void on(EntriesRead& event);
  void on_append_reply(const Member& from, const AppendReply& reply);
  void on_reject(const Member& from, Progress& progress, const AppendReply& reply);
  void follow_configuration();
  void begin_round();
  void confirm_round();
  void heartbeat();
  void send_to_all();
  void send_entries(const Member& to, Progress& progress);
  void send_append(const Member& to, Progress& progress, std::vector<Entry> entries);
  void send_empty(const Member& to, Progress& progress);
  // core_snapshot.cc
  void on(SnapshotTaken& event);
  void on(SnapshotChunkRead& event);
  void on(SnapshotChunkWritten event);
  void on(SnapshotInstalled event);
  void begin_snapshot(const Member& to, Progress& progress);
  void send_snapshot(const Member& to, Progress& progress);
  void resume_snapshot(const Member& to, Progress& progress);
  void on_snapshot_reply(const Member& from, const SnapshotReply& reply);
  void on_snapshot_chunk(const Member& from, SnapshotChunk& chunk);
  void reply_snapshot(const Member& to, Position snapshot, uint64_t received);
  void reply_installed(const Member& to, Position snapshot);
  void install_if_complete();
  // core_membership.cc: configurations, leadership transfer, observers.
  void on(ChangeMembers event);
  std::optional<Outcome> change(ChangeMembers event, Configuration& configuration) const;
  bool caught_up(const Member& member) const;
  void leave_if_removed();
  std::optional<Member> most_of_the_log(std::optional<NodeId> only) const;
  void on(TransferLeadership event);
  void advance_transfer();
  void end_transfer(Outcome outcome);
  void on_timeout_now(const Member& from);
  void ask_to_follow();
  void on_follow_request(const Member& from);
  void on_follow_reply(const Member& from, Term term, const FollowReply& reply);
  void dismiss_observers();
  void forget_silent_observers();
  // core_commit.cc
  void on(Applied event);
  void advance_commit();
  void commit_to(Index index);
  void hand_out_entries();
  void answer_applied();
  void lose_proposals();

  const Options options_;
  HardState hard_;
  WriteSequence hard_issued_;   // newest hard state given to the driver to write
  WriteSequence hard_durable_;  // newest durable hard state
  std::deque<Held> held_;       // messages that wait until a hard state is durable
  LogView log_;
  SnapshotMeta snapshot_;  // newest snapshot of this node
  std::optional<Incoming> incoming_;
  ConfigurationList configurations_;
  DurableEnd durable_;
  WriteSequence log_issued_;
  Index commit_;
  Index applied_;
  Index handed_out_;  // last entry given to the driver to apply
  RoleData role_;
  RoleState reported_;
  std::deque<Proposal> proposals_;  // unanswered proposals of this leader, by index
  size_t proposal_bytes_ = 0;

  TimePoint now_;
  TimePoint leader_heard_;       // when this node last heard from a leader
  bool is_leader_gone_ = false;  // reported by NodeGone, and not heard from since
  TimePoint election_due_;
  uint64_t jitter_state_;
  uint64_t follow_turn_ = 0;    // selects the next node to ask for the leader
  bool hint_followed_ = false;  // a node follows at most one hint about the leader each time that it asks
  Output out_;
};

}  // namespace millrace::raft
