#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/base/clock.h"
#include "broker/raft/core/types.h"

namespace millrace::raft {

// The settings of a core. All members of a quorum need the same election timeout and heartbeat interval.
struct Options {
  Member self;
  std::vector<NodeId> contacts;  // nodes to ask for the leader, besides the members in the log
  uint64_t seed = 1;             // of the election jitter; each node needs its own

  Duration election_timeout_min = std::chrono::milliseconds(500);  // silence of the leader before an election
  Duration election_jitter_max = std::chrono::milliseconds(250);   // added to the timeout, uniformly distributed
  Duration heartbeat_interval = std::chrono::milliseconds(125);

  // Messages are small, so that a follower on a slow link hears from its leader within the election timeout.
  size_t message_bytes_max = 64 << 10;   // of the entries in one message; a single entry may exceed it
  size_t message_entries_max = 4096;     // in one message
  size_t in_flight_messages_max = 64;    // sent to one follower but not durable there
  size_t in_flight_bytes_max = 8 << 20;  // the same in bytes; the last message may exceed it
  // Size of the newest entries kept in memory. Entries that are not durable always stay in memory; while they exceed
  // the limit, a follower accepts no more.
  size_t cache_bytes_max = 16 << 20;
  size_t entry_bytes_max = 1 << 20;      // of one proposed payload
  size_t proposal_bytes_max = 32 << 20;  // of unanswered proposals; one more is `overloaded`
  size_t proposals_max = 100'000;        // the number of unanswered proposals
  size_t observers_max = 1000;           // followers of this leader outside the configuration
  size_t snapshot_chunk_bytes = 64 << 10;
  size_t snapshot_chunks_in_flight = 64;  // pieces sent to one follower but not written there
  int64_t trailing_entries = 10'000;      // kept at a compaction for followers that are slightly behind
  size_t apply_bytes_max = 4 << 20;  // of entries given to the driver to apply at once; a single entry may exceed it
  size_t apply_entries_max = 8192;   // the number of such entries
};

}  // namespace millrace::raft
