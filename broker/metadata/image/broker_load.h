#pragma once

#include <cstdint>

namespace millrace::metadata {

// The resources that a broker uses on its machine, from its heartbeats.
struct BrokerLoad {
  int32_t cpu_permille = -1;        // share of the available CPU time over the last minute; -1: unknown
  uint64_t disk_used_bytes = 0;     // on the volume with its logs
  uint64_t disk_free_bytes = 0;     // on the same volume; both 0: unknown
  int32_t unreadable_replicas = 0;  // whose log cannot be opened, has failed, or has corrupt records
  int32_t unreadable_leaders = 0;   // those of them that it leads

  friend bool operator==(const BrokerLoad&, const BrokerLoad&) = default;
};

}  // namespace millrace::metadata
