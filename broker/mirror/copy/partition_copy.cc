// PartitionCopy: its phases, and its report.
#include "broker/mirror/copy/partition_copy.h"

#include <algorithm>

namespace millrace::mirror {
namespace {

using protocol::ErrorCode;

constexpr Duration kRoutinePause = std::chrono::milliseconds(100);
constexpr Duration kFailurePause = std::chrono::seconds(1);  // Amazon MSK limits the rate of logins
constexpr Duration kHaltPause = std::chrono::seconds(3);
constexpr Duration kStalledAfter = std::chrono::minutes(1);
constexpr int64_t kProducerRememberedMs = 60'000;

}  // namespace

PartitionCopy::PartitionCopy(const Context& context, std::shared_ptr<replication::Partition> partition,
                             const MirroredTopic& entry)
    : context_(context),
      partition_(std::move(partition)),
      log_(*partition_),
      source_id_(entry.source_id),
      source_{entry.name, partition_->id().partition},
      complete_ms_(entry.complete_ms),
      needed_since_ms_(entry.complete_ms),
      contact_ms_(entry.complete_ms) {
  if (const Result<State> state = log_.state()) recall_last_batch(*state);
}

void PartitionCopy::recall_last_batch(const State& state) {
  const Result<Bytes> last = poll([&] { return log_.read(state.leader_epoch, state.offsets.log_end.previous(), 1); });
  awaits_last_batch_ = is_loading(last);
  if (!last || last->empty()) return;
  const Timestamp time = std::min(protocol::BatchHeader::decode(last->data()).max_timestamp, context_.clock->wall_ms());
  if (time >= 0) complete_ms_ = time;
  contact_ms_ = needed_since_ms_ = std::max(needed_since_ms_, complete_ms_);
}

void PartitionCopy::retry(Halt halt, std::string problem, Duration pause) {
  if (phase_ == Phase::stopped) return;
  phase_ = Phase::locating;
  ++ticket_;
  is_checked_ = false;
  retry_at_ = context_.clock->now() + pause;
  // Only records that arrive again end a halt.
  if (problem.empty() || (halt == Halt::none && halt_ != Halt::none)) return;
  if (halt != Halt::none && problem != problem_) {
    kLog.error("the copy of a partition has halted",
               {{"topic", source_.topic}, {"partition", source_.index}, {"why", problem}});
  }
  halt_ = halt;
  problem_ = std::move(problem);
}

void PartitionCopy::fail(const Error& why) {
  const bool needs_person = why.code == Errc::cluster_mismatch || why.code == Errc::permission_denied ||
                            why.code == Errc::unsupported_version || why.code == Errc::corrupt;
  if (why.code == Errc::not_leader) return retry(Halt::none, "", kRoutinePause);
  retry(needs_person ? Halt::refused : Halt::none, message_of(why), needs_person ? kHaltPause : kFailurePause);
}

void PartitionCopy::stop() {
  phase_ = Phase::stopped;
  ++ticket_;
}

BrokerId PartitionCopy::locate(const SourceView& view) {
  const auto refuse = [this](Halt halt, std::string problem) {
    retry(halt, std::move(problem), halt == Halt::none ? kFailurePause / 4 : kHaltPause);
    return kNoBroker;
  };
  const auto found = view.topics.find(source_.topic);
  const ErrorCode code = found == view.topics.end() ? ErrorCode::unknown_topic_or_partition : found->second.error;
  if (code == ErrorCode::unknown_topic_or_partition)
    return refuse(Halt::refused, "the topic was deleted at the source; the copy keeps its records");
  if (code != ErrorCode::none) {
    take_error(code);
    return kNoBroker;
  }
  const SourceTopic* const topic = view.find(source_.topic, source_id_);
  if (topic == nullptr) {
    return refuse(Halt::refused,
                  "the topic was deleted and created again at the source; the copy keeps the old records. Delete it to "
                  "copy the new topic");
  }
  const auto index = static_cast<size_t>(source_.index.value());
  if (index >= topic->partitions.size()) return refuse(Halt::none, "the source lacks this partition; add it there");
  if (!view.brokers.contains(topic->partitions[index].leader))
    return refuse(Halt::none, "the partition has no leader at the source");
  source_.leader_epoch = topic->partitions[index].epoch;
  phase_ = Phase::checking;
  return topic->partitions[index].leader;
}

void PartitionCopy::take_error(ErrorCode code) {
  const Error why = check_code(protocol::wire(code), "the source").error();
  was_out_of_range_ = was_out_of_range_ || code == ErrorCode::offset_out_of_range;
  const bool is_routine = code == ErrorCode::offset_out_of_range || code == ErrorCode::not_leader_or_follower ||
                          code == ErrorCode::fenced_leader_epoch || code == ErrorCode::unknown_leader_epoch;
  is_routine ? retry(Halt::none, message_of(why), kRoutinePause) : fail(why);
}

void PartitionCopy::follow_start() {
  std::vector<std::string> removed;
  if (const Status followed = log_.follow_start(epoch_, source_start_, removed); !followed) fail(followed.error());
  if (!removed.empty()) context_.partitions->remove_files(*partition_, std::move(removed));
}

std::optional<replication::CopyState> PartitionCopy::prepare() {
  constexpr size_t kUncommittedBytesMin = 2 << 20;
  waits_for_replicas_ = false;
  if (phase_ == Phase::fetching) follow_start();
  const Result<State> state = log_.state();
  if (!state) fail(state.error());
  if (!state || (phase_ != Phase::checking && phase_ != Phase::fetching)) return std::nullopt;
  if (state->leader_epoch != epoch_) phase_ = Phase::checking;
  if (awaits_last_batch_) recall_last_batch(*state);
  if (awaits_last_batch_) return std::nullopt;
  epoch_ = state->leader_epoch;
  // Followers that are slower than the source would leave the in-sync set.
  const bool is_ahead = state->uncommitted_bytes > std::max(kUncommittedBytesMin, last_bytes_);
  waits_for_replicas_ = is_ahead || state->offsets.log_start < std::min(source_start_, state->offsets.log_end);
  // Nothing follows a deleted range until the log start has passed it.
  const bool has_only_deleted =
      state->offsets.log_start < state->offsets.log_end && state->offsets.log_end <= source_start_;
  if (!is_ahead && !(has_only_deleted && phase_ == Phase::fetching) && context_.clock->now() >= resumes_at_)
    return *state;
  keep_waiting();
  return std::nullopt;
}

bool PartitionCopy::has_records(Offset from, const State& state) const {
  constexpr int kBatchesMax = 1000;
  from = std::max(from, state.offsets.log_start);
  for (int i = 0; from < state.offsets.log_end; ++i) {
    const Result<Bytes> batch = log_.read(epoch_, from, 1);
    if (!batch || batch->empty() || i == kBatchesMax) return true;
    const auto header = protocol::BatchHeader::decode(batch->data());
    if (header.record_count != 0) return true;
    from = header.next_offset();
  }
  return false;
}

// The halt lasts until the next leader epoch here, because the source's retention would remove the evidence.
Error PartitionCopy::diverge(Offset at) {
  diverged_at_ = at;
  retry(Halt::diverged,
        "from offset " + text_of(at) +
            " on, the copy has records that the source has lost, as after an unclean leader election. `millrace mirror "
            "resume --truncate` saves them in another topic, and goes on",
        kHaltPause);
  phase_ = Phase::stopped;
  return {Errc::not_leader, ""};
}

void PartitionCopy::check(const Bounds& bounds) {
  const Result<State> state = log_.state();
  if (!state || state->leader_epoch != epoch_) return;  // prepare() deals with it
  end_ = state->offsets.log_end;
  source_start_ = bounds.start;
  source_end_ = bounds.end;
  if (first_source_end_ == kNoOffset) first_source_end_ = bounds.end;
  // A new leader's high watermark may be too low, but it does not refuse the offsets up to its log's end.
  Offset agreed = std::exchange(was_out_of_range_, false) && from_ >= bounds.start ? std::min(bounds.end, end_) : end_;
  const bool is_cut_short = agreed < end_;
  if (bounds.of_last_epoch && bounds.start < end_) {
    const storage::EpochEndOffset& told = *bounds.of_last_epoch;
    // If the source does not know the epoch, the comparison of batches finds the offset.
    if (told.end_offset >= Offset{0}) agreed = std::min(agreed, told.end_offset);
    if (told.end_offset >= Offset{0} && told.epoch >= LeaderEpoch{0} && told.epoch < state->last_epoch)
      agreed = std::min(agreed, std::max(log_.end_of_epoch(told.epoch), state->offsets.log_start));
  }
  // Batches without records fill the gaps of compaction, and their epochs may be too low.
  const Result<bool> has_diverged =
      is_cut_short ? true : poll([&]() -> Result<bool> { return has_records(agreed, *state); });
  if (!has_diverged) return;  // The check is repeated.
  if (*has_diverged) {
    diverge(agreed);
    return;
  }
  from_ = std::max(bounds.start, end_ > state->offsets.local_start ? std::min(agreed, end_.previous()) : end_);
  has_matched_ = false;
  step_back_ = 1;
  empty_answers_ = 0;
  phase_ = Phase::fetching;
}

void PartitionCopy::keep_waiting() {
  if (is_checked_) contact_ms_ = context_.clock->wall_ms();
}

void PartitionCopy::note_producer(const protocol::BatchHeader& header) {
  constexpr size_t kProducersMax = 8;
  if (header.base_offset < first_source_end_ || header.record_count == 0 || header.has(protocol::kControlBit)) return;
  if (producers_.size() < kProducersMax || producers_.contains(header.producer_id))
    producers_[header.producer_id] = contact_ms_;
}

bool PartitionCopy::is_compacted() const {
  const Result<State> state = log_.state();
  return state && state->is_compacted;
}

std::optional<GapReport> PartitionCopy::gap_report() const {
  Offset wanted = gaps_to();
  if (needed_gaps_to_ > std::max(wanted, end_)) {
    wanted = needed_gaps_to_;
  } else if (wanted == keys_checked_to_) {
    wanted = Offset{0};
  } else if (is_checked_ && source_end_ <= end_) {
    wanted = std::min(wanted, end_);  // The source may have lost its last records.
  }
  return wanted == gaps_to() ? std::nullopt : std::optional(GapReport{epoch_, gaps_to(), wanted});
}

// Once the copy has all records below gaps_to(), it can pass no other gap without a new value.
bool PartitionCopy::needs_key_check() const {
  if (gaps_to() <= keys_checked_to_ || lost_key_at_ || !is_checked_ || context_.clock->now() < check_keys_at_)
    return false;
  const Result<State> state = log_.state();
  return state && state->offsets.high_watermark >= gaps_to();
}

void PartitionCopy::take_key_check(Offset gaps_to, const Result<std::optional<Offset>>& lost) {
  const bool is_routine = lost || lost.error().code == Errc::conflict || lost.error().code == Errc::not_leader;
  key_problem_ = is_routine ? "" : "its keys cannot be compared with the source: " + message_of(lost.error());
  check_keys_at_ = context_.clock->now() + (is_routine ? kFailurePause : 10 * kFailurePause);
  if (lost && !*lost) keys_checked_to_ = gaps_to;
  // The records of a copy that has diverged are missing at the source, too.
  if (!lost || !*lost || !is_checked_) return;
  lost_key_at_ = *lost;
  kLog.error("the copy of a partition has a key that the source has deleted",
             {{"topic", source_.topic}, {"partition", source_.index}, {"offset", **lost}});
}

void PartitionCopy::report(PartitionReport& into) {
  if (const Result<State> state = awaits_last_batch_ ? log_.state() : Errc::not_found) recall_last_batch(*state);
  const Timestamp now = context_.clock->wall_ms();
  std::erase_if(producers_, [now](const auto& each) { return now - each.second > kProducerRememberedMs; });
  for (const auto& each : producers_) into.producers.push_back(each.first);
  into.is_checked = is_checked_ && epoch_ == into.leader_epoch;
  into.source_start = source_start_;
  into.source_end = source_end_;
  into.incomplete_ms = std::max<int64_t>(now - complete_ms_, 0);
  into.halt = halt_;
  into.diverged_at = diverged_at_;
  into.problem = problem_;
  if (halt_ == Halt::none && lost_key_at_) {
    into.halt = Halt::lost_tombstone;
    into.problem = "the source has deleted the key of the record at offset " + text_of(*lost_key_at_) +
                   ", and removed its tombstone before that was copied. `millrace mirror resume --truncate` copies the "
                   "partition again";
  }
  if (into.problem.empty() && stalled_since_ && context_.clock->now() - *stalled_since_ > kStalledAfter) {
    into.problem = "the source has sent no records from offset " + text_of(end_) +
                   " for over a minute; its tiered storage may be slow, or a quota may be too low";
  }
  if (into.problem.empty()) into.problem = key_problem_;
  into.skipped_from = std::exchange(skipped_from_, kNoOffset);
  into.skipped = std::exchange(skipped_, 0);
}

}  // namespace millrace::mirror
