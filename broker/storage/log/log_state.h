#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "broker/storage/disk/disk_reserve.h"
#include "broker/storage/disk/file_cache.h"
#include "broker/storage/log/leader_epochs.h"
#include "broker/storage/log/log.h"
#include "broker/storage/producers/producer_state.h"
#include "broker/storage/segment/segment.h"
#include "broker/storage/storage_metrics.h"

namespace millrace::storage {

inline constexpr std::string_view kMetadataName = "partition.metadata";

// Start positions of the newest batches, which consumers are likely to read next. A hit saves the search in the index.
// Allocated at first use.
class PositionHints {
 public:
  struct Hint {
    Offset offset = kNoOffset;  // base offset of the batch at `position`
    Offset segment_base = kNoOffset;
    uint64_t position = 0;
  };
  void add_append(const Hint& hint) { appends_[next_append_++ % appends_.size()] = hint; }
  const Hint* find(Offset offset) const {
    for (const Hint& hint : appends_) {
      if (hint.offset == offset) return &hint;
    }
    return nullptr;
  }
  // The last gap that a read had to search for: no record lies in [from, to), and a batch begins at `to`.
  struct Gap {
    Offset from{0};
    Offset to{0};
  };
  Gap& gap() { return gap_; }

 private:
  std::array<Hint, 8> appends_;
  size_t next_append_ = 0;
  Gap gap_;
};

// Calls DiskReserve::with_space() if there is a reserve, otherwise only `call`.
template <class Call>
auto with_space(DiskReserve* reserve, DiskReserve::Part part, uint64_t bytes, const Call& call) {
  return reserve == nullptr ? call() : reserve->with_space(part, bytes, call);
}

// The state of a Log, shared by the files that implement it.
struct Log::State {
  State(io::FileSystem& file_system, LogOptions log_options);

  io::FileSystem& fs;
  LogOptions options;
  TimePoint opened_at{};
  std::unique_ptr<FileCache> own_files;         // used if the options have none
  std::unique_ptr<StorageMetrics> own_metrics;  // used if the options have none
  StorageMetrics& metrics;
  SegmentPlace place;
  std::vector<std::unique_ptr<Segment>> segments;  // by base offset; the last one is active; never empty after open()
  ProducerState producers;
  LeaderEpochs epochs;
  const std::shared_ptr<EpochsFile> epochs_file;
  bool has_flushed_epochs = false;  // the checkpoint was read and has the epochs of all flushed records
  std::unique_ptr<PositionHints> hints;

  Offset log_start{0};                 // of the local records
  std::optional<Offset> tiered_start;  // below log_start: the bucket has the records in between
  std::string tier_marker;             // path of the file that keeps tiered_start over a restart; "": there is none
  Offset flushed{0};                   // records below it survive a power loss
  bool offline = false;                // a flush failed, or an append could not be undone
  std::optional<Offset> damaged_at;    // first damaged flushed record that recovery found
  std::vector<Offset> marked_damaged;  // base offsets of the segments that have a file with kDamagedSuffix
  uint64_t generation = 0;             // number of truncations
  uint64_t names = 0;                  // number of renames in the directory, and how many of them survive a power loss
  uint64_t names_flushed = 0;
  bool parent_flushed = true;
  bool cut_unflushed = false;   // truncated segments may return after a power loss: no append is allowed yet
  bool has_lost_ends = false;   // ends of transactions were truncated: `producers` must be read from the log again
  uint64_t epochs_changes = 0;  // number of changes of `epochs`, and how many of them the checkpoint has
  uint64_t epochs_written = 0;
  Offset flushing{0};                           // end of the records covered by running flushes
  std::optional<TimePoint> flush_again_at;      // set after a postponed flush
  TimePoint unflushed_since{};                  // time of the oldest record beyond `flushing`
  std::shared_ptr<JournaledSegment> journaled;  // null: the journal has no record that this log needs
  std::optional<uint64_t> flushed_bytes;        // position of `flushed` in that segment, once a flush has set it
  std::optional<TimePoint> store_by;            // when the records that rely on the journal need a flush of their own
  // Where tier_sizes() has last found an offset: for this generation, and this size of its segment if that is sealed.
  std::tuple<Offset, uint64_t, uint64_t> uploaded_end{kNoOffset, 0, 0};
  uint64_t uploaded_position = 0;
  Offset end_at_last_retention{0};
  Offset cleaned_to{0};            // compaction has left one record of each key below it
  std::optional<Offset> swapping;  // base offset of a complete compacted segment that is not installed yet (*.log.swap)

