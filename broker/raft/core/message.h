#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "broker/raft/core/configuration.h"
#include "broker/raft/core/types.h"

// The messages between members, as values. They may be lost, repeated or late, and no delivery is reported. The
// transport keeps their order between two members as far as it can, which saves probes.
namespace millrace::raft {

// Requests a vote in `election`. With `pre` it only asks whether the receiver would vote, which commits neither side.
struct VoteRequest {
  Term election;
  Position last;  // newest durable entry of the candidate
  bool pre = false;
  // The leader requested this election, or is gone: voters accept it although they have just heard from the leader.
  bool transfer = false;
};
struct VoteReply {
  Term election;
  bool pre = false;
  bool granted = false;
};

// Entries that follow `previous`. Without entries it is a heartbeat or a probe.
struct AppendRequest {
  Position previous;
  std::vector<Entry> entries;
  Index commit;
  HeartbeatRound round;
};
struct AppendReply {
  bool success = false;
  HeartbeatRound round;  // of the request
  // Success: the receiver's log equals the leader's up to `verified` and is durable up to `durable`.
  Index verified;
  Index durable;
  // Reject: `rejected` is the `previous` that did not match. `conflict` is the receiver's entry at that index or, if
  // its log is shorter, its last entry. `conflict_first` is its first entry with that term.
  Index rejected;
  Position conflict;
  Index conflict_first;
};

// From a leader that transfers leadership to a voter with the whole log: start an election at once.
struct TimeoutNow {};

// Asks for the log; sent by a node that hears from no leader. Independent of terms, and allowed to a node whose
// directory is unknown. A leader starts to send; any other node answers who leads.
struct FollowRequest {};
struct FollowReply {
  std::optional<Member> leader;
};

// A piece of the leader's snapshot, below the transport's message limit. With `last` and without data, it asks whether
// the snapshot is installed.
struct SnapshotChunk {
  SnapshotMeta meta;
  uint64_t offset = 0;
  Bytes data;
  uint32_t crc = 0;  // CRC-32C of `data`
  bool last = false;
};
struct SnapshotReply {
  Position snapshot;
  uint64_t received = 0;   // the next expected offset; 0: start over
  bool installed = false;  // everything up to `durable` is on the follower's disk
  Index durable;
};

using MessageBody = std::variant<VoteRequest, VoteReply, AppendRequest, AppendReply, TimeoutNow, FollowRequest,
                                 FollowReply, SnapshotChunk, SnapshotReply>;

struct Message {
  Member from;
  Member to;
  Term term;  // of the sender
  MessageBody body;
  Uuid birth{};  // birth of the sender's log, used by drivers (raft/node/log_birth.h); zero: unknown
};

}  // namespace millrace::raft
