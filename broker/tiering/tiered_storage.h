#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "broker/replication/manager/partition_scan.h"
#include "broker/replication/tiered_log.h"
#include "broker/tiering/compaction.h"
#include "broker/tiering/damage.h"
#include "broker/tiering/remote_reader.h"
#include "broker/tiering/uploader.h"

namespace millrace::tiering {

// The tiered storage of one broker. It checks the tiered partitions at intervals, evicts their uploaded segments, and
// schedules the steps of those that this broker leads. Destroy it after its loops have stopped.
class TieredStorage {
 public:
  explicit TieredStorage(Context context);

  void start();
  RemoteReader& reader() { return reader_; }
  const Context& context() const { return context_; }
  // These two are for the loop of uploads.
  StoreIdentity& identity() { return identity_; }
  const Collector& collector() const { return collector_; }
  // Completes the sentence "broker 1 …", or is "" if all is well. Any thread.
  std::string problem() const EXCLUDES(mutex_);

 private:
  // A tiered partition that this broker leads.
  struct Led {
    std::shared_ptr<replication::Partition> partition;
    uint64_t seen_in = 0;                    // the number of the last check that has seen it
    bool is_busy = false;                    // a step is queued or running
    int failures = 0;                        // in a row
    int damaged_steps = 0;                   // how many of them have found damage in the bucket
    std::optional<Offset> suspect_offset{};  // a read has found damage there, which may be in the manifest
    bool needs_rebuild = false;              // for one attempt
    bool is_dirty = false;                   // compaction may be due
    bool checks_retention = false;
    bool waits_for_stable = false;  // due segments cannot be uploaded yet
    std::string loss{};             // what the bucket lacks
    std::string problem{};
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset damaged_to{0};         // the damage mark that the remote log should have in that epoch
    bool has_new_damage = false;  // since the last sweep began
    int move_checks = 0;          // since a move has begun to wait for one
    TimePoint move_check_at{};    // max() while a check is queued or running
    TimePoint retry_at{};
    TimePoint compact_at{};
    Step last_step = Step::none;
    TimePoint sweep_at{};
    TimePoint caught_up_at{};  // when nothing was due, or when an upload has last succeeded
  };

  Task<Done> check_partitions();
  double share_to_evict() const;
  Task<Done> maintain(replication::Partition& partition, const replication::TierState& state, double share);
  void plan(const std::shared_ptr<replication::Partition>& partition, const replication::TierState& state);
  void plan_compaction();
  void end_compaction_step(Led& led, Step step, const Status& outcome);
  Step step_for(const Led& led, const replication::TierState& state) const;
  void note_backlog(uint64_t due_bytes);
  void report() EXCLUDES(mutex_);
  Task<Done> work(std::deque<Led*>& queue);
  Task<bool> take_step(Led& led);  // returns whether another may follow at once
  Task<Status> check_suspect_offset(Led& led, const replication::TierState& state);
  void note_damage(Led& led, const Damage& damage);
  void note_failure(Led& led, Step step, const Error& why);
  void plan_move_check(Led& led, const replication::TierState& state);
  Task<Done> check_moves();
  Task<Done> check_move(RemoteLogId id);
  Task<Done> sweep_partitions();
  void note_sweep(Led& led, const replication::TierState& swept, const Result<Damage>& outcome);

  const Context context_;
  const Duration interval_, sweep_interval_;
  RemoteReader reader_;

  mutable Mutex mutex_;  // a leaf lock
  std::string problem_ GUARDED_BY(mutex_);

  // Used on the loop of uploads.
  Bucket bucket_;
  Manifests manifests_;
  Collector collector_;
  StoreIdentity identity_;
  Uploader uploader_;
  std::map<RemoteLogId, Led> led_;
  std::deque<Led*> due_, offline_;          // The second has workers of its own, because clients wait for it.
  std::deque<RemoteLogId> moved_;           // Their moves wait for a check.
  std::shared_ptr<Compaction> compaction_;  // one at a time, because of the size of its map
  TimePoint retention_at_;
  uint64_t checks_ = 0;
  uint64_t evictable_bytes_ = 0;  // at the last check
  TimePoint backlog_at_;
  uint64_t backlog_bytes_ = 0;  // that were due then
  bool is_falling_behind_ = false;
  replication::PartitionScan scan_;
  io::TaskSet workers_, offline_workers_, move_checkers_, sweeper_;
};

}  // namespace millrace::tiering
