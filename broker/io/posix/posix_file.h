#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "broker/io/file_system.h"

namespace millrace::io::posix {

// Converts an errno value to an Error with the context "ACTION PATH: system message".
Error system_error(int number, std::string_view action, std::string_view path);

class ReplayCache;

// Takes ownership of a file descriptor. Without `replays`, the kernel reads ahead.
std::unique_ptr<File> make_posix_file(int fd, std::string path, ReplayCache* replays = nullptr);

}  // namespace millrace::io::posix
