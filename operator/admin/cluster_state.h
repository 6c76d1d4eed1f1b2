#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/host_port.h"
#include "broker/base/strong_id.h"

// The state of a cluster as operators receive it. Times are wall-clock times of the controller; kNoTimestamp means
// none.
namespace millrace::admin {

struct Address {
  std::string host;
  uint16_t port = 0;
  std::string to_string() const { return host_port(host, port); }
  friend bool operator==(const Address&, const Address&) = default;
};
struct PartitionName {
  std::string topic;
  int32_t partition = 0;
  std::string to_string() const { return topic + "-" + std::to_string(partition); }
  friend bool operator==(const PartitionName&, const PartitionName&) = default;
};

// ---- permits
struct StopPermit {
  std::string holder;
  Timestamp granted_ms = kNoTimestamp;
  Timestamp expires_ms = kNoTimestamp;
};
struct StopQuestion {
  BrokerId node = kNoBroker;
  std::string holder;
  std::chrono::milliseconds ttl{0};
  // Accept that partitions with one replica, or a quorum with one voter, are down while the broker is. Waiting would
  // not avoid that.
  bool accept_single_replicas = false;
};
struct StopRefusal {
  enum class Rule : uint8_t { unknown, other_permit, min_insync, no_other_leader, quorum_majority };
  Rule rule = Rule::unknown;
  std::optional<PartitionName> partition;
  Timestamp since_ms = kNoTimestamp;
  std::string words;  // one sentence
};
struct StopAnswer {
  bool granted = false;
  Timestamp expires_ms = kNoTimestamp;
  std::vector<StopRefusal> refusals;  // the first ones out of `refusals_total`
  int32_t refusals_total = 0;
};
struct Drained {
  int32_t moved = 0;
  int32_t left = 0;  // partitions that no other broker can lead now
  std::vector<PartitionName> first_left;
  bool more = false;  // a limit was reached; call again
};

// ---- replicas
struct Decommission {
  Timestamp since_ms = kNoTimestamp;
  int32_t moves_max = 0;
  int32_t left = 0;  // partitions with a replica on the broker
  int32_t moving = 0;
  int32_t stuck = 0;  // partitions that no other broker can take
  std::optional<PartitionName> first_stuck;
  std::optional<std::chrono::milliseconds> remaining;  // estimate from the pace so far
};
struct Move {
  PartitionName partition;
  std::vector<BrokerId> before;  // the first replica is the preferred leader
  std::vector<BrokerId> after;
};
struct Moves {
  std::vector<Move> moves;  // planned or started moves; the first ones out of `total`
  int32_t total = 0;
  int32_t moving = 0;  // partitions that were already moving
  int32_t left = 0;    // moves that follow after these
  int32_t stuck = 0;   // decommission: partitions that no other broker can take
  std::optional<std::chrono::milliseconds>
      remaining{};  // time for the moves in progress and the moves to follow, estimated from the pace so far
  bool is_done() const { return total == 0 && moving == 0 && left == 0; }
};

// ---- the cluster
struct ListenerState {
  std::string name;
  Address at;
};
struct BrokerState {
  BrokerId id = kNoBroker;
  int64_t epoch = -1;  // registration epoch; it grows with each restart
  bool fenced = true;  // fenced brokers count as down
  bool shutting_down = false;
  Timestamp state_since_ms = kNoTimestamp;             // when `fenced` or `shutting_down` last changed
  std::optional<std::chrono::milliseconds> heard_ago;  // time since the last heartbeat; none: unknown
  std::string rack;
  std::string directory_id;
  std::vector<ListenerState> listeners;
  Address rpc;
  int32_t leaders = 0;
  int32_t replicas = 0;
  int32_t in_sync = 0;           // replicas on the broker that are in sync
  int32_t cpu_permille = -1;     // CPU usage over the last minute, relative to the broker's limit; -1: unknown
  uint64_t disk_used_bytes = 0;  // on the volume with the logs; unknown if used and free are both 0
  uint64_t disk_free_bytes = 0;
  int32_t unreadable_replicas = 0;  // whose log cannot be opened, has failed, or has corrupt records
  int32_t unreadable_leaders = 0;   // those of them that the broker leads
  uint64_t log_bytes = 0;           // size of the broker's partitions; 0 unless the broker itself was asked
  std::optional<StopPermit> permit;
  std::optional<Decommission> decommission;

  int32_t out_of_sync() const { return replicas - in_sync; }
  bool is_permitted_to(std::string_view holder) const { return permit && permit->holder == holder; }
  const Address* find_listener(std::string_view name) const {
    for (const ListenerState& listener : listeners) {
      if (listener.name == name) return &listener.at;
    }
    return nullptr;
  }
};
struct VoterState {
  BrokerId id = kNoBroker;
  bool live = false;  // recently heard from, and caught up
};
struct ClusterState {
  std::string cluster_id;
  BrokerId controller = kNoBroker;
  std::string no_controller;  // why the state is a broker's last view; "" if it comes from the controller
  int64_t metadata_offset = -1;
  Timestamp now_ms = kNoTimestamp;
  int32_t topics = 0;
  int32_t partitions = 0;
  int32_t leaderless = 0;
  int32_t under_min_isr = 0;         // partitions with a leader that reject writes with acks=all
  int32_t replicas_being_added = 0;  // by reassignments, and not yet in sync
  std::vector<BrokerState> brokers;
  std::vector<VoterState> voters;  // empty without a controller

  const BrokerState* find(BrokerId id) const {
    for (const BrokerState& broker : brokers) {
      if (broker.id == id) return &broker;
    }
    return nullptr;
  }
};

// ---- the state that one broker reports about itself
struct QuorumVoter {
  BrokerId id = kNoBroker;
  std::string directory_id;
  std::optional<Address> rpc;  // none: unknown to the broker
};
struct QuorumSelf {
  enum class Role : uint8_t { follower, candidate, leader };
  Role role = Role::follower;
  BrokerId leader = kNoBroker;  // kNoBroker: the broker knows no leader
  int64_t term = 0;
  int64_t committed = 0;  // committed entries of the metadata log
  int64_t last = 0;
  int64_t last_term = 0;      // term of the last entry
  bool is_log_aside = false;  // the broker waits for another log, and cannot elect a controller with this one
  std::vector<QuorumVoter> voters;
};
struct BrokerSelf {
  BrokerId id = kNoBroker;
  std::string cluster_id;
  std::string version;                         // version of Millrace
  std::string waits_for;                       // why the broker does not serve clients; "" if it does
  bool fenced = true;                          // as the controller last reported it
  bool isolated = true;                        // no controller has answered the broker for the length of a session
  Timestamp isolated_since_ms = kNoTimestamp;  // by the broker's own clock
  QuorumSelf quorum;
  uint64_t log_bytes = 0;
  Timestamp now_ms = kNoTimestamp;
  std::string keys_digest{};  // see admin.proto
};

}  // namespace millrace::admin