  const std::string& name() const { return options.directory; }
  Segment& active() { return *segments.back(); }
  Offset total_start() const { return tiered_start.value_or(log_start); }
  Offset end() const { return segments.back()->end(); }
  size_t segment_of(Offset offset) const;                    // index of the last segment with base <= offset, or 0
  void go_offline(std::string_view what, const Error& why);  // after `what` happened; only a restart ends it
  Error offline_error() const { return {Errc::storage_offline, name() + " failed earlier; restart the broker"}; }

  // log.cc
  Status close();
  Result<std::string> close_unflushed();
  bool has_current_snapshot() const;

  // log_flush.cc
  std::optional<TimePoint> new_records_due() const;

  // log_journal.cc
  Offset stored_to() const { return journaled ? Offset(journaled->stored_to) : flushed; }  // in the log's own files
  void note_stored(const FlushPlan& plan);
  Status leave_journal();  // Call it, and flush the directory, before that segment's records change.

  // log_open.cc, log_recovery.cc
  static Result<std::unique_ptr<Log>> open(io::FileSystem& fs, const LogOptions& options);
  Status read_ends_again();  // log_transactions.cc
  Status create_or_check_directory();
  Status remove_leftovers(const std::vector<io::DirectoryEntry>& entries);
  Status load_epochs();
  Status open_segments(std::vector<Offset> bases);
  Status recover_segments(size_t first);
  Status report_loss() const { return options.on_loss ? options.on_loss() : ok(); }
  Status load_producers(bool complete_at_end);
  std::optional<ProducerState> load_snapshot(Offset at);
  bool load_earlier_aborted(ProducerState& newest, Offset at);
  Status drop_segments_from(size_t index);
  Status flush_cut();
  Status finish_cut();  // runs after the truncation; takes the log offline if it fails
  Status start_over_at(Offset offset);
  Status write_epochs();
  std::string epochs_path() const { return io::join_path(options.directory, "leader-epoch-checkpoint"); }
  std::string metadata_path() const { return io::join_path(options.directory, kMetadataName); }
  struct Snapshot {
    Offset at;
    uint64_t name = 0;  // the rename that created it
  };
  std::vector<Snapshot> snapshots;        // the *.snapshot files, by offset
  uint64_t snapshots_flushed = 0;         // the content of snapshots up to this `name` survives a power loss
  bool drop_snapshots_above(Offset end);  // returns whether there were any
  Result<std::vector<std::shared_ptr<io::File>>> unflushed_snapshots();

  // log_append.cc
  int64_t roll_ms();  // the age at which the active segment is sealed
  Status roll_if_due(size_t bytes, Offset last_offset, Timestamp max_timestamp);
  Status roll();
  std::string format_snapshot(Offset at) const;
  Status write_snapshot(Offset at);
  Status check_space() const;
  Status write_run(BytesView batches);
  void added(const protocol::BatchHeader& header, BytesView batch, Timestamp now_ms);
  Result<AppendInfo> append_one(std::byte* bytes, size_t size, protocol::BatchHeader header, LeaderEpoch epoch);
  void assign_epoch(LeaderEpoch epoch, Offset start);
  void trim_bridge(Bytes& batches);

  // log_read.cc
  struct Start {
    Segment* segment;
    uint64_t position;
    Offset base_offset;
  };
  Result<Start> locate(Offset offset);
  Result<ReadInfo> read_at(const Start& start, Offset below, const ReadLimits& limits);
  // Whether it has a record at or after `from`.
  Result<bool> reaches(Segment& segment, const BatchScanner& at, Offset from);
  // Finds where the answer to a read at `from` begins. `found` stays false if no record follows below `below`.
  Result<Start> locate_record(const Start& first, Offset from, Offset below, bool& found);
  IntactBatches find_right_epochs(BytesView batches, Offset first) const;
  void forget_positions() { hints.reset(); }

  // log_time.cc
  Result<std::optional<TimestampOffset>> record_in(Segment& segment, const Segment::Location& location, Timestamp time,
                                                   Offset from, Offset below);

  // log_cleaning.cc
  std::optional<size_t> find_sources(const CleaningPlan& plan, const CleanedSegment& cleaned) const;
  Status cancel_swap();
  Status finish_swaps(const std::vector<io::DirectoryEntry>& entries);

  // log_tiers.cc
  Status load_tier_marker(const std::vector<io::DirectoryEntry>& entries, Offset first_base);
  Status mark_start(Offset start);
  Status drop_tiered(Offset to);  // call it before the local records below `to` are deleted
  Status continue_at(Offset at, const LogHistory& history);
  Result<int64_t> age_ms(Segment& segment);
  Result<ProducerState> producers_at(Offset at);

  // log_retention.cc
  Status cut(Offset to);
  bool follow_cut();  // drops the state of removed records; returns whether epochs were dropped too
  Status remove_front(size_t count, RetentionWork& work);
};

}  // namespace millrace::storage
