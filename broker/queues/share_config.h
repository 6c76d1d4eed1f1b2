#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace millrace::queues {

// The configurations of a share group that decide when a record may first be delivered. They apply when the record is
// read, so a share partition has to be loaded again after a change.
struct Scheduling {
  bool orders_by_key = false;
  int64_t delay_ms = 0;
  std::string delay_header{};  // empty: none
  int64_t delay_max_ms = 604'800'000;
  friend bool operator==(const Scheduling&, const Scheduling&) = default;
};

// The effective configuration of a share group, as far as the leaders of its partitions need it.
struct ShareConfig {
  enum class Reset : uint8_t { latest, earliest, by_duration };

  Reset reset = Reset::latest;
  int64_t reset_duration_ms = 0;
  bool reads_committed = false;
  std::chrono::milliseconds lock_duration{30'000};
  bool may_renew = true;
  int64_t locks_max = 2'000;
  int64_t deliveries_max = 5;
  int64_t backoff_ms = 0;
  double backoff_multiplier = 2;
  int64_t backoff_max_ms = 300'000;
  int64_t waiting_max = 100'000;
  std::string dead_letter_topic{};  // empty: none
  bool copies_dead_letters = false;
  Scheduling scheduling{};
  friend bool operator==(const ShareConfig&, const ShareConfig&) = default;
};

}  // namespace millrace::queues
