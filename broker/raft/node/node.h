#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/io/event_loop.h"
#include "broker/raft/core/event.h"
#include "broker/raft/core/options.h"
#include "broker/raft/core/role.h"
#include "broker/raft/node/node_metrics.h"
#include "broker/raft/node/state_machine.h"
#include "broker/raft/node/store.h"
#include "broker/raft/node/transport.h"

namespace millrace::raft {

struct NodeParts;

struct NodeOptions {
  Options core;        // `self` is the node's id and directory; `contacts` are the nodes to ask for the leader
  StoreOptions store;  // `self` and `cluster` are set by the node
  std::string cluster;
  // The voters that begin a new cluster together; empty for a node that joins one. Ignored if the node has state. To
  // begin a cluster, all voters must be up, and so must all contacts of the voter with the lowest id. Keep its contacts
  // up to date; otherwise that node begins another cluster if it loses its disk.
  std::vector<NodeId> initial_voters;
  // Whether the log may not exist yet. If the cluster ever had one, a node that has lost its own waits for the others.
  bool may_begin = true;

  Clock* clock = nullptr;
  Transport* transport = nullptr;
  StateMachine* machine = nullptr;
  io::EventLoop* driver_loop = nullptr;  // never blocks
  io::EventLoop* disk_loop = nullptr;    // blocks on the disk; run nothing urgent on it
  io::EventLoop* apply_loop = nullptr;   // runs the state machine
  // Called once, on the disk loop or the apply loop, when the node has ended by an error: the contents of its disk are
  // unknown, or the machine cannot continue. The node neither sends, writes nor applies anything afterwards. The
  // process must exit.
  std::function<void(const Error&)> on_fatal;
  // Called repeatedly, on the driver loop, when that node has the log of another cluster with the same id. May be
  // empty.
  std::function<void(NodeId)> on_other_log{};

  int64_t snapshot_entries = 10'000;        // make a snapshot after applying this many entries
  uint64_t snapshot_bytes = 64u << 20;      // or this many bytes of payloads
  size_t snapshot_piece_bytes = 256 << 10;  // taken from the machine and written at once
  size_t inbox_messages_max = 10'000;       // received but not handled; further ones are dropped
  size_t inbox_bytes_max = 64u << 20;       // bytes of these messages' payloads
  size_t requests_max = 100'000;            // unanswered requests; one more is `overloaded`
  Duration introduction_interval = std::chrono::milliseconds(200);
};

// A node's state for DescribeQuorum and metrics. Only a leader knows the followers.
struct NodeStatus {
  struct Follower {
    enum class Kind : uint8_t { voter, learner, observer };  // an observer is outside the configuration
    Member member;
    Kind kind = Kind::observer;
    Index match;          // durable on the follower
    TimePoint heard;      // last message
    TimePoint caught_up;  // when it last had the whole log
    Progress::Mode mode = Progress::Mode::probe;
  };
  RoleState state;
  Index commit;
  Index applied;
  Index last;
  Term last_term;  // term of the last entry
  // The log that this node has set aside to follow another one, until it has followed (Store).
  std::optional<LogSummary> former;
  Index snapshot;  // last entry in this node's snapshot
  Index configuration_at;
  Configuration configuration;      // committed or not
  std::vector<Follower> followers;  // sorted by member
  TimePoint as_of;                  // time of the data about followers
  std::optional<Authority> authority;
  Uuid birth;                     // of the log (log_birth.h)
  uint64_t messages_dropped = 0;  // arrived while the inbox was full

  // Whether newest_log() is set aside. The node then waits for another log and cannot elect a leader.
  bool is_log_aside() const { return former && !at_least_as_new({last, last_term}, former->last); }
  // The log with which this node would go on if a recovery named it.
  LogSummary newest_log() const { return is_log_aside() ? *former : LogSummary{{last, last_term}, configuration}; }
};

// The leadership on whose behalf entries are proposed. After a refused proposal the node also refuses later ones of the
// same tenure, which may depend on it. The proposer then continues with the next attempt.
struct Tenure {
  Term term;  // the term in which on_leadership() reported that this node leads
  uint64_t attempt = 0;
  friend auto operator<=>(const Tenure&, const Tenure&) = default;
};

// One member of the metadata quorum, or an observer of its log: the core of raft/core with disk, state machine and
// clock. Thread-safe. Callbacks (`done`) run on the apply loop; the machine has then applied at least the entries that
// they refer to. Loops, transport, machine and clock must outlive the node. Captures of callbacks must live until
// stop() is done.
//
// README.md describes the loops, and what happens at a start, after an error and in a new cluster.
class Node {
 public:
  using Done = std::function<void(Result<Index>)>;
  using ChangeDone = std::function<void(Outcome)>;

  // Reads the disk on the calling thread and starts the node. Errors: those of Store::open().
  static Result<std::unique_ptr<Node>> open(NodeOptions options);
  // Call stop() first. Destruction without it, once none of the loops runs, simulates a crash.
  ~Node();

  void deliver(Message message);
  void deliver(Introduction introduction);
  void note_gone(NodeId node);  // see NodeGone

  // Appends entries as one batch. Returns the index of the last one once all are applied here. Errors without any
  // effect: not_controller (this node does not lead in that term, or is handing over), conflict (an earlier proposal of
  // the tenure was refused), overloaded, message_too_large, shutting_down. After outcome_unknown the entries may still
  // be committed.
  void propose(Tenure tenure, std::vector<Bytes> payloads, Done done);

  void transfer_leadership(std::optional<NodeId> target, ChangeDone done);
  void change_members(ChangeMembers::Kind kind, const Member& member, ChangeDone done);

  NodeStatus status() const;
  const NodeMetrics& metrics() const;

  // Accepts no more requests, completes pending writes, answers waiting requests (outcome_unknown or shutting_down),
  // and then calls `done` on the apply loop. Transfer leadership first.
  void stop(std::function<void()> done);

 private:
  explicit Node(std::shared_ptr<NodeParts> parts);
  const std::shared_ptr<NodeParts> parts_;
};

}  // namespace millrace::raft
