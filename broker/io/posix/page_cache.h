#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "broker/base/mutex.h"

namespace millrace::io::posix {

// An open file's descriptor, which loads share with the file.
struct SharedDescriptor {
  SharedDescriptor(int owned, std::string opened_as)
      : fd(owned), path(std::make_shared<std::string>(std::move(opened_as))) {}
  ~SharedDescriptor();
  SharedDescriptor(const SharedDescriptor&) = delete;
  SharedDescriptor& operator=(const SharedDescriptor&) = delete;

  // Like pread(), but fails with EAGAIN unless the first byte is cached. It waits if the file system cannot tell.
  ssize_t read_cached(uint64_t position, std::span<std::byte> into);
  bool is_cached(uint64_t position, uint64_t size);  // also true if the file system cannot tell

  const int fd;
  const std::shared_ptr<const std::string> path;
  // For some seconds after a miss, its cached pages may still be on their way from the disk. 0: they are not.
  std::atomic<int64_t> loads_until{0};
  std::atomic<uint64_t> small_load_end{0};  // shows whether small reads are sequential
  std::atomic<bool> cannot_tell{false};
};

// The part of the page cache that holds what large reads have fetched from the disk. Linux favours pages that are read
// more than once, as those of a replay are, so a replay would otherwise displace the newest records. Reading ahead is
// done here instead of in the kernel, so that it counts, too. Thread-safe.
class ReplayCache {
 public:
  static constexpr uint64_t kBlockBytes = 256 << 10;

  // It asks for its limit again from time to time, because a container's memory can be resized.
  explicit ReplayCache(std::function<uint64_t()> bytes_max) : bytes_max_(std::move(bytes_max)) {}

  // Call before a read that waits. Starts to load its range, and more if the file is being read in order. Drops the
  // blocks beyond the limit that were asked for longest ago.
  void begin_load(const std::shared_ptr<SharedDescriptor>& file, uint64_t position, uint64_t size);

 private:
  using Key = std::pair<const SharedDescriptor*, uint64_t>;  // with the number of the block
  struct Block {
    Key key;
    std::weak_ptr<SharedDescriptor> file;
    std::shared_ptr<const std::string> path;  // for when the file has been closed
    uint64_t asked_at = 0;                    // the value of asked_
  };
  static void drop(const Block& block);
  bool is_recent(const Key& key) const REQUIRES(mutex_);

  const std::function<uint64_t()> bytes_max_;
  std::atomic<uint64_t> blocks_max_{0}, loads_{0};
  Mutex mutex_;                                 // a leaf lock
  std::list<Block> blocks_ GUARDED_BY(mutex_);  // oldest first
  std::map<Key, std::list<Block>::iterator> places_ GUARDED_BY(mutex_);
  uint64_t asked_ GUARDED_BY(mutex_) = 0;  // blocks so far
};

}  // namespace millrace::io::posix
