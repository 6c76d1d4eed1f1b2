#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/base/shared_value.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/io/file_system.h"
#include "broker/protocol/end_marker.h"
#include "broker/storage/batch/batch_check.h"
#include "broker/storage/batch/intact_batches.h"
#include "broker/storage/compaction/cleaning_plan.h"
#include "broker/storage/log/flush_plan.h"
#include "broker/storage/log/tier_types.h"
#include "broker/storage/log_config.h"
#include "broker/storage/producers/aborted_transactions.h"
#include "broker/storage/producers/active_producer.h"
#include "broker/storage/read_info.h"

namespace millrace::storage {

class DiskReserve;
class FileCache;
struct StorageMetrics;

// The result of an append. If an idempotent producer sent a duplicate, nothing is written, and the result has the
// offsets and the time of the first copy.
struct AppendInfo {
  Offset first_offset;
  Offset last_offset;
  Timestamp log_append_time_ms = kNoTimestamp;  // set on topics with LogAppendTime, otherwise -1
  bool duplicate = false;
  // Flush.messages was reached: acknowledge only once flushed_offset() is above last_offset.
  bool flush_before_ack = false;
};

struct TimestampOffset {
  Timestamp timestamp = kNoTimestamp;
  Offset offset = kNoOffset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

struct EpochEndOffset {
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset end_offset = kNoOffset;
};

struct LogOptions {
  std::string directory;  // <log dir>/<topic>-<partition>; open() creates it if it is missing
  std::string topic;      // for log messages
  PartitionIndex partition;
  Uuid topic_id;   // cluster_mismatch if partition.metadata names another topic
  Uuid copy_id{};  // unless it is zero: cluster_mismatch if the log was not created with it; see metadata::kCopyId
  SharedValue<LogConfig> config;
  Clock* clock = nullptr;
  bool clean_shutdown = false;        // the broker stopped cleanly: trust indexes and producer snapshots
  Offset recovery_point{0};           // records below it were flushed: recovery starts at its segment
  Offset log_start{0};                // from the log-start checkpoint
  Offset cleaned_to{0};               // from the cleaner's checkpoint
  FileCache* files = nullptr;         // shared by all logs of a broker; null: the log makes a small one
  StorageMetrics* metrics = nullptr;  // shared; null: not counted
  DiskReserve* reserve = nullptr;     // the log refuses records until it is whole; null: no reserve
  size_t producers_max = 10'000;
  std::function<void()> on_offline;  // called once, inside the call whose failure took the log offline; may be empty
  Offset remote_start{0};            // the bucket has the records in [remote_start, remote_end)
  Offset remote_end{0};
  bool rewrites = false;  // see LogDir::may_have_unwritten_pages()
  // Set if the log should have all that the previous process wrote, which includes the records below `written_to`.
  // Recovery calls it before it drops anything but an incomplete last write. With an error, the log does not open.
  std::function<Status()> on_loss{};
  Offset written_to{0};
};

// The log of one partition on disk: segments with sparse offset and time indexes, producer state, leader epochs. It
// stores Kafka's record batches v2 as received. Not thread-safe: guarded by its Partition's mutex. Only FlushPlan and
// the sources of ReadInfo are used outside that mutex. Opens files on first use, so an idle partition costs no
// descriptor. Formats: docs/internals/storage.md.
//
// Errors of an append that refuse the batch and change nothing: corrupt, invalid_record, invalid_timestamp,
// message_too_large, batch_larger_than_segment, out_of_order_sequence, invalid_producer_epoch, unsupported_compression.
// After disk_full and io nothing of the batch stays visible. A failed flush or a failed repair takes the log offline;
// it then answers storage_offline until it is reopened. Reads: offset_out_of_range.
class Log {
 public:
  // Opens and recovers a log. Verifies the data that may not have been flushed, truncates a torn tail, and rebuilds
  // indexes and producer state that cannot be trusted. Never drops a batch whose CRC matches and whose predecessors are
  // intact.
  static Result<std::unique_ptr<Log>> open(io::FileSystem& fs, LogOptions options);
  ~Log();

  // Validates one batch from a client, writes offsets and `epoch` into it, and appends it. The caller must hold the
  // bytes of `batch` alone. Checks size, CRC and structure, then the producer's sequence.
  Result<AppendInfo> append_as_leader(Bytes batch, LeaderEpoch epoch);
  // Appends a batch that was checked before the mutex was taken.
  Result<AppendInfo> append_as_leader(CheckedBatch batch, LeaderEpoch epoch);
  // Ends a producer's transaction. Errors: see ProducerState::check_end().
  Result<AppendInfo> append_end(Bytes marker, const protocol::TransactionEnd& end, LeaderEpoch epoch);
  // Appends batches from a leader, unchanged; they must continue the log. Fails with corrupt also if a batch has an
  // epoch above `epoch_max`, the epoch of the sending leader, because no checksum covers the epoch.
  Result<AppendInfo> append_as_follower(Bytes batches, LeaderEpoch epoch_max = LeaderEpoch{INT32_MAX});

