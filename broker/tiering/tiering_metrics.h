#pragma once

#include "broker/base/metrics.h"

namespace millrace::tiering {

struct TieringMetrics {
  Counter uploaded_bytes;  // of committed uploads
  Counter upload_failures;
  Counter read_bytes;  // that were returned to consumers
  Counter read_failures;
  Counter damaged_reads;  // an object is missing or corrupt
  Counter deleted_objects;
  Counter repairs;
  Gauge remote_bytes;  // like the lag, of the partitions that this broker leads
  Gauge upload_lag_bytes;
  Gauge upload_lag_ms;
  Gauge cache_bytes;
  Gauge pending_deletions;
  Gauge has_other_writer;
};

}  // namespace millrace::tiering
