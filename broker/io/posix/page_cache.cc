#include "broker/io/posix/page_cache.h"

#include <algorithm>
#include <array>
#include <cerrno>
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
  return ::syscall(kCachestat, fd, range.data(), counts.data(), 0) == 0 && counts[0] >= pages;
}

std::optional<uint64_t> first_missing_page(int fd, uint64_t first, uint64_t pages) {
  std::array<unsigned char, 1024> states;
  for (const uint64_t end = first + pages; first < end; first += states.size()) {
    const size_t count = std::min<uint64_t>(states.size(), end - first);
    void* const mapped =
        ::mmap(nullptr, count * kPageSize, PROT_READ, MAP_SHARED, fd, static_cast<off_t>(first * kPageSize));
    if (mapped == MAP_FAILED) break;
    const bool is_known = ::mincore(mapped, count * kPageSize, states.data()) == 0;
    ::munmap(mapped, count * kPageSize);
    for (size_t i = 0; is_known && i < count; ++i) {
      if ((states[i] & 1) == 0) return first + i;
    }
  }
  return std::nullopt;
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
    return read_cached(position, into);
  }
  // Linux 5.9 and 5.10 may return 0 before the end of the file.
  if (got == 0 ? position >= size_of(fd) : errno != EAGAIN) return got;
  has_missed = true;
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
  if (!has_missed.load(std::memory_order_relaxed) && has_all_pages(fd, first, pages)) return true;
  const std::optional<uint64_t> missing = first_missing_page(fd, first, pages);
  // A file system with a cache of its own, such as ZFS, keeps no pages.
  if (!missing || (is_readable(*missing) && (cannot_tell || *missing * kPageSize >= size_of(fd)))) return true;
  has_missed = true;
  return false;
}

// With many readers, blocks that are loaded ahead would be dropped before their use.
bool ReplayCache::is_recent(const Key& key) const {
  const auto found = places_.find(key);
  return found != places_.end() && asked_ - found->second->asked_at <= blocks_max_ / 4;
}

void ReplayCache::begin_load(const std::shared_ptr<SharedDescriptor>& file, uint64_t position, uint64_t size) {
  constexpr uint64_t kLargeBytes = 32 << 10, kAheadBytesMax = 2 << 20;
  constexpr uint64_t kAdviceBytes = 128 << 10;  // Linux cuts longer advice to the device's read-ahead
  if (size < kLargeBytes) return;
  const uint64_t first = position / kBlockBytes;
  uint64_t end = position + size;
  std::list<Block> dropped;
  {
    const MutexLock lock(mutex_);
    if (is_recent({file.get(), first}) || is_recent({file.get(), first - 1})) end += std::min(4 * size, kAheadBytesMax);
    for (uint64_t number = first; number * kBlockBytes < end; ++number) {
      const auto [place, is_new] = places_.try_emplace({file.get(), number});
      if (!is_new) blocks_.erase(place->second);
      asked_ += is_new ? 1 : 0;
      place->second = blocks_.insert(blocks_.end(), {place->first, file, asked_});
    }
    while (blocks_.size() > blocks_max_) {
      places_.erase(blocks_.front().key);
      dropped.splice(dropped.end(), blocks_, blocks_.begin());
    }
  }
  for (const Block& block : dropped) {
    const std::shared_ptr<SharedDescriptor> of = block.file.lock();
    const uint64_t from = block.key.second * kBlockBytes;
    // An append needs the last page of its file.
    if (of != nullptr && from + kBlockBytes < size_of(of->fd)) advise(of->fd, from, kBlockBytes, POSIX_FADV_DONTNEED);
  }
  for (; position < end; position += kAdviceBytes)
    advise(file->fd, position, std::min(kAdviceBytes, end - position), POSIX_FADV_WILLNEED);
}

}  // namespace millrace::io::posix
