#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/io/disk_threads.h"
#include "broker/io/event_loop.h"
#include "broker/io/file_system.h"
#include "broker/io/random.h"
#include "broker/io/volume.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/image/gone_replicas.h"
#include "broker/metadata/image/log_end.h"
#include "broker/replication/isr_changes.h"
#include "broker/replication/manager/partition_scan.h"
#include "broker/replication/partition.h"
#include "broker/storage/disk/log_dir.h"
#include "broker/storage/storage_metrics.h"

namespace millrace::replication {

// All pointers are borrowed and outlive the manager.
struct PartitionManagerOptions {
  io::FileSystem* fs = nullptr;
  Clock* clock = nullptr;
  io::EventLoop* background = nullptr;  // runs timers, deletion and checkpoints
  io::Random* random = nullptr;         // for the keys of the hash that compaction uses
  storage::LogDir* dir = nullptr;
  storage::Flusher* flusher = nullptr;
  storage::FileCache* files = nullptr;
  storage::StorageMetrics* metrics = nullptr;
  metadata::BrokerConfigView config;      // also has this broker's id
  PartitionListener* listener = nullptr;  // receives every partition's progress; may be null
  // Called on the background loop when a full disk has space again: call apply() again; may be empty.
  std::function<void()> on_space;
  IsrWatch* isr_watch = nullptr;  // watches the in-sync sets of partitions led here; null: they never change
  metadata::GoneReplicas gone;    // deleted replicas: open() removes their logs
  size_t threads = 2;             // open and close logs, at start-up and at the end; 1: only the caller's thread
  io::OpenVolume open_volume{};   // may be empty
  io::DiskThreads* disk = &io::DiskThreads::none();  // run retention and compaction
};

// A partition that this broker leads, although it could not open the log.
struct UnopenedLeader {
  Uuid topic_id;
  PartitionIndex partition;
  metadata::PartitionImage state;
  Offset high_watermark;  // as the checkpoint has it
  TimePoint give_up_at;   // from then on, another replica should lead
};

// Counts of replicas whose log could not be opened, has failed, or has corrupt records.
struct UnreadableReplicas {
  int32_t all = 0;
  int32_t led = 0;
  int32_t unopened = 0;
};

// The partitions that have a replica on this broker. open() reads them from the image at start-up, and apply() keeps
// them equal to newer images. Lookups are allowed on any thread, do not contend with each other and allocate nothing.
// Only the thread that publishes images calls apply(). The owner calls open() and close().
class PartitionManager {
 public:
  // Opens the log of every partition that `image` places here. Deletes other partition directories if
  // PartitionManagerOptions::gone lists them; renames the rest to *-stray and logs a warning. A log that cannot be
  // opened is not an error; see apply(). Returns errors of the file system.
  static Result<std::unique_ptr<PartitionManager>> open(PartitionManagerOptions options, metadata::ImagePointer image);
  ~PartitionManager();

  std::shared_ptr<Partition> find(std::string_view topic, PartitionIndex partition) const;
  std::shared_ptr<Partition> find(const Uuid& topic_id, PartitionIndex partition) const;
  size_t open_count() const;
  io::DiskThreads& disk_threads() const;  // for all reads of the logs that the page cache cannot serve
  PartitionList all() const;

  // Makes the partitions here, their logs, configuration and leadership equal to `image`. If a log cannot be opened,
  // logs that, leaves the partition out of find() and tries again at the next call.
  void apply(metadata::ImagePointer image);
  std::vector<UnopenedLeader> unopened_leaders() const;  // only on the thread that calls apply()
  // On the same thread: the requests with which this broker leaves the eligible replicas, so that logs can be repaired.
  std::vector<IsrChange> withdrawals() const;
  UnreadableReplicas unreadable() const;  // any thread; takes no lock, and may be a second old

  // Whether open() has disproved LogDir::has_everything(). The controller must learn that before this broker leads.
  bool has_lost_records() const;
  // Log ends of partitions here for which the controller seeks the longest log. Returns at most
  // kLogEndsPerHeartbeatMax; later calls return the others. Any thread.
  std::vector<metadata::LogEnd> sought_log_ends();

  // Starts retention, compaction, checkpoints and removal of deleted logs on the background loop.
  void start();
  // Stops background work, flushes all logs and writes the marker of a clean stop with the epoch of this broker's
  // registration (-1: none). The background loop and the disk threads must no longer run the manager's tasks: call this
  // after they have stopped. Appends then fail with unknown_topic_or_partition.
  // Without `is_clean`, it writes no such marker.
  Status close(int64_t broker_epoch = -1, bool is_clean = true);

  // For followers, on any thread. After a truncation that requires new checkpoints (Log::truncate_to()), call
  // note_truncation(), and then write_checkpoints_after_truncation() before the next append. The second call writes
  // nothing if another thread has already done it.
  void note_truncation();
  Status write_checkpoints_after_truncation();
  bool needs_checkpoints() const;  // whether that call would have to write
  // Writes the current log starts to disk, so that they hold after a restart. keep_log_starts() passes the outcome to
  // `done`. insist_on_log_starts() retries every second and calls `done` only after success. Both call it on the
  // background loop.
  void keep_log_starts(std::function<void(Status)> done);
  void insist_on_log_starts(std::function<void()> done);
  // Removes the files of deleted segments after the partition's file.delete.delay.ms.
  void remove_files(const Partition& partition, std::vector<std::string> paths);

  const storage::LogDir& directory() const;
  uint64_t stray_bytes() const;              // size of the logs renamed to *-stray
  size_t tail_bytes() const;                 // record bytes held in memory for followers
  Result<io::DiskSpace> disk_space() const;  // of the volume with the data directory

 private:
  struct State;
  explicit PartitionManager(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace millrace::replication
