#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/storage/batch/batch_scanner.h"
#include "broker/storage/segment/offset_index.h"

namespace millrace::storage {

// One segment of a log: a file with the batches from its base offset to the next segment's, and two indexes. Appends go
// to the last segment, the active one. Positions are byte offsets in the file, always at the start of a batch. Not
// thread-safe; `place` outlives the segment.
class Segment {
 public:
  Segment(const SegmentPlace& place, Offset base, SegmentStage stage = SegmentStage::live)
      : base_(base),
        end_(base),
        log_(place, base, stage == SegmentStage::live ? kLogSuffix : kCleanedLogSuffix),
        offsets_(place, base, stage),
        times_(place, base, stage) {}

  Status create_file();  // empties an existing file
  // Opens a trusted, sealed segment and reads its size. `end` is the base offset of the next segment.
  Status adopt_sealed(Offset end);
  void adopt_sealed(Offset end, uint64_t size);  // the same with a known size: opens no file
  // Opens a trusted active segment and finds its end and largest timestamp through the indexes. Fails with corrupt if
  // the indexes are unusable.
  Status adopt_active();
  // The result of recover().
  struct Recovery {
    uint64_t cut_bytes = 0;
    uint64_t damaged_bytes = 0;  // damaged bytes kept because intact batches follow
    std::string reason;          // reason of the first truncation or damage
    Offset damaged_at;           // offset of that damage
  };
  // Verifies all batches, rebuilds the indexes and calls `seen` for each batch. Truncates the file durably at the first
  // damage. Exception: if intact batches that end at or below `keep_below` follow the damage, they were flushed and are
  // kept. If another segment follows, the caller must call seal(). With `rewrites`, batches from `keep_below` on are
  // written again (rewrite_batch()). `may_cut` can refuse the truncation. It gets true if the file ends inside a batch.
  Result<Recovery> recover(Offset keep_below, bool rewrites, int32_t index_interval,
                           const std::function<void(const protocol::BatchHeader&)>& seen,
                           const std::function<Status(bool is_incomplete)>& may_cut);
  // Reads the batch headers of a trusted segment, from the batch that has `from` to the last one that begins before
  // `below`.
  Status for_each_header(Offset from, const std::function<void(const protocol::BatchHeader&)>& seen,
                         Offset below = Offset(INT64_MAX));
  // The same, with the marker of each control batch that ends a transaction.
  using SeenBatch = std::function<void(const protocol::BatchHeader&, const std::optional<protocol::EndMarker>&)>;
  Status for_each_batch(Offset from, const SeenBatch& seen, Offset below = Offset(INT64_MAX));

  // Writes a run of whole batches. After an error the file is as before; `repaired` is false if it could not be
  // restored.
  struct AppendFailure {
    Error error;
    bool repaired = true;
  };
  std::optional<AppendFailure> append(BytesView batches);
  // Adds a batch of that run to the indexes. Call in order.
  void add_batch(const protocol::BatchHeader& header, int32_t index_interval);

  // Returns the position of the batch that has `offset`, which must lie in [base, end).
  struct Location {
    uint64_t position = 0;
    Offset base_offset;
    uint64_t bytes = 0;
    Offset next_offset;
  };
  Result<Location> locate(Offset offset);
  // Returns the largest batch boundary in [from, limit]. `from` must be a boundary, and `at` the offset of its batch.
  Result<uint64_t> boundary_before(uint64_t from, Offset at, uint64_t limit);
  // Returns the end of the batch at `from`, whose offset is `at`. If it is damaged, the end of its header: a read of
  // that reports the damage.
  Result<uint64_t> end_of_batch(uint64_t from, Offset at);
  // Verifies the checksums in [from, to), whose first offset is `at`, and remembers them. Returns the end of the intact
  // part.
  struct Verified {
    uint64_t end = 0;
    const char* reason = "";
  };
  Result<Verified> verify(uint64_t from, uint64_t to, Offset at);
  void forget_verified() { verified_.clear(); }  // data may have been damaged since
  // Call when the batch at `position` was found damaged: the data after it no longer count as verified. Returns true if
  // the damage was unknown. Beyond kKnownDamageMax damaged batches, no data count as verified.
  bool distrust(uint64_t position);
  static constexpr size_t kKnownDamageMax = 16;

  // Returns the first batch that, by its header, has a record at or after `time` with an offset >= `from`; nothing if
  // there is none.
  Result<std::optional<Location>> locate_time(Timestamp time, Offset from);
  Result<Timestamp> max_timestamp();  // kNoTimestamp if there are no records
  // The largest timestamp of whole batches in [from, below), and the last offset of the first batch that has it. Reads
  // headers from the last index entry on, or from `from` on if the largest timestamp of the segment lies before that.
  struct Newest {
    Timestamp time = kNoTimestamp;  // kNoTimestamp if there are no records
    Offset offset = kNoOffset;
  };
  Result<Newest> newest_between(Offset from, Offset below);
  Result<Timestamp> read_first_timestamp();  // largest timestamp of the first batch; kNoTimestamp if there is none

  Status truncate_to(Offset to);  // durable; on a shortage the segment is unchanged
  Status seal();                  // completes the indexes before the next segment takes over or before a clean stop
  Status release_memory();        // for an idle segment
  // Renames the files to *.deleted. Keeps the producer snapshot at the base offset if compaction has another segment
  // for these offsets.
  enum class Snapshot : uint8_t { remove, keep };
  Status remove_names(const std::function<void(std::string)>& renamed, Snapshot snapshot = Snapshot::remove);

  Offset base() const { return base_; }
  Offset end() const { return end_; }
  uint64_t size() const { return size_; }
  bool is_empty() const { return size_ == 0; }
  Result<std::shared_ptr<io::File>> file() { return log_.open(); }
  std::string path() const { return log_.path(); }
  Timestamp first_timestamp() const { return first_timestamp_; }
  Timestamp created_ms() const { return created_ms_; }
  void set_created_ms(Timestamp time) { created_ms_ = time; }
  Result<bool> indexes_full(int32_t bytes_max);
  // The existing index files, for a flush.
  Result<std::vector<std::shared_ptr<io::File>>> index_files();
  bool indexes_flushed() const { return indexes_flushed_; }
  void set_indexes_flushed(bool flushed) { indexes_flushed_ = flushed; }

 private:
  Status check_indexes();  // once; rebuilds them if they are implausible
  Result<bool> are_indexes_good();
  Status rebuild_indexes();
  Status clear_indexes();
  Status truncate_indexes();  // to size_ and end_
  Status finish_times();
  Result<BatchScanner> scanner_for(const io::File& file, Offset offset);
  void set_verified(uint64_t from, uint64_t to);

  const Offset base_;
  Offset end_;
  uint64_t size_ = 0;
  SegmentFile log_;
  OffsetIndex offsets_;
  TimeIndex times_;
  Timestamp max_timestamp_ = kNoTimestamp;
  Offset max_timestamp_offset_ = kNoOffset;
  Timestamp first_timestamp_ = kNoTimestamp;
  Timestamp created_ms_ = kNoTimestamp;
  uint32_t bytes_since_index_ = 0;
  bool max_timestamp_known_ = true;
  bool indexes_checked_ = true;
  bool indexes_lost_ = false;  // the next check rebuilds them
  bool indexes_flushed_ = false;
  std::vector<std::pair<uint64_t, uint64_t>> verified_;  // ranges with verified checksums; ascending and disjoint
  std::vector<uint64_t> damaged_;                        // positions from distrust()
};

}  // namespace millrace::storage
