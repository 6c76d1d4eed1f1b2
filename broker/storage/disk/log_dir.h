#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/io/file_system.h"
#include "broker/io/random.h"
#include "broker/storage/disk/disk_reserve.h"
#include "broker/storage/disk/offset_checkpoint.h"

namespace millrace::storage {

struct LogDirOptions {
  std::string path;        // created if missing
  std::string cluster_id;  // empty: take it from the directory, or create a random one
  BrokerId node;
  std::string boot_id;         // boot id of the running kernel; empty: unknown, and every crash counts as a power loss
  uint64_t reserve_bytes = 0;  // disk space to reserve; see DiskReserve
};

// The contents of meta.properties: the owner of a data directory.
struct MetaProperties {
  std::string cluster_id;
  BrokerId node;
  Uuid directory_id;
};

struct PartitionDirectory {
  std::string name;  // <topic>-<partition>
  std::string topic;
  PartitionIndex partition;
};

// One data directory of a broker, locked for this process while the object lives. Files and formats are Kafka's:
// meta.properties, .lock, .kafka_cleanshutdown, recovery-point-offset-checkpoint, log-start-offset-checkpoint,
// cleaner-offset-checkpoint, replication-offset-checkpoint. .millrace_running and .millrace_reserve are Millrace's own.
// Only the owner's thread may call it, except distrust() and reserve(). Its writes may use the reserve.
//
// open() returns errors that name the directory and the remedy: in_use (another process has it), permission_denied,
// cluster_mismatch (it belongs to another node or cluster), malformed (meta.properties is unreadable).
class LogDir {
 public:
  static Result<std::unique_ptr<LogDir>> open(io::FileSystem& fs, io::Random& random, LogDirOptions options);
  // Whether a process has the directory open now.
  static bool is_in_use(io::FileSystem& fs, const std::string& path);
  // Reads the owner of `path` without locking it. Returns nothing if there is no meta.properties.
  static Result<std::optional<MetaProperties>> read_meta(io::FileSystem& fs, const std::string& path);

  const std::string& path() const { return path_; }
  const MetaProperties& meta() const { return meta_; }
  // A broker that was a member of its cluster has stored partitions here, so the directory may hold needed data.
  bool has_served() const { return has_served_; }
  DiskReserve& reserve() const { return *reserve_; }
  // Whether the previous process stopped cleanly. open() removes its marker, so that the next open() detects a crash of
  // this process.
  bool was_clean() const { return was_clean_; }
  // Whether the disk has everything that the previous process wrote: it stopped cleanly, or it crashed while the
  // file system stayed mounted and the kernel kept the unflushed writes. The recovery of a log may still disprove that.
  bool has_everything() const { return was_clean_ || was_kept_; }
  // After a failed flush, the kernel may count pages as written that the disk lacks. A log that is opened must then
  // write its unflushed records again. Thread-safe.
  bool may_have_unwritten_pages() const { return had_failure_ || has_failure_; }
  // The broker epoch up to which has_everything() holds (KIP-966); -1: unknown.
  int64_t last_epoch() const { return last_epoch_; }

  Result<std::vector<PartitionDirectory>> list_partitions() const;  // sorted by name
  // Returns the paths of partition directories that were renamed to *-delete but not removed yet.
  Result<std::vector<std::string>> list_deleted() const;

  // Checkpoint files. A missing file is read as empty. An unreadable file is logged and also read as empty; recovery
  // then scans everything. Writes survive a power loss.
  Result<OffsetCheckpoint> read_recovery_points() const;
  Status write_recovery_points(const OffsetCheckpoint& offsets) const;
  Result<OffsetCheckpoint> read_log_starts() const;
  Status write_log_starts(const OffsetCheckpoint& offsets) const;
  Result<OffsetCheckpoint> read_cleaner_offsets() const;  // end of the compacted part of each log
  Status write_cleaner_offsets(const OffsetCheckpoint& offsets) const;
  Result<OffsetCheckpoint> read_high_watermarks() const;  // of replicated partitions
  Status write_high_watermarks(const OffsetCheckpoint& offsets) const;

  // Records that this process writes to the directory under broker epoch `epoch`. Call before logs are opened, or, if
  // may_have_unwritten_pages(), once all of them are open. Does nothing after distrust().
  Status mark_running(int64_t epoch) const;
  // Call after a failed write or flush: the disk may differ from what the kernel reports. Thread-safe.
  void distrust() const;
  // The last step of a clean stop, after all logs are flushed and closed and the checkpoints are written. `epoch` is
  // the epoch of this broker's registration, or -1.
  Status mark_clean(int64_t epoch) const;

 private:
  LogDir(std::unique_ptr<DiskReserve> reserve, std::unique_ptr<io::FileLock> lock, const LogDirOptions& options,
         std::string cache_id)
      : lock_(std::move(lock)),
        reserve_(std::move(reserve)),
        fs_(reserve_->files()),
        path_(options.path),
        cache_id_(std::move(cache_id)) {}
  Status load_or_create_meta(io::Random& random, const LogDirOptions& options);
  Result<OffsetCheckpoint> read_checkpoint(std::string_view name) const;
  Status look_for_use();
  Status take_markers();

  const std::unique_ptr<io::FileLock> lock_;
  const std::unique_ptr<DiskReserve> reserve_;
  io::FileSystem& fs_;
  const std::string path_;
  MetaProperties meta_;
  const std::string cache_id_;  // of the kernel and the mount that hold unflushed writes; empty: unknown
  bool has_served_ = false;
  bool was_clean_ = false;
  bool was_kept_ = false;
  bool had_failure_ = false;  // before this process
  mutable std::atomic<bool> has_failure_{false};
  int64_t last_epoch_ = -1;
};

// Convert between a partition and its directory name "<topic>-<partition>". The second returns nothing for another
// form.
std::string partition_directory_name(std::string_view topic, PartitionIndex partition);
std::optional<PartitionDirectory> parse_partition_directory(std::string_view name);

}  // namespace millrace::storage
