#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "broker/replication/replication_config.h"
#include "broker/server/server_config.h"

namespace millrace::app {

// The defaults that follow the number of CPUs which the broker may use.
struct ThreadCounts {
  size_t network = 0;      // More would use up a container's CPU limit early in each period, and then pause together.
  size_t replication = 0;  // at most. Replication takes about three quarters of a broker's CPU time.
  friend bool operator==(const ThreadCounts&, const ThreadCounts&) = default;
};

inline ThreadCounts threads_for(double cpus) {
  const auto within = [](double count, const ConfigKey& key) {
    return static_cast<size_t>(std::clamp(count, 1.0, static_cast<double>(key.max)));
  };
  return {.network = within(std::ceil(cpus), server::kNetworkThreads),
          .replication = within(cpus * 3 / 4, replication::kReplicationThreads)};
}

// Each arena has a lock, and retains up to 8 MiB of free memory. The C library would allow eight for each core.
inline int malloc_arenas_for(double cpus, uint64_t memory_bytes) {
  constexpr double kBytesForEach = 256 << 20;
  return static_cast<int>(std::max(2.0, std::min(std::ceil(cpus), static_cast<double>(memory_bytes) / kBytesForEach)));
}

}  // namespace millrace::app
