#pragma once

#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/io/file_system.h"
#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_disk.h"

namespace millrace::io::sim {

// A file system in memory that can simulate lost and torn writes, flipped bits, full disks and errors. As on a real
// one, directories must be created first ("/" and "." exist). Thread-safe. The same seed and calls lose the same data.
class SimFileSystem final : public FileSystem {
 public:
  static constexpr uint64_t kNever = std::numeric_limits<uint64_t>::max();

  explicit SimFileSystem(uint64_t seed = 1) : random_(seed) {}

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<std::vector<DirectoryEntry>> list(const std::string& directory) override;
  Result<bool> exists(const std::string& path) override;
  Status create_directories(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status remove_all(const std::string& path) override;
  Status flush_directory(const std::string& directory) override;
  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override;
  Result<DiskSpace> disk_space(const std::string& path) override;
  std::string mount_id(const std::string& directory) override;

  // Number of calls so far that changed or flushed something. Excludes reads.
  uint64_t calls() const;
  uint64_t read_bytes() const;  // so far
  // Makes one call fail with `code`, after `skip` more calls. A failed write leaves a prefix of random length; the data
  // of a failed flush never become durable.
  void fail_call(uint64_t skip, Errc code = Errc::io);
  // Simulates the death of the process in the call after `skip` more ones. That call and all later ones fail until
  // restart() or lose_power().
  void die_at_call(uint64_t skip);
  // Makes one read fail, after `skip` more reads.
  void fail_read(uint64_t skip);
  // Makes all reads of that byte fail, until it is truncated or overwritten.
  void fail_reads_at(const std::string& path, uint64_t position);
  // Makes all flushes of files and directories fail, or ends that.
  void fail_flushes(bool fail);
  // Makes open() fail with `io` for all paths that begin with `prefix`. An empty prefix ends that.
  void fail_opens(std::string prefix);
  // Simulates a lack of file descriptors after `opens` more calls that open a file or a directory. Descriptors that are
  // closed later do not help; open files stay usable. kNever: no lack.
  void leave_descriptors(uint64_t opens);
  // Limits the number of files that are open at once, as a process's own limit does. A closed file makes room again.
  // kNever: no limit.
  void limit_open_files(uint64_t files);
  // Limits the size of all files together. A write beyond the limit writes what fits and fails with disk_full.
  void set_capacity(uint64_t bytes);
  // Simulates other users of the disk that leave only `bytes` free. kNever: no other users.
  void leave_free(uint64_t bytes);
  // Each write and flush advances `clock` by these times.
  void slow_down(SimClock& clock, Duration per_write, Duration per_flush);

  // Simulates a killed and restarted process: written data stay; open handles and locks become invalid.
  void restart();
  // Simulates a power loss, or a volume that drops out and is mounted again. Either removes a part of the unflushed
  // data (SimInode, SimNames).
  void lose_power();
  // Simulates a failed writeback of the file's unflushed data, whose pages then leave the cache. They read as zeros.
  void lose_pages(const std::string& path);
  bool is_durable(const std::string& path) const;  // the disk has all of the file's content
  void flip_bit(const std::string& path, uint64_t bit);

  // Drops the flushed data of the chosen files, or of all, from the page cache; see io/cached_reads.h.
  void evict(const std::function<bool(const std::string& path)>& is_chosen = {});
  // Calls `waits` before each read or load that waits for the disk, on its thread. Set it before other threads read.
  void on_disk_read(std::function<void(const std::string& path)> waits) { waits_ = std::move(waits); }

  std::vector<std::string> files() const;  // all paths, sorted
  size_t open_handles() const;             // number of open files

 private:
  friend class SimFile;
  friend class SimFileLock;

  // Counts a call and returns the error that it must fail with, if any.
  Status begin_call(const std::string& what) REQUIRES(mutex_);
  Status take_descriptor(const std::string& what) REQUIRES(mutex_);
  uint64_t total_bytes() const REQUIRES(mutex_);
  uint64_t used_bytes() const REQUIRES(mutex_);
  Result<std::shared_ptr<SimInode>> find(const std::string& path) const REQUIRES(mutex_);
  Status write(SimInode& inode, uint64_t position, BytesView bytes, const std::string& path) REQUIRES(mutex_);

  void load(SimInode& inode, uint64_t position, uint64_t size, const std::string& path) EXCLUDES(mutex_);

  std::function<void(const std::string&)> waits_;
  mutable Mutex mutex_;  // a leaf lock: no other lock is taken under it
  SimRandom random_ GUARDED_BY(mutex_);
  SimNames names_ GUARDED_BY(mutex_);
  std::map<std::string, uint64_t> locks_ GUARDED_BY(mutex_);  // path -> the holder's number
  uint64_t incarnation_ GUARDED_BY(mutex_) = 0;               // handles of earlier ones are invalid
  uint64_t mounts_ GUARDED_BY(mutex_) = 0;
  uint64_t last_lock_ GUARDED_BY(mutex_) = 0;
  uint64_t calls_ GUARDED_BY(mutex_) = 0;
  uint64_t read_bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t fail_at_ GUARDED_BY(mutex_) = kNever;
  Errc fail_code_ GUARDED_BY(mutex_) = Errc::io;
  uint64_t die_at_ GUARDED_BY(mutex_) = kNever;
  uint64_t reads_until_failure_ GUARDED_BY(mutex_) = kNever;
  std::map<std::shared_ptr<SimInode>, uint64_t> bad_sectors_ GUARDED_BY(mutex_);
  bool flushes_fail_ GUARDED_BY(mutex_) = false;
  std::string failing_prefix_ GUARDED_BY(mutex_);
  uint64_t opens_left_ GUARDED_BY(mutex_) = kNever;
  uint64_t open_files_max_ GUARDED_BY(mutex_) = kNever;
  uint64_t capacity_ GUARDED_BY(mutex_) = kNever;
  uint64_t others_bytes_ GUARDED_BY(mutex_) = 0;
  size_t open_handles_ GUARDED_BY(mutex_) = 0;
  SimClock* clock_ GUARDED_BY(mutex_) = nullptr;
  Duration per_write_ GUARDED_BY(mutex_){};
  Duration per_flush_ GUARDED_BY(mutex_){};
};

}  // namespace millrace::io::sim
