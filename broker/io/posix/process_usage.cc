#include "broker/io/posix/process_usage.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <thread>

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include "broker/io/posix/control_groups.h"

namespace millrace::io::posix {

namespace {

rusage own_usage() {
  rusage usage{};
  (void)::getrusage(RUSAGE_SELF, &usage);  // cannot fail for this process; zeros otherwise
  return usage;
}

double cpu_seconds_in(const rusage& usage) {
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) * 1e-6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

}  // namespace

double cpu_seconds() { return cpu_seconds_in(own_usage()); }

ProcessUsage process_usage() {
  const rusage usage = own_usage();
  ProcessUsage result{.cpu_seconds = cpu_seconds_in(usage),
                      .peak_resident_bytes = static_cast<uint64_t>(usage.ru_maxrss) * 1024,
                      .disk_read_bytes = static_cast<uint64_t>(usage.ru_inblock) * 512};
  uint64_t pages = 0, resident_pages = 0;
  if (std::ifstream("/proc/self/statm") >> pages >> resident_pages) {
    result.resident_bytes = resident_pages * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  }
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc/self/fd", error), end; !error && it != end; it.increment(error)) {
    ++result.open_files;
  }
  return result;
}

double usable_cpus() {
  cpu_set_t set;
  CPU_ZERO(&set);
  const bool is_known = ::sched_getaffinity(0, sizeof set, &set) == 0;
  const double cpus = is_known ? std::max(1, CPU_COUNT(&set)) : std::max(1u, std::thread::hardware_concurrency());
  const std::optional<CpuLimit> limit = cpu_limit();
  return limit ? std::min(cpus, limit->cpus()) : cpus;
}

uint64_t usable_memory_bytes() {
  const auto bytes = static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(bytes, memory_limit_bytes().value_or(bytes));
}

double throttled_seconds() {
  const std::optional<CpuLimit> limit = cpu_limit();
  if (!limit) return 0;
  std::ifstream statistics(limit->statistics);
  std::string name;
  for (double value = 0; statistics >> name >> value;) {
    if (name == "nr_throttled") return value * limit->period * 1e-6;
  }
  return 0;
}

}  // namespace millrace::io::posix
