#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/io/file_system.h"

namespace millrace::storage {

// File descriptors held open in reserve. When no descriptor is free, a broker closes one to open a file that it cannot
// do without, such as a file of the metadata log. Thread-safe; its mutex is a leaf.
class SpareDescriptors {
 public:
  // More than one, because another thread may take a released descriptor first.
  static constexpr size_t kCount = 8;

  // The constructor may create and remove a file at `path`.
  SpareDescriptors(io::FileSystem& fs, std::string path);

  // Runs `call`. While it fails with no_descriptors and a spare one is left, releases one and runs it again.
  template <class Call>
  auto with_descriptor(const Call& call) {
    while (true) {
      auto outcome = call();
      if (outcome || outcome.error().code != Errc::no_descriptors) {
        if (missing_.load(std::memory_order_relaxed) != 0) take_again();
        return outcome;
      }
      if (!give_up_one()) return outcome;
    }
  }

 private:
  bool give_up_one() EXCLUDES(mutex_);
  void take_again() EXCLUDES(mutex_);

  io::FileSystem& fs_;
  const std::string path_;
  std::atomic<size_t> missing_{kCount};
  Mutex mutex_;
  std::vector<std::unique_ptr<io::File>> spares_ GUARDED_BY(mutex_);
};

}  // namespace millrace::storage
