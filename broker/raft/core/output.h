#pragma once

#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/raft/core/message.h"

// The work that a core gives to its driver. The driver may do it in any order, except writes (hard states, log writes,
// compactions and installations), which must happen in the order in which they were issued.
namespace millrace::raft {

enum class Role : uint8_t { follower, pre_candidate, candidate, leader };

// The role of a core. The core outputs it whenever a part of it changes.
struct RoleState {
  Role role = Role::follower;
  Term term;
  std::optional<Member> leader;
  friend bool operator==(const RoleState&, const RoleState&) = default;
};

struct HardStateWrite {
  WriteSequence sequence;
  HardState state;
};

// Truncate the log after `keeps`, then append the entries. A crash may leave a part of this, but only in order.
struct LogWrite {
  WriteSequence sequence;
  Index keeps;
  std::vector<Entry> entries;
};

// Read entries from `first` to at most `last`, up to the byte limit but at least one, and answer with EntriesRead. The
// entries are durable, and still in the log unless a compaction was issued since.
struct LogRead {
  Member reader;
  Term term;  // repeat it in the answer
  Index first;
  Index last;
  size_t bytes_max;
};

// Entries first…last are committed. Apply them in order, then report Applied. If `entries` is empty, they are not in
// memory, and the driver reads them from its log. The core issues the next Apply only after that.
struct Apply {
  Index first;
  Index last;
  std::vector<Entry> entries;
};

enum class Outcome : uint8_t {
  done,        // for a proposal: its last entry is applied
  unknown,     // leadership was lost meanwhile: the request may have taken effect, or may still do so
  not_leader,  // nothing happened, as for all following values
  overloaded,
  too_large,
  busy,  // another change or a transfer is running, or the term has just begun: try again
  timed_out,
  already_member,  // the node is in the configuration, with this or another directory
  unknown_member,  // not in the configuration, or in a role that the request does not allow
  not_caught_up,   // the learner lacks too much of the log
  last_voter,
};
struct Answer {
  RequestId request;
  Outcome outcome;
  Index index;  // done: the last entry
};

// The log may begin after `base`: a snapshot has the entries up to it. Counts as a write.
struct LogCompaction {
  Position base;
};

// Read a piece of this node's snapshot from `offset` on and answer with SnapshotChunkRead.
struct SnapshotRead {
  Member reader;
  Term term;  // repeat it in the answer, like the next two fields
  Position snapshot;
  uint64_t offset;
  size_t bytes_max;
};

// Append to the temporary file of an incoming snapshot; offset 0 starts a new file. Need not be durable. Answer with
// SnapshotChunkWritten.
struct SnapshotWrite {
  Position snapshot;
  uint64_t offset;
  Bytes data;
};

// The temporary file is complete. Verify it, make it durable and replace this node's snapshot. Then start the log after
// it: keep the entries that follow, or discard all. Then load the machine from it and answer with SnapshotInstalled.
// Counts as a write, but do not change the machine before the file is durable.
struct SnapshotInstall {
  SnapshotMeta meta;
  bool keep_log;
};

struct Output {
  std::optional<RoleState> state;
  std::optional<HardStateWrite> hard_state;
  std::vector<LogWrite> writes;
  std::vector<Message> messages;
  std::vector<LogRead> reads;
  std::optional<Apply> apply;
  std::vector<Answer> answers;
  std::optional<LogCompaction> compaction;
  std::vector<SnapshotRead> snapshot_reads;
  std::optional<SnapshotWrite> snapshot_write;
  std::optional<SnapshotInstall> install;
  TimePoint next_tick;
};

}  // namespace millrace::raft
