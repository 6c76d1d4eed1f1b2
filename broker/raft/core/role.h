#pragma once

#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <variant>

#include "broker/raft/core/progress.h"

// The state that a core keeps for each role and drops when the role ends.
namespace millrace::raft {

struct Follower {
  std::optional<Member> leader;
  // The log is known to equal that of this term's leader up to here.
  Index verified;
};

struct PreCandidate {
  std::map<Member, bool> votes;
  bool transfer = false;
};

struct Candidate {
  std::map<Member, bool> votes;
  bool transfer = false;
};

struct Transfer {
  RequestId request;
  Member target;
  TimePoint deadline;
  bool told = false;
};

// How recently this leader was confirmed, and how long another one may have been.
struct Authority {
  TimePoint confirmed;     // start of the newest request that a quorum has answered
  TimePoint others_until;  // no request sent later can have confirmed another leader
};

struct Leader {
  ProgressMap followers;
  Index no_op;      // first entry of the term; no entry of the log counts as committed before it
  Index last_mark;  // end of the log at some time within the last election timeout
  HeartbeatRound round;
  HeartbeatRound confirmed;                                  // newest round that a quorum has answered
  std::deque<std::pair<HeartbeatRound, TimePoint>> started;  // rounds without a quorum of answers
  std::optional<TimePoint> quorum_at;  // start of the newest confirmed round, at which this node certainly led
  TimePoint others_until;              // see Authority
  std::optional<Transfer> transfer;
  TimePoint heartbeat_due;
  TimePoint quorum_check_due;
};

using RoleData = std::variant<Follower, PreCandidate, Candidate, Leader>;

}  // namespace millrace::raft
