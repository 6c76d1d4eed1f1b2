#pragma once

#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/raft/core/core.h"
#include "broker/raft/node/introductions.h"
#include "broker/raft/node/log_birth.h"
#include "broker/raft/node/node.h"

namespace millrace::raft {

// The part of a node that runs its core. All methods except status() run on the driver loop, in the order in which they
// are posted.
class Driver {
 public:
  using Answered = std::function<void(Outcome, Index)>;  // runs on the apply loop
  struct Proposal {
    Tenure tenure;
    std::vector<Bytes> payloads;
    Node::Done done;
  };

  Driver(NodeParts& parts, const Restored& restored);

  void start();
  void receive(const Introduction& introduction);
  // `admitted`: fewer than NodeOptions::requests_max requests are waiting.
  void propose(Proposal proposal, bool admitted);
  void transfer(std::optional<NodeId> target, Node::ChangeDone done);
  void change(ChangeMembers::Kind kind, const Member& member, Node::ChangeDone done);
  void stop(std::function<void()> done);

  void receive(Message message);

  // Report completed work of disk and machine.
  void step(decltype(Event::what) what);
  void applied(Index last, uint64_t bytes);
  void snapshot_ended(const SnapshotMeta& meta, bool taken);
  void renew_snapshot(const Error& why);  // replaces this node's damaged snapshot by a new one
  void bootstrapped(const Restored& restored);
  void closed();

  NodeStatus status() const EXCLUDES(mutex_);

 private:
  void take(Output output);
  void give_to_disk(Output& output);
  void answer(const std::vector<Answer>& answers);
  void note_role(const RoleState& state);
  void tell_leadership();
  void begin_snapshot_if_due();
  void arm(TimePoint due);
  void send(Message message);
  void publish(bool followers) EXCLUDES(mutex_);
  void introduce();
  bool is_of_this_log(const Message& message);
  void keep_birth();
  bool has_log() const;
  bool is_empty() const;
  bool idle() const;
  RequestId next_request(Answered done);
  void refuse_all();

  NodeParts& parts_;
  std::optional<Core> core_;
  Introductions introductions_;
  LogBirth birth_;
  bool forming_ = false;  // the first entry is being written; the core must not be used meanwhile
  bool stopping_ = false;
  std::function<void()> stopped_;

  RequestId last_request_;
  std::unordered_map<RequestId, Answered> waiting_;
  std::optional<Tenure> broken_;  // newest tenure with a refused proposal

  struct Elected {
    RoleState state;
    Index no_op;
  };
  // Set until the term's first entry is applied; then the machine learns that this node leads.
  std::optional<Elected> elected_;
  RoleState told_;  // the state that the machine knows

  bool applying_ = false;       // the core has handed out entries that are not applied yet
  bool taking_ = false;         // a snapshot is being made
  bool renews_ = false;         // make a snapshot, however little was applied
  uint64_t applied_bytes_ = 0;  // since the start of the last snapshot

  std::optional<io::TimerId> timer_;
  TimePoint timer_due_;
  std::map<Member, TimePoint> caught_up_;

  mutable Mutex mutex_;  // a leaf lock: no other lock is taken under it
  NodeStatus status_ GUARDED_BY(mutex_);
};

}  // namespace millrace::raft
