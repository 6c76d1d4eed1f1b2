#include "operator/local/private_file.h"

#include <sys/stat.h>

#include "broker/io/posix/posix_file_system.h"

namespace millrace::local {

Status write_private_file(io::FileSystem& fs, const std::string& path, std::string_view content) {
  const auto set_mode = [&fs](const std::string& target, mode_t mode) -> Status {
    if (dynamic_cast<io::posix::PosixFileSystem*>(&fs) == nullptr || ::chmod(target.c_str(), mode) == 0) return ok();
    return Error{Errc::permission_denied, "restricting the access to " + target};
  };
  TRY(set_mode(io::parent_path(path), 0700));  // protects the file until it has its own mode
  TRY(io::write_file_atomically(fs, path, content));
  return set_mode(path, 0600);
}

}  // namespace millrace::local
