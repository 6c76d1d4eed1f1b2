// Log: the local side of tiered storage.
#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/base/numbers.h"
#include "broker/storage/log/log_state.h"

namespace millrace::storage {
namespace {

// The name of an empty file, tiered.<tier ID>.<offset>, has the log start from before the last removal of a segment. It
// tells evicted records from deleted ones, which the checkpoint of log starts cannot do, because it lags behind.
constexpr std::string_view kTierMarkerPrefix = "tiered.";

std::string tier_marker_stem(const LogConfig& config) {
  return std::string(kTierMarkerPrefix) + config.tier.id.to_string() + ".";
}

bool reaches_limit(int64_t value, int64_t limit) { return limit >= 0 && value >= limit; }

}  // namespace

// Without a marker, the records count as evicted if the bucket has them. A lost file must not delete them.
Status Log::State::load_tier_marker(const std::vector<io::DirectoryEntry>& entries, Offset first_base) {
  Offset start = options.remote_end >= first_base ? options.remote_start : first_base;
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.name.starts_with(kTierMarkerPrefix)) continue;
    const std::string stem = tier_marker_stem(*options.config), path = io::join_path(options.directory, entry.name);
    const auto marked =
        entry.name.starts_with(stem) ? parse_number<int64_t>(entry.name.substr(stem.size())) : std::nullopt;
    if (marked && tier_marker.empty()) {
      start = Offset{*marked};
      tier_marker = path;
    } else {
      TRY(fs.remove(path));
      ++names;
    }
  }
  start = std::max(start, options.log_start);
  if (start < first_base) tiered_start = start;
  return ok();
}

Status Log::State::mark_start(Offset start) {
  if (!options.config->is_tiered()) return ok();
  std::string path =
      io::join_path(options.directory, tier_marker_stem(*options.config) + std::to_string(start.value()));
  if (path == tier_marker) return ok();
  ++names;
  const auto mark = [&]() -> Status {
    Status renamed = tier_marker.empty() ? Errc::not_found : fs.rename(tier_marker, path);
    if (renamed || renamed.error().code != Errc::not_found) return renamed;
    TRY(fs.open(path, io::OpenMode::create));
    return ok();
  };
  TRY(with_space(options.reserve, DiskReserve::Part::half, 0, mark));
  tier_marker = std::move(path);
  return ok();
}

Status Log::State::drop_tiered(Offset to) {
  TRY(mark_start(std::max(to, log_start)));
  tiered_start.reset();
  return ok();
}

// A timestamp in the future does not count, because it would keep all later segments on the disk, too.
Result<int64_t> Log::State::age_ms(Segment& segment) {
  TRY_ASSIGN(const Timestamp newest, segment.max_timestamp());
  const Timestamp now = options.clock->wall_ms();
  return std::max<int64_t>(now - (newest < 0 || newest > now ? segment.created_ms() : newest), 0);
}

Result<TierSizes> Log::tier_sizes(Offset uploaded_to) {
  State& state = *state_;
  const TierConfig& tier = config().tier;
  TierSizes sizes;
  uint64_t newer = size_bytes();
  bool is_due = tier.uploads;
  for (const auto& segment : state.segments) {
    uint64_t bytes = segment->size();
    newer -= bytes;
    if (segment->end() <= uploaded_to) {
      sizes.uploaded += bytes;
      continue;
    }
    if (segment->base() < uploaded_to) {
      const auto asked =
          std::tuple(uploaded_to, state.generation, segment->size() * (segment.get() != &state.active()));
      if (state.uploaded_end != asked) {
        TRY_ASSIGN(const Segment::Location location, segment->locate(uploaded_to));
        state.uploaded_end = asked;
        state.uploaded_position = location.position;
      }
      bytes -= state.uploaded_position;
    }
    sizes.rest += bytes;
    if (!is_due || segment.get() == &state.active()) continue;
    const bool has_limit = tier.copy_lag_ms >= 0 || tier.copy_lag_bytes >= 0;
    if (has_limit && tier.copy_lag_ms != 0 && !reaches_limit(static_cast<int64_t>(newer), tier.copy_lag_bytes)) {
      TRY_ASSIGN(const int64_t age, state.age_ms(*segment));
      is_due = reaches_limit(age, tier.copy_lag_ms);
      if (!is_due) continue;
    }
    sizes.due += bytes;
    sizes.due_to = segment->end();
  }
  return sizes;
}

