#include <algorithm>

#include "broker/storage/log/log_state.h"

namespace millrace::storage {

// Includes snapshots of removed segments, because later state depends on them.
Result<std::vector<std::shared_ptr<io::File>>> Log::State::unflushed_snapshots() {
  std::vector<std::shared_ptr<io::File>> files;
  for (const Snapshot& snapshot : snapshots) {
    if (snapshot.name <= snapshots_flushed) continue;
    auto file = fs.open(segment_path(place, snapshot.at, kSnapshotSuffix), io::OpenMode::read_write);
    if (file) {
      files.push_back(*std::move(file));
    } else if (file.error().code != Errc::not_found) {
      return std::move(file).error();
    }
  }
  return files;
}

FlushPlan Log::begin_flush() {
  State& state = *state_;
  FlushPlan plan;
  plan.up_to = state.end();
  plan.active_bytes = state.active().size();
  plan.began = state.options.clock->now();
  plan.generation = state.generation;
  plan.names = state.names;
  plan.epochs = state.epochs_changes;
  if (state.offline) return plan;
  plan.journaled = state.journaled;
  state.store_by.reset();
  const auto add = [&plan](Result<std::shared_ptr<io::File>> file) {
    if (file) {
      plan.files.push_back(*std::move(file));
    } else if (!plan.failure) {
      plan.failure = std::move(file).error();
    }
  };
  const auto add_all = [&](Result<std::vector<std::shared_ptr<io::File>>> files) {
    if (!files) return add(std::move(files).error());
    for (auto& file : *files) add(std::move(file));
  };
  // Includes everything after the last durable record, because a flush in progress may still fail.
  for (const auto& segment : state.segments) {
    if (segment->end() > state.stored_to() && !segment->is_empty()) add(segment->file());
  }
  for (const auto& segment : state.segments) {
    if (segment->indexes_flushed() || segment.get() == &state.active()) continue;
    add_all(segment->index_files());
    plan.sealed.push_back(segment->base());
  }
  add_all(state.unflushed_snapshots());
  if (state.epochs_written != state.epochs_changes) {
    plan.epochs_file = state.epochs_file;
    plan.epochs_content = state.epochs.format(state.end());
  }
  if (state.names_flushed != state.names) {
    if (!state.parent_flushed) plan.directories.push_back(io::parent_path(state.options.directory));
    plan.directories.push_back(state.options.directory);
    auto metadata = state.fs.open(state.metadata_path(), io::OpenMode::read_write);
    if (metadata) {
      plan.files.push_back(*std::move(metadata));
    } else if (metadata.error().code != Errc::not_found) {
      add(std::move(metadata).error());
    }
  }
  state.flushing = std::max(state.flushing, plan.up_to);
  return plan;
}

Status run_flush(io::FileSystem& fs, FlushPlan& plan) {
  if (plan.failure) return *plan.failure;
  for (const auto& file : plan.files) TRY(plan.journaled != nullptr ? plan.journaled->flush(*file) : file->flush());
  for (const std::string& directory : plan.directories) TRY(fs.flush_directory(directory));
  plan.is_data_durable = true;
  // Written after the data, in a directory whose name is durable.
  if (plan.epochs_file != nullptr) TRY(plan.epochs_file->write(fs, plan.epochs_content, plan.epochs));
  return ok();
}

void Log::end_flush(const FlushPlan& plan, const Status& outcome) {
  State& state = *state_;
  if (state.offline) return;
  if (plan.is_put_off(outcome)) {
    state.metrics.flush_failures.add();
    state.flushing = state.flushed;
    state.flush_again_at = state.options.clock->now() + kFlushAgainAfter;
    if (state.stored_to() < state.flushed) state.store_by = state.flush_again_at;
    return;
  }
  state.flush_again_at.reset();
  if (!outcome) {
    // The kernel may have dropped the unwritten pages. Another flush could then succeed without them.
    state.metrics.flush_failures.add();
    state.go_offline("a flush failed", outcome.error());
    return;
  }
  state.metrics.flushes.add();
  state.metrics.flush_duration.record(state.options.clock->now() - plan.began);
  state.names_flushed = std::max(state.names_flushed, plan.names);
  state.snapshots_flushed = std::max(state.snapshots_flushed, plan.names);
  state.epochs_written = std::max(state.epochs_written, plan.epochs);
  if (!plan.directories.empty()) state.parent_flushed = true;
  if (plan.generation != state.generation) return;  // the log was truncated meanwhile
  state.flushed = std::max(state.flushed, plan.up_to);
  state.note_stored(plan);
  for (const auto& segment : state.segments) {
    if (std::binary_search(plan.sealed.begin(), plan.sealed.end(), segment->base())) segment->set_indexes_flushed(true);
  }
}

std::optional<TimePoint> Log::flush_due() const {
  const State& state = *state_;
  if (state.offline) return std::nullopt;
  const std::optional<TimePoint> due = state.new_records_due();
  return due && (!state.store_by || *due < *state.store_by) ? due : state.store_by;
}

std::optional<TimePoint> Log::State::new_records_due() const {
  if (flushing == segments.back()->end()) return std::nullopt;
  if (flush_again_at) return flush_again_at;
  // Flushes a sealed segment soon, whatever the configuration. A start after a crash then does not scan it.
  if (flushing < segments.back()->base()) return options.clock->now();
  // Treats many years as unlimited too, because a time point counts nanoseconds.
  constexpr int64_t kMillisecondsMax = INT64_MAX / 4'000'000;
  if (options.config->flush_ms > kMillisecondsMax) return std::nullopt;
  return unflushed_since + std::chrono::milliseconds(options.config->flush_ms);
}

}  // namespace millrace::storage
