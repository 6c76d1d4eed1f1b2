#pragma once

#include <deque>
#include <map>
#include <optional>

#include "broker/base/clock.h"
#include "broker/raft/core/configuration.h"
#include "broker/raft/core/types.h"

namespace millrace::raft {

// The transfer of a snapshot to a follower.
struct SnapshotTransfer {
  SnapshotMeta meta;
  uint64_t received = 0;  // bytes that the follower has written
  uint64_t sent = 0;
  std::optional<uint64_t> end;  // set once the last piece was sent
  bool read_under_way = false;
  TimePoint moved;           // when `received` last increased
  HeartbeatRound sent_in{};  // the round in which the last piece was sent
};

// A leader's knowledge of one member that receives its log. Invariant: match < next.
struct Progress {
  // probe: sends one message at a time until the last common entry is known. stream: sends as many as the window
  // allows. snapshot: the follower needs entries that are compacted away.
  enum class Mode : uint8_t { probe, stream, snapshot };
  struct InFlight {
    Index last;
    size_t bytes;
  };

  Mode mode = Mode::probe;
  // Identical and durable on the follower; increases with replies, decreases if the follower loses its log.
  Index match;
  Index next;                   // first entry to send
  Index commit;                 // highest commit index sent
  bool observer = false;        // follows outside the configuration
  bool probe_sent = false;      // wait for the reply or the next heartbeat round before another probe
  bool read_under_way = false;  // the driver is reading entries for it
  HeartbeatRound answered;      // newest round that it has answered
  TimePoint heard;              // when it last sent a message
  std::deque<InFlight> in_flight;
  std::optional<SnapshotTransfer> transfer;  // set in mode snapshot
  size_t in_flight_bytes = 0;

  void sent(Index last, size_t bytes) {
    in_flight.push_back({last, bytes});
    in_flight_bytes += bytes;
  }
  void acknowledge(Index upto) {
    if (upto > match) match = upto;
    while (!in_flight.empty() && in_flight.front().last <= match) {
      in_flight_bytes -= in_flight.front().bytes;
      in_flight.pop_front();
    }
  }
  void probe_from(Index first) {
    mode = Mode::probe;
    transfer.reset();
    next = first;
    probe_sent = false;
    in_flight.clear();
    in_flight_bytes = 0;
  }
};

using ProgressMap = std::map<Member, Progress>;

}  // namespace millrace::raft
