#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "broker/base/mutex.h"
#include "broker/io/file_system.h"

namespace millrace::storage {

// Disk space reserved for the writes that a broker must do even on a full disk: its votes, the metadata log, and the
// markers of starts and stops. The reserve is a file in the data directory. It shrinks when such a write finds no
// space, and grows back when space is available. Until then partitions accept no records, which would use up the
// released space.
//
// The reserve does not help a flush that failed, because a failed flush must not be repeated. File systems that
// compress or share blocks may release less than the file's length. Thread-safe; its mutex is a leaf.
class DiskReserve {
 public:
  // The reserve takes at most 1/kShareMax of the file system, so that a small one keeps space for records.
  static constexpr uint64_t kShareMax = 16;

  // Reserves `bytes` in a file at `path`, whose directory exists, or keeps the file of an earlier process. If the file
  // system cannot allocate space in advance, there is no reserve, and the log says so. 0 bytes: no reserve; the file is
  // removed.
  DiskReserve(io::FileSystem& fs, std::string path, uint64_t bytes);
  ~DiskReserve();

  // The same file system for the writes that must succeed. If a call finds no space, it is repeated with parts of the
  // reserve until it succeeds or the reserve is empty. If it finds no file descriptor, it is repeated with spare ones.
  // Errors: those of the file system.
  io::FileSystem& files() { return *files_; }

  // Whether partitions may accept records. Any thread; cheap.
  bool is_whole() const { return missing_.load(std::memory_order_relaxed) == 0; }
  // More than half is used: refuse work that can wait, so that the rest lasts for work that cannot.
  bool is_low() const { return missing_.load(std::memory_order_relaxed) > bytes_ / 2; }
  uint64_t missing_bytes() const { return missing_.load(std::memory_order_relaxed); }
  // Free space required to restore the reserve: more than is missing, so that it does not shrink again at once.
  uint64_t needed_bytes() const { return missing_bytes() + bytes_ / 4; }

  // Runs `call`, possibly several times, until it finds the space that it needs or has used the given part of the
  // reserve. Releases about `bytes` at a time.
  enum class Part : uint8_t { half, all };
  template <class Call>
  auto with_space(Part part, uint64_t bytes, const Call& call) {
    while (true) {
      auto outcome = call();
      if (outcome || outcome.error().code != Errc::disk_full) return outcome;
      if ((part == Part::half && is_low()) || !give_back(bytes)) return outcome;
    }
  }
  // Tries to restore the reserve. Returns true if it was not whole and now is.
  bool take_again() EXCLUDES(mutex_);

 private:
  // Releases at least `bytes`, or the rest if less is left. Returns false if nothing is left.
  bool give_back(uint64_t bytes) EXCLUDES(mutex_);
  class Files;
  class ReservedFile;
  Status open(uint64_t bytes) REQUIRES(mutex_);
  Status fill() REQUIRES(mutex_);

  io::FileSystem& fs_;
  const std::string path_;
  const std::unique_ptr<io::FileSystem> files_;
  uint64_t bytes_ = 0;  // full size; constant after construction
  std::atomic<uint64_t> missing_{0};
  Mutex mutex_;
  std::unique_ptr<io::File> file_ GUARDED_BY(mutex_);
};

}  // namespace millrace::storage
