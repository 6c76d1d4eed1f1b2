#include "broker/io/posix/mount_id.h"

#include <filesystem>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>

namespace millrace::io::posix {
namespace {

constexpr unsigned kUniqueMountId = 0x4000;  // STATX_MNT_ID_UNIQUE, which the headers of Debian 12 lack

// ext4 and XFS create a directory in sysfs when they mount a device. The kernel gives each such directory a new number.
std::string sysfs_id(const std::string& type, const struct statx& file) {
  std::error_code failure;
  const std::filesystem::path device = std::filesystem::read_symlink(
      "/sys/dev/block/" + std::to_string(file.stx_dev_major) + ":" + std::to_string(file.stx_dev_minor), failure);
  struct stat directory {};
  if (failure || ::stat(("/sys/fs/" + type + "/" + device.filename().string()).c_str(), &directory) != 0) return {};
  return type + ":" + std::to_string(directory.st_ino);
}

}  // namespace

std::string mount_id_of(const std::string& path) {
  struct statfs mounted {};
  struct statx file {};
  if (::statfs(path.c_str(), &mounted) != 0 || ::statx(AT_FDCWD, path.c_str(), 0, kUniqueMountId, &file) != 0)
    return {};
  if (mounted.f_type == TMPFS_MAGIC) return "tmpfs";  // It loses all files at once.
  if (mounted.f_type == EXT4_SUPER_MAGIC || mounted.f_type == XFS_SUPER_MAGIC) {
    std::string id = sysfs_id(mounted.f_type == EXT4_SUPER_MAGIC ? "ext4" : "xfs", file);
    if (!id.empty()) return id;
  }
  return (file.stx_mask & kUniqueMountId) != 0 ? "mount:" + std::to_string(file.stx_mnt_id) : "";
}

}  // namespace millrace::io::posix
