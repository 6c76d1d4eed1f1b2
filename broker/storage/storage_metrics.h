#pragma once

#include "broker/base/metrics.h"

namespace millrace::storage {

// Counters for all logs of a broker together. app/ names and exports them.
struct StorageMetrics {
  Counter appended_bytes;
  Counter appended_batches;
  Counter appended_records;
  Counter duplicate_batches;  // from idempotent producers; answered without writing
  Counter refused_batches;    // refused by validation or sequence check
  Counter append_failures;    // disk full or I/O error
  Counter read_bytes;
  Counter rolled_segments;
  Counter removed_segments;  // by retention and DeleteRecords
  Counter truncated_bytes;   // torn tails and diverged records
  Counter corrupt_batches;   // found by recovery or before a read was answered
  Counter recovered_bytes;   // scanned by recovery
  Counter compactions;       // passes over one log
  Counter compaction_failures;
  Counter compaction_read_bytes;
  Counter compaction_written_bytes;
  Counter compaction_removed_records;
  Counter flushes;
  Counter flush_failures;
  Counter journal_flushes;
  Counter journaled_bytes;
  DurationHistogram flush_duration;
  DurationHistogram append_duration;
};

}  // namespace millrace::storage
