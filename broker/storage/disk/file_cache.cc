#include "broker/storage/disk/file_cache.h"

#include <algorithm>

namespace millrace::storage {

namespace {
constexpr int kRoomTriesMax = 8;  // a file that is closed here may still be open for a reader
constexpr size_t kShardsMax = 64, kFilesOfShardMin = 256;
}  // namespace

FileCache::FileCache(io::FileSystem& fs, size_t open_files_max)
    : fs_(fs),
      shards_(std::clamp<size_t>(open_files_max / kFilesOfShardMin, 1, kShardsMax)),
      files_of_shard_max_(open_files_max / shards_.size()) {}

// Logs take their ids in a fixed pattern, so the ids of all segment files may be equal modulo the number of shards.
FileCache::Shard& FileCache::shard_of(FileId id) { return shards_[((id * 0x9E3779B97F4A7C15) >> 32) % shards_.size()]; }

std::shared_ptr<io::File> FileCache::find(FileId id) {
  Shard& shard = shard_of(id);
  MutexLock lock(shard.mutex);
  const auto found = shard.files.find(id);
  if (found == shard.files.end()) return nullptr;
  shard.uses.splice(shard.uses.begin(), shard.uses, found->second.use);
  return found->second.file;
}

Result<std::shared_ptr<io::File>> FileCache::get(FileId id, const std::string& path, io::OpenMode mode) {
  if (auto file = find(id)) return file;
  auto opened = fs_.open(path, mode);
  for (int tries = 0; tries < kRoomTriesMax && !opened && opened.error().code == Errc::no_descriptors; ++tries) {
    if (!close_one()) break;
    opened = fs_.open(path, mode);
  }
  if (!opened) return std::move(opened).error();
  std::shared_ptr<io::File> file = *std::move(opened);
  put(id, file);
  return file;
}

std::shared_ptr<io::File> FileCache::Shard::take_oldest() {
  if (uses.empty()) return nullptr;
  std::shared_ptr<io::File> file = std::move(files.extract(uses.back()).mapped().file);
  uses.pop_back();
  return file;
}

bool FileCache::close_one() {
  for (size_t tries = 0; tries < shards_.size(); ++tries) {
    Shard& shard = shards_[closed_++ % shards_.size()];
    std::shared_ptr<io::File> closed;  // destroyed after the lock is released
    MutexLock lock(shard.mutex);
    closed = shard.take_oldest();
    if (closed != nullptr) return true;
  }
  return false;
}

void FileCache::put(FileId id, std::shared_ptr<io::File> file) {
  Shard& shard = shard_of(id);
  std::shared_ptr<io::File> closed;  // destroyed after the lock is released
  MutexLock lock(shard.mutex);
  const auto [entry, added] = shard.files.try_emplace(id);
  if (added) {
    shard.uses.push_front(id);
    entry->second.use = shard.uses.begin();
  }
  std::swap(entry->second.file, file);
  if (shard.files.size() > files_of_shard_max_) closed = shard.take_oldest();
}

void FileCache::forget(FileId id) {
  Shard& shard = shard_of(id);
  std::shared_ptr<io::File> closed;
  MutexLock lock(shard.mutex);
  const auto found = shard.files.find(id);
  if (found == shard.files.end()) return;
  closed = std::move(found->second.file);
  shard.uses.erase(found->second.use);
  shard.files.erase(found);
}

size_t FileCache::open_files() const {
  size_t count = 0;
  for (const Shard& shard : shards_) {
    MutexLock lock(shard.mutex);
    count += shard.files.size();
  }
  return count;
}

}  // namespace millrace::storage
