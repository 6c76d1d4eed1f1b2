#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/backoff.h"
#include "broker/base/mutex.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/manager/partition_table.h"
#include "broker/storage/compaction/log_cleaner.h"
#include "broker/storage/journal/journal_replay.h"

namespace millrace::replication {

inline constexpr std::string_view kDeletedSuffix = "-delete";
inline constexpr std::string_view kStraySuffix = "-stray";
inline constexpr int64_t kLeftOverDelayMs =
    60'000;  // the default of file.delete.delay.ms, if the topic's value is unknown

// A partition whose log must be opened.
struct Opening {
  TopicPartition id;
  Uuid topic_id;
  PartitionConfig config;
  metadata::PartitionImage state;
  // State from the last stop; unset for a new log.
  bool was_left = false;
  bool clean = false;
  bool is_trusted = false;  // the controller counts on its unflushed records
  bool was_trashed = false;
  Offset recovery_point{0};
  Offset log_start{0};
  Offset cleaned_to{0};
  Offset high_watermark{0};
  LeaderEpoch lost_epoch = kNoLeaderEpoch;      // see PartitionOptions
  std::optional<TimePoint> give_up_at{};        // set by the first attempt that fails; see UnopenedLeader
  bool was_slow = false;                        // of the last attempt
  std::optional<TimePoint> unreadable_since{};  // Each attempt since then has failed with an I/O error.
  bool withdraws = false;                       // Only its eligibility keeps the log from being repaired.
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

// A log that must leave its directory's name.
struct Removal {
  std::optional<Uuid> topic{};  // whose partition was removed, if known
  bool was_open = false;        // otherwise, the directory may belong to another topic
  Offset log_start{0};
  Offset recovery_point{0};
  int64_t delay_ms = kLeftOverDelayMs;  // until its files are deleted
  Status outcome = ok();                // of the last attempt
};

// The contents of the checkpoint files.
struct Checkpoints {
  storage::OffsetCheckpoint recovery_points, log_starts, cleaner_offsets, high_watermarks;

  void set(const Opening& opening);
  void set(const TopicPartition& id, const Removal& log);
  void erase(const TopicPartition& id);
  auto all() { return std::array{&recovery_points, &log_starts, &cleaner_offsets, &high_watermarks}; }
};

// The compaction pass that is in progress.
struct Cleaning {
  std::shared_ptr<Partition> partition;
  std::unique_ptr<storage::LogCleaner> cleaner;
  uint64_t paid_bytes = 0;  // bytes of its work that already count towards the rate
};

// Pace of compaction, from the newest image. The disk threads read it.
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
  bool has_started = false;  // open() has made its attempt for each log
  std::atomic<bool> has_lost_records{false};
  // Truncations that need checkpoints, and those that have them.
  std::atomic<uint64_t> truncations{0}, truncations_written{0};
  Mutex truncation_mutex;                     // lets one thread write them for all; precedes checkpoint_mutex
  std::atomic<uint64_t> log_starts_asked{0};  // calls of keep_log_starts() that reached the background loop
  uint64_t log_starts_kept = 0;               // how many of these calls are done; used only on the loop
  std::atomic<bool> is_removing{false};       // some partitions have left `table`, but still serve requests

  // Held while a checkpoint file is written, so that two threads do not write the same one. Only partitions' locks are
  // taken under it.
  Mutex checkpoint_mutex;
  std::optional<storage::OffsetCheckpoint> written_high_watermarks GUARDED_BY(checkpoint_mutex);
  // Checkpoints of the partitions in `missing`, and of logs on their way to or from the trash.
  Checkpoints unopened GUARDED_BY(checkpoint_mutex);

  std::atomic<uint64_t> stray_bytes{0};
  TailBudget tail_budget;
  std::atomic<bool> must_retry{false};  // a log could not be opened or removed, for a reason that may be transient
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
  TimePoint rests_until{};                    // before it, no slow log in `missing` is tried again
  std::map<Uuid, Uuid> tiered_topics;         // topic IDs by tier ID
  bool has_noted_missing = false;             // `unopened` is not empty
  // The checkpoint files may have the offsets of another log under these names. After a crash, these would hide
  // records, so no log of such a name opens before the files are rewritten.
  std::set<TopicPartition> outdated;
  std::map<TopicPartition, Removal> unremoved;  // logs whose directories could not be renamed yet

  void note_seeking(const Uuid& topic, PartitionIndex index, bool seeks) EXCLUDES(seeking_mutex);
  bool is_here(const metadata::PartitionImage& partition) const;
  std::string path_of(const TopicPartition& id) const;
  void after_removals(std::function<void()> task);  // on the background loop