// Uses the age of the segment and not that of its records, so that a copy of old records causes no tiny objects. A
// short local retention closes the segment earlier, but not so early that each record of a slow partition gets an
// object.
Status Log::roll_for_tiering() {
  constexpr int64_t kEarlyRollsMax = 12;  // in the usual time for one
  State& state = *state_;
  const TierConfig& tier = config().tier;
  if (state.offline || !tier.uploads || state.active().is_empty()) return ok();
  const int64_t open_ms = state.options.clock->wall_ms() - state.active().created_ms();
  if (open_ms < tier.segment_ms) {
    if (open_ms < tier.segment_ms / kEarlyRollsMax || !reaches_limit(open_ms, tier.local_retention_ms)) return ok();
    TRY_ASSIGN(const int64_t age, state.age_ms(state.active()));
    if (!reaches_limit(age, tier.local_retention_ms)) return ok();
  }
  return with_space(state.options.reserve, DiskReserve::Part::half, 0, [&] { return state.roll(); });
}

// After an eviction, nothing can rebuild the producer snapshot at the first segment, or the earlier leader epochs.
Offset Log::durably_sealed_to() const {
  const State& state = *state_;
  Offset limit = state.flushed;
  for (const State::Snapshot& snapshot : state.snapshots) {
    if (snapshot.name > state.snapshots_flushed) limit = std::min(limit, snapshot.at.previous());
  }
  return segment_start(limit);
}

Result<SealedRange> Log::sealed_range(Offset from) {
  State& state = *state_;
  if (state.offline) return state.offline_error();
  if (from < state.log_start || from >= state.active().base()) return Errc::offset_out_of_range;
  Segment& segment = *state.segments[state.segment_of(from)];
  TRY_ASSIGN(const State::Start start, state.locate(from));
  TRY_ASSIGN(auto file, segment.file());
  TRY_ASSIGN(LogHistory history, history_at(segment.end()));
  return SealedRange{.file = {std::move(file), start.position, static_cast<size_t>(segment.size() - start.position)},
                     .base = start.base_offset,
                     .end = segment.end(),
                     .aborted = state.producers.aborted().between(start.base_offset, segment.end()),
                     .history = std::move(history)};
}

Result<Log::RetentionWork> Log::evict(Offset uploaded_to, uint64_t bytes) {
  State& state = *state_;
  if (state.offline) return state.offline_error();
  const TierConfig& tier = config().tier;
  const Offset below = std::min(uploaded_to, durably_sealed_to());
  const uint64_t size = size_bytes();
  uint64_t freed = 0;
  size_t count = 0;
  for (; count + 1 < state.segments.size() && state.segments[count + 1]->base() <= below; ++count) {
    Segment& segment = *state.segments[count];
    if (freed >= bytes &&
        !reaches_limit(static_cast<int64_t>(size - freed - segment.size()), tier.local_retention_bytes)) {
      TRY_ASSIGN(const int64_t age, state.age_ms(segment));
      if (!reaches_limit(age, tier.local_retention_ms)) break;
    }
    freed += segment.size();
  }
  RetentionWork work;
  if (count == 0) return work;
  const Offset start = log_start(), kept_from = state.segments[count]->base();
  ENSURE(kept_from <= uploaded_to && kept_from <= state.flushed);
  // Nothing could rebuild the state of the producers from the remaining segments.
  for (const State::Snapshot& snapshot : state.snapshots) {
    ENSURE(snapshot.at > kept_from || snapshot.name <= state.snapshots_flushed);
  }
  TRY(state.cancel_swap());
  TRY(state.mark_start(start));
  ENSURE(config().is_tiered() && !state.tier_marker.empty());  // A restart must not take the records for deleted.
  state.tiered_start = start;
  TRY(state.remove_front(count, work));
  ENSURE(log_start() == start && local_start() >= start);
  state.forget_positions();
  return work;
}

