#pragma once

#include <cstdint>

namespace millrace::io::posix {

// The resources that this process uses, from getrusage(2) and /proc/self; 0 if unknown.
struct ProcessUsage {
  double cpu_seconds = 0;  // user and system
  uint64_t resident_bytes = 0;
  uint64_t peak_resident_bytes = 0;
  uint64_t open_files = 0;
  uint64_t disk_read_bytes = 0;  // that the page cache lacked
};
ProcessUsage process_usage();
double cpu_seconds();  // only this value, for one system call

// The number of CPUs that this process may use at once: those of its affinity mask, or its container's share.
double usable_cpus();
// The memory that this process and its page cache may use: that of the machine, or the limit of its control group.
uint64_t usable_memory_bytes();
// The length of all scheduler periods in which the process's container has reached its CPU limit. 0 without a limit.
double throttled_seconds();

}  // namespace millrace::io::posix
