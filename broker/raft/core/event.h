#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "broker/base/clock.h"
#include "broker/raft/core/message.h"

// The events that a driver passes to a core. Completions may arrive late: the core ignores those that no longer matter.
namespace millrace::raft {

struct Received {
  Message message;
};
// Time has passed. Due at Output::next_tick; allowed at any time.
struct Tick {};
// The process of a node seems to have ended. If that node leads, and a quorum of voters gets this event, they elect
// another leader without waiting for the election timeout. A wrong report costs at most an election.
struct NodeGone {
  NodeId node;
};

// Appends entries to the log as one batch. Answered once the last one is applied.
struct Propose {
  RequestId request;
  std::vector<Bytes> payloads;
};
// All LogWrites up to this sequence are durable.
struct LogDurable {
  WriteSequence sequence;
};
// The HardStateWrite with this sequence is durable, and so are all earlier ones.
struct HardStateDurable {
  WriteSequence sequence;
};
// The driver has applied all entries up to `index`, the end of an Output::apply.
struct Applied {
  Index index;
};
// The answer to a LogRead: the entries from its `first` on. Empty if they are compacted away.
struct EntriesRead {
  Member reader;
  Term term;
  Index first;
  std::vector<Entry> entries;
};

// Transfers leadership to the given voter or, without one, to the voter with the longest log. `done`: this node told
// the other to start an election and stepped down. `timed_out`: this node still leads.
struct TransferLeadership {
  RequestId request;
  std::optional<NodeId> target;
};
// Changes the configuration; only one change runs at a time. A new voter is added as a learner and promoted once it has
// caught up. Remove a dead voter before adding another one. Answered like a proposal.
struct ChangeMembers {
  // replace: the node has a new data directory. One entry removes its old member and adds `member` as a learner. There
  // is one voter less, and a later leader still knows that the node is to become a voter again.
  enum class Kind : uint8_t { add_learner, promote, remove, replace };
  RequestId request;
  Kind kind = Kind::add_learner;
  Member member;
};

// A snapshot of the applied state is durable. `meta` comes from Core::describe().
struct SnapshotTaken {
  SnapshotMeta meta;
};
// The answer to a SnapshotRead.
struct SnapshotChunkRead {
  Member reader;
  Term term;
  Position snapshot;
  uint64_t offset = 0;
  Bytes data;
  bool last = false;
  bool gone = false;  // a newer snapshot has replaced it, or there is none
};
// The piece that ends at `offset` is in the temporary file.
struct SnapshotChunkWritten {
  Position snapshot;
  uint64_t offset = 0;
};
// The answer to a SnapshotInstall: the snapshot is durable, and the machine has its state.
struct SnapshotInstalled {
  Position snapshot;
};

struct Event {
  TimePoint now;  // monotonic
  std::variant<Tick, Received, NodeGone, Propose, LogDurable, HardStateDurable, Applied, EntriesRead,
               TransferLeadership, ChangeMembers, SnapshotTaken, SnapshotChunkRead, SnapshotChunkWritten,
               SnapshotInstalled>
      what;
};

}  // namespace millrace::raft
