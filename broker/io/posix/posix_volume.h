#pragma once

#include "broker/io/volume.h"

namespace millrace::io::posix {

// See OpenVolume. Supports ext4 and XFS on Linux 5.17 or later.
std::unique_ptr<Volume> open_volume(const std::string& directory);

}  // namespace millrace::io::posix
