#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/byte_source.h"
#include "broker/base/bytes.h"
#include "broker/base/result.h"

namespace millrace::io {

// An open file. Threads may read and write at positions concurrently, but must not write the same range at once. The
// destructor closes it. Errors: io, disk_full (a write found no space; a part may have been written), not_cached (see
// cached_reads.h).
class File : public ByteSource {
 public:
  // Writes all `pieces` consecutively from `position`. After an error a prefix may have been written.
  virtual Status write_at(uint64_t position, std::span<const BytesView> pieces) = 0;
  // Makes content and size durable (fdatasync). After an error the state of unflushed data is unknown, because the
  // kernel may have dropped it. The caller must not retry, but reopen the file and recover.
  virtual Status flush() = 0;
  virtual Status truncate(uint64_t size) = 0;
  // Extends the file to `size` bytes with zeros, and allocates their disk space at once. `size` must be larger than the
  // file. After an error the size is unchanged.
  virtual Status extend(uint64_t size) = 0;
  virtual Result<uint64_t> size() const = 0;

  void note_read_error() const final { had_read_error_.store(true, std::memory_order_relaxed); }
  bool had_read_error() const { return had_read_error_.load(std::memory_order_relaxed); }

 private:
  mutable std::atomic<bool> had_read_error_{false};
};

enum class OpenMode : uint8_t {
  read,        // fails if missing
  read_write,  // fails if missing
  create,      // like read_write; creates a missing file
  create_new,  // like read_write; already_exists if the file exists
};

struct DirectoryEntry {
  std::string name;
  bool is_directory = false;
};

struct DiskSpace {
  uint64_t total_bytes = 0;
  uint64_t usable_bytes = 0;  // available to this process
  uint64_t used_bytes = 0;    // used by all files; the sum may be less than the disk if space is reserved for others
};

// An exclusive lock on a file, held by one process at a time until destruction.
class FileLock {
 public:
  virtual ~FileLock() = default;
};

// The only access to disks. Paths are absolute or relative to the working directory, separated by '/'. Thread-safe.
// Errors: not_found, already_exists, permission_denied, disk_full, io; the context has the path and the system's
// message. Calls that open a file or a directory may also fail with no_descriptors. That includes flush_directory(),
// which has then flushed nothing.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  virtual Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual Result<std::vector<DirectoryEntry>> list(
      const std::string& directory) = 0;  // unordered, without "." and ".."
  virtual Result<bool> exists(const std::string& path) = 0;
  virtual Status create_directories(const std::string& path) = 0;             // succeeds if it exists
  virtual Status rename(const std::string& from, const std::string& to) = 0;  // replaces `to`
  virtual Status remove(const std::string& path) = 0;                         // a file or an empty directory
  virtual Status remove_all(const std::string& path) = 0;                     // succeeds if missing
  // Makes creations, renames and removals in `directory` durable (fsync of the directory).
  virtual Status flush_directory(const std::string& directory) = 0;
  // Fails with in_use if another process, or another lock of this one, holds it.
  virtual Result<std::unique_ptr<FileLock>> lock(const std::string& path) = 0;
  virtual Result<DiskSpace> disk_space(const std::string& path) = 0;
  // Returns a text that changes whenever the file systems in `directory` are unmounted, which may lose their unflushed
  // writes. It holds until the machine reboots. Empty: unknown.
  virtual std::string mount_id(const std::string& /*directory*/) { return {}; }
};

// Functions for any FileSystem.
inline constexpr size_t kSmallFileBytesMax = 16u << 20;  // checkpoints, manifests, properties
Result<std::string> read_small_file(FileSystem& fs, const std::string& path);
// Replaces a file so that readers see either the old or the new content, even after a power loss: writes PATH.tmp,
// flushes it, renames it and flushes the directory.
Status write_file_atomically(FileSystem& fs, const std::string& path, std::string_view content);
std::string join_path(std::string_view directory, std::string_view name);
std::string parent_path(std::string_view path);

}  // namespace millrace::io
