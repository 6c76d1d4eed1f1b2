#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/io/file_system.h"

namespace millrace::storage {

// The open segment files of all logs of a broker. At most `open_files_max` are open; the cache closes the least
// recently used one of a shard and reopens it on demand. A shared_ptr keeps its file open beyond that. Thread-safe.
class FileCache {
 public:
  using FileId = uint64_t;

  FileCache(io::FileSystem& fs, size_t open_files_max);

  // Returns an id for one file, unique in this cache. The file keeps it when it is renamed.
  FileId new_id() { return ++last_id_; }
  // Opens `path` unless `id` is already open. If no file descriptor is free, closes other files.
  Result<std::shared_ptr<io::File>> get(FileId id, const std::string& path,
                                        io::OpenMode mode = io::OpenMode::read_write);
  // Like get(), without a path: returns null if the file is not open.
  std::shared_ptr<io::File> find(FileId id);
  void forget(FileId id);
  size_t open_files() const;

 private:
  struct Entry {
    std::shared_ptr<io::File> file;
    std::list<FileId>::iterator use;
  };
  struct alignas(64) Shard {
    mutable Mutex mutex;                       // a leaf lock; no file is opened or closed under it
    std::list<FileId> uses GUARDED_BY(mutex);  // most recent first
    std::unordered_map<FileId, Entry> files GUARDED_BY(mutex);

    std::shared_ptr<io::File> take_oldest() REQUIRES(mutex);  // null if none is open
  };
  Shard& shard_of(FileId id);
  void put(FileId id, std::shared_ptr<io::File> file);
  bool close_one();  // false if none is open

  io::FileSystem& fs_;
  std::vector<Shard> shards_;
  const size_t files_of_shard_max_;
  std::atomic<FileId> last_id_{0};
  std::atomic<size_t> closed_{0};  // selects the shards of close_one() in turn
};

}  // namespace millrace::storage
