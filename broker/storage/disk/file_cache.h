#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

#include "broker/base/mutex.h"
#include "broker/io/file_system.h"

namespace millrace::storage {

// The open segment files of all logs of a broker. At most `open_files_max` are open; the cache closes the least
// recently used one and reopens it on demand. A shared_ptr keeps its file open beyond that. Thread-safe.
class FileCache {
 public:
  using FileId = uint64_t;

  FileCache(io::FileSystem& fs, size_t open_files_max) : fs_(fs), open_files_max_(open_files_max) {}

  // Returns an id for one file, unique in this cache. The file keeps it when it is renamed.
  FileId new_id() EXCLUDES(mutex_);
  // Opens `path` unless `id` is already open. If no file descriptor is free, closes other files.
  Result<std::shared_ptr<io::File>> get(FileId id, const std::string& path,
                                        io::OpenMode mode = io::OpenMode::read_write) EXCLUDES(mutex_);
  // Like get(), without a path: returns null if the file is not open.
  std::shared_ptr<io::File> find(FileId id) EXCLUDES(mutex_);
  void forget(FileId id) EXCLUDES(mutex_);
  size_t open_files() const EXCLUDES(mutex_);

 private:
  struct Entry {
    std::shared_ptr<io::File> file;
    std::list<FileId>::iterator use;
  };
  void put(FileId id, std::shared_ptr<io::File> file) EXCLUDES(mutex_);
  bool close_oldest() EXCLUDES(mutex_);  // false if none is open

  io::FileSystem& fs_;
  const size_t open_files_max_;
  mutable Mutex mutex_;  // a leaf lock; no file is opened or closed under it
  FileId last_id_ GUARDED_BY(mutex_) = 0;
  std::list<FileId> uses_ GUARDED_BY(mutex_);  // most recent first
  std::unordered_map<FileId, Entry> files_ GUARDED_BY(mutex_);
};

}  // namespace millrace::storage
