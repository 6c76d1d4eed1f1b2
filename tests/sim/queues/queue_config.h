#pragma once

#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/config_table.h"

namespace millrace::sim {

class Cluster;

inline constexpr const char* kLettersTopic = "dlq.letters";

// The subscription and the configuration of a share group.
struct QueueConfig {
  static constexpr Timestamp kBackoffMaxMs = 500;

  std::string group;
  std::vector<std::string> topics{};
  bool reads_committed = false;
  bool is_ordered = false;
  bool obeys_due_header = false;
  bool has_letters = false;
  bool copies_records = false;
  Timestamp delay_ms = 0;
  Timestamp backoff_ms = 0;
  int deliveries_max = 0;
  int locks_max = 0;

  ConfigValues values() const;
};

// The first group always has dead letters, and its first topic keeps all records.
std::vector<QueueConfig> choose_queues(Cluster& cluster);

}  // namespace millrace::sim
