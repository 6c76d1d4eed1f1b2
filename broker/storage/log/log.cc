#include "broker/storage/log/log.h"

#include <algorithm>

#include "broker/storage/log/log_state.h"
#include "broker/storage/logger.h"

namespace millrace::storage {

namespace {

constexpr size_t kOwnOpenFilesMax = 16;  // of a log without a shared cache

}  // namespace

Log::State::State(io::FileSystem& file_system, LogOptions log_options)
    : fs(file_system),
      options(std::move(log_options)),
      own_files(options.files == nullptr ? std::make_unique<FileCache>(fs, kOwnOpenFilesMax) : nullptr),
      own_metrics(options.metrics == nullptr ? std::make_unique<StorageMetrics>() : nullptr),
      metrics(options.metrics == nullptr ? *own_metrics : *options.metrics),
      place{fs, options.files == nullptr ? *own_files : *options.files, options.directory},
      epochs_file(std::make_shared<EpochsFile>(epochs_path())) {
  ENSURE(options.clock != nullptr);
  opened_at = options.clock->now();
}

size_t Log::State::segment_of(Offset offset) const {
  const auto after = std::upper_bound(segments.begin(), segments.end(), offset,
                                      [](Offset at, const auto& segment) { return at < segment->base(); });
  return after == segments.begin() ? 0 : static_cast<size_t>(after - segments.begin()) - 1;
}

Log::Log(std::unique_ptr<State> state) : state_(std::move(state)) {}
Log::~Log() { state_->epochs_file->close(); }

EpochEndOffset Log::end_offset_for_epoch(LeaderEpoch epoch) const {
  return state_->epochs.end_offset(epoch, state_->end());
}
LeaderEpoch Log::latest_epoch() const { return state_->epochs.latest(); }
std::optional<Sequence> Log::next_sequence(ProducerId id, ProducerEpoch epoch) const {
  return state_->producers.next_sequence(id, epoch);
}
std::vector<ActiveProducer> Log::producers() const { return state_->producers.active(); }
std::vector<ActiveProducer> Log::open_transactions() const {
  if (!state_->producers.has_open() || state_->has_lost_ends) return {};
  std::vector<ActiveProducer> all = producers();
  std::erase_if(all, [](const ActiveProducer& one) { return one.transaction_start == kNoOffset; });
  return all;
}

LeaderEpoch Log::epoch_at(Offset at) const { return state_->epochs.at(at); }
Offset Log::log_start() const { return state_->total_start(); }
Offset Log::local_start() const { return state_->log_start; }
Offset Log::log_end() const { return state_->end(); }
Offset Log::segment_start(Offset at) const { return state_->segments[state_->segment_of(at)]->base(); }
Offset Log::flushed_offset() const { return state_->flushed; }
bool Log::is_offline() const { return state_->offline; }
std::optional<Offset> Log::damaged_at() const { return state_->damaged_at; }
const LogConfig& Log::config() const { return *state_->options.config; }
void Log::set_config(const LogConfig& config) {
  if (config.tier.id != state_->options.config->tier.id) state_->tiered_start.reset();
  state_->options.config = config;
}

uint64_t Log::size_bytes() const {
  uint64_t size = 0;
  for (const auto& segment : state_->segments) size += segment->size();
  return size;
}

Status Log::assign_epoch_start(LeaderEpoch epoch, Offset start) {
  ENSURE(start == state_->end());
  state_->assign_epoch(epoch, start);
  return ok();
}

void Log::State::go_offline(std::string_view what, const Error& why) {
  offline = true;
  kLog.error(std::string(what) + "; the log is offline", {{"log", name()}, {"reason", why.to_string()}});
  if (options.on_offline) options.on_offline();
}

void Log::forget_epochs_above(LeaderEpoch newest) {
  if (state_->epochs.forget_above(newest)) ++state_->epochs_changes;
}

void Log::forget_empty_epochs() {
  if (state_->epochs.truncate_end(state_->end())) ++state_->epochs_changes;
}

Status Log::close_cleanly() {
  return with_space(state_->options.reserve, DiskReserve::Part::half, 0, [this] { return state_->close(); });
}

// True for a log that has been idle since its start, whose stop then writes nothing.
bool Log::State::has_current_snapshot() const {
  if (!options.clean_shutdown || snapshots.empty() || snapshots.back().at != end()) return false;
  if (snapshots.back().name > snapshots_flushed) return false;  // an earlier attempt may have failed to flush it
  const Result<std::string> stored = io::read_small_file(fs, segment_path(place, end(), kSnapshotSuffix));
  return stored && *stored == format_snapshot(end());
}

Result<std::string> Log::close_unflushed() { return state_->close_unflushed(); }

Result<std::string> Log::State::close_unflushed() {
  if (offline) return offline_error();
  TRY(read_ends_again());
  TRY(active().seal());
  for (const auto& segment : segments) TRY(segment->release_memory());
  if (end() > Offset(0) && !has_current_snapshot()) TRY(write_snapshot(end()));
  if (epochs_written == epochs_changes) return std::string();
  return epochs_file->stage(fs, epochs.format(end()));
}

Status Log::State::close() {
  if (offline) return offline_error();
  TRY(leave_journal());
  TRY(read_ends_again());
  TRY(active().seal());
  for (const auto& segment : segments) {
    TRY(segment->release_memory());
    if (segment->indexes_flushed()) continue;
    // After a clean stop the next start trusts the indexes, so they must be durable.
    TRY_ASSIGN(const auto indexes, segment->index_files());
    for (const auto& file : indexes) TRY(file->flush());
    segment->set_indexes_flushed(true);
    ++names;  // the index files may be new
  }
  if (epochs_written != epochs_changes) TRY(write_epochs());
  if (end() > Offset(0) && !has_current_snapshot()) TRY(write_snapshot(end()));
  if (!producers.empty()) {
    TRY_ASSIGN(const auto unflushed, unflushed_snapshots());
    for (const auto& file : unflushed) TRY(file->flush());
  }
  if (names_flushed != names) {
    TRY(fs.flush_directory(options.directory));
    names_flushed = names;
  }
  return ok();
}

}  // namespace millrace::storage
