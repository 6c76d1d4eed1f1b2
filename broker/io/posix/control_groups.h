#pragma once

#include <cstdint>
#include <optional>
#include <string>

// The limits that the control groups of this process set, in cgroup v1 or v2. Each is the lowest one of the process's
// own group and the groups above it. `root` is the directory that has proc and sys.
namespace millrace::io::posix {

// The group may use `quota` microseconds of CPU time in each `period`.
struct CpuLimit {
  double quota = 0;
  double period = 0;
  std::string statistics;  // the path of its cpu.stat
  double cpus() const { return quota / period; }
};
std::optional<CpuLimit> cpu_limit(const std::string& root = "");
std::optional<uint64_t> memory_limit_bytes(const std::string& root = "");

}  // namespace millrace::io::posix