  // partition_manager_open.cc
  Status drop_absent_logs(Checkpoints& checkpoints);
  Status renew_checkpoints(const std::vector<Opening>& openings) EXCLUDES(checkpoint_mutex);
  void add_retries(std::vector<Opening>& openings);  // takes them from `missing`, if it is time
  void rest_after(Duration failed_attempts);
  void open_all(std::vector<Opening> openings);
  std::vector<Opening> open_or_vacate(std::vector<Opening> openings);
  bool clear_unreadable(Opening& opening, const Error& error);
  Status vacate(Opening& opening);                     // removes the log of another topic
  void start_over(Opening& opening);                   // forgets the offsets of an earlier log
  void postpone(Opening opening, const Error& error);  // adds it to `missing`
  Status note_loss(const TopicPartition& id);
  Result<std::shared_ptr<Partition>> open_one(const Opening& opening);
  void give_remote_log(Partition& partition, const Uuid& tier);  // from `image`
  void note_missing() EXCLUDES(checkpoint_mutex);                // call after a change of `missing`

  // partition_manager_removal.cc; called on apply()'s thread.
  Status remove_unassigned_logs(Checkpoints& checkpoints);
  void remove_partitions(const std::vector<std::shared_ptr<Partition>>& partitions);
  // Moves the log to the trash, deletes it or renames it to *-stray. After a failure, it waits in `unremoved`.
  Status remove_log(const TopicPartition& id, Removal log) EXCLUDES(checkpoint_mutex);
  Status rename_removed(const TopicPartition& id, const Removal& log);
  Status check_removed(const TopicPartition& id) const;  // fails while a log of this name waits in `unremoved`

  // partition_manager_trash.cc; called on apply()'s thread.
  Status load_trash();
  Status move_to_trash(const TopicPartition& id, const TrashedLog& log);
  // Moves the logs of undeleted topics back and renews the checkpoints. Returns for each log whether it may be opened.
  std::vector<Status> prepare(std::vector<Opening>& openings);
  Result<std::optional<TrashedLog>> claim_from_trash(Opening& opening);
  void purge_trash();
  std::map<std::pair<Uuid, PartitionIndex>, TrashedLog> trashed;
  std::multimap<Uuid, Uuid> predecessors;  // of undeleted topics, the newest first

  // partition_manager_background.cc. These functions also log their failures.
  Status write_checkpoints();  // writes all checkpoints; on apply()'s thread
  Status write_recovery_points() EXCLUDES(checkpoint_mutex);
  Status write_log_starts() EXCLUDES(checkpoint_mutex);
  Status write_cleaner_offsets() EXCLUDES(checkpoint_mutex);
  Status write_high_watermarks() EXCLUDES(checkpoint_mutex);
  Status update_high_watermarks() EXCLUDES(checkpoint_mutex);  // reads only the partitions that have changed
  Status store_high_watermarks(storage::OffsetCheckpoint offsets) REQUIRES(checkpoint_mutex);
  void remove_later(std::vector<std::string> paths, int64_t delay_ms);  // any thread
  void run_on_disk_thread(Duration delay, std::function<void()> task);  // any thread
  // On the background loop, but retention and measure_strays() also on a disk thread.
  void schedule_retention();
  void watch_reserve();
  bool is_opening_due();
  // Between two attempts to open the logs in `missing`.
  Backoff opening_backoff{std::chrono::seconds(1), std::chrono::seconds(30)};
  TimePoint opening_due{};
  void count_failed();
  void schedule_checkpoint(const ConfigKey& period, Status (State::*write)(), PartitionScan& scan);
  PartitionScan recovery_point_scan, log_start_scan, high_watermark_scan, inherited_scan;
  void schedule_high_watermark_checkpoint();
  void enforce_retention();
  void remove_left_over();
  void measure_strays();

  // partition_manager_cleaning.cc; called on the disk threads, one at a time.
  void schedule_cleaning();
  void begin_cleaning();
  void clean_some();
  Status step_cleaning(bool& done);
  void end_cleaning(const Status& outcome);
  std::optional<Cleaning> cleaning;
  PartitionScan cleaning_scan;
  std::set<std::pair<Uuid, PartitionIndex>> uncleanable;  // compaction failed; no retry before a restart

  // partition_manager_journal.cc
  std::optional<storage::JournalReplay> unreplayed;  // set at the start if a log could not get its records back
  Status open_journal();
  Status replay_journal(const std::string& log);

  // partition_manager_close.cc
  std::unique_ptr<io::Volume> volume;  // may be null
  // The file system commits the flushes that wait at the same time together.
  size_t flushing_threads() const { return options.threads == 1 ? 1 : 64; }
};

// Ignores a failure that the writer has already logged.
inline void is_logged(const Status& /*written*/) {}

// Runs `work` for each index below `count` on up to `threads` threads and returns when all are done.
void run_parallel(size_t threads, size_t count, const std::function<void(size_t)>& work);

}  // namespace millrace::replication
