#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/image/cluster_image.h"

// The reply to DescribeBroker, the only call of the admin API that a broker answers without the controller. The types
// of the other calls are in broker/metadata/commands/admin_types.h.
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

}  // namespace millrace::rpc
