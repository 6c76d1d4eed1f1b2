// The former log, which this member has set aside to follow another broker (README.md, "The former log").

#include <algorithm>

#include "broker/raft/node/log_check.h"
#include "broker/raft/node/logger.h"
#include "broker/raft/node/store.h"
#include "broker/raft/node/store_files.h"
#include "broker/storage/segment/segment_file.h"

namespace millrace::raft {
namespace {

bool is_former(const std::string& name) { return name.ends_with(kFormerSuffix); }

}  // namespace

bool Store::is_of_present_log(const io::DirectoryEntry& entry) {
  return !entry.is_directory && entry.name != kStateFile && entry.name != kFormerFile && entry.name != kReturningFile &&
         !is_former(entry.name);
}

Status Store::rename_durably(std::string_view from, std::string_view to) {
  TRY(options_.fs->rename(path(from), path(to)));
  return options_.fs->flush_directory(options_.directory);
}

// A start undoes this until the last rename. The new term makes every leader that this member follows write entries
// that are newer than the former log (at_least_as_new()).
Status Store::set_log_aside() {
  io::FileSystem& fs = *options_.fs;
  const LogSummary end{restored_->last_position(), restored_->configuration()};
  TRY(remove_former_log());  // one that cannot be read
  close_files();
  TRY_ASSIGN(SnapshotFileWriter writer, SnapshotFileWriter::create(fs, path(kTakingFile)));
  TRY(writer.begin());
  TRY(writer.finish({end.last, {}, end.configuration}));
  TRY(writer.flush());
  TRY(rename_durably(kTakingFile, kReturningFile));
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, fs.list(options_.directory));
  for (const io::DirectoryEntry& entry : entries) {
    if (is_of_present_log(entry)) TRY(fs.rename(path(entry.name), path(entry.name + std::string(kFormerSuffix))));
  }
  TRY(fs.flush_directory(options_.directory));
  state_.hard = {std::max(state_.hard.term, end.last.term).next(), std::nullopt};
  state_.vote_at = Index{};
  TRY(save_state(Offset{0}));
  TRY(rename_durably(kReturningFile, kFormerFile));
  former_ = end;
  return ok();
}

// Replaces the present log. This member's later terms and votes stay in force.
Status Store::take_former_log() {
  kLog.warn("taking back the metadata log that this broker has set aside", {{"end", former_->last.index}});
  TRY(forget_log());
  TRY(options_.fs->remove_all(path(kBirthFile)));  // the former log may have none
  TRY(options_.fs->flush_directory(options_.directory));
  TRY(rename_durably(kFormerFile, kReturningFile));
  TRY(finish_return());
  former_.reset();
  TRY(load());
  return flush_found();
}

Status Store::finish_return() {
  io::FileSystem& fs = *options_.fs;
  const auto end = SnapshotFile::open(fs, path(kReturningFile));
  if (!end && end.error().code == Errc::not_found) return ok();
  TRY(end);
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, fs.list(options_.directory));
  for (const io::DirectoryEntry& entry : entries) {
    const size_t size = entry.name.size() - std::min(entry.name.size(), kFormerSuffix.size());
    if (is_former(entry.name)) TRY(fs.rename(path(entry.name), path(entry.name.substr(0, size))));
  }
  TRY(fs.flush_directory(options_.directory));
  TRY(load_state());
  if (!exists_) return unusable("a former log without " + std::string(kStateFile));
  const Index last = end->meta().last.index;
  state_.vote_at = last;  // it may have had a vote; if not, the next snapshot says so
  TRY(save_state(Offset{last.value()}));
  TRY(fs.remove(path(kReturningFile)));
  return fs.flush_directory(options_.directory);
}

// Deletes the former log once the log here is at least as new. It then has all that was committed in the former one.
Status Store::look_at_former_log() {
  const auto end = SnapshotFile::open(*options_.fs, path(kFormerFile));
  if (!end && end.error().code == Errc::not_found) return ok();
  if (!exists_) return unusable("a former log without " + std::string(kStateFile));
  const bool has_log = restored_->last > Index{0};
  if (end && has_log && at_least_as_new(restored_->last_position(), end->meta().last)) return remove_former_log();
  const Status whole = end ? check_former_log(end->meta().last.index) : Status(end.error());
  if (!whole && is_to_lead()) {
    return Error{whole.error().code, "this broker cannot go on with the metadata log that it has set aside: " +
                                         whole.error().context + ". Choose another broker for the recovery"};
  }
  if (!whole) {
    kLog.error("the metadata log that this broker has set aside cannot be read", {{"why", whole.error().context}});
    return ok();
  }
  former_ = LogSummary{end->meta().last, end->meta().configuration};
  kLog.info("keeping the former metadata log until this broker has followed another one",
            {{"end", former_->last.index}, {"files", path("*" + std::string(kFormerSuffix))}});
  return ok();
}

Status Store::check_former_log(Index last) const {
  const std::string suffix(kFormerSuffix);
  const auto snapshot = SnapshotFile::open(*options_.fs, path(kSnapshotFile) + suffix);
  if (!snapshot && snapshot.error().code != Errc::not_found) return snapshot.error();
  TRY(check_log(*options_.fs, options_.directory, Offset{last.value()}, std::string(storage::kLogSuffix) + suffix));
  return ok();
}

// Its description goes last, so that the next start can go on after a crash.
Status Store::remove_former_log() {
  io::FileSystem& fs = *options_.fs;
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, fs.list(options_.directory));
  for (const io::DirectoryEntry& entry : entries) {
    if (is_former(entry.name)) TRY(fs.remove(path(entry.name)));
  }
  TRY(fs.flush_directory(options_.directory));
  TRY(fs.remove_all(path(kFormerFile)));
  return fs.flush_directory(options_.directory);
}

}  // namespace millrace::raft
