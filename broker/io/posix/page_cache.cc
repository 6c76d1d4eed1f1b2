#include "broker/io/posix/page_cache.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <optional>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

namespace millrace::io::posix {
namespace {

const auto kPageSize = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));

// Uses cachestat(2) of Linux 6.5, which is several times cheaper than mincore(2), but also counts pages that are still
// being read.
bool has_all_pages(int fd, uint64_t first, uint64_t pages) {
  constexpr long kCachestat = 451;  // on all architectures; Debian 12's headers lack it
  const std::array<uint64_t, 2> range{first * kPageSize, pages * kPageSize};
  std::array<uint64_t, 5> counts{};
  static std::atomic<bool> is_available{true};
  if (!is_available.load(std::memory_order_relaxed)) return false;
  if (::syscall(kCachestat, fd, range.data(), counts.data(), 0) == 0) return counts[0] >= pages;
  if (errno == ENOSYS || errno == EPERM) is_available = false;
  return false;
}

// Returns the end of the range if no page is missing, and nothing if mincore(2) is not permitted.
std::optional<uint64_t> first_missing_page(int fd, uint64_t first, uint64_t pages) {
  std::array<unsigned char, 1024> states;
  const uint64_t end = first + pages;
  for (; first < end; first += states.size()) {
    const size_t count = std::min<uint64_t>(states.size(), end - first);
    void* const mapped =
        ::mmap(nullptr, count * kPageSize, PROT_READ, MAP_SHARED, fd, static_cast<off_t>(first * kPageSize));
    if (mapped == MAP_FAILED) return std::nullopt;
    const bool is_known = ::mincore(mapped, count * kPageSize, states.data()) == 0;
    ::munmap(mapped, count * kPageSize);
    if (!is_known) return std::nullopt;
    for (size_t i = 0; i < count; ++i) {
      if ((states[i] & 1) == 0) return first + i;
    }
  }
  return end;
}

int64_t coarse_seconds() {
  timespec now{};
  (void)::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return now.tv_sec;
}

void note_load(SharedDescriptor& file) {
  constexpr int64_t kLoadSecondsMax = 30;
  file.loads_until = coarse_seconds() + kLoadSecondsMax;
}

uint64_t size_of(int fd) {
  struct stat facts {};
  return ::fstat(fd, &facts) == 0 ? static_cast<uint64_t>(facts.st_size) : 0;
}

void advise(int fd, uint64_t position, uint64_t size, int advice) {
  (void)::posix_fadvise(fd, static_cast<off_t>(position), static_cast<off_t>(size), advice);
}

}  // namespace

SharedDescriptor::~SharedDescriptor() { ::close(fd); }

ssize_t SharedDescriptor::read_cached(uint64_t position, std::span<std::byte> into) {
  const auto at = static_cast<off_t>(position);
  if (cannot_tell.load(std::memory_order_relaxed)) return ::pread(fd, into.data(), into.size(), at);
  const iovec piece{into.data(), into.size()};
  const ssize_t got = ::preadv2(fd, &piece, 1, at, RWF_NOWAIT);
  if (got > 0) return got;
  if (got < 0 && (errno == EOPNOTSUPP || errno == ENOSYS || errno == EPERM || errno == EINVAL)) {
    cannot_tell = true;
    advise(fd, 0, 0, POSIX_FADV_NORMAL);  // Without misses, only the kernel can read ahead.
    return read_cached(position, into);
  }
  // Linux 5.9 and 5.10 may return 0 before the end of the file.
  if (got == 0 ? position >= size_of(fd) : errno != EAGAIN) return got;
  note_load(*this);
  errno = EAGAIN;
  return -1;
}

