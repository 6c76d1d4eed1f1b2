#pragma once

#include <map>
#include <memory>
#include <optional>

#include "broker/io/polled_reads.h"
#include "broker/mirror/source/source.h"
#include "broker/protocol/messages/fetch.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/mirrored_log.h"

namespace millrace::mirror {

// The copy of one partition that this broker leads: where to fetch next, and what to do with the source's answers. The
// log's end is the only checkpoint, so a new leader needs nothing from the old one. It sends no requests.
//
// It goes through three phases, and begins again after each error and each election on either side:
//   locating   the source's metadata tell the leader, and that the topic is still the same
//   checking   the leader tells its offsets, and where the copy's last leader epoch ends
//   fetching   the first fetch also returns the copy's last batch, which must be the same
class PartitionCopy {
 public:
  enum class Phase : uint8_t { locating, checking, fetching, stopped };

  // The answers of the source's leader while checking.
  struct Bounds {
    Offset start, end;
    std::optional<storage::EpochEndOffset> of_last_epoch;  // nothing if it was not asked
  };

  PartitionCopy(const Context& context, std::shared_ptr<replication::Partition> partition, const MirroredTopic& entry);

  Phase phase() const { return phase_; }
  uint64_t ticket() const { return ticket_; }  // changes whenever the partition must be located again
  const replication::Partition& partition() const { return *partition_; }
  const SourcePartition& at_source() const { return source_; }
  const Uuid& source_id() const { return source_id_; }
  bool is_due() const { return phase_ == Phase::locating && context_.clock->now() >= retry_at_; }

  // Returns the source's leader, or kNoBroker if the copy cannot go on yet.
  BrokerId locate(const SourceView& view);
  // Begins again with locating. `problem` is empty if that is routine.
  void retry(Halt halt, std::string problem, Duration pause);
  void fail(const Error& why);  // of a request
  void stop();

  // Call it before each request. Returns nothing if the partition must sit this one out.
  std::optional<replication::CopyState> prepare();
  bool waits_for_replicas() const { return waits_for_replicas_; }  // which takes milliseconds if they are healthy
  void check(const Bounds& bounds);
  Offset fetch_offset() const { return from_; }
  // `may_be_gap`: if the source had a record after the offset, the response would have one.
  void take(const protocol::FetchResponse::PartitionData& data, const Bytes& records, bool may_be_gap);
  void keep_waiting();  // call it while the rate limit delays the next request

  void report(PartitionReport& into);

  // A gap may hide a tombstone. The copy passes one only below MirroredTopic::gaps_to(), and then needs check_keys().
  void set_gaps_to(std::optional<Offset> offset) { gaps_to_ = offset; }  // nothing: the cluster's level is too low
  Offset gaps_to() const { return gaps_to_.value_or(Offset{0}); }
  std::optional<GapReport> gap_report() const;
  bool needs_key_check() const;
  void take_key_check(Offset gaps_to, const Result<std::optional<Offset>>& lost);  // `gaps_to` as it was at the start
  bool is_compacted() const;

 private:
  using State = replication::CopyState;

  void take_error(protocol::ErrorCode code);
  Status take_batches(const State& state, Bytes batches);
  Result<bool> compare(const State& state, const protocol::BatchHeader& header, BytesView batch);
  Status append(const State& state, Bytes batches);
  Result<size_t> measure_run(const State& state, Bytes& batches, LeaderEpoch last_epoch);
  Status pass_gap(const State& state, Offset to, LeaderEpoch next_epoch);
  Status take_nothing(const State& state, bool may_be_gap);
  Status check_tombstones(const State& state);
  Status check_gap(const State& state, Offset end);
  Status check_transactions(const State& state, size_t more_bytes);
  bool has_leapt(const State& before) const;
  // Fails with would_block, and pauses the copy, until the page cache has what `read` needs.
  template <class Read>
  auto poll(const Read& read) -> decltype(read()) {
    constexpr Duration kLoadPause = std::chrono::milliseconds(20);
    auto result = reads_.attempt(&context_.partitions->disk_threads(), read);
    if (is_loading(result)) resumes_at_ = std::max(resumes_at_, context_.clock->now() + kLoadPause);
    return result;
  }
  static bool is_loading(const auto& read) { return !read && read.error().code == Errc::would_block; }
  void recall_last_batch(const State& state);
  bool has_records(Offset from, const State& state) const;
  Error diverge(Offset at);
  void note_producer(const protocol::BatchHeader& header);
  void follow_start();

  const Context& context_;
  const std::shared_ptr<replication::Partition> partition_;
  replication::MirroredLog log_;
  const Uuid source_id_;
  SourcePartition source_;

  Phase phase_ = Phase::locating;
  uint64_t ticket_ = 0;
  TimePoint retry_at_{};
  LeaderEpoch epoch_ = kNoLeaderEpoch;  // this cluster's, in which the copy was checked
  Offset from_{0};                      // of the next fetch; below the log's end while batches are compared
  Offset end_{0};                       // of the log
  Offset source_start_ = kNoOffset, source_end_ = kNoOffset;
  Offset first_source_end_ = kNoOffset;  // records from here on were written while this object existed
  bool is_checked_ = false;
  bool was_out_of_range_ = false;
  bool has_matched_ = false;  // a batch, since the check
  int64_t step_back_ = 1;
  int empty_answers_ = 0;
  Offset empty_until_ = kNoOffset;
  size_t last_bytes_ = 0;
  size_t unchecked_bytes_ = 0;
  TimePoint resumes_at_{};  // after a leap of offsets
  bool waits_for_replicas_ = false;
  std::optional<TimePoint> stalled_since_;  // The source has answered, but has sent none of the missing records.

  Timestamp complete_ms_;      // the copy has all records that were written before
  Timestamp needed_since_ms_;  // no tombstone that the copy needs is older
  Timestamp contact_ms_;       // of the last answer
  bool was_interrupted_ = false;
  bool was_level_ = false;

  std::optional<Offset> gaps_to_;
  Offset needed_gaps_to_{0};
  Offset keys_checked_to_{0};
  std::optional<Offset> lost_key_at_;
  std::string key_problem_;
  TimePoint check_keys_at_{};

  Halt halt_ = Halt::none;
  Offset diverged_at_ = kNoOffset;
  std::string problem_;
  Offset skipped_from_ = kNoOffset;
  int64_t skipped_ = 0;
  std::map<ProducerId, Timestamp> producers_;
  io::PolledReads reads_;
  bool awaits_last_batch_ = false;  // complete_ms_ lacks its time
};

}  // namespace millrace::mirror