  // corrupt: damaged. A returned file range was verified or written since the last enforce_retention(); a caller that
  // needs a stronger guarantee checks it with find_intact().
  Result<ReadInfo> read(Offset from, const ReadLimits& limits);
  void distrust(Offset at);  // call when the batch with `at` was found damaged: the log serves no more of it
  // For data read from this log: also checks the epochs, which no checksum covers.
  IntactBatches find_right_epochs(BytesView batches, Offset first) const;

  // Returns offset and timestamp of the first record at or after `time` and below `below`; nothing if there is none.
  Result<std::optional<TimestampOffset>> find_by_timestamp(Timestamp time, Offset below);
  Result<std::optional<TimestampOffset>> find_max_timestamp(Offset below);
  Result<Backlog> backlog(Offset from, Offset below);  // of the records in [from, below)
  // KIP-101/KIP-320: returns the largest epoch <= `epoch` and the start of the next epoch (the log end for the latest).
  EpochEndOffset end_offset_for_epoch(LeaderEpoch epoch) const;
  LeaderEpoch latest_epoch() const;
  std::optional<Sequence> next_sequence(ProducerId id, ProducerEpoch epoch) const;  // see ProducerState
  std::vector<ActiveProducer> producers() const;                                    // at most `producers_max`
  bool is_open(ProducerId id, ProducerEpoch epoch) const;                           // it has a transaction in this log
  std::vector<ActiveProducer> open_transactions() const;
  // Consumers that read only committed data get the records below this offset, and with them the aborted transactions
  // that have records among them. `high_watermark` must not decrease.
  Offset last_stable(Offset high_watermark);
  Result<std::vector<AbortedTransaction>> aborted_in(const ReadInfo& read) const;
  LeaderEpoch epoch_at(Offset at) const;  // kNoLeaderEpoch if unknown

  Offset log_start() const;    // includes the records that only the bucket has
  Offset local_start() const;  // reads and truncations cannot go below it
  Offset log_end() const;
  Offset segment_start(Offset at) const;  // start of the segment that has `at`, or would have it
  Offset flushed_offset() const;          // records below it survive a power loss
  uint64_t size_bytes() const;
  bool is_offline() const;
  std::optional<Offset> damaged_at() const;  // the first damage among flushed records that open() found
  // Marks a segment of a closed log as damaged. The mark survives restarts, until note_repaired().
  static Status mark_damaged(io::FileSystem& fs, const std::string& directory, Offset base);
  std::optional<Offset> first_marked() const;  // the first record of the log that is in such a segment
  void note_repaired();
  const LogConfig& config() const;
  void set_config(const LogConfig& config);

  // Records a new leader's first offset in the leader-epoch checkpoint. Epochs never decrease.
  Status assign_epoch_start(LeaderEpoch epoch, Offset start);
  // Drops epochs above `newest`, the partition's epoch. Only damaged records can have them, because no checksum covers
  // epochs.
  void forget_epochs_above(LeaderEpoch newest);
  // Drops epochs without records. If this broker led in an epoch without an append, the next leader does not know it.
  void forget_empty_epochs();

  // Group commit. Call begin_flush() under the mutex, flush the plan's files without it, and call end_flush() under it;
  // several flushes may run at once. After a failure the log is offline, because the state of the data in the kernel is
  // unknown. A postponed flush did not happen and is due again after kFlushAgainAfter.
  FlushPlan begin_flush();
  void end_flush(const FlushPlan& plan, const Status& outcome);
  // When the next flush is due: by flush.ms; now if a segment was sealed since the last flush; or some time after a
  // postponed flush or a copy to the journal. Otherwise nothing if all records are flushed or there is no limit.
  std::optional<TimePoint> flush_due() const;

  // Flushing through the Journal. join_journal() lets the active segment use it after the next flush; `marker` must be
  // unique. begin_journaling() returns nothing if more than the end of that segment needs a flush. Call
  // end_journaling() once the copy is durable, or else flush the log.
  void join_journal(uint64_t marker);
  bool is_journaled() const;
  std::optional<JournalPlan> begin_journaling();
  void end_journaling(const JournalPlan& plan);
  // The last call before the directory is renamed, after which the journal would not find it. May flush.
  void abandon();

