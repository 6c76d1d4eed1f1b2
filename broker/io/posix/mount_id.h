#pragma once

#include <string>

namespace millrace::io::posix {

// Identifies the mounted file system that has `path`, for as long as the kernel runs. With ext4, XFS and tmpfs, the
// result is equal in all containers. Others need Linux 6.8, and each container has a result of its own. Empty: unknown.
std::string mount_id_of(const std::string& path);

}  // namespace millrace::io::posix
