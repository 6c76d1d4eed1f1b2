// Log: what backups and restores need.
#include <array>

#include "broker/storage/log/log_state.h"

namespace millrace::storage {

Result<std::vector<SealedRange>> Log::ranges(Offset from, Offset below, size_t segments_max) {
  State& state = *state_;
  if (state.offline) return state.offline_error();
  if (from < state.log_start || below > state.end()) return Errc::offset_out_of_range;
  std::vector<SealedRange> found;
  while (from < below && found.size() < segments_max) {
    TRY_ASSIGN(const State::Start start, state.locate(from));
    Segment& segment = *start.segment;
    State::Start stop{&segment, segment.size(), segment.end()};
    if (below < segment.end()) {
      TRY_ASSIGN(stop, state.locate(below));
    }
    if (stop.position <= start.position) break;
    TRY_ASSIGN(auto file, segment.file());
    from = stop.base_offset;
    found.push_back({.file = {std::move(file), start.position, static_cast<size_t>(stop.position - start.position)},
                     .base = start.base_offset,
                     .end = from,
                     .aborted = {},
                     .history = {.producers = {}, .epochs = state.epochs.format(from)}});
  }
  return found;
}

Result<LogMark> Log::mark_at(Offset end) {
  State& state = *state_;
  if (end > state.end()) return Errc::offset_out_of_range;
  LogMark mark{.end = end, .epoch = epoch_at(end.previous())};
  if (end <= state.log_start) return mark;
  TRY_ASSIGN(const State::Start last, state.locate(end.previous()));
  TRY_ASSIGN(const auto file, last.segment->file());
  std::array<std::byte, protocol::kBatchHeaderBytes> header{};
  TRY(file->read_at(last.position, header));
  mark.crc = protocol::BatchHeader::decode(header.data()).crc;
  return mark;
}

Status Log::end_inherited_producers(LeaderEpoch first, LeaderEpoch epoch) {
  State& state = *state_;
  const Offset own_from = end_offset_for_epoch(first.previous()).end_offset;
  // Once all inherited records are deleted, that is the log start, and transactions before it are the topic's own.
  const bool may_inherit = own_from > log_start() || own_from == log_end();
  for (const ActiveProducer& producer : producers()) {
    if (!may_inherit || producer.transaction_start == kNoOffset || producer.transaction_start >= own_from) continue;
    // The lowest epochs fence neither a producer nor a coordinator that uses the ID from now on.
    Bytes marker = protocol::encode_end_marker({producer.id, ProducerEpoch{0}, {}}, state.options.clock->wall_ms());
    TRY(state.append_one(marker.mutable_data(), marker.size(), protocol::BatchHeader::decode(marker.data()), epoch));
  }
  state.producers.forget_batches_before(own_from);
  return ok();
}

}  // namespace millrace::storage
