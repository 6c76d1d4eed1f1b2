#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace millrace::metadata {

// Averages over a period.
struct UsageRates {
  // The share of the available CPU time. The rest of it counts too, for the time in which the CPU limit was reached.
  int32_t cpu_permille = 0;
  int32_t cpu_millicores = 0;
  uint64_t received_bytes = 0;  // per second, from clients and other brokers
  uint64_t sent_bytes = 0;

  friend bool operator==(const UsageRates&, const UsageRates&) = default;
};
// A broker that uses this share of a resource counts as saturated.
inline constexpr int32_t kSaturatedPermille = 900;

// The resources that a broker uses on its machine, from its heartbeats.
struct BrokerLoad {
  int32_t cpu_permille = -1;        // share of the available CPU time over the last minute; -1: unknown
  uint64_t disk_used_bytes = 0;     // on the volume with its logs
  uint64_t disk_free_bytes = 0;     // on the same volume; both 0: unknown
  int32_t unreadable_replicas = 0;  // whose log cannot be opened, has failed, or has corrupt records
  int32_t unreadable_leaders = 0;   // those of them that it leads
  // Brokers of older releases report none of these.
  std::optional<UsageRates> minute{};
  std::optional<UsageRates> recent{};   // over the last 15 seconds
  std::optional<uint64_t> log_bytes{};  // of its replicas; a broker that reports it also reports PartitionLoad
  // Why the last check of the object store failed. "": it passed; none: there is no store, or no result yet.
  std::optional<std::string> object_store_problem{};
  bool has_hung_disk = false;  // It then leads only the partitions that no other broker can lead.

  friend bool operator==(const BrokerLoad&, const BrokerLoad&) = default;
};

}  // namespace millrace::metadata
