// PartitionCopy: what becomes of the batches in a response.
#include <algorithm>

#include "broker/mirror/copy/partition_copy.h"
#include "broker/mirror/source/batches.h"
#include "broker/storage/batch/intact_batches.h"

namespace millrace::mirror {
namespace {

using protocol::BatchHeader;

// A segment spans at most 2^31 offsets. If a response takes the log further than this, the next one waits.
constexpr int64_t kOffsetsAtOnceMax = int64_t{1} << 32;

// With a shorter delete.retention.ms, no consumer can count on tombstones.
int64_t tombstone_life_ms(const replication::CopyState& state) {
  return std::max<int64_t>(state.delete_retention_ms, 2'000);
}

Bytes without_first(const Bytes& bytes, size_t count) { return bytes.slice(count, bytes.size() - count); }

}  // namespace

void PartitionCopy::take(const protocol::FetchResponse::PartitionData& data, const Bytes& records, bool may_be_gap) {
  if (data.error_code != 0) return take_error(code_of(data.error_code));
  const Result<State> state = log_.state();
  if (!state || state->leader_epoch != epoch_) return;  // prepare() deals with it
  if (data.high_watermark < 0 || data.log_start_offset > data.high_watermark)
    return fail({Errc::io, "the source reports impossible offsets"});
  const Timestamp now = context_.clock->wall_ms();
  was_interrupted_ = was_interrupted_ || now - contact_ms_ > tombstone_life_ms(*state);
  contact_ms_ = now;
  if (state->offsets.log_start == state->offsets.log_end) {
    needed_since_ms_ = now;
    was_interrupted_ = false;
  }
  source_start_ = std::max(source_start_, Offset{data.log_start_offset});
  source_end_ = Offset{data.high_watermark};

  const Result<Bytes> batches = whole_batches(records, source_end_, source_.leader_epoch);
  const Status taken = [&]() -> Status {
    TRY(batches);
    TRY(check_transactions(*state, batches->size()));
    if (!batches->empty()) return take_batches(*state, *batches);
    if (records.empty()) return take_nothing(*state, may_be_gap);
    // Kafka takes the high watermark for a response before it reads, so whole batches can lie above it.
    const bool is_whole = records.size() >= protocol::kBatchHeaderBytes &&
                          BatchHeader::decode(records.data()).total_bytes() <= records.size();
    return is_whole || !may_be_gap ? ok() : Error{Errc::corrupt, "the source sends only a part of a batch"};
  }();
  if (has_leapt(*state))
    resumes_at_ = context_.clock->now() + std::chrono::seconds(state->offsets.log_end == Offset{0} ? 0 : 30);
  if (!taken) return fail(taken.error());
  last_bytes_ = batches->size();
  if (!batches->empty() || end_ > state->offsets.log_end || end_ >= source_end_)
    stalled_since_.reset();
  else if (!stalled_since_)
    stalled_since_ = context_.clock->now();
  if (from_ < end_) return;
  is_checked_ = true;
  halt_ = Halt::none;
  problem_.clear();
  if (end_ >= source_end_) {
    complete_ms_ = needed_since_ms_ = now;
    was_interrupted_ = false;
    was_level_ = true;
  }
  follow_start();
}

bool PartitionCopy::has_leapt(const State& before) const {
  return end_.value() - before.offsets.log_end.value() > kOffsetsAtOnceMax;
}

// A log forgets producers, but not those with open transactions.
Status PartitionCopy::check_transactions(const State& state, size_t more_bytes) {
  constexpr size_t kCheckedEveryBytes = 8 << 20, kProducersMax = 200'000;
  unchecked_bytes_ += more_bytes;
  if (unchecked_bytes_ < kCheckedEveryBytes) return ok();
  if (state.offsets.last_stable < state.offsets.log_end && partition_->producers().value_or({}).size() > kProducersMax)
    return Error{Errc::corrupt, "the source leaves too many transactions open in this partition"};
  unchecked_bytes_ = 0;
  return ok();
}

// Before Kafka 4.0, compaction could remove the last batch of a log. No response then tells the offsets of the gap.
Status PartitionCopy::take_nothing(const State& state, bool may_be_gap) {
  constexpr int kAnswersMin = 3;
  if (end_ < source_start_ && source_start_ == source_end_) return pass_gap(state, source_start_, LeaderEpoch{0});
  if (from_ >= source_end_ || !may_be_gap) return ok();
  if (empty_answers_++ == 0) empty_until_ = source_end_;
  if (empty_answers_ < kAnswersMin) return ok();
  // Only the topics that are not compacted can be tiered in Kafka, whose fetches are empty while the bucket is slow.
  const Offset to = state.is_compacted ? empty_until_ : std::min(empty_until_, end_);
  empty_answers_ = 0;
  if (to > end_) return pass_gap(state, to, LeaderEpoch{0});
  from_ = std::max(from_, to);
  return ok();
}

Status PartitionCopy::take_batches(const State& state, Bytes batches) {
  const Offset asked = from_;
  empty_answers_ = 0;
  while (!batches.empty()) {
    const BatchHeader header = BatchHeader::decode(batches.data());
    if (header.base_offset >= end_) return append(state, std::move(batches));
    TRY_ASSIGN(const bool is_same, compare(state, header, batches.view()));
    if (!is_same) return ok();
    if (header.next_offset() > end_) TRY(pass_gap(state, header.next_offset(), header.leader_epoch));
    from_ = std::max(from_, header.next_offset());
    batches = without_first(batches, header.total_bytes());
  }
  if (from_ > asked) return ok();
  return Error{Errc::corrupt, "the source answers a fetch at offset " + text_of(asked) + " with earlier records"};
}

// Returns false if the batch differs and earlier ones must be compared, too. A source without topic IDs may have
// another topic of the same name, and one with a single replica may have lost records within a leader epoch.
Result<bool> PartitionCopy::compare(const State& state, const BatchHeader& header, BytesView batch) {
  TRY(check_checksum(header, batch));
  const Offset floor = std::max(state.offsets.local_start, source_start_);
  if (header.record_count == 0) return true;
  if (header.next_offset() <= end_) {
    if (header.next_offset() <= std::max(floor, state.offsets.cleaned_to)) return true;
    Result<Bytes> read = poll([&] { return log_.read(epoch_, std::max(header.base_offset, floor), 1); });
    if (is_loading(read)) return false;  // The batch is fetched again.
    TRY_ASSIGN(const Bytes stored, std::move(read));
    if (stored.empty()) return Errc::not_leader;
    const BatchHeader own = BatchHeader::decode(stored.data());
    const bool is_same = (own.base_offset == header.base_offset && own.crc == header.crc) ||
                         (state.is_compacted && own.record_count != 0 && differ_by_compaction(own, header));
    if (is_same) return has_matched_ = true;
  }
  if (has_matched_ || from_ <= floor) return diverge(header.base_offset);
  from_ = Offset{std::max(floor.value(), std::min(from_, header.base_offset).value() - step_back_)};
  step_back_ = std::min(2 * step_back_, INT64_MAX / 4);
  return false;
}

// A tombstone lives for delete.retention.ms. If the copy has an earlier record of its key and comes too late, that key
// would return. The same holds for the marker of a transaction, which would stay open.
Status PartitionCopy::check_tombstones(const State& state) {
  constexpr int64_t kUninterruptedMs = 3'600'000;  // for topics whose tombstones live shorter than any copy takes
  const int64_t life_ms = tombstone_life_ms(state);
  const int64_t allowed_ms = was_interrupted_ ? life_ms : std::max(life_ms, kUninterruptedMs);
  if (!state.is_compacted || contact_ms_ - needed_since_ms_ <= allowed_ms) return ok();
  retry(Halt::lost_tombstone,
        "the copy has lagged for longer than delete.retention.ms, and the source has compacted the records that it "
        "lacks, perhaps with their tombstones. `millrace mirror resume --truncate` copies the partition again",
        std::chrono::seconds(30));
  return Errc::conflict;
}

// A copy that may have missed a tombstone halts. The source has compacted offsets between the copy's end and `end`. Its
// settings may have changed, so the time alone proves nothing, and the gap is stored for a later check of the keys.
Status PartitionCopy::check_gap(const State& state, Offset end) {
  TRY(check_tombstones(state));
  if (!gaps_to_ || end <= *gaps_to_) return ok();
  needed_gaps_to_ = std::max(end, source_end_);
  return Errc::not_leader;
}

Status PartitionCopy::pass_gap(const State& state, Offset to, LeaderEpoch next_epoch) {
  constexpr int64_t kGapMax = int64_t{1} << 43;  // 4,096 batches, each in a segment of its own
  if (to.value() - end_.value() > kGapMax)
    return Error{Errc::corrupt, "the source's offsets jump from " + text_of(end_) + " to " + text_of(to)};
  const bool are_deleted = end_ < source_start_;
  if (!are_deleted) TRY(check_gap(state, to));
  // Consumers must not read on from the records before a deleted range, so prepare() removes those first.
  if (are_deleted && state.offsets.log_start < end_) return Errc::not_leader;
  const LeaderEpoch epoch_if_empty = std::clamp(next_epoch, LeaderEpoch{0}, epoch_);
  TRY(log_.fill(epoch_, std::min(to, source_start_), epoch_if_empty, true));
  TRY(log_.fill(epoch_, to, epoch_if_empty, false));
  if (are_deleted && (end_ > Offset{0} || was_level_)) {
    kLog.warn("the source has deleted records before they were copied",
              {{"topic", source_.topic}, {"partition", source_.index}, {"from", end_}, {"to", source_start_}});
    if (skipped_ == 0) skipped_from_ = end_;
    skipped_ += source_start_.value() - end_.value();
  }
  if (are_deleted) {
    needed_since_ms_ = contact_ms_;
    was_interrupted_ = false;
  }
  from_ = end_ = to;
  return ok();
}

// Returns the size of the batches that continue the log without a gap, and that this leader epoch permits.
Result<size_t> PartitionCopy::measure_run(const State& state, Bytes& batches, LeaderEpoch last_epoch) {
  size_t size = 0;
  for (Offset next = end_; size < batches.size();) {
    BatchHeader header = BatchHeader::decode(batches.data() + size);
    if (header.leader_epoch < LeaderEpoch{0}) {  // Some implementations of Kafka's protocol have no epochs.
      header.leader_epoch = std::max(last_epoch, LeaderEpoch{0});
      store_big_endian(batches.mutable_data() + size + protocol::kLeaderEpochAt, header.leader_epoch.value());
    }
    if (header.base_offset != next || header.leader_epoch > epoch_ || next.value() - end_.value() > kOffsetsAtOnceMax)
      break;
    if (header.leader_epoch < last_epoch) return diverge(std::max(log_.end_of_epoch(header.leader_epoch), Offset{0}));
    if (header.record_count <= header.last_offset_delta) TRY(check_gap(state, header.next_offset()));
    note_producer(header);
    last_epoch = header.leader_epoch;
    next = header.next_offset();
    size += header.total_bytes();
  }
  return size;
}

Status PartitionCopy::append(const State& state, Bytes batches) {
  while (!batches.empty() && !has_leapt(state)) {
    const BatchHeader first = BatchHeader::decode(batches.data());
    if (first.leader_epoch > metadata::kSourceEpochMax)
      return Error{Errc::corrupt,
                   "the source's leader epoch " + std::to_string(first.leader_epoch.value()) + " is too high"};
    if (first.leader_epoch > epoch_)
      return Error{Errc::would_block, "it waits for the controller to raise its leader epoch"};
    if (first.base_offset > end_) {
      TRY(check_checksum(first, batches.view()));
      TRY(pass_gap(state, first.base_offset, first.leader_epoch));
    }
    TRY_ASSIGN(const State before, log_.state());
    TRY_ASSIGN(const size_t size, measure_run(state, batches, before.last_epoch));
    const Bytes run = batches.slice(0, size);
    Status appended = log_.append(epoch_, run);
    if (!appended && appended.error().code == Errc::corrupt) {
      const storage::IntactBatches intact = storage::find_intact(run.view(), end_);
      if (intact.bytes != 0) TRY(log_.append(epoch_, run.slice(0, intact.bytes)));
      appended = Error{Errc::corrupt, "the source's batch at offset " + text_of(intact.end) + " has a wrong checksum"};
    }
    TRY(appended);
    TRY_ASSIGN(const State after, log_.state());
    from_ = end_ = after.offsets.log_end;
    complete_ms_ = std::min(first.max_timestamp < 0 ? complete_ms_ : first.max_timestamp, contact_ms_);
    needed_since_ms_ = std::max(needed_since_ms_, complete_ms_);
    batches = without_first(batches, size);
  }
  return ok();
}

}  // namespace millrace::mirror
