#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "broker/base/clock.h"
#include "broker/io/event_loop.h"
#include "broker/io/file_system.h"

namespace millrace::storage {

// Writes and flushes one block in the data directory again and again, to find out whether the disk works. A large flush
// can take minutes on a slow disk, but this one does not. Thread-safe. Outlives the tasks of its loop, which it blocks.
class DiskProbe {
 public:
  static constexpr Duration kPause = std::chrono::seconds(1);  // between two probes

  DiskProbe(io::FileSystem& fs, const Clock& clock, const std::string& directory);
  void start(io::EventLoop& loop);

  Duration waiting_time() const;                   // of the probe that is under way, or zero
  uint64_t failures() const { return failures_; }  // A lack of space or of file descriptors does not count.

 private:
  void probe(io::EventLoop& loop);
  Status write();

  io::FileSystem& fs_;
  const Clock& clock_;
  const std::string path_;
  std::unique_ptr<io::File> file_;  // used on the loop
  bool has_failed_ = false;         // in the last probe; used on the loop
  std::atomic<TimePoint> began_{TimePoint::max()};
  std::atomic<uint64_t> failures_{0};
};

}  // namespace millrace::storage
