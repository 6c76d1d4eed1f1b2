#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/replication/partition_manager.h"
#include "broker/replication/partition_table.h"
#include "broker/storage/compaction/log_cleaner.h"

namespace millrace::replication {

inline constexpr std::string_view kDeletedSuffix = "-delete";
inline constexpr std::string_view kStraySuffix = "-stray";

// A partition whose log must be opened.
struct Opening {
  TopicPartition id;
  Uuid topic_id;
  PartitionConfig config;
  metadata::PartitionImage state;
  // State from the last stop; unset for a new log.
  bool was_left = false;
  bool clean = false;
  Offset recovery_point{0};
  Offset log_start{0};
  Offset cleaned_to{0};
  Offset high_watermark{0};
  LeaderEpoch lost_epoch = kNoLeaderEpoch;  // see PartitionOptions
  std::optional<TimePoint> give_up_at{};    // set by the first attempt that fails; see UnopenedLeader
};

// The log of a deleted topic that can be undeleted. The name of its directory has these fields, because the checkpoint
// files identify logs by the names of their topics.
struct TrashedLog {
  Uuid topic;
  PartitionIndex partition;
  Offset log_start;
  Offset recovery_point;

  std::string directory_name() const;
};

// The contents of the checkpoint files.
struct Checkpoints {
  storage::OffsetCheckpoint recovery_points, log_starts, cleaner_offsets, high_watermarks;
};

// The compaction pass that is in progress.
struct Cleaning {
  std::shared_ptr<Partition> partition;
  std::unique_ptr<storage::LogCleaner> cleaner;
  uint64_t paid_bytes = 0;  // bytes of its work that already count towards the rate
};

// Pace of compaction, from the newest image. The background loop reads it.
struct CleanerPace {
  std::atomic<int64_t> backoff_ms{0};
  std::atomic<int64_t> map_bytes{0};
  std::atomic<double> bytes_per_second{0};
  void set(const metadata::ClusterImage& image, const metadata::BrokerConfigView& broker);
};

// The state of PartitionManager. apply()'s thread and the background loop share it. Members without an annotation or a
// comment are constant after open() or thread-safe.
struct PartitionManager::State {
  explicit State(PartitionManagerOptions given) : options(std::move(given)) {}

  PartitionManagerOptions options;
  PartitionTable table;
  std::atomic<bool> stopping{false};
  // Truncations that need checkpoints, and those that have them.
  std::atomic<uint64_t> truncations{0}, truncations_written{0};
  std::atomic<uint64_t> log_starts_asked{0};  // calls of keep_log_starts() that reached the background loop
  uint64_t log_starts_kept = 0;               // how many of these calls are done; used only on the loop

  // Held while a checkpoint file is written, so that two threads do not write the same one. Only partitions' locks are
  // taken under it.
  Mutex checkpoint_mutex;
  storage::OffsetCheckpoint written_high_watermarks GUARDED_BY(checkpoint_mutex);
  // Checkpoints of the partitions in `missing`, from the last stop; still valid.
  Checkpoints unopened GUARDED_BY(checkpoint_mutex);

  std::atomic<uint64_t> stray_bytes{0};
  TailBudget tail_budget;
  std::atomic<bool> lacks_room{false};  // a log could not be opened for lack of disk space or descriptors: retry soon
  CleanerPace cleaner_pace;
  std::atomic<int32_t> unopened_count{0}, unopened_led{0};  // of `missing`
  std::atomic<bool> has_seen_failure{false};                // of an open log; until then, there is nothing to count
  std::atomic<int32_t> failed_count{0}, failed_led{0};      // open logs that are offline or have corrupt records

  Mutex seeking_mutex;  // a leaf lock: no other lock is taken under it
  using Seeking = std::set<std::pair<Uuid, PartitionIndex>>;
  Seeking seeking GUARDED_BY(seeking_mutex);           // partitions here whose longest log is to lead
  Seeking::value_type told GUARDED_BY(seeking_mutex);  // the last one reported to the controller

  // Used only on apply()'s thread.
  metadata::ImagePointer image;
  std::map<TopicPartition, Opening> missing;  // partitions whose logs could not be opened
  std::map<Uuid, Uuid> tiered_topics;         // topic IDs by tier ID
  bool has_noted_missing = false;             // `unopened` is not empty

  void note_seeking(const Uuid& topic, PartitionIndex index, bool seeks) EXCLUDES(seeking_mutex);
  bool is_here(const metadata::PartitionImage& partition) const;
  std::string path_of(const TopicPartition& id) const;

  // partition_manager_open.cc
  Status set_strays_aside();
  void open_all(std::vector<Opening> openings);
  Result<std::shared_ptr<Partition>> open_one(const Opening& opening);
  // Renames it to *-stray, or deletes it if the replica is known to be deleted.
  Status set_aside(const storage::PartitionDirectory& directory);
  void remove_partition(const std::shared_ptr<Partition>& partition);
  void give_remote_log(Partition& partition, const Uuid& tier);  // from `image`
  void note_missing() EXCLUDES(checkpoint_mutex);                // call after a change of `missing`

  // partition_manager_trash.cc; called on apply()'s thread.
  Status load_trash(storage::OffsetCheckpoint& log_starts, storage::OffsetCheckpoint& recovery_points,
                    std::set<TopicPartition>& vacated);
  bool keep_in_trash(const TopicPartition& id, const TrashedLog& log);  // false unless its topic is in the trash
  Status take_from_trash(Opening& opening);                             // does nothing unless its topic is undeleted
  void purge_trash();
  std::map<std::pair<Uuid, PartitionIndex>, TrashedLog> trashed;
  std::multimap<Uuid, Uuid> predecessors;  // of undeleted topics, the newest first

  // partition_manager_background.cc. These functions also log their failures.
  void write_checkpoints();  // writes all checkpoints; any thread
  Status write_recovery_points() EXCLUDES(checkpoint_mutex);
  Status write_log_starts() EXCLUDES(checkpoint_mutex);
  Status write_cleaner_offsets() EXCLUDES(checkpoint_mutex);
  Status write_high_watermarks() EXCLUDES(checkpoint_mutex);
  void remove_later(std::vector<std::string> paths, int64_t delay_ms);  // any thread
  // On the background loop.
  void schedule_retention();
  void watch_reserve();
  void count_failed();
  void schedule_recovery_checkpoint();
  void schedule_log_start_checkpoint();
  void schedule_high_watermark_checkpoint();
  void enforce_retention();
  void remove_left_over();
  void measure_strays();

  // partition_manager_cleaning.cc; called on the background loop.
  void schedule_cleaning();
  void begin_cleaning();
  void clean_some();
  Status step_cleaning(bool& done);
  void end_cleaning(const Status& outcome);
  std::optional<Cleaning> cleaning;
  std::set<std::pair<Uuid, PartitionIndex>> uncleanable;  // compaction failed; no retry before a restart
};

// Runs `work` for each index below `count` on up to `threads` threads and returns when all are done.
void run_parallel(size_t threads, size_t count, const std::function<void(size_t)>& work);

}  // namespace millrace::replication
