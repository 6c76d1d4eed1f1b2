#pragma once

#include "broker/base/metrics.h"

namespace millrace::transactions {

// Counters of all transaction coordinators on this broker.
struct TransactionMetrics {
  Counter committed;        // decided; markers may still be on their way
  Counter aborted;          // likewise, by a client, a timeout or a new producer
  Counter timed_out;        // aborted because transaction.timeout.ms of the producer has passed
  Counter lost_markers;     // written by a partition's leader, because no coordinator would
  Counter ids_expired;      // unused transactional ids that were removed
  Counter append_failures;  // failed appends of a coordinator's records; its partition is then loaded again
  Gauge partitions_loaded;  // partitions of __transaction_state that this broker coordinates
};

}  // namespace millrace::transactions
