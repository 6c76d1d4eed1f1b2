#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/metrics.h"

namespace millrace::queues {

// What has happened to the records of one group and topic on this broker.
struct ShareCounters {
  Counter deliveries;
  Counter redeliveries;
  Counter accepted;
  Counter released;
  Counter rejected;
  Counter expired;    // the lock ended, or its holder's connection did
  Counter exhausted;  // reached the delivery limit
  Counter deleted;    // removed from the start of the log before they were finished
  Counter dead_letters;
  Counter dead_letter_failures;
  Counter malformed_delays;
};

// The unfinished records of one or more share partitions.
struct ShareGauges {
  int64_t locked = 0;
  int64_t behind_key = 0;
  int64_t backing_off = 0;
  int64_t delayed = 0;
  int64_t dead = 0;
  int64_t limited_partitions = 0;  // that read no further, because too many records wait
};

struct ShareMetricsRow {
  std::string group;  // both are empty in the row of those that exceed the limit of rows
  std::string topic;
  std::shared_ptr<const ShareCounters> counters;
  ShareGauges gauges{};
};

struct ShareMetrics {
  std::vector<ShareMetricsRow> rows{};
  size_t sessions = 0;
  const DurationHistogram* state_writes = nullptr;  // null while the broker starts
};

}  // namespace millrace::queues
