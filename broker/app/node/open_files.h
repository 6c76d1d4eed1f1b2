#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/base/result.h"

namespace millrace::app {

// The number of files and connections that this process may have open (RLIMIT_NOFILE).
struct OpenFilesLimit {
  uint64_t before = 0;  // the soft limit when the process started
  uint64_t now = 0;
  uint64_t hard = 0;
};

// Raises the soft limit to the hard limit. Debian's default of 1,024 may be too low for the segment files alone.
// Errors: those of the system; the limit is then unchanged.
Result<OpenFilesLimit> raise_open_files_limit();

// Divides the limit between client connections and log files, so that idle clients leave enough descriptors for files.
// Reserves some for the rest of the process. `files_wanted` is millrace.log.open.files.max.
struct OpenFilesShares {
  size_t files = 0;
  int32_t connections = 0;
};
OpenFilesShares share_open_files(uint64_t limit, uint64_t files_wanted);
// Uses the current limit of this process.
OpenFilesShares share_open_files(uint64_t files_wanted);

// Raises the limit at the start and logs it. If it is lower than `files` plus a margin for connections, logs a warning
// with the remedy.
void raise_and_log_open_files_limit(uint64_t files);

}  // namespace millrace::app
