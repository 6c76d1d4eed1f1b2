#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/control/controller_calls.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/state/cluster_report.h"

namespace millrace::rpc {

// A broker's own view of the metadata quorum.
struct QuorumSelf {
  enum class Role : uint8_t { follower, candidate, leader };
  Role role = Role::follower;
  BrokerId leader = kNoBroker;  // kNoBroker if unknown
  int64_t term = 0;
  int64_t committed = 0;  // number of committed entries in the metadata log
  // Those of raft::NodeStatus::newest_log(), and whether it is set aside.
  int64_t last = 0;
  int64_t last_term = 0;  // term of the last entry
  bool is_log_aside = false;
  std::vector<metadata::VoterImage> voters;  // host "": the address is unknown here
};

// A broker's state from its own knowledge, without calls to other brokers.
struct BrokerSelf {
  BrokerId id;
  std::string cluster_id;
  std::string version;                         // version of Millrace
  std::string waits_for;                       // why the broker does not serve clients; "": it does
  bool fenced = true;                          // last state reported by the controller
  bool isolated = true;                        // no controller has answered for a session
  Timestamp isolated_since_ms = kNoTimestamp;  // by the broker's own clock
  QuorumSelf quorum;
  uint64_t log_bytes = 0;  // size of its partitions' logs
  Timestamp now_ms = kNoTimestamp;
  std::string keys_digest{};  // see admin.proto
};

// The functions of a broker that the admin service needs. Called on any thread; must not block.
class AdminBackend {
 public:
  virtual ~AdminBackend() = default;
  // May be called as soon as the server is open, at any stage of the broker's start.
  virtual BrokerSelf self() const = 0;
  // The cluster as this broker last saw it, without data that only a controller has.
  virtual metadata::ClusterReport last_seen() const = 0;
  // Sends a call to the controller. Calls `done` once, on any thread, within `timeout`; destroys it instead if no
  // answer can come any more. timed_out: no controller has answered.
  virtual void ask(control::ControllerCall call, Duration timeout, control::ControllerDone done) = 0;
};

}  // namespace millrace::rpc
