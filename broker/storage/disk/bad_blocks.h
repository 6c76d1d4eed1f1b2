#pragma once

#include <cstdint>
#include <string>

#include "broker/io/file_system.h"

namespace millrace::storage {

// Overwrites the blocks of a file that cannot be read with zeros, which makes a disk replace their sectors. The file is
// then corrupt, and no longer unreadable. Returns the number of overwritten bytes, which are flushed.
Result<uint64_t> clear_bad_blocks(io::FileSystem& fs, const std::string& path);

}  // namespace millrace::storage
