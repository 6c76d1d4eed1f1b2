#include "broker/storage/log/journal.h"

#include <algorithm>
#include <utility>

#include <pthread.h>

#include "broker/base/ensure.h"
#include "broker/io/short_tasks.h"
#include "broker/storage/batch/intact_batches.h"
#include "broker/storage/logger.h"

namespace millrace::storage {

Journal::Journal(io::FileSystem& fs, Clock& clock, Flusher& flusher, const JournalOptions& options, bool has_thread)
    : clock_(clock),
      flusher_(flusher),
      options_(options),
      group_bytes_max_(std::min<uint64_t>(options.bytes / kJournalFiles / 4, 1 << 20)),
      last_marker_(options.random->next()),
      current_since_(clock.now()) {
  ENSURE(options.bytes / kJournalFiles <= kJournalFileBytesMax);
  for (size_t i = 0; i < kJournalFiles; ++i) {
    files_.push_back({{fs, journal_path(options.directory, i), options.bytes / kJournalFiles, options.random->next()}});
  }
  if (has_thread) thread_ = std::thread([this] { run(); });
}

Journal::~Journal() { stop(); }

void Journal::flush_soon(std::shared_ptr<Flushable> log) {
  {
    const MutexLock lock(mutex_);
    if (is_stopping_ || !queued_.insert(log.get()).second) return;
    queue_.push_back(std::move(log));
  }
  changed_.notify_one();
}

void Journal::stop() {
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
  run_due();
}

void Journal::run() {
  ::pthread_setname_np(::pthread_self(), "journal");
  while (true) {
    run_due();
    const MutexLock lock(mutex_);
    while (queue_.empty() && !is_stopping_) changed_.wait(mutex_);
    if (is_stopping_) return;
  }
}

void Journal::run_due() {
  std::vector<std::shared_ptr<Flushable>> logs;
  {
    const MutexLock lock(mutex_);
    logs.swap(queue_);
    for (const auto& log : logs) queued_.erase(log.get());
    ENSURE(queued_.empty());  // A log that stayed in it would never be flushed again.
  }
  std::vector<Copy> copies;
  uint64_t bytes = 0;
  for (const auto& log : logs) {
    std::optional<Copy> copy = read_unflushed(log);
    if (!copy) flusher_.flush_soon(log);
    if (!copy || copy->batches.empty()) continue;
    bytes += copies.emplace_back(*std::move(copy)).batches.size();
    if (bytes < group_bytes_max_) continue;
    commit(std::exchange(copies, {}));
    bytes = 0;
  }
  if (!copies.empty()) commit(copies);
}

std::optional<Journal::Copy> Journal::read_unflushed(const std::shared_ptr<Flushable>& log) const {
  std::optional<JournalPlan> plan = has_failed_ ? std::nullopt : log->begin_journaling();
  if (!plan || plan->bytes > std::min(kAppendBytesMax, group_bytes_max_)) return std::nullopt;
  const std::shared_ptr<io::File> file = std::move(plan->file);  // A large group must not keep all its files open.
  Bytes batches = Bytes::uninitialized(plan->bytes);
  // The log may be truncated meanwhile, and the kernel may have dropped pages that it could not write.
  const bool is_intact =
      batches.empty() ||
      (file->read_at(plan->position, {batches.mutable_data(), batches.size()}).value_or(0) == batches.size() &&
       find_intact(batches.view(), plan->from).bytes == batches.size());
  if (!is_intact) return std::nullopt;
  return Copy{log, *std::move(plan), std::move(batches)};
}

void Journal::commit(const std::vector<Copy>& copies) {
  ENSURE(!has_failed_);  // After a failed flush, another one could succeed without the data.
  std::vector<JournalEntry> entries;
  entries.reserve(copies.size());
  for (const Copy& copy : copies) {
    const JournaledSegment& segment = *copy.plan.segment;
    entries.push_back({segment.log, segment.base, segment.marker, copy.plan.position, copy.batches.view()});
  }
  if (const Status written = write(entries); !written) {
    for (const Copy& copy : copies) flusher_.flush_soon(copy.log);
    if (is_shortage(written.error().code)) return note_no_room(written.error());
    kLog.error("could not write the journal; flushing each log separately until the broker restarts",
               {{"error", written.error().to_string()}});
    has_failed_ = true;
    for (const TrackedFile& tracked : files_) flush_segments(tracked, Duration::zero());
    return;
  }
  full_since_.reset();
  if (has_warned_.exchange(false)) kLog.info("the journal is in use again");
  if (options_.metrics != nullptr) options_.metrics->journal_flushes.add();
  const io::Borrower borrower;  // sends the acknowledgements if their loops are asleep
  for (const Copy& copy : copies) {
    DirtySegment& dirty = files_[current_].segments[copy.plan.segment->marker];
    // Otherwise the file could be reused while it has the only durable copy of earlier records.
    ENSURE(dirty.segment == nullptr || (dirty.segment == copy.plan.segment && dirty.up_to <= copy.plan.up_to));
    dirty = {copy.log, copy.plan.segment, copy.plan.up_to};
    copy.log->end_journaling(copy.plan);
  }
}

// A short wait for the flushes that free the other file is normal.
void Journal::note_no_room(const Error& why) {
  constexpr Duration kWarnAfter = std::chrono::seconds(15);
  const TimePoint now = clock_.now();
  if (!full_since_) full_since_ = now;
  if (now - *full_since_ < kWarnAfter || has_warned_.exchange(true)) return;
  const auto& segments = files_[(current_ + 1) % files_.size()].segments;
  if (segments.empty()) {
    kLog.warn("the journal has stopped for lack of disk space or file descriptors; flushing each log separately",
              {{"error", why.to_string()}});
  } else {
    kLog.warn(
        "the journal has stopped because it holds the records of a log that cannot be flushed; flushing each log "
        "separately. If that log is offline, check the disk, then restart the broker",
        {{"log", segments.begin()->second.segment->log}});
  }
}

Status Journal::write(std::span<const JournalEntry> entries) {
  constexpr Duration kSpreadMax = std::chrono::seconds(10);
  Status written = files_[current_].file.append(entries);
  const size_t next = (current_ + 1) % files_.size();
  if (written || written.error().code != Errc::disk_full || !is_reusable(files_[next])) return written;
  // At the current rate, these flushes end when the next file is half full.
  const TimePoint now = clock_.now();
  flush_segments(files_[current_], std::min((now - std::exchange(current_since_, now)) / 2, kSpreadMax));
  ENSURE(next != current_ && files_[next].segments.empty());
  current_ = next;
  files_[current_].file.rewind(options_.random->next());
  return files_[current_].file.append(entries);
}

// A log that has gone offline keeps the file until the next start, because the file has its only durable copy.
bool Journal::is_reusable(TrackedFile& tracked) {
  for (; !tracked.segments.empty(); tracked.segments.erase(tracked.segments.begin())) {
    const DirtySegment& dirty = tracked.segments.begin()->second;
    if (dirty.segment->stored_to >= dirty.up_to.value()) continue;
    if (auto log = dirty.log.lock()) flusher_.flush_soon(std::move(log));  // The first attempt may have been postponed.
    return false;
  }
  return true;
}

// Spreads the flushes over time, so that those for which producers wait do not queue behind them.
void Journal::flush_segments(const TrackedFile& tracked, Duration within) {
  TimePoint due = clock_.now();
  for (const auto& [marker, dirty] : tracked.segments) {
    auto log = dirty.log.lock();
    if (log != nullptr && dirty.segment->stored_to < dirty.up_to.value()) flusher_.flush_by(std::move(log), due);
    due += within / static_cast<int64_t>(tracked.segments.size());
  }
}

}  // namespace millrace::storage