// If a snapshot is lost or damaged, an earlier one and the batches after it give the same state.
Result<ProducerState> Log::State::producers_at(Offset at) {
  const Timestamp now = options.clock->wall_ms();
  const size_t last = segment_of(at);
  ProducerState found;
  size_t first = last + 1;
  while (first > 0) {
    const Offset base = segments[--first]->base();
    const auto text = io::read_small_file(fs, segment_path(place, base, kSnapshotSuffix));
    if (!text && text.error().code != Errc::not_found) return text.error();
    if (!text) continue;
    if (Result<ProducerState> parsed = ProducerState::parse(*text, now, base)) {
      found = *std::move(parsed);
      break;
    }
  }
  const auto add = [&](const protocol::BatchHeader& header, const auto& marker) {
    found.update(header, now, marker);
    found.limit(options.producers_max);
  };
  for (; first <= last && segments[first]->base() < at; ++first)
    TRY(segments[first]->for_each_batch(segments[first]->base(), add, at));
  return found;
}

Result<LogHistory> Log::history_at(Offset segment_base) {
  State& state = *state_;
  if (state.segments[state.segment_of(segment_base)]->base() != segment_base)
    return Error{Errc::corrupt, state.name() + " has lost records"};
  TRY_ASSIGN(ProducerState producers, state.producers_at(segment_base));
  producers.forget_before(segment_base);
  return LogHistory{producers.format(), state.epochs.format(segment_base)};
}

Result<Offset> Log::first_open_at(Offset at) {
  TRY_ASSIGN(const ProducerState producers, state_->producers_at(at));
  for (const ActiveProducer& one : producers.active()) {
    if (one.transaction_start != kNoOffset) at = std::min(at, one.transaction_start);
  }
  return at;
}

// The log is empty. The file of the new segment comes last, because a start without segments ignores the other files.
Status Log::State::continue_at(Offset at, const LogHistory& history) {
  ENSURE(segments.size() == 1 && active().is_empty() && journaled == nullptr && log_start < at);
  TRY(active().remove_names(
      [this](const std::string& path) { static_cast<void>(static_cast<bool>(fs.remove(path))); }));
  snapshots = {{.at = at}};
  TRY(io::write_file_atomically(fs, segment_path(place, at, kSnapshotSuffix), history.producers));
  TRY(epochs_file->write(fs, history.epochs, ++epochs_changes));
  segments.back() = std::make_unique<Segment>(place, at);
  active().set_created_ms(options.clock->wall_ms());
  ++names;
  TRY(active().create_file());
  if (!parent_flushed) TRY(fs.flush_directory(io::parent_path(options.directory)));
  TRY(fs.flush_directory(options.directory));
  tiered_start = log_start;
  log_start = flushed = flushing = cleaned_to = at;
  return ok();
}

Status Log::skip_to(Offset start, Offset at, const LogHistory& history) {
  State& state = *state_;
  if (start >= at) return start_over(start);
  TRY_ASSIGN(ProducerState producers, ProducerState::parse(history.producers, state.options.clock->wall_ms(), at));
  TRY_ASSIGN(LeaderEpochs epochs, LeaderEpochs::parse(history.epochs));
  TRY(start_over(start));
  Status done =
      with_space(state.options.reserve, DiskReserve::Part::half, 0, [&] { return state.continue_at(at, history); });
  if (done) {
    state.producers = std::move(producers);
    state.has_lost_ends = false;
    state.epochs = std::move(epochs);
  } else if (is_shortage(done.error().code)) {
    ++state.epochs_changes;
    TRY(start_over(start));
  } else {
    state.go_offline("could not reset a log", done.error());
  }
  return done;
}

}  // namespace millrace::storage
