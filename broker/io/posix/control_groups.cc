#include "broker/io/posix/control_groups.h"

#include <algorithm>
#include <fstream>
#include <vector>

namespace millrace::io::posix {
namespace {

// The directories in which the controller may have limits. Some do not exist, because a container sees only the end of
// its path. The lines of the list are 0::PATH for cgroup v2, and NUMBER:CONTROLLER,...:PATH for v1 (cgroups(7)).
std::vector<std::string> group_directories(const std::string& root, const std::string& controller) {
  const std::string top = root + "/sys/fs/cgroup", of_controller = top + "/" + controller;
  const std::string listed = "," + controller + ",";
  std::vector<std::string> directories;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const size_t names_at = line.find(':') + 1, path_at = line.find(':', names_at) + 1;
    const bool is_v2 = line.starts_with("0::");
    if (!is_v2 && !("," + line.substr(names_at, path_at - names_at - 1) + ",").contains(listed)) continue;
    for (std::string path = line.substr(path_at);; path.resize(path.rfind('/'))) {
      directories.push_back((is_v2 ? top : of_controller) + path);
      if (!path.contains('/')) break;
    }
  }
  return directories;
}

}  // namespace

std::optional<CpuLimit> cpu_limit(const std::string& root) {
  std::optional<CpuLimit> lowest;
  for (const std::string& directory : group_directories(root, "cpu")) {
    CpuLimit limit{.statistics = directory + "/cpu.stat"};
    // Without a limit, the quota is "max" in v2, and -1 in v1.
    const bool is_read = (std::ifstream(directory + "/cpu.max") >> limit.quota >> limit.period) ||
                         ((std::ifstream(directory + "/cpu.cfs_quota_us") >> limit.quota) &&
                          (std::ifstream(directory + "/cpu.cfs_period_us") >> limit.period));
    if (is_read && limit.quota > 0 && limit.period > 0 && (!lowest || limit.cpus() < lowest->cpus())) lowest = limit;
  }
  return lowest;
}

std::optional<uint64_t> memory_limit_bytes(const std::string& root) {
  std::optional<uint64_t> lowest;
  for (const std::string& directory : group_directories(root, "memory")) {
    for (const char* const file : {"/memory.max", "/memory.limit_in_bytes"}) {
      if (uint64_t limit = 0; std::ifstream(directory + file) >> limit)
        lowest = std::min(lowest.value_or(limit), limit);
    }
  }
  return lowest;
}

}  // namespace millrace::io::posix
