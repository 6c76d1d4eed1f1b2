#include <algorithm>

#include "broker/storage/log/log_state.h"
#include "broker/storage/logger.h"

namespace millrace::storage {

Status Log::State::open_segments(std::vector<Offset> bases) {
  log_start = options.log_start;
  const Timestamp now = options.clock->wall_ms();
  for (const Offset base : bases) segments.push_back(std::make_unique<Segment>(place, base));
  for (const auto& segment : segments) segment->set_created_ms(now);
  if (segments.empty()) {
    // The log is new, or has lost everything before its first flush. The first batch creates the file of the very first
    // segment. A later segment gets its file at once, because only the file's name says where the log ends.
    TRY(load_epochs());
    return start_over_at(log_start);
  }
  // A trusted sealed segment ends where the next segment starts.
  size_t trusted = segments.size() - 1;
  // A segment that ends exactly at the recovery point was active during that flush, so its indexes were not flushed.
  if (!options.clean_shutdown) trusted = std::min(trusted, segment_of(options.recovery_point.previous()));
  for (size_t i = 0; i < trusted; ++i) TRY(segments[i]->adopt_sealed(segments[i + 1]->base()));
  bool complete = false;
  if (options.clean_shutdown) {
    Status adopted = segments.back()->adopt_active();
    complete = static_cast<bool>(adopted);
    if (!adopted && adopted.error().code != Errc::corrupt) return adopted;
    if (!adopted) {
      metrics.corrupt_batches.add();
      kLog.error("a log that was closed cleanly is corrupt; recovering its last segment",
                 {{"log", name()}, {"reason", adopted.error().context}});
    }
  }
  TRY(load_epochs());
  if (!complete) {
    // After the recovery point, the records decide about epochs: the checkpoint has no checksum.
    // Only the checkpoint has the epochs of records that are not local.
    const Offset known_to =
        tiered_start ? std::max(options.recovery_point, segments.front()->base()) : options.recovery_point;
    if (epochs.truncate_end(known_to)) ++epochs_changes;
    TRY(recover_segments(trusted));
    // This process must flush the files that the previous process did not flush.
    ++names;
    parent_flushed = false;
    cut_unflushed = true;  // it may have removed segments, which must not come back behind new records
    for (Snapshot& snapshot : snapshots) {
      if (snapshot.at >= options.recovery_point) snapshot.name = names;
    }
  }
  flushed = options.clean_shutdown ? end() : std::min(options.recovery_point, end());
  flushing = flushed;
  log_start = std::max(log_start, segments.front()->base());
  if (log_start > end()) {
    kLog.warn("the log ends before its start offset; continuing with an empty log",
              {{"log", name()}, {"start", log_start}, {"end", end()}});
    if (log_start >= options.recovery_point) damaged_at.reset();  // no flushed record belongs to the log
    return start_over_at(log_start);
  }
  if (epochs.truncate_end(end())) ++epochs_changes;
  if (epochs.truncate_start(total_start())) ++epochs_changes;
  if (options.cleaned_to <= end()) cleaned_to = options.cleaned_to;  // otherwise it belongs to another log
  return load_producers(complete);
}

// Verifies segments from `first` on. Batches below the recovery point were flushed: damage among them stays in place,
// is reported and is never served. After the recovery point, the first damage ends the log.
Status Log::State::recover_segments(size_t first) {
  // Acknowledgements rely on flushes only if every record is flushed first. Then few records are unflushed.
  const bool rewrites = options.rewrites || options.config->flush_messages == 1;
  const auto may_cut = [this](bool is_incomplete) { return is_incomplete ? ok() : report_loss(); };
  for (size_t i = first; i < segments.size(); ++i) {
    Segment& segment = *segments[i];
    const bool follows = i == 0 || segments[i - 1]->end() == segment.base();
    if (!follows) {
      const bool was_flushed = segment.base() < options.recovery_point;
      kLog.error(was_flushed ? "records are missing between two segments" : "removing segments after a gap",
                 {{"log", name()}, {"from", segments[i - 1]->end()}, {"to", segment.base()}});
      if (!was_flushed) {
        TRY(report_loss());
        return drop_segments_from(i);
      }
    }
    // Damage in the middle of flushed records stays in place in every segment, even if another segment follows.
    TRY_ASSIGN(const Segment::Recovery result,
               segment.recover(
                   options.recovery_point, rewrites, options.config->index_interval_bytes,
                   [&](const protocol::BatchHeader& header) {
                     // The checkpoint has the epochs of flushed batches. A batch's own epoch has no
                     // checksum.
                     const bool is_known = has_flushed_epochs && header.base_offset < options.recovery_point &&
                                           epochs.at(header.base_offset) != kNoLeaderEpoch;
                     if (!is_known) assign_epoch(header.leader_epoch, header.base_offset);
                   },
                   may_cut));
    if (i + 1 < segments.size()) TRY(segment.seal());
    metrics.recovered_bytes.add(segment.size());
    metrics.truncated_bytes.add(result.cut_bytes);
    const bool is_damage =
        result.damaged_bytes != 0 || (result.cut_bytes != 0 && segment.end() < options.recovery_point);
    if (is_damage && !damaged_at) damaged_at = result.damaged_at;
    if (result.damaged_bytes != 0) {
      metrics.corrupt_batches.add();
      kLog.error("found corrupt flushed records; the broker keeps them, but clients cannot read them",
                 {{"file", segment.path()}, {"bytes", result.damaged_bytes}, {"at", result.reason}});
    }
    if (result.cut_bytes != 0) {
      const bool was_flushed = segment.end() < options.recovery_point;
      if (was_flushed) metrics.corrupt_batches.add();
      if (was_flushed) {
        kLog.error("removed corrupt flushed records from the end of a segment",
                   {{"file", segment.path()}, {"bytes", result.cut_bytes}, {"at", result.reason}});
      } else {
        kLog.warn("removed an incomplete write from the end of a segment",
                  {{"file", segment.path()}, {"bytes", result.cut_bytes}, {"at", result.reason}});
      }
    }
  }
  return ok();
}

// Returns after the removal is durable: otherwise a segment could come back after a power loss and follow newer
// records. Removes the last segment first, so that an error leaves a log without gaps.
Status Log::State::drop_segments_from(size_t index) {
  if (journaled != nullptr) cut_unflushed = true;
  TRY(leave_journal());
  while (segments.size() > index) {
    metrics.truncated_bytes.add(segments.back()->size());
    ++names;
    TRY(segments.back()->remove_names([this](const std::string& path) {
      // The segment's name is gone. If deleting the file fails, the next start deletes it.
      static_cast<void>(static_cast<bool>(fs.remove(path)));
    }));
    segments.pop_back();
    cut_unflushed = true;
  }
  return flush_cut();
}

Status Log::State::flush_cut() {
  if (!cut_unflushed) return ok();
  TRY(fs.flush_directory(options.directory));
  cut_unflushed = false;
  return ok();
}

// Goes offline if the flush fails: a second flush that succeeds would say nothing about the same names.
Status Log::State::finish_cut() {
  Status done = flush_cut();
  if (!done && !is_shortage(done.error().code)) {
    go_offline("could not flush the directory of a truncated log", done.error());
  }
  return done;
}

Status Log::State::start_over_at(Offset offset) {
  Status dropped = drop_segments_from(0);
  if (!segments.empty()) return dropped;
  // The log is empty now, even if the rest fails.
  segments.push_back(std::make_unique<Segment>(place, offset));
  segments.back()->set_created_ms(options.clock->wall_ms());
  log_start = flushed = flushing = cleaned_to = offset;
  tiered_start.reset();
  if (epochs.truncate_end(Offset(0))) ++epochs_changes;  // the next record may have an older epoch
  producers.clear();
  if (drop_snapshots_above(kNoOffset)) cut_unflushed = true;
  // Reports a failed flush of the directory now: the next one may succeed without the same names.
  if (!dropped && !is_shortage(dropped.error().code)) return dropped;
  TRY(mark_start(offset));
  TRY(flush_cut());
  if (offset > Offset(0)) {
    ++names;
    TRY(segments.back()->create_file());
  }
  return ok();
}

std::optional<ProducerState> Log::State::load_snapshot(Offset at) {
  const std::string path = segment_path(place, at, kSnapshotSuffix);
  const auto text = io::read_small_file(fs, path);
  auto state = text ? ProducerState::parse(*text, options.clock->wall_ms(), at) : Result<ProducerState>(text.error());
  if (state) return *std::move(state);
  kLog.warn("ignoring an invalid producer snapshot", {{"path", path}, {"reason", state.error().to_string()}});
  return std::nullopt;
}

// Adds the aborted transactions that ended in earlier segments, from the snapshots at their ends. Returns false if one
// of these is unusable: then the log must be read.
bool Log::State::load_earlier_aborted(ProducerState& newest, Offset at) {
  AbortedTransactions earlier;
  for (size_t i = 1; i < segments.size() && segments[i]->base() < at; ++i) {
    const std::string path = segment_path(place, segments[i]->base(), kSnapshotSuffix);
    const auto text = io::read_small_file(fs, path);
    const Status read = text ? ProducerState::parse_aborted(*text, earlier) : Status(text.error());
    if (read) continue;
    kLog.warn("ignoring an invalid producer snapshot", {{"path", path}, {"reason", read.error().to_string()}});
    return false;
  }
  newest.add_earlier_aborted(std::move(earlier));
  return true;
}

// Loads the newest usable snapshot, and then the batches after it. `complete`: the log was closed cleanly, so that a
// snapshot at its end needs no further batches.
Status Log::State::load_producers(bool complete) {
  if (drop_snapshots_above(end())) TRY(fs.flush_directory(options.directory));
  producers.clear();
  Offset from = segments.front()->base();
  for (auto snapshot = snapshots.rbegin(); snapshot != snapshots.rend() && snapshot->at >= from; ++snapshot) {
    auto loaded = load_snapshot(snapshot->at);
    if (!loaded) continue;
    if (loaded->lacks_aborted() && !load_earlier_aborted(*loaded, snapshot->at)) continue;
    producers = *std::move(loaded);
    from = snapshot->at;
    break;
  }
  if (complete && from == end()) return ok();
  const Timestamp now = options.clock->wall_ms();
  for (size_t i = segment_of(from); i < segments.size(); ++i) {
    // The segment's snapshot was lost. Once retention deletes earlier records, nothing else has their producers.
    if (segments[i]->base() > from) {
      Status written = write_snapshot(segments[i]->base());
      if (!written && written.error().code != Errc::disk_full) return written;
    }
    TRY(segments[i]->for_each_batch(from, [&](const protocol::BatchHeader& header, const auto& marker) {
      if (header.base_offset < from) return;
      producers.update(header, now, marker);
      producers.limit(options.producers_max);
    }));
  }
  producers.limit(options.producers_max);
  return ok();
}

Status Log::State::write_epochs() {
  TRY(epochs_file->write(fs, epochs.format(end()), epochs_changes));
  epochs_written = epochs_changes;
  return ok();
}

}  // namespace millrace::storage