bool SharedDescriptor::is_cached(uint64_t position, uint64_t size) {
  if (size == 0 || cannot_tell.load(std::memory_order_relaxed)) return true;
  const uint64_t first = position / kPageSize, pages = (position + size - 1) / kPageSize - first + 1;
  const auto is_readable = [this](uint64_t page) {
    std::byte one{};
    return read_cached(page * kPageSize, {&one, 1}) >= 0 || errno != EAGAIN;
  };
  if (pages <= 2) return is_readable(first) && (pages == 1 || is_readable(first + 1));
  const int64_t until = loads_until.load(std::memory_order_relaxed);
  if ((until == 0 || until < coarse_seconds()) && has_all_pages(fd, first, pages)) return true;
  const std::optional<uint64_t> missing = first_missing_page(fd, first, pages);
  if (missing == first + pages) return true;
  if (!missing) {
    constexpr uint64_t kSampleEvery = 16;
    for (uint64_t page = first; page < first + pages; page += kSampleEvery) {
      if (!is_readable(page)) return false;
    }
    return is_readable(first + pages - 1);
  }
  // A file system with a cache of its own, such as ZFS, keeps no pages.
  if (is_readable(*missing) && (cannot_tell || *missing * kPageSize >= size_of(fd))) return true;
  note_load(*this);
  return false;
}

// With many readers, blocks that are loaded ahead would be dropped before their use.
bool ReplayCache::is_recent(const Key& key) const {
  const auto found = places_.find(key);
  return found != places_.end() && asked_ - found->second->asked_at <= blocks_max_ / 4;
}

void ReplayCache::drop(const Block& block) {
  const std::shared_ptr<SharedDescriptor> open = block.file.lock();
  const int fd = open != nullptr ? open->fd : ::open(block.path->c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return;
  const uint64_t from = block.key.second * kBlockBytes, size = size_of(fd);
  const uint64_t last_page = size == 0 ? 0 : (size - 1) / kPageSize * kPageSize;  // An append needs it.
  if (from < last_page) advise(fd, from, std::min(kBlockBytes, last_page - from), POSIX_FADV_DONTNEED);
  if (open == nullptr) ::close(fd);
}

void ReplayCache::begin_load(const std::shared_ptr<SharedDescriptor>& file, uint64_t position, uint64_t size) {
  constexpr uint64_t kLargeBytes = 32 << 10, kAheadBytesMax = 2 << 20;
  constexpr uint64_t kAdviceBytes = 128 << 10;  // Linux cuts longer advice to the device's read-ahead
  constexpr uint64_t kLoadsPerLimit = 64;
  const bool is_small = size < kLargeBytes;
  if (is_small) {
    const bool is_sequential = position + size - file->small_load_end <= 2 * kLargeBytes && position != 0;
    if (is_sequential) size = kAdviceBytes;
    file->small_load_end = position + size;
    if (!is_sequential) return;
  }
  if (loads_++ % kLoadsPerLimit == 0 || blocks_max_ == 0) blocks_max_ = bytes_max_() / kBlockBytes;
  note_load(*file);
  const uint64_t first = position / kBlockBytes;
  uint64_t end = position + size;
  std::list<Block> dropped;
  {
    const MutexLock lock(mutex_);
    const bool reads_on = is_recent({file.get(), first}) || is_recent({file.get(), first - 1});
    if (reads_on && !is_small) end += std::min(4 * size, kAheadBytesMax);
    for (uint64_t number = first; number * kBlockBytes < end; ++number) {
      const auto [place, is_new] = places_.try_emplace({file.get(), number});
      if (!is_new) blocks_.erase(place->second);
      asked_ += is_new ? 1 : 0;
      place->second = blocks_.insert(blocks_.end(), {place->first, file, file->path, asked_});
    }
    while (blocks_.size() > blocks_max_) {
      places_.erase(blocks_.front().key);
      dropped.splice(dropped.end(), blocks_, blocks_.begin());
    }
  }
  for (const Block& block : dropped) drop(block);
  for (; position < end; position += kAdviceBytes)
    advise(file->fd, position, std::min(kAdviceBytes, end - position), POSIX_FADV_WILLNEED);
}

}  // namespace millrace::io::posix
