#pragma once

#include <memory>
#include <optional>
#include <unordered_set>

#include "broker/base/result.h"
#include "broker/io/file_system.h"
#include "broker/storage/compaction/batch_filter.h"
#include "broker/storage/compaction/cleaning_plan.h"
#include "broker/storage/compaction/offset_map.h"
#include "broker/storage/segment/segment.h"
#include "broker/storage/segment/segment_walk.h"

namespace millrace::storage {

// Compacts the sealed segments of one log (cleanup.policy=compact). First it records the newest offset of each key in
// the dirty part, up to the capacity of the map. Then it rewrites the segments, oldest first, without superseded
// records, and merges small neighbours into segments of at most segment.bytes. Offsets stay. One batch without records
// covers the offsets of dropped batches; consumers and Kafka's tools skip it. So a segment remains a contiguous run of
// batches, and recovery needs no special case.
//
// Works in steps, on its own files and without a lock, so that the owner can pace it. The log may change between steps;
// the cleaner drops work that Log::commit_cleaned() no longer accepts. Not thread-safe. Memory: the map, a chunk, and
// the largest batch decompressed. Use one object for one pass: step until `done`, then destroy it, which removes its
// unfinished files.
//
// Errors of step(): those of the file system; corrupt or invalid_record if a source is damaged. Then the log has not
// changed, and the owner should not try again before the next start.
class LogCleaner {
 public:
  struct Limits {
    size_t map_bytes_max = 128u << 20;
    OffsetMap::HashKey hash_key{};  // random
  };
  // `done`: first_dirty may move to cleaned_to(). `swap`: cleaned() is ready to replace its sources.
  enum class Step : uint8_t { more, swap, done };

  LogCleaner(io::FileSystem& fs, CleaningPlan plan, Limits limits);
  ~LogCleaner();
  LogCleaner(const LogCleaner&) = delete;
  LogCleaner& operator=(const LogCleaner&) = delete;

  Result<Step> step(size_t bytes);  // reads about `bytes`

  const CleaningPlan& plan() const { return plan_; }
  const CleanedSegment& cleaned() const { return cleaned_; }
  Offset cleaned_to() const { return map_end_; }  // valid after the first `swap` or `done`
  struct Work {
    uint64_t bytes_read = 0;
    uint64_t bytes_written = 0;
    int64_t records_removed = 0;
    int64_t keyless_removed = 0;
    size_t map_entries = 0;
    size_t map_bytes = 0;
  };
  const Work& work() const { return work_; }

 private:
  enum class Phase : uint8_t { map, copy, end };

  Result<Step> map_some(size_t bytes);
  Status map_batch();
  Result<Step> copy_some(size_t bytes);
  Status begin_group();
  Status copy_batch();
  Result<Step> finish_group();
  Result<bool> next_batch(size_t source);  // opens a new source; false after its last batch
  Status put(const Bytes& batch);
  Status put_bridge();
  Status write_out();
  void remove_files();
  bool is_producer_batch(Offset last) const;
  bool is_aborted(const protocol::BatchHeader& header) const;
  bool is_needed_marker();

  io::FileSystem& fs_;
  const CleaningPlan plan_;
  const AbortedIndex aborted_{plan_.aborted};
  FileCache files_;
  const SegmentPlace place_;

  Phase phase_ = Phase::map;
  OffsetMap map_;
  Offset map_end_;
  size_t source_ = 0;
  std::unique_ptr<SegmentWalk> walk_;

  CleanedSegment cleaned_;
  std::unique_ptr<Segment> output_;  // of the group that is being written
  bool output_changed_ = false;
  bool has_files_ = false;
  struct Bridge {  // covers dropped batches of one epoch
    Offset first;
    Offset last;
    LeaderEpoch epoch;
  };
  std::optional<Bridge> bridge_;
  std::unordered_set<ProducerId> with_data_;  // producers whose transaction has records in the copy so far
  std::vector<std::byte> pending_;            // whole batches that are not written yet
  uint64_t unflushed_bytes_ = 0;
  Work work_;
};

}  // namespace millrace::storage
