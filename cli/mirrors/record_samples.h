#pragma once

#include <cstdint>
#include <map>

#include "broker/base/bytes.h"
#include "cli/session/position.h"

// Reads a bounded amount of records from partitions, to learn their format, size and speed. The cluster must have
// viewed the topics. Errors are those of kafka_client::Connection.
namespace millrace::cli {

// The whole batches in a Fetch response for one partition.
struct RecordSample {
  int64_t bytes = 0;
  int64_t batches = 0;
  int64_t offsets = 0;  // that the batches span
  int64_t end = -1;     // the offset after them
  bool has_old_format = false;
  bool is_denied = false;
};
// Ignores a partial batch, and everything from a malformed one on.
RecordSample sample_batches(BytesView records);

using PartitionRanges = std::map<kafka_client::TopicPartition, Bounds>;
using RecordSamples = std::map<kafka_client::TopicPartition, RecordSample>;

// Samples the beginning of each range. Partitions are missing if the time did not suffice, or their leader refused.
Result<RecordSamples> sample_records(kafka_client::Cluster& cluster, PartitionRanges ranges);
// The bytes per second of reading from the broker that leads the most records, for up to 2 s or 256 MiB. Returns 0 if
// there is nothing to read.
Result<double> measure_reading(kafka_client::Cluster& cluster, PartitionRanges ranges);

}  // namespace millrace::cli
