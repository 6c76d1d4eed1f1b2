#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "broker/base/clock.h"
#include "broker/control/quorum_membership.h"
#include "broker/io/event_loop.h"
#include "broker/raft/node/node.h"

namespace millrace::control {

inline constexpr size_t kVoterChangesMax = 64;  // pending changes; one more fails with `overloaded`
// Before a step that was not possible yet is tried again.
inline constexpr std::chrono::milliseconds kVoterChangePause{50};
// Limit of that pause, which doubles while no caller waits.
inline constexpr std::chrono::milliseconds kVoterPauseMax{1'000};
// A voter that was silent for longer does not count as live.
inline constexpr std::chrono::milliseconds kVoterSilenceMax{1'000};
inline constexpr std::chrono::milliseconds kVoterTimeoutMax{600'000};  // longer timeouts are reduced to this

// All pointers are borrowed and outlive the changes.
struct VoterChangesOptions {
  io::EventLoop* loop = nullptr;  // the quorum's apply loop
  const Clock* clock = nullptr;
  std::function<raft::NodeStatus()> status;
  // See raft::Node::change_members(); answers on the loop.
  std::function<void(raft::ChangeMembers::Kind, const raft::Member&, raft::Node::ChangeDone)> change;
  std::function<metadata::ImagePointer()> image;
};

// Executes changes of the quorum's voters, one at a time, as QuorumMembership specifies. A new voter is added as a
// learner and promoted once it has the whole log; after a timeout the learner is removed. Everything runs on the loop;
// `done` is called there, never from within add() or remove().
class VoterChanges {
 public:
  using Done = std::function<void(Status)>;

  explicit VoterChanges(VoterChangesOptions options);
  ~VoterChanges();  // call stop() first, or destroy it after the loop has stopped

  void add(const QuorumMemberName& voter, Duration timeout, Done done);
  void remove(const QuorumMemberName& voter, Duration timeout, Done done);
  // Completes membership changes that no caller requested. If a voter's broker has registered with another data
  // directory, the old member is removed, and the new one becomes a voter once it has the whole log. The same happens
  // to any other learner that an earlier leader did not promote. Call this whenever this node begins to lead, or when
  // the log or the image changes. It does not restart changes that are running; these have no timeout.
  void complete();
  void stop();  // all waiting calls fail with shutting_down

 private:
  struct Change;
  using Step = void (VoterChanges::*)(const std::shared_ptr<Change>&);
  void begin(const QuorumMemberName& voter, Duration timeout, Done done, Step step);
  void step(const std::shared_ptr<Change>& change);
  void step_later(const std::shared_ptr<Change>& change, std::string why);
  void step_add(const std::shared_ptr<Change>& change);
  void step_remove(const std::shared_ptr<Change>& change);
  void step_replace(const std::shared_ptr<Change>& change);
  void ask(const std::shared_ptr<Change>& change, raft::ChangeMembers::Kind kind, const raft::Member& member,
           bool is_last);
  void asked(const std::shared_ptr<Change>& change, raft::ChangeMembers::Kind kind, raft::Outcome outcome,
             bool is_last);
  void finish(const std::shared_ptr<Change>& change, Status outcome);
  Status check_registered(const raft::Member& member) const;
  Status check_majority_without(const raft::NodeStatus& status, const raft::Member& member,
                                TimePoint since = TimePoint::min()) const;

  const VoterChangesOptions options_;
  std::list<std::shared_ptr<Change>> changes_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// Builds the result of QuorumMembership::describe() from the leader's state.
QuorumDescription describe_quorum(const raft::NodeStatus& status, const metadata::ClusterImage& image,
                                  const Clock& clock);

}  // namespace millrace::control
