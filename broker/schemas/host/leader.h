#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/metadata/image/cluster_image.h"
#include "broker/schemas/api/call.h"
#include "broker/schemas/host/fair_turns.h"
#include "broker/schemas/host/local_copy.h"

namespace millrace::replication {
class Partition;
}

namespace millrace::schemas {

// What a broker does while it leads `_schemas`: it is the only writer, and it gives the log to the other brokers. It
// keeps no state of a leadership, and checks the partition at each call. Used on the loop.
class Leader {
 public:
  Leader(const Context& context, LocalCopy& copy)
      : context_(context), copy_(copy), turn_(*context.loop, *context.services->clock) {}

  Task<Result<Chunk>> read(const Position& from) const;
  // Succeeds if no other broker had become the leader before this call.
  Task<Status> confirm(bool only_if_writable);
  Task<Outcome> change(Forwarded forwarded);
  Task<Done> complete_log();  // keeps writing Store::missing_records(), and does not end

  // Call it after each image, on any thread. The broker then cannot lose and regain the leadership between the check of
  // the log's end and an append.
  void wait_for_append() { MutexLock lock(appending_); }

  bool has_failed_lately() const { return context_.now() < doubted_until_.load(); }  // to commit; on any thread

  Counter changes;

 private:
  struct Led {
    std::shared_ptr<replication::Partition> partition;
    std::string log;  // see Position
    bool is_read_only = false;
  };

  struct Turn {
    Progress progress;
    uint64_t restarts = 0;  // of the copy to which the progress refers
    Duration work{};
    bool is_paused = false;
  };

  Result<Led> find() const;
  Result<Chunk> read_chunk(const Position& from) const;
  bool is_current(const Led& led) const;
  Completion<Done> wait_until(const Led& led, std::function<bool()> is_ready, TimePoint deadline) const;
  // Appends at `at`, or anywhere for kNoOffset, and waits for the commit. Only after outcome_unknown may the records
  // still take effect.
  Task<Status> commit(Led led, std::vector<NewRecord> records, Offset at);
  Task<Outcome> change_in_turn(const Forwarded& forwarded, TimePoint deadline, Turn& turn);

  const Context& context_;
  LocalCopy& copy_;
  FairTurns turn_;  // for one append at a time
  Mutex appending_;
  uint64_t appends_ = 0, committed_append_ = 0;
  TimePoint next_marker_at_{};
  std::atomic<TimePoint> doubted_until_{};
};

}  // namespace millrace::schemas
