#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/io/file_system.h"

namespace millrace::storage {

// Returns the positions of a file's blocks that cannot be read. Fails if they are so many that the whole disk may fail.
Result<std::vector<uint64_t>> find_bad_blocks(io::FileSystem& fs, const std::string& path);
// Overwrites these blocks with zeros and flushes them, which makes a disk replace their sectors. The file is then
// readable, but corrupt.
Status clear_blocks(io::FileSystem& fs, const std::string& path, const std::vector<uint64_t>& blocks);

}  // namespace millrace::storage
