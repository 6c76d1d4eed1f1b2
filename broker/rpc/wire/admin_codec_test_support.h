#pragma once

#include <chrono>
#include <cstdint>

#include "broker/metadata/commands/admin_types.h"

namespace millrace::rpc {

// A report in which every optional field is set at least once and unset at least once.
inline metadata::ClusterReport full_report() {
  metadata::BrokerReport full{
      .id = BrokerId{INT32_MAX},
      .epoch = INT64_MAX,
      .directory_id = Uuid::from_random(5, 6),
      .fenced = false,
      .shutting_down = true,
      .state_since_ms = 1'700'000'000'000,
      .heard_ago = std::chrono::milliseconds{0},
      .load = {.cpu_permille = 1000, .disk_used_bytes = UINT64_MAX, .disk_free_bytes = 1},
      .rack = "räck",
      .listeners = {{"PLAINTEXT", "a", 65535}, {"INNER", "::1", 1}},
      .rpc = {"r", 9091},
      .counts = {.replicas = 100'000, .leaders = 3, .in_sync = 99'999},
      .permit = metadata::StopPermit{"me", 1, 2},
      .decommission = metadata::DecommissionProgress{.since_ms = 4,
                                                     .moves_max = 20,
                                                     .partitions_left = 7,
                                                     .moving = 2,
                                                     .stuck = 1,
                                                     .first_stuck = metadata::PartitionName{"t", PartitionIndex{0}},
                                                     .remaining = std::chrono::hours{900}}};
  metadata::BrokerReport bare{.id = BrokerId{0}};
  metadata::BrokerReport leaving{.id = BrokerId{1}, .decommission = metadata::DecommissionProgress{.since_ms = 0}};
  return {.cluster_id = "c",
          .controller = BrokerId{INT32_MAX},
          .applied = Offset{INT64_MAX},
          .now_ms = INT64_MAX,
          .topics = 1,
          .partitions = 100'000,
          .leaderless = INT32_MAX,
          .brokers = {bare, leaving, full},
          .voters = {{BrokerId{0}, true}, {BrokerId{1}, false}}};
}

}  // namespace millrace::rpc
