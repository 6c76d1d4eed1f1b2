#include "broker/io/posix/posix_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <functional>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "broker/io/cached_reads.h"
#include "broker/io/posix/page_cache.h"

namespace millrace::io::posix {

namespace {

Errc code_of(int number) {
  switch (number) {
    case ENOENT:
    case ENOTDIR:
      return Errc::not_found;
    case EEXIST:
      return Errc::already_exists;
    case EACCES:
    case EPERM:
    case EROFS:
      return Errc::permission_denied;
    case ENOSPC:
    case EDQUOT:
      return Errc::disk_full;
    case EMFILE:
    case ENFILE:
      return Errc::no_descriptors;
    default:
      return Errc::io;
  }
}

constexpr size_t kPiecesPerWriteMax = 64;

// Waits until the page cache has the range.
void load_range(const std::shared_ptr<SharedDescriptor>& file, ReplayCache* replays, uint64_t position, uint64_t size) {
  constexpr uint64_t kStepBytes = 2 << 20, kPieceBytes = 128 << 10;
  Bytes waste = Bytes::uninitialized(std::min(size, kPieceBytes));
  for (uint64_t done = 0; done < size; done += kPieceBytes) {
    if (replays != nullptr && done % kStepBytes == 0)
      replays->begin_load(file, position + done, std::min(kStepBytes, size - done));
    const size_t piece = std::min(kPieceBytes, size - done);
    if (::pread(file->fd, waste.mutable_data(), piece, static_cast<off_t>(position + done)) <= 0) return;
  }
}

class PosixFile final : public File {
 public:
  PosixFile(int fd, std::string path, ReplayCache* replays)
      : shared_(std::make_shared<SharedDescriptor>(fd, std::move(path))),
        fd_(fd),
        path_(*shared_->path),
        replays_(replays) {
    if (replays_ != nullptr) (void)::posix_fadvise(fd_, 0, 0, POSIX_FADV_RANDOM);
  }

  Result<size_t> read_at(uint64_t position, std::span<std::byte> into) const override {
    bool waits = replays_ == nullptr && !must_not_wait();
    size_t done = 0;
    while (done < into.size()) {
      const std::span<std::byte> rest = into.subspan(done);
      const ssize_t got = waits ? ::pread(fd_, rest.data(), rest.size(), static_cast<off_t>(position + done))
                                : shared_->read_cached(position + done, rest);
      if (got == 0) break;
      if (got > 0) {
        done += static_cast<size_t>(got);
      } else if (errno == EAGAIN && !waits) {
        if (must_not_wait()) return miss(position, into.size());
        replays_->begin_load(shared_, position, into.size());
        waits = true;
      } else if (errno != EINTR) {
        note_read_error();
        return system_error(errno, "read", path_);
      }
    }
    return done;
  }

  Status expect_cached(uint64_t position, uint64_t size) const override {
    if (!must_not_wait() || shared_->is_cached(position, size)) return ok();
    return miss(position, size);
  }

  int native_fd() const override { return fd_; }

  Status write_at(uint64_t position, std::span<const BytesView> pieces) override {
    size_t index = 0;
    size_t skip = 0;  // bytes of pieces[index] already written
    while (index < pieces.size()) {
      std::array<iovec, kPiecesPerWriteMax> parts;
      size_t count = 0;
      for (size_t at = index; at < pieces.size() && count < parts.size(); ++at) {
        const BytesView piece = at == index ? pieces[at].subspan(skip) : pieces[at];
        if (!piece.empty()) parts[count++] = {const_cast<std::byte*>(piece.data()), piece.size()};
      }
      if (count == 0) break;
      const ssize_t wrote = ::pwritev(fd_, parts.data(), static_cast<int>(count), static_cast<off_t>(position));
      if (wrote < 0) {
        if (errno == EINTR) continue;
        return system_error(errno, "write", path_);
      }
      position += static_cast<uint64_t>(wrote);
      size_t left = static_cast<size_t>(wrote);
      while (index < pieces.size() && left >= pieces[index].size() - skip) {
        left -= pieces[index].size() - skip;
        skip = 0;
        ++index;
      }
      skip += left;
    }
    return ok();
  }

  Status flush() override {
    if (::fdatasync(fd_) != 0) return system_error(errno, "flush", path_);
    return ok();
  }

  Status truncate(uint64_t size) override {
    while (::ftruncate(fd_, static_cast<off_t>(size)) != 0) {
      if (errno != EINTR) return system_error(errno, "truncate", path_);
    }
    return ok();
  }

  Status extend(uint64_t size) override {
    TRY_ASSIGN(const uint64_t before, this->size());
    int failure = EINTR;
    while (failure == EINTR) {
      failure = ::posix_fallocate(fd_, static_cast<off_t>(before), static_cast<off_t>(size - before));
    }
    if (failure == 0) return ok();
    TRY(truncate(before));  // a part of the space may be allocated
    return system_error(failure, "extend", path_);
  }

  Result<uint64_t> size() const override {
    struct stat facts;
    if (::fstat(fd_, &facts) != 0) return system_error(errno, "stat", path_);
    return static_cast<uint64_t>(facts.st_size);
  }

 private:
  Error miss(uint64_t position, uint64_t size) const {
    return ReadScope::note({.key = CacheMiss::key_of(path_, position, size),
                            .load = std::bind_front(load_range, shared_, replays_, position, size)});
  }

  const std::shared_ptr<SharedDescriptor> shared_;
  const int fd_;  // of shared_, like the path
  const std::string& path_;
  ReplayCache* const replays_;
};

}  // namespace

Error system_error(int number, std::string_view action, std::string_view path) {
  std::string context(action);
  context += ' ';
  context += path;
  context += ": ";
  context += std::generic_category().message(number);
  return {code_of(number), std::move(context)};
}

std::unique_ptr<File> make_posix_file(int fd, std::string path, ReplayCache* replays) {
  return std::make_unique<PosixFile>(fd, std::move(path), replays);
}

}  // namespace millrace::io::posix
