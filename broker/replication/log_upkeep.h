#pragma once

#include <optional>

#include "broker/base/result.h"
#include "broker/storage/log/log.h"

namespace millrace::replication {

struct UnflushedClose {
  Offset log_end;
  std::string staged;  // see storage::Log::close_unflushed()
};

// The calls that PartitionManager's background work makes on a partition. The caller may remove the returned files
// after file.delete.delay.ms.
class LogUpkeep {
 public:
  virtual ~LogUpkeep() = default;
  virtual Result<storage::Log::RetentionWork> enforce_retention() = 0;
  virtual int64_t file_delete_delay_ms() const = 0;
  virtual Result<std::optional<storage::CleaningPlan>> plan_cleaning() = 0;
  // Durably replaces segments by a cleaned one. Waits for the disk without the partition's mutex.
  virtual Result<storage::Log::RetentionWork> swap_cleaned(io::FileSystem& fs, const storage::CleaningPlan& plan,
                                                           const storage::CleanedSegment& cleaned) = 0;
  virtual void end_cleaning(const storage::CleaningPlan& plan, Offset cleaned_to) = 0;

  // After either call every other call fails with unknown_topic_or_partition. The caller flushes before
  // close_cleanly(); the next open() then scans nothing. abandon() is for deletion.
  virtual Status close_cleanly() = 0;
  virtual void abandon() = 0;
  // Like close_cleanly(), for a caller that flushes the file system afterwards. After an error the log is still open.
  virtual Result<UnflushedClose> close_unflushed() = 0;
  virtual bool is_journaled() const = 0;  // then abandon() may wait for a flush
};

}  // namespace millrace::replication