  // Rolls the active segment by age, and removes expired segments that end below `below` (the high watermark). The
  // caller deletes the returned files after file.delete.delay.ms, without the mutex.
  struct RetentionWork {
    std::vector<std::string> delete_paths;
    size_t segments = 0;
  };
  // Whether retention by age applies. A follower leaves it to the leader and adopts the leader's log start.
  enum class Ages : uint8_t { count, left_to_leader };
  Result<RetentionWork> enforce_retention(Offset below, Ages ages = Ages::count);
  Result<RetentionWork> advance_log_start(Offset to);  // for DeleteRecords, on the leader and on its followers
  Status begin_segment();  // starts a new segment for the next append unless the active one is empty

  // Compaction by a LogCleaner, which works without the mutex. plan_cleaning() returns the work below `below` (the high
  // watermark), if any; tombstones and markers from `replicated_to` on stay. commit_cleaned() makes a cleaned segment
  // valid. The caller then flushes the directory without the mutex, or reports why it could not, and install_cleaned()
  // replaces the sources. Fails with conflict, without any change, if the log has changed meanwhile.
  Result<std::optional<CleaningPlan>> plan_cleaning(Offset below, Offset replicated_to = Offset(INT64_MAX));
  Status commit_cleaned(const CleaningPlan& plan, const CleanedSegment& cleaned);
  void fail_cleaned(const Error& why);
  Result<RetentionWork> install_cleaned(const CleaningPlan& plan, const CleanedSegment& cleaned);
  void end_cleaning(const CleaningPlan& plan, Offset cleaned_to);  // all cleaned segments are installed
  Offset cleaned_to() const;

  // Drops the records in [to, end), durably before it returns. Before the next append the caller must write the
  // recovery-point checkpoint and the cleaner's checkpoint, because flushed_offset() and cleaned_to() may have
  // decreased.
  Status truncate_to(Offset to);
  // Drops everything and continues at `at`, for a follower whose leader no longer has the next records.
  Status start_over(Offset at);

  // Tiered storage. The log never accesses the bucket. It drops uploaded segments without advancing its start, and it
  // keeps their leader epochs. `uploaded_to` must not exceed the committed end of the records in the bucket.
  Result<TierSizes> tier_sizes(Offset uploaded_to);
  Status roll_for_tiering();  // seals the active segment if it is old enough
  // Only segments below this offset are uploaded or evicted. A flush advances it to the start of the active segment.
  Offset durably_sealed_to() const;
  // Begins with the batch that has `from`. Fails with offset_out_of_range unless its segment is sealed.
  Result<SealedRange> sealed_range(Offset from);
  // Removes the uploaded segments that local.retention.* does not keep, and more until it has freed `bytes`.
  Result<RetentionWork> evict(Offset uploaded_to, uint64_t bytes = 0);
  Result<LogHistory> history_at(Offset segment_base);
  // Where the oldest transaction begins that a truncation to `at` would leave open; `at` if there is none. `at` must
  // not lie below the local start.
  Result<Offset> first_open_at(Offset at);
  // Like start_over(at), but the records in [start, at) remain part of the log, because the bucket has them. After a
  // failure or a crash, the log may be empty at `start`.
  Status skip_to(Offset start, Offset at, const LogHistory& history);

  // Returns the batches in [from, below) of at most `segments_max` segments. They stay readable after retention and
  // compaction. The ranges have leader epochs, but neither producers nor aborted transactions.
  Result<std::vector<SealedRange>> ranges(Offset from, Offset below, size_t segments_max);
  Result<LogMark> mark_at(Offset end);
  // For the leader of a log whose records before `first` were written to another topic. Aborts the transactions that
  // were open then, and forgets their producers, whose IDs may be in use with other sequences.
  Status end_inherited_producers(LeaderEpoch first, LeaderEpoch epoch);

  // Call after a flush. Writes producer snapshot and indexes, so that the next open() with clean_shutdown scans
  // nothing.
  Status close_cleanly();
  // Writes the same files, but needs no flush before and flushes nothing. The caller then flushes the whole file
  // system, renames PATH.tmp to the returned PATH unless that is empty, and flushes the file system again.
  Result<std::string> close_unflushed();

 private:
  struct State;
  explicit Log(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

// Returns the topic id in the partition.metadata of `directory`, if it has one.
Result<std::optional<Uuid>> read_topic_id(io::FileSystem& fs, const std::string& directory);

// Whether the log in `directory` was created with this LogOptions::copy_id.
Result<bool> has_copy_id(io::FileSystem& fs, const std::string& directory, const Uuid& copy_id);

// Durably gives the closed log in `directory` to another topic.
Status write_topic_id(io::FileSystem& fs, const std::string& directory, const Uuid& id);

// Runs the flushes of a plan. Any thread, without the mutex. Errors: those of the disk; see FlushPlan::is_put_off().
Status run_flush(io::FileSystem& fs, FlushPlan& plan);

}  // namespace millrace::storage
