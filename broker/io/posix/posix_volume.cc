#include "broker/io/posix/posix_volume.h"

#include <cstring>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "broker/io/posix/posix_file.h"

namespace millrace::io::posix {

namespace {

class PosixVolume final : public Volume {
 public:
  PosixVolume(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}
  ~PosixVolume() override { ::close(fd_); }
  PosixVolume(const PosixVolume&) = delete;
  PosixVolume& operator=(const PosixVolume&) = delete;

  bool contains(const std::string& directory) const override {
    struct stat own {};
    struct stat other {};
    return ::fstat(fd_, &own) == 0 && ::stat(directory.c_str(), &other) == 0 && own.st_dev == other.st_dev;
  }

  Status flush() override {
    if (::syncfs(fd_) != 0) return system_error(errno, "flush the file system of", path_);
    return ok();
  }

 private:
  const int fd_;  // syncfs(2) reports the errors since it was opened
  const std::string path_;
};

}  // namespace

std::unique_ptr<Volume> open_volume(const std::string& directory) {
  // syncfs(2) reports failed writes of data since Linux 5.8, and those of the file system's own journal since 5.17.
  utsname system{};
  if (::uname(&system) != 0 || ::strverscmp(system.release, "5.17") < 0) return nullptr;
  struct statfs mounted {};
  if (::statfs(directory.c_str(), &mounted) != 0) return nullptr;
  if (mounted.f_type != EXT4_SUPER_MAGIC && mounted.f_type != XFS_SUPER_MAGIC) return nullptr;
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  return fd < 0 ? nullptr : std::make_unique<PosixVolume>(fd, directory);
}

}  // namespace millrace::io::posix
