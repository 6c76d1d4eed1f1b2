#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/storage/log_config.h"
#include "broker/storage/producers/aborted_transactions.h"

namespace millrace::storage {

// The segments that Log::plan_cleaning() selected for compaction. A LogCleaner works on them without the partition's
// mutex.
struct CleaningPlan {
  struct Source {  // a sealed segment that is flushed and completely below the last stable offset
    Offset base;
    Offset end;
    uint64_t size_bytes = 0;
  };
  std::string directory;
  LogConfig config;
  // Ascending and contiguous, from the log start to the first segment that must not be cleaned.
  std::vector<Source> sources;
  Offset first_dirty;        // no two records below it have the same key
  uint64_t clean_bytes = 0;  // bytes of the sources below first_dirty
  uint64_t dirty_bytes = 0;  // the other bytes of the sources
  bool overdue = false;      // max.compaction.lag.ms has passed
  // Last offsets, ascending, of the batches from which the state of idempotent producers is rebuilt after a restart.
  // Compaction keeps these batches, if necessary without records, so that sequences continue.
  std::vector<Offset> producer_batches;
  Offset replicated_to;                     // all replicas have the records below it
  std::vector<AbortedTransaction> aborted;  // those that may have records in the sources
  Timestamp now_ms = 0;                     // when the plan was made
  Timestamp latest_ms = 0;                  // see FilterRule
  uint64_t generation = 0;                  // number of truncations of the log before the plan

  double dirty_ratio() const {
    const uint64_t all = clean_bytes + dirty_bytes;
    return all == 0 ? 0 : static_cast<double>(dirty_bytes) / static_cast<double>(all);
  }
  // Decides by min.cleanable.dirty.ratio and max.compaction.lag.ms.
  bool is_due() const { return dirty_bytes != 0 && (overdue || dirty_ratio() > config.min_dirty_ratio); }
};

// A segment that replaces the sources [first, first + count) of a plan. Its files are named *.cleaned and are flushed.
struct CleanedSegment {
  size_t first = 0;
  size_t count = 0;
  uint64_t size_bytes = 0;
};

}  // namespace millrace::storage
