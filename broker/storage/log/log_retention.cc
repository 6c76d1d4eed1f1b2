#include <algorithm>

#include "broker/storage/log/log_state.h"
#include "broker/storage/logger.h"

namespace millrace::storage {

namespace {

// Ignores errors of work that can wait until disk space or file descriptors are available.
Status unless_short(Status done) { return done || !is_shortage(done.error().code) ? std::move(done) : ok(); }
}  // namespace

// Removes the first `count` segments. The oldest goes first, so that a power loss cannot leave a gap.
Status Log::State::remove_front(size_t count, RetentionWork& work) {
  for (size_t i = 0; i < count; ++i) {
    Segment& oldest = *segments.front();
    kLog.info("segment removed", {{"log", name()}, {"base_offset", oldest.base()}, {"bytes", oldest.size()}});
    ++names;
    if (Status removed = oldest.remove_names([&](std::string path) { work.delete_paths.push_back(std::move(path)); });
        !removed) {
      if (work.segments == 0) return removed;
      // The segments before this one are gone. The next check begins with this one, and reports a repeated failure.
      kLog.warn("could not remove a segment; retrying later",
                {{"log", name()}, {"error", removed.error().to_string()}});
      break;
    }
    segments.erase(segments.begin());
    ++work.segments;
    metrics.removed_segments.add();
  }
  log_start = std::max(log_start, segments.front()->base());
  producers.forget_before(log_start);
  if (epochs.truncate_start(total_start())) ++epochs_changes;
  return ok();
}

Result<Log::RetentionWork> Log::enforce_retention(Offset below, Ages ages) {
  State& state = *state_;
  RetentionWork work;
  if (state.offline) return state.offline_error();
  const LogConfig& config = *state.options.config;
  const Clock& clock = *state.options.clock;
  const Timestamp now = clock.earliest_ms();
  // The producers that open() has found count from then on, by a clock that no other broker had confirmed yet.
  if ((clock.now() - state.opened_at) / std::chrono::milliseconds(1) >= config.producer_id_expiration_ms)
    state.producers.expire(now, config.producer_id_expiration_ms);
  for (const auto& segment : state.segments) segment->forget_verified();
  // A log without new records since the last check keeps only the memory that it needs.
  if (state.end_at_last_retention == state.end()) {
    state.forget_positions();
    TRY(unless_short(state.active().release_memory()));
  }
  state.end_at_last_retention = state.end();

  const auto is_expired = [&](size_t index) -> Result<bool> {
    if (!config.delete_old || config.retention_ms < 0 || ages == Ages::left_to_leader) return false;
    // Compaction may leave a segment without timestamps. It counts as older than the next one.
    for (size_t i = index; i < state.segments.size(); ++i) {
      TRY_ASSIGN(const Timestamp newest, state.segments[i]->max_timestamp());
      if (newest != kNoTimestamp) return now - newest > config.retention_ms;
    }
    return now - state.segments[index]->created_ms() > config.retention_ms;
  };
  uint64_t size = size_bytes();
  size_t remove = 0;
  for (; remove < state.segments.size(); ++remove) {
    Segment& segment = *state.segments[remove];
    if (segment.is_empty() || segment.end() > below) break;
    TRY_ASSIGN(const bool expired, is_expired(remove));
    // Includes the active segment if no records are to be kept.
    const bool over_size = config.delete_old && config.retention_bytes >= 0 &&
                           size - segment.size() >= static_cast<uint64_t>(config.retention_bytes);
    const bool before_start = segment.end() <= state.log_start;
    if (!expired && !over_size && !before_start) break;
    size -= segment.size();
  }
  const bool all = remove == state.segments.size();
  if (all) {
    // Rolls first, because the next record needs a segment. On a full disk, a little space allows removing much.
    const Status rolled = with_space(state.options.reserve, DiskReserve::Part::half, 0, [&] { return state.roll(); });
    TRY(unless_short(rolled));
    if (!rolled) --remove;
  } else if (!state.active().is_empty() && now - state.active().created_ms() > state.roll_ms()) {
    // Uses the segment's age: records may have any time, even in 1970, and then each next segment would be due at once.
    TRY(unless_short(state.roll()));
  } else if (!state.active().is_empty() && state.active().base() < state.log_start) {
    TRY(unless_short(state.roll()));  // Otherwise new records would keep the deleted ones on the disk.
  }
  if (remove != 0) {
    TRY(state.cancel_swap());
    TRY(state.drop_tiered(state.segments[remove]->base()));
    TRY(state.remove_front(remove, work));
    state.forget_positions();
  }
  return work;
}

Result<Log::RetentionWork> Log::advance_log_start(Offset to) {
  State& state = *state_;
  RetentionWork work;
  if (state.offline) return state.offline_error();
  if (to > state.end()) {
    return Error{Errc::offset_out_of_range, state.name() + " ends at " + std::to_string(state.end().value())};
  }
  if (to <= state.total_start()) return work;
  if (to < state.log_start) {
    state.tiered_start = to;
    if (state.epochs.truncate_start(to)) ++state.epochs_changes;
    return work;
  }
  TRY(state.drop_tiered(to));
  TRY(state.cancel_swap());
  state.log_start = to;
  const size_t holder = state.segment_of(to);
  TRY(state.remove_front(holder, work));
  if (holder == 0 && state.epochs.truncate_start(to)) ++state.epochs_changes;
  state.forget_positions();
  return work;
}

// Removes segments from the end, so that a power loss or a shortage leaves a log without gaps. A repeated call
// completes the cut.
Status Log::State::cut(Offset to) {
  TRY(cancel_swap());
  if (to < end()) {
    TRY(drop_segments_from(segment_of(to) + 1));
    ENSURE(journaled == nullptr);  // A replay would write the removed records back.
    TRY(active().truncate_to(to));
  }
  // The whole batch that contains the log start was removed. No readable record is left, and the log start must not
  // decrease.
  if (end() < log_start) TRY(start_over_at(log_start));
  drop_snapshots_above(end());
  cut_unflushed = true;
  TRY(flush_cut());
  names_flushed = names;
  return ok();
}

bool Log::State::follow_cut() {
  flushed = std::min(flushed, end());
  cleaned_to = std::min(cleaned_to, end());
  flushing = flushed;
  // A producer's remembered batches before the cut remain valid.
  if (!producers.truncate_end(end())) has_lost_ends = true;
  if (!epochs.truncate_end(end())) return false;
  ++epochs_changes;
  return true;
}

Status Log::truncate_to(Offset to) {
  State& state = *state_;
  if (state.offline) return state.offline_error();
  if (to >= state.end()) return state.finish_cut();
  if (to < state.log_start) {
    return Error{Errc::invalid_argument, state.name() + " starts at " + std::to_string(state.log_start.value()) +
                                             " and cannot be truncated to " + std::to_string(to.value())};
  }
  const size_t last = state.segment_of(to);
  Segment& holder = *state.segments[last];
  // If headers are damaged, the position is not found. This fails before anything has changed.
  if (to > holder.base() && to < holder.end()) TRY(holder.locate(to));
  const uint64_t size_before = size_bytes();
  ++state.generation;
  state.forget_positions();
  Status outcome = with_space(state.options.reserve, DiskReserve::Part::half, 0, [&] { return state.cut(to); });
  if (!outcome && !is_shortage(outcome.error().code)) {
    state.go_offline("could not truncate a log", outcome.error());  // part of it may have happened
    return outcome;
  }
  state.metrics.truncated_bytes.add(size_before - size_bytes());
  const bool has_other_epochs = state.follow_cut();
  TRY(outcome);
  // After a shortage, the next append tries again.
  if (Status read = state.read_ends_again(); !read && !is_shortage(read.error().code)) return read;
  if (has_other_epochs) {
    // Without space, the next flush writes the checkpoint. Until then, recovery ignores its entries after the recovery
    // point.
    Status written =
        with_space(state.options.reserve, DiskReserve::Part::half, 0, [&] { return state.write_epochs(); });
    if (!written && !is_shortage(written.error().code)) {
      state.go_offline("could not truncate a log", written.error());
      return written;
    }
  }
  kLog.info("log truncated", {{"log", state.name()}, {"end", state.end()}});
  return ok();
}

Status Log::start_over(Offset at) {
  State& state = *state_;
  if (state.offline) return state.offline_error();
  ++state.generation;
  state.forget_positions();
  Status outcome = with_space(state.options.reserve, DiskReserve::Part::half, 0, [&]() -> Status {
    TRY(state.cancel_swap());
    return state.start_over_at(at);
  });
  state.follow_cut();
  // An old epoch in the checkpoint would apply to the next records.
  if (outcome && state.epochs_written != state.epochs_changes) {
    outcome = with_space(state.options.reserve, DiskReserve::Part::half, 0, [&] { return state.write_epochs(); });
  }
  if (!outcome && !is_shortage(outcome.error().code)) {
    state.go_offline("could not reset a log", outcome.error());
  }
  return outcome;
}

}  // namespace millrace::storage
