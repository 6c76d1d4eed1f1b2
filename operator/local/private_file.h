#pragma once

#include <string>
#include <string_view>

#include "broker/io/file_system.h"

namespace millrace::local {

// Like io::write_file_atomically(), but only the owner can read the file and its directory, which must exist.
// Simulated file systems have no permissions.
Status write_private_file(io::FileSystem& fs, const std::string& path, std::string_view content);

}  // namespace millrace::local
