#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::control {

// Timeout of a change of the quorum.
inline constexpr std::chrono::milliseconds kMembershipTimeout{30'000};

// A broker and its data directory. A broker that returns with an empty disk is another member.
struct QuorumMemberName {
  BrokerId id;
  Uuid directory_id;
  friend bool operator==(const QuorumMemberName&, const QuorumMemberName&) = default;
};

// A member that receives the metadata log, as the leader sees it.
struct QuorumReplica {
  enum class Kind : uint8_t { voter, learner, observer };  // a learner is about to become a voter
  QuorumMemberName name;
  Kind kind = Kind::observer;
  metadata::RpcEndpoint rpc;              // address for other brokers; host "": unknown
  Offset log_end{-1};                     // first offset that it does not have on disk; -1: unknown
  Timestamp heard_ms = kNoTimestamp;      // wall time of its last message
  Timestamp caught_up_ms = kNoTimestamp;  // wall time when it last had the whole log; none: never under this leader
  friend bool operator==(const QuorumReplica&, const QuorumReplica&) = default;
};

struct QuorumDescription {
  BrokerId leader = kNoBroker;
  int64_t epoch = 0;  // the leader's term
  Offset high_watermark{-1};
  std::vector<QuorumReplica> replicas;  // voters first, then learners, then observers, each sorted by name
  friend bool operator==(const QuorumDescription&, const QuorumDescription&) = default;
};

// Lists and changes the voters of the metadata log. Only the leader's broker does so; all others fail with
// not_controller, without any effect. Every call returns at once and calls `done` exactly once, on any thread.
// Thread-safe. Implemented by MetadataQuorum.
//
// Changes run one at a time; further ones wait for their turn within their timeout. Other errors:
// - timed_out: the message tells what the change waited for. Nothing is left of the change, unless the message says
//   that it may still happen.
// - outcome_unknown: leadership was lost meanwhile. describe() on the new leader shows the result; a learner that is
//   left becomes a voter.
// - shutting_down
//
// The leader also replaces a voter without a request if its broker has registered with another data directory.
class QuorumMembership {
 public:
  template <class Reply>
  using Done = std::function<void(Result<Reply>)>;

  virtual ~QuorumMembership() = default;

  // Makes a broker that follows the log a voter. It becomes a learner first, and a voter as soon as it has the whole
  // log; then the call succeeds. Errors: invalid_argument (not a valid name); duplicate_voter (this member, or the same
  // broker with another directory, is a voter); broker_not_registered (no broker is registered with that directory, so
  // its address is unknown); overloaded (the quorum has its maximum number of members).
  virtual void add_voter(const QuorumMemberName& voter, Duration timeout, Done<Unit> done) = 0;

  // Removes a voter; its broker continues to follow the log. Also removes the learner that an add_voter() left when its
  // leader changed. A leader may remove itself; another voter takes over. Errors: voter_not_found (no such voter or
  // learner); invalid_argument (it is the only voter); policy_violation (the live voters among the others would be less
  // than a majority, and the quorum would stop).
  virtual void remove_voter(const QuorumMemberName& voter, Duration timeout, Done<Unit> done) = 0;

  // The leader's current knowledge, at most half a heartbeat of the quorum old. Never waits for other brokers.
  virtual Result<QuorumDescription> describe() const = 0;
};

}  // namespace millrace::control
